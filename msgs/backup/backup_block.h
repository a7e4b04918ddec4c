/* SPDX-License-Identifier: MPL-2.0 */
/* The block format of a backup, shared by backup.c and backup_read.c. The functions
 * have no state. */
#ifndef MSGS_BACKUP_BACKUP_BLOCK_H
#define MSGS_BACKUP_BACKUP_BLOCK_H

#include <stdint.h>
#include <stdlib.h>

#include "msgs/backup/backup.h"

#define BLOCK_HEAD        64
#define BLOCK_MAX         (2 * 1024 * 1024) /* most bytes of data in a block */
#define BACKUP_HEAD       32                /* data length of BLOCK_HEADER */
#define BACKUP_ENTRY_HEAD 20
#define BACKUP_KEY_MAX    256 /* most bytes of data in a BLOCK_KEY */

/* The state and the entries that follow a BLOCK_KEY are encrypted. */
enum block_kind { BLOCK_HEADER = 1, BLOCK_STATE, BLOCK_ENTRIES, BLOCK_KEY };

typedef struct block {
    enum block_kind kind;
    size_t len;
    uint32_t crc;
    uint64_t index; /* of the last entry in an encrypted BLOCK_ENTRIES; otherwise 0 */
    uint8_t prev_hash[32];
} block_t;

/* Fills HEAD for a block with DATA. CHAIN is the SHA-256 of the previous block's
 * header. */
void block_put (uint8_t head[BLOCK_HEAD], enum block_kind kind, const uint8_t chain[32],
                uint64_t index, const void *data, size_t len);
/* Returns false if HEAD is not a valid block header. */
bool block_get (const uint8_t head[BLOCK_HEAD], block_t *out);
/* Unpacks the entry at DATA into OUT, which borrows from DATA. Returns the packed
 * length, or 0 if DATA holds no complete entry. */
size_t block_entry (const uint8_t *data, size_t len, backup_entry_t *out);

#endif
