/* SPDX-License-Identifier: MPL-2.0 */
/* Tracks the threads that are repeating a path walk. When a request finds that the
 * kernel has used an outdated name, the mount replies ESTALE. The kernel then looks up
 * the whole path again, but only once: the lookups of that second walk must bypass
 * every cache, and its requests must not fail with ESTALE. Any thread may call these
 * functions. */
#ifndef CLIENT_MOUNT_STATE_WALK_RETRY_H
#define CLIENT_MOUNT_STATE_WALK_RETRY_H

#include <sys/types.h>

#include "client/lib/handover.h"
#include "client/mount/state/node_table.h"

typedef struct walk_retry walk_retry_t;

walk_retry_t *walk_retry_new (void);
void walk_retry_destroy (walk_retry_t **self_p);

/* Records that THREAD receives ESTALE for NODE, which may be NULL. Its system call
 * resolves at most PATHS paths. */
void walk_retry_begin (walk_retry_t *self, pid_t thread, const node_t *node,
                       unsigned paths);
/* Records that THREAD looks up NAME. Returns true if the lookup is part of a second
 * walk. */
bool walk_retry_lookup (walk_retry_t *self, pid_t thread, dfs_at_t name);
/* Records that the lookup has found NODE, or nothing if NODE is NULL. LAST is true if
 * no further path component can follow. */
void walk_retry_found (walk_retry_t *self, pid_t thread, const node_t *node, bool last);
/* Returns true if a second walk of THREAD has arrived at NODE, or at a missing name if
 * NODE is NULL. If END is true, the walk is finished. */
bool walk_retry_reached (walk_retry_t *self, pid_t thread, const node_t *node,
                         bool end);
/* No other thread may use the table during this call. */
void walk_retry_handover (walk_retry_t *self, handover_t *state);

#endif
