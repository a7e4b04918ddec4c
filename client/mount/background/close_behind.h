/* SPDX-License-Identifier: MPL-2.0 */
/* Commits closed files in the background, for the mount option close=behind. The
 * commits run in the thread pool of libdfs, and their number is bounded. Any thread may
 * call these functions. */
#ifndef CLIENT_MOUNT_BACKGROUND_CLOSE_BEHIND_H
#define CLIENT_MOUNT_BACKGROUND_CLOSE_BEHIND_H

#include "client/mount/state/open_files.h"

typedef struct close_behind close_behind_t;

close_behind_t *close_behind_new (dfs_t *dfs, open_files_t *open_files);
/* Waits for all pending commits. */
void close_behind_destroy (close_behind_t **self_p);
/* Starts to commit FILE, and keeps it open until the commit ends. If too many commits
 * are pending, the call waits for the oldest one. */
void close_behind_add (close_behind_t *self, open_file_t *file);
/* Waits for all commits that were added before this call. */
void close_behind_drain (close_behind_t *self);

#endif
