/* SPDX-License-Identifier: MPL-2.0 */
/* A mount has two processes, each of which replaces the other. The server answers the
 * kernel. The supervisor keeps the FUSE device and the shared memory open, passes
 * signals on, and exits with the status of the server. Only the main thread calls these
 * functions, except supervisor_spawn. doc/design/mount-restart.md has the reasons. */
#ifndef CLIENT_MOUNT_SUPERVISOR_H
#define CLIENT_MOUNT_SUPERVISOR_H

#include "client/mount/mount.h"
#include "client/mount/options.h"

enum role { ROLE_FIRST, ROLE_SUPERVISOR, ROLE_RESTART, ROLE_SUCCESSOR };

/* Returns the role of this process, and opens the shared memory unless it is
 * ROLE_FIRST. Call it before ARGV is parsed. It borrows OPTIONS and LOG, which are
 * filled later. */
enum role supervisor_init (char **argv, const options_t *options,
                           const dfs_options_t *log);
/* Creates the shared memory, and moves to the background if the options ask for it. It
 * returns in the first server. */
void supervisor_start (void);
_Noreturn void supervisor_run (void);
/* Starts PROGRAM with the arguments of the mount. Returns its process ID, or -1 with
 * errno set. */
pid_t supervisor_spawn (const char *program, enum role role);

/* --- in the server --- */

/* Makes SIGTERM, SIGINT and SIGHUP end the loop of SESSION. */
void supervisor_catch_signals (struct fuse_session *session);
/* Reports that the file system is mounted, with the device FD. */
void supervisor_mounted (int fd);
/* Returns the device that this process has inherited. */
int supervisor_device (void);
/* Starts the thread that replaces a dead supervisor. */
void supervisor_watch (void);
/* Ends the supervision, and unmounts the file system. */
void supervisor_unmount (struct fuse_session *session);

#endif
