/* SPDX-License-Identifier: MPL-2.0 */
/* Closed files whose content is still to be committed (close=behind). Any thread. */
#ifndef CLIENT_MOUNT_BACKGROUND_CLOSE_BEHIND_H
#define CLIENT_MOUNT_BACKGROUND_CLOSE_BEHIND_H

#include "client/mount/state/open_files.h"

typedef struct close_behind close_behind_t;

close_behind_t *close_behind_new (dfs_t *dfs, open_files_t *open_files);
/* Waits for all. */
void close_behind_destroy (close_behind_t **self_p);
/* Commits what was written to FILE, which stays open until then, and returns before
 * that, unless many others are still to be committed. */
void close_behind_add (close_behind_t *self, open_file_t *file);
/* Waits for all that were added before. */
void close_behind_drain (close_behind_t *self);
/* The same. Returns the first error since it was called last. */
int close_behind_sync (close_behind_t *self, dfs_error_t *err);

#endif
