/* SPDX-License-Identifier: MPL-2.0 */
/* The lock guards `running` and `trouble`, and is not held during a check. */
#include "common/daemon/recheck.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sysexits.h>
#include <unistd.h>

#include "common/log.h"
#include "common/thread/thread.h"
#include "common/units.h"

#define INTERVAL (3 * SEC)

static struct {
    recheck_f *check;
    void *arg;
    char program[PATH_MAX]; /* read early, because an upgrade unlinks the file */
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t stopped;
    bool running, restart;
    dfs_error_t trouble;
} state = {.lock = PTHREAD_MUTEX_INITIALIZER};

void recheck_set (recheck_f *check, void *arg)
{
    state.check = check;
    state.arg = arg;
    if (!realpath ("/proc/self/exe", state.program))
        state.program[0] = 0;
}

static void record (int rc, const dfs_error_t *err)
{
    char text[600];

    log_quote (text, sizeof text, err->text);
    if (rc == RECHECK_RESTART) {
        log_warn ("restarting", "why=%s", text);
        state.restart = true;
        kill (getpid (), SIGTERM);
    } else if (rc < 0 && strcmp (err->text, state.trouble.text) != 0)
        log_error ("recheck_failed", "err=%s", text);
    else if (rc == 0 && state.trouble.code)
        log_info ("recheck_passed", NULL);
    state.trouble = rc < 0 ? *err : (dfs_error_t){0};
}

static void *run (void *arg)
{
    int previous = 0;

    pthread_mutex_lock (&state.lock);
    while (state.running && !state.restart) {
        dfs_error_t err = {0};

        if (thread_cond_wait (&state.stopped, &state.lock, INTERVAL))
            continue;
        pthread_mutex_unlock (&state.lock);
        const int rc = state.check (arg, &err);
        pthread_mutex_lock (&state.lock);
        if (state.running && (rc == 0 || rc == previous))
            record (rc, &err);
        previous = rc;
    }
    pthread_mutex_unlock (&state.lock);
    return NULL;
}

void recheck_start (void)
{
    if (!state.check)
        return;
    thread_cond_init (&state.stopped);
    state.running = true;
    if (thread_start (&state.thread, 0, run, state.arg) != 0)
        abort ();
}

void recheck_stop (void)
{
    if (!state.check)
        return;
    pthread_mutex_lock (&state.lock);
    state.running = false;
    pthread_cond_signal (&state.stopped);
    pthread_mutex_unlock (&state.lock);
    pthread_join (state.thread, NULL);
}

bool recheck_trouble (char *text, size_t cap)
{
    pthread_mutex_lock (&state.lock);
    const bool fails = state.trouble.code < 0;
    if (fails && cap > 0)
        snprintf (text, cap, "a restart would fail: %s", state.trouble.text);
    pthread_mutex_unlock (&state.lock);
    for (size_t i = 0; fails && i < cap && text[i]; i++)
        if (text[i] < ' ' || text[i] > '~' || text[i] == '\\')
            text[i] = '?';
    return fails;
}

int recheck_exit (int status, char **argv)
{
    if (!state.restart || status != 0)
        return status;
    /* systemd restarts the unit instead, and builds a new sandbox for it. */
    if (!getenv ("NOTIFY_SOCKET") && execv (state.program, argv) < 0)
        log_error ("restart_failed", "err=\"%s\"", strerror (errno));
    return EX_TEMPFAIL;
}

/* Only the inode number is requested. After a query of its times, the next write to a
 * file would have to update them. */
int recheck_file (int fd, const char *path, dfs_error_t *err)
{
    struct statx opened, named;

    if (statx (fd, "", AT_EMPTY_PATH, STATX_INO, &opened) < 0 ||
        statx (AT_FDCWD, path, 0, STATX_INO, &named) < 0) {
        if (errno != ENOENT && errno != ENOTDIR)
            return DFS_OK;
    } else if (opened.stx_ino == named.stx_ino &&
               opened.stx_dev_major == named.stx_dev_major &&
               opened.stx_dev_minor == named.stx_dev_minor)
        return DFS_OK;
    return fail (err, DFS_EIO, "an open file was deleted, replaced or unmounted: %s",
                 path);
}
