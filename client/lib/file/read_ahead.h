/* SPDX-License-Identifier: MPL-2.0 */
/* Detects sequential reads of an open file, and fetches the following data in
 * background threads. All files of a handle share one memory budget. Each piece of data
 * belongs to one version of the file, and is never used for another version.
 *
 * Except for read_ahead_init, the caller of each function holds the file's lock. */
#ifndef CLIENT_LIB_FILE_READ_AHEAD_H
#define CLIENT_LIB_FILE_READ_AHEAD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>

struct dfs_file;
struct read_ahead_piece;
TAILQ_HEAD (read_ahead_pieces, read_ahead_piece);

/* The read-ahead state of one file. */
typedef struct read_ahead {
    struct read_ahead_pieces pieces; /* sorted by offset */
    uint64_t start, next;            /* the range that was read sequentially */
    uint64_t bytes;                  /* the total of the reads in that range */
} read_ahead_t;

/* Borrowed read-ahead data, which stays valid until read_ahead_release. */
typedef struct read_ahead_ref {
    struct read_ahead_piece *piece;
    const uint8_t *data;
    size_t len;
} read_ahead_ref_t;

void read_ahead_init (read_ahead_t *self);

/* Borrows the longest contiguous prefix of the LEN bytes at OFFSET of the version
 * LAYOUT. It waits for data in flight, and releases the lock meanwhile. Returns false
 * if no data is available. */
bool read_ahead_borrow (struct dfs_file *file, uint64_t layout, size_t len,
                        uint64_t offset, read_ahead_ref_t *ref);
/* Returns borrowed data. A piece is freed once it has been read completely. */
void read_ahead_release (struct dfs_file *file, const read_ahead_ref_t *ref);
/* Records a read of LEN bytes at OFFSET, and starts to fetch the following data if the
 * reads are sequential. Call it before the reader gets the data: afterward, the thread
 * may be delayed until the read looks like a seek. */
void read_ahead_advance (struct dfs_file *file, uint64_t offset, size_t len);
/* Drops all read-ahead data of FILE. */
void read_ahead_clear (struct dfs_file *file);

#endif
