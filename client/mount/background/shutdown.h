/* SPDX-License-Identifier: MPL-2.0 */
/* Lets the mount take part in an orderly shutdown. One task commits all files when the
 * leader asks for a flush. While this machine shuts down, programs may still write, so
 * the task delays its reply, and the servers wait until those programs have ended. A
 * second task shortens the timeout if the cluster does not respond during that time.
 * The main thread calls these functions. */
#ifndef CLIENT_MOUNT_BACKGROUND_SHUTDOWN_H
#define CLIENT_MOUNT_BACKGROUND_SHUTDOWN_H

#include "client/mount/state/open_files.h"

typedef struct shutdown shutdown_t;

/* TARGET is the borrowed absolute path of the mount point. */
shutdown_t *shutdown_new (dfs_t *dfs, open_files_t *open_files, const char *target);
/* Stops using the open files, because the mount is about to commit them and exit. */
void shutdown_detach (shutdown_t *self);
void shutdown_destroy (shutdown_t **self_p);

/* Returns true if systemd is shutting down this machine. This starts a process. */
bool shutdown_in_progress (void);

#endif
