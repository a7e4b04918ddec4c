/* SPDX-License-Identifier: MPL-2.0 */
/* Tracks the threads that are repeating a path walk. When a request finds that the
 * kernel has used an outdated name, the mount answers ESTALE. The kernel then looks up
 * the whole path again, but only once: the lookups of that second walk must bypass
 * every cache, and its requests must not fail with ESTALE. Any thread. */
#ifndef CLIENT_MOUNT_STATE_WALK_RETRY_H
#define CLIENT_MOUNT_STATE_WALK_RETRY_H

#include <sys/types.h>

#include "client/mount/state/node_table.h"

typedef struct walk_retry walk_retry_t;

walk_retry_t *walk_retry_new (void);
void walk_retry_destroy (walk_retry_t **self_p);

/* THREAD gets ESTALE for NODE, which may be NULL. Its system call has at most so many
 * PATHS. */
void walk_retry_begin (walk_retry_t *self, pid_t thread, const node_t *node, unsigned paths);
/* THREAD looks up NAME. Returns true if the lookup is part of a second walk. */
bool walk_retry_lookup (walk_retry_t *self, pid_t thread, dfs_at_t name);
/* That lookup has found NODE, or nothing if it is NULL. LAST: no name can follow it. */
void walk_retry_found (walk_retry_t *self, pid_t thread, const node_t *node, bool last);
/* Returns true if a second walk of THREAD has arrived at NODE (NULL: at a missing
 * name). With END, the walk is over. */
bool walk_retry_reached (walk_retry_t *self, pid_t thread, const node_t *node, bool end);

#endif
