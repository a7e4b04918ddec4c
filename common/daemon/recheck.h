/* SPDX-License-Identifier: MPL-2.0 */
/* Repeats the startup checks of a daemon while it runs, so that a fault shows before
 * the next start. The checks have their own thread, because they read disks. Any thread
 * may query the result or check a file, and the main thread calls the rest. */
#ifndef COMMON_DAEMON_RECHECK_H
#define COMMON_DAEMON_RECHECK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/error.h"

enum { RECHECK_RESTART = 1 };

/* Returns 0, the error that the next start would meet, or RECHECK_RESTART with the
 * reason in ERR. A result counts only if it comes twice in a row, because a deployment
 * replaces several files. */
typedef int (recheck_f) (void *arg, dfs_error_t *err);

void recheck_set (recheck_f *check, void *arg);
/* daemon_run calls these functions while all modules are running. */
void recheck_start (void);
void recheck_stop (void);
/* Returns true if the check fails, and describes the fault in printable ASCII. CAP may
 * be 0. */
bool recheck_trouble (char *text, size_t cap);
/* Returns true if a check has been running for so long that its result is unknown. */
bool recheck_stalled (void);
/* Starts the program again if the check has asked for that. Otherwise returns STATUS.
 */
int recheck_exit (int status, char **argv);

/* Fails with DFS_EIO if PATH is missing, or is no longer the open file FD. Writes to
 * such a file succeed, but the next start would not find them. */
int recheck_file (int fd, const char *path, dfs_error_t *err);
/* Returns the inode number of NAME in DIR, or 0 if there is no such file. */
uint64_t recheck_inode (const char *dir, const char *name);
/* Fails unless this process can read and write DIR, and those of the NAMES in it that
 * exist. NAMES ends with NULL, or is NULL. */
int recheck_access (const char *dir, const char *const *names, dfs_error_t *err);
/* Fails if the file system has become read-only or has shut down after an error. Newer
 * kernels reveal that only to a writer, so the function opens the file PATH for
 * writing. That causes no I/O, but it releases POSIX locks on the file. */
int recheck_file_system (const char *path, dfs_error_t *err);
/* The sandbox of a systemd unit keeps a file system that the host has unmounted. This
 * function fails if the host no longer has DIR on the device that the first call stored
 * in *DEVICE, which starts as 0. */
int recheck_host_mount (const char *dir, uint64_t *device, dfs_error_t *err);

#endif
