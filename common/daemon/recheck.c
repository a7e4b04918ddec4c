/* SPDX-License-Identifier: MPL-2.0 */
/* The lock guards `running` and `trouble`, and is not held during a check. */
#include "common/daemon/recheck.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sysexits.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/log.h"
#include "common/thread/thread.h"
#include "common/units.h"

#define INTERVAL      (3 * SEC)
#define STALLED_AFTER (15 * SEC)

static struct {
    recheck_f *check;
    void *arg;
    char program[PATH_MAX]; /* read early, because an upgrade unlinks the file */
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t stopped;
    bool running, restart;
    dfs_error_t trouble;
    atomic_uint_fast64_t began; /* the time at which the running check began, or 0 */
} state = {.lock = PTHREAD_MUTEX_INITIALIZER};

void recheck_set (recheck_f *check, void *arg)
{
    state.check = check;
    state.arg = arg;
    if (!realpath ("/proc/self/exe", state.program))
        strcpy (state.program, "/proc/self/exe");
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
        state.began = clock_mono ();
        const int rc = state.check (arg, &err);
        state.began = 0;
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

bool recheck_stalled (void)
{
    const uint64_t began = state.began;

    return began && clock_mono () - began > STALLED_AFTER;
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

uint64_t recheck_inode (const char *dir, const char *name)
{
    char path[PATH_MAX];
    struct statx named;

    snprintf (path, sizeof path, "%s/%s", dir, name);
    return statx (AT_FDCWD, path, 0, STATX_INO, &named) == 0 ? named.stx_ino : 0;
}

int recheck_access (const char *dir, const char *const *names, dfs_error_t *err)
{
    char path[PATH_MAX];

    if (access (dir, R_OK | W_OK | X_OK) < 0)
        return fail_errno (err, "cannot write to %s", dir);
    for (; names && *names; names++) {
        snprintf (path, sizeof path, "%s/%s", dir, *names);
        if (access (path, R_OK | W_OK) < 0 && errno != ENOENT)
            return fail_errno (err, "cannot write to %s", path);
    }
    return DFS_OK;
}

int recheck_file_system (const char *path, dfs_error_t *err)
{
    const int fd = open (path, O_WRONLY | O_CLOEXEC);

    if (fd >= 0)
        close (fd);
    else if (errno == EROFS || errno == EIO)
        return fail_errno (err, "cannot write to %s", path);
    return DFS_OK;
}

/* Returns the length of the mount point at the start of FIELD if PATH is at or below
 * it, and 0 otherwise. The kernel escapes white space and backslashes in octal. */
static size_t match_mount_point (const char *field, const char *path)
{
    size_t len = 0;

    for (; *field && *field != ' '; field++) {
        unsigned byte = (unsigned char)*field;

        if (byte == '\\' && sscanf (field + 1, "%3o", &byte) == 1)
            field += 3;
        if (byte != (unsigned char)path[len++])
            return 0;
    }
    return len == 1 || path[len] == '/' || !path[len] ? len : 0;
}

/* Returns the device that has PATH for process 1, or 0 if that is unknown. An idle
 * automount is unknown, because the next access would mount it again. */
static uint64_t host_device (const char *path)
{
    FILE *mounts = fopen ("/proc/1/mountinfo", "re");
    size_t cap = 0, longest = 1;
    uint64_t device = 0;
    char *line = NULL;

    if (!mounts)
        return 0;
    while (getline (&line, &cap, mounts) > 0) {
        unsigned high, low;
        int at = 0;

        if (sscanf (line, "%*u %*u %u:%u %*s %n", &high, &low, &at) != 2)
            continue;
        const size_t len = match_mount_point (line + at, path);
        if (len >= longest) {
            longest = len;
            device = strstr (line, " - autofs ") ? 0 : makedev (high, low);
        }
    }
    free (line);
    fclose (mounts);
    return device;
}

int recheck_host_mount (const char *dir, uint64_t *device, dfs_error_t *err)
{
    char path[PATH_MAX];
    const uint64_t found =
        getenv ("NOTIFY_SOCKET") && realpath (dir, path) ? host_device (path) : 0;

    if (!*device)
        *device = found;
    if (!found || found == *device)
        return DFS_OK;
    return fail (err, DFS_EIO, "the host has unmounted or replaced the disk of %s",
                 dir);
}
