/* SPDX-License-Identifier: MPL-2.0 */
/* Finds threads that wait for a mutex in a lock file of LMDB, through /proc. */
#include <dirent.h>
#include <limits.h>
#include <linux/futex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/daemon/restart.h"
#include "common/log.h"
#include "common/thread/thread.h"

#define LOCK_CHECK_SECONDS 3

static bool is_in_lock_file (unsigned long address)
{
    FILE *maps = fopen ("/proc/self/maps", "re");
    char line[PATH_MAX + 128], *end;
    bool found = false;

    while (maps && !found && fgets (line, sizeof line, maps))
        found = strstr (line, "/lock.mdb") && strtoul (line, &end, 16) <= address &&
                address < strtoul (end + 1, NULL, 16);
    if (maps)
        fclose (maps);
    return found;
}

static bool waits_for_lock_file (const char *thread)
{
    char text[PATH_MAX], *at;

    snprintf (text, sizeof text, "/proc/self/task/%s/syscall", thread);
    FILE *call = fopen (text, "re");
    if (!call)
        return false;
    const bool waits =
        fgets (text, sizeof text, call) && strtol (text, &at, 10) == SYS_futex;
    fclose (call);
    if (!waits)
        return false;
    const unsigned long address = strtoul (at, &at, 16);
    return !(strtoul (at, NULL, 16) & FUTEX_PRIVATE_FLAG) && is_in_lock_file (address);
}

static bool any_thread_waits (void)
{
    DIR *threads = opendir ("/proc/self/task");
    const struct dirent *thread;
    bool waits = false;

    while (threads && !waits && (thread = readdir (threads)))
        waits = waits_for_lock_file (thread->d_name);
    if (threads)
        closedir (threads);
    return waits;
}

/* LMDB keeps its mutexes in lock.mdb, where damage can make them look taken. Each
 * database has one writer, so a real wait lasts microseconds. Only the address of the
 * wait tells this fault from a slow disk, which a restart would not cure. The blocked
 * thread cannot be joined, so the daemon does not shut down first. */
static void *watch_locks (void *arg)
{
    dfs_error_t err;

    (void)arg;
    for (int seen = 0; seen < 3; seen = any_thread_waits () ? seen + 1 : 0)
        sleep (seen ? 1 : LOCK_CHECK_SECONDS);
    fail (&err, DFS_EDAMAGED, "a damaged file lock.mdb blocks a database");
    restart_after (&err);
    log_error ("fatal", "err=\"%s\"", err.text);
    _exit (dfs_error_status (err.code));
}

void restart_watch_locks (void)
{
    pthread_t thread;

    if (thread_start (&thread, 0, watch_locks, NULL) == 0)
        pthread_detach (thread);
}
