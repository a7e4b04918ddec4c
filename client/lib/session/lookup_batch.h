/* SPDX-License-Identifier: MPL-2.0 */
/* Combines concurrent single-path lookups of many threads into one message to the
 * broker. The state belongs to the I/O thread. Any thread may call the stat and open
 * functions, which hand an operation to that thread. */
#ifndef CLIENT_LIB_SESSION_LOOKUP_BATCH_H
#define CLIENT_LIB_SESSION_LOOKUP_BATCH_H

#include "client/lib/session/at.h"

typedef struct lookup_batch lookup_batch_t;

lookup_batch_t *lookup_batch_new (void);
/* No lookup may be in flight. */
void lookup_batch_destroy (lookup_batch_t **self_p);
/* Sends the queued lookups that are due. Returns the time of the next deadline, or
 * UINT64_MAX. */
uint64_t lookup_batch_flush (dfs_t *dfs, uint64_t now);

/* Looks up AT as part of CALL, and waits. USE runs in the I/O thread and borrows the
 * attributes. Its result becomes the result of this function. */
int lookup_batch_stat (call_t *call, dfs_at_t at, stat_options_t options,
                       at_lookup_f *use, void *arg, dfs_error_t *err);
/* Works like lookup_batch_stat, and resolves OTHER in the same message; see
 * dfs_at_stat_two. */
int lookup_batch_stat_two (call_t *call, dfs_at_t at, at_lookup_f *use, void *arg,
                           dfs_at_t other, uint64_t *other_inode, dfs_error_t *err);
typedef int (lookup_open_f) (void *arg, const Dfs__OpenResult *result,
                             dfs_error_t *err);
typedef struct open_options {
    const uint64_t *generation; /* may be NULL; see Open.generations in control.proto */
    bool xattrs;
    prefetch_t *prefetch; /* if not NULL, the open also waits briefly for this frame */
} open_options_t;
/* Opens AT, and passes the result to USE in the same way. */
int lookup_batch_open (call_t *call, dfs_at_t at, open_options_t options,
                       lookup_open_f *use, void *arg, dfs_error_t *err);

#endif
