/* SPDX-License-Identifier: MPL-2.0 */
/* Ends the broker session of a dead server. Its locks stay until their holders have
 * closed their descriptors, for at most 30 seconds. A holder that has not seen its EIO
 * yet may still change other files, such as the journal of a database. */
#ifndef CLIENT_MOUNT_BACKGROUND_FORMER_SESSION_H
#define CLIENT_MOUNT_BACKGROUND_FORMER_SESSION_H

#include "client/mount/background/periodic_task.h"
#include "client/mount/state/node_table.h"

/* Settles the session, and releases its files without locks. The connector's thread
 * calls it before each attempt. */
int former_session_end (const dfs_options_t *options, dfs_error_t *err);
/* Starts the task that releases the other files, after the handles are restored.
 * Returns NULL if there are none. */
periodic_task_t *former_session_watch (dfs_t *dfs, node_table_t *nodes);

#endif
