/* SPDX-License-Identifier: MPL-2.0 */
/* Commits data that programs have written but neither closed nor synced, such as a log.
 * A periodic task does this after 30 seconds, like the writeback of a local file
 * system. The task also releases abandoned locks whose release has failed, and
 * limits the age of drafts under a default retention. */
#ifndef CLIENT_MOUNT_BACKGROUND_WRITEBACK_H
#define CLIENT_MOUNT_BACKGROUND_WRITEBACK_H

#include "client/mount/background/periodic_task.h"
#include "client/mount/state/open_files.h"

/* Starts the writeback. Destroying the returned task ends it. */
periodic_task_t *writeback_start (dfs_t *dfs, open_files_t *open_files);

#endif
