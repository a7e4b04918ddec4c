/* SPDX-License-Identifier: MPL-2.0 */
/* Restarts a daemon after a storage fault or a crash, so that its start is the only
 * code that repairs its files (doc/design/operations.md). The process executes its own
 * program again, and keeps its ID. Under systemd it exits instead, because only a new
 * sandbox sees a disk that was mounted again. No state in memory survives either way.
 *
 * The main thread calls these functions. If it hangs, another may call restart_after.
 */
#ifndef COMMON_DAEMON_RESTART_H
#define COMMON_DAEMON_RESTART_H

#include "common/error.h"

/* Enables restarts. Call it after daemon_signals and log_setup, before any thread or
 * guard exists, and only if the program will run as a daemon. After a restart, it
 * pauses for up to two seconds, during which SIGTERM ends the process with status 0. */
void restart_enable (char **argv);
/* daemon_run reports that the start has succeeded. */
void restart_note_ready (void);
/* daemon_run reports that another process has asked the daemon to stop. */
void restart_note_stopping (void);
/* Call it with the error that has stopped the daemon or its start. It does not return
 * if the disk fails or is full, if a file is damaged, or if the state in memory is
 * stale. It returns for other errors,
 * and for damage that several starts in a row have not repaired. */
void restart_after (const dfs_error_t *err);
/* Starts a thread for the life of the process, which restarts the daemon if a damaged
 * lock file of LMDB has blocked another thread. */
void restart_watch_locks (void);

#endif
