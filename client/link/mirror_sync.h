/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps one tree like its home in another cluster, in a thread of its own: round after
 * round of comparing and copying. Of several dfs-link one does it. */
#ifndef CLIENT_LINK_MIRROR_SYNC_H
#define CLIENT_LINK_MIRROR_SYNC_H

#include "client/lib/dfs.h"

typedef struct follower follower_t;

/* CONFIG is that of the own cluster; borrowed, as is USER. NULL: no thread. */
follower_t *follower_new (const char *config, const char *user, const char *path,
                          dfs_error_t *err);
/* It ends soon; does not wait for that. */
void follower_stop (follower_t *self);
/* Ends it, and waits. */
void follower_destroy (follower_t **self_p);
const char *follower_path (const follower_t *self);
/* Nobody wants it to follow any more. */
bool follower_has_ended (const follower_t *self);

#endif
