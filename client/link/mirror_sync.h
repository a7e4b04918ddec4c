/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps one tree like its home in another cluster, in a thread of its own: round after
 * round of comparing and copying. Of several dfs-link one does it. */
#ifndef CLIENT_LINK_MIRROR_SYNC_H
#define CLIENT_LINK_MIRROR_SYNC_H

#include "client/lib/dfs.h"

typedef struct follower mirror_sync_t;

/* CONFIG is that of the own cluster; borrowed, as is USER. NULL: no thread. */
mirror_sync_t *mirror_sync_new (const char *config, const char *user, const char *path,
                          dfs_error_t *err);
/* It ends soon; does not wait for that. */
void mirror_sync_stop (mirror_sync_t *self);
/* Ends it, and waits. */
void mirror_sync_destroy (mirror_sync_t **self_p);
const char *mirror_sync_path (const mirror_sync_t *self);
/* Nobody wants it to follow any more. */
bool mirror_sync_has_ended (const mirror_sync_t *self);

#endif
