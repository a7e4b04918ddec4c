/* SPDX-License-Identifier: MPL-2.0 */
/* Closed files whose content is still to be committed (close=behind). Any thread. */
#ifndef CLIENT_MOUNT_BACKGROUND_CLOSE_BEHIND_H
#define CLIENT_MOUNT_BACKGROUND_CLOSE_BEHIND_H

#include "client/mount/state/open_files.h"

typedef struct behind behind_t;

behind_t *behind_new (dfs_t *dfs, opens_t *opens);
/* Waits for all. */
void behind_destroy (behind_t **self_p);
/* Commits what was written to FILE, which stays open until then, and returns before
 * that, unless many others are still to be committed. */
void behind_add (behind_t *self, open_file_t *file);
/* Waits for all that were added before. */
void behind_drain (behind_t *self);
/* The same. Returns the first error since it was called last. */
int behind_wait (behind_t *self, dfs_error_t *err);

#endif
