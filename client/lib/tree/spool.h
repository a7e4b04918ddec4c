/* SPDX-License-Identifier: MPL-2.0 */
/* Lists and hash tables of steps whose memory does not grow with the size of a tree.
 * Beyond a few megabytes, they continue in an unnamed temporary file. One thread at a
 * time uses them. */
#ifndef CLIENT_LIB_TREE_SPOOL_H
#define CLIENT_LIB_TREE_SPOOL_H

#include "client/lib/tree/tree.h"

/* The caller sets FAILURE, and zeroes the other members. After an I/O error, a spool
 * looks shorter than it is, so check FAILURE before acting on a missing step. */
typedef struct spool {
    dfs_error_t *failure;
    uint64_t count;
    int fd;         /* valid if FILED is not 0 */
    uint64_t filed; /* the bytes in the file, which precede those in BUFFER */
    uint8_t *buffer;
    size_t used, cap;
    uint64_t *chains; /* of a table: 1 + the offset of each chain's newest record */
    size_t n_chains;
} spool_t;

/* Fails if $TMPDIR names a directory that cannot be used. */
int spool_check (dfs_error_t *err);
void spool_add (spool_t *self, const tree_step_t *step);
/* Clears *STEP. Then reads the step at *AT, which starts as 0, and advances *AT.
 * Returns false at the end. */
bool spool_read (const spool_t *self, uint64_t *at, tree_step_t *step);
void spool_clear (spool_t *self);
void tree_step_clear (tree_step_t *step);

/* These use a spool as a table, in which a later step hides an earlier one with the
 * same key. STEP may be NULL. spool_get treats it as spool_read does. */
void spool_put (spool_t *self, const char *key, const tree_step_t *step);
bool spool_get (const spool_t *self, const char *key, tree_step_t *step);
/* Returns true if the relative PATH or a directory above it is a key. */
bool spool_covers (const spool_t *self, const char *path);

#endif
