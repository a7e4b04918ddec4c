/* SPDX-License-Identifier: MPL-2.0 */
/* Questions about one name each, by calls of many threads: those that are there at the
 * same time travel in one message. The I/O thread's. */
#ifndef CLIENT_LIB_SESSION_LOOKUP_BATCH_H
#define CLIENT_LIB_SESSION_LOOKUP_BATCH_H

#include "client/lib/session/at.h"

typedef struct looks lookup_batch_t;

lookup_batch_t *lookup_batch_new (void);
/* Nobody waits for an answer any more. */
void lookup_batch_destroy (lookup_batch_t **self_p);
/* Sends what waits. Returns when it wants to be called again. */
uint64_t lookup_batch_flush (dfs_t *dfs, uint64_t now);

/* Any thread, within CALL: asks what is at AT, and waits. USE is called in the I/O
 * thread with the answer, which is borrowed; what it returns is returned. */
int lookup_batch_stat (call_t *call, dfs_at_t at, bool follow, bool xattrs, at_lookup_f *use,
                void *arg, dfs_error_t *err);
/* The same, with a second path in the same message: see dfs_at_stat_two. */
int lookup_batch_stat_two (call_t *call, dfs_at_t at, at_lookup_f *use, void *arg,
                    dfs_at_t other, uint64_t *other_inode, dfs_error_t *err);
typedef int (lookup_open_f) (void *arg, const Dfs__OpenResult *result, dfs_error_t *err);
/* GENERATION may be NULL: see Open.generations. */
int lookup_batch_open (call_t *call, dfs_at_t at, const uint64_t *generation, lookup_open_f *use,
                void *arg, dfs_error_t *err);

#endif
