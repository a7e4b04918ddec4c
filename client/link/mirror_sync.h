/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps one mirror up to date with its primary in another cluster. Each mirror_sync_t
 * has its own thread, which compares and copies in rounds. If several dfs-link daemons
 * run, a cluster-wide lock ensures that only one of them updates the mirror. Depending
 * on the record, the thread instead imports remote users or fences an old primary. The
 * supervisor thread (main.c) calls these functions. */
#ifndef CLIENT_LINK_MIRROR_SYNC_H
#define CLIENT_LINK_MIRROR_SYNC_H

#include "client/lib/dfs.h"

typedef struct mirror_sync mirror_sync_t;

/* Starts the thread for the record of PATH. CONFIG is the path of the local
 * cluster.cfg. CONFIG and USER are borrowed. Returns NULL if the thread cannot be
 * started. */
mirror_sync_t *mirror_sync_new (const char *config, const char *user, const char *path,
                                dfs_error_t *err);
/* Asks the thread to stop, without waiting for it. */
void mirror_sync_stop (mirror_sync_t *self);
/* Stops the thread, and waits for it. */
void mirror_sync_destroy (mirror_sync_t **self_p);
const char *mirror_sync_path (const mirror_sync_t *self);
/* Returns true if the thread has ended, for example because its record was removed. */
bool mirror_sync_has_ended (const mirror_sync_t *self);
/* Returns true if the thread has waited for seconds for any reply of the primary. */
bool mirror_sync_is_waiting (const mirror_sync_t *self);
/* Returns true if this daemon is the one that updates the mirror. */
bool mirror_sync_is_active (const mirror_sync_t *self);

#endif
