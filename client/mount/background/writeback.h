/* SPDX-License-Identifier: MPL-2.0 */
/* What programs write and neither close nor sync, such as a log, is committed all the
 * same after half a minute, as a disk does it. */
#ifndef CLIENT_MOUNT_BACKGROUND_WRITEBACK_H
#define CLIENT_MOUNT_BACKGROUND_WRITEBACK_H

#include "client/mount/background/periodic_task.h"
#include "client/mount/state/open_files.h"

/* Ends with the thread that it returns. */
periodic_task_t *writeback_start (dfs_t *dfs, open_files_t *open_files);

#endif
