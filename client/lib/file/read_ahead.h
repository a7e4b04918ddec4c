/* SPDX-License-Identifier: MPL-2.0 */
/* Reading ahead: who reads a file in order finds the next bytes in memory. All files of
 * a handle share a budget for it. */
#ifndef CLIENT_LIB_FILE_READ_AHEAD_H
#define CLIENT_LIB_FILE_READ_AHEAD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

struct dfs_file;
struct read_ahead_piece;
TAILQ_HEAD (read_ahead_pieces, read_ahead_piece);

/* Of one file, under its lock. */
typedef struct read_ahead {
    struct read_ahead_pieces pieces; /* by offset */
    uint64_t start, next;       /* what was read in order */
    unsigned sequential_reads;          /* reads of that */
} read_ahead_t;

/* Bytes that were read ahead, until they are given back. */
typedef struct read_ahead_ref {
    struct read_ahead_piece *piece;
    const uint8_t *data;
    size_t len;
} read_ahead_ref_t;

void read_ahead_init (read_ahead_t *self);

/* With the lock of FILE, which is let go meanwhile. Lends the first of LEN bytes of
 * version NUMBER at OFFSET, as many as are in one place, and waits for what is on its
 * way; false: none are. */
bool read_ahead_borrow (struct dfs_file *file, uint64_t layout, size_t len, uint64_t offset,
                 read_ahead_ref_t *ref);
/* With the lock. */
void read_ahead_release (struct dfs_file *file, const read_ahead_ref_t *ref);
/* With the lock: LEN bytes at OFFSET were read. Begins to fetch what will be next. */
void read_ahead_advance (struct dfs_file *file, uint64_t offset, size_t len);
/* With the lock: nothing of it is wanted any more. */
void read_ahead_clear (struct dfs_file *file);

#endif
