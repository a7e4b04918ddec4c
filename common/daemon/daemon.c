/* SPDX-License-Identifier: MPL-2.0 */
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/daemon/daemon.h"
#include "common/daemon/recheck.h"
#include "common/daemon/restart.h"
#include "common/io.h"
#include "common/log.h"
#include "common/log_queue.h"
#include "common/net/resolve.h"
#include "common/units.h"

#define END_MOST 10 /* seconds, for daemon_end_in_time */

static sigset_t taken_signals (void)
{
    sigset_t set;
    sigemptyset (&set);
    sigaddset (&set, SIGINT);
    sigaddset (&set, SIGTERM);
    sigaddset (&set, SIGHUP);
    return set;
}

static char log_path[PATH_MAX]; /* the file behind standard error at the start, or "" */

static void remember_log (void)
{
    struct stat st;

    if (fstat (STDERR_FILENO, &st) < 0 || !S_ISREG (st.st_mode) ||
        !realpath ("/proc/self/fd/2", log_path))
        log_path[0] = 0;
}

static bool is_same_file (const struct stat *a, const struct stat *b)
{
    return a->st_ino == b->st_ino && a->st_dev == b->st_dev;
}

/* Continues the log under its original name if the file was renamed or deleted. */
static void reopen_log (void)
{
    struct stat old, other;

    if (!*log_path || fstat (STDERR_FILENO, &old) < 0 ||
        (stat (log_path, &other) == 0 && is_same_file (&old, &other)))
        return;
    int fd = open (log_path, O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_CLOEXEC,
                   old.st_mode & 0666);
    if (fd < 0) {
        log_error ("log_not_reopened", "err=\"%s\"", strerror (errno));
        return;
    }
    if (fstat (STDOUT_FILENO, &other) == 0 && is_same_file (&old, &other))
        dup2 (fd, STDOUT_FILENO);
    dup2 (fd, STDERR_FILENO);
    close (fd);
}

int daemon_signals (void)
{
    remember_log ();
    const sigset_t set = taken_signals ();
    pthread_sigmask (SIG_BLOCK, &set, NULL);
    signal (SIGPIPE, SIG_IGN);
    struct rlimit limit;
    if (getrlimit (RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < limit.rlim_max) {
        limit.rlim_cur = limit.rlim_max;
        setrlimit (RLIMIT_NOFILE, &limit);
    }
    return signalfd (-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
}

void daemon_is_none (void)
{
    const sigset_t set = taken_signals ();
    signal (SIGPIPE, SIG_DFL);
    pthread_sigmask (SIG_UNBLOCK, &set, NULL);
}

void daemon_as_owner (const char *dir)
{
    struct stat st;
    if (geteuid () != 0 || stat (dir, &st) < 0 || st.st_uid == 0)
        return;
    if (setgroups (0, NULL) < 0 || setgid (st.st_gid) < 0 || setuid (st.st_uid) < 0)
        log_warn ("owner_not_taken", "dir=%s uid=%u err=%d", dir, st.st_uid, errno);
}

/* sd_notify (3): a datagram to the socket that systemd names. */
void daemon_notify (const char *state)
{
    const char *path = getenv ("NOTIFY_SOCKET");
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    if (!path || !path[0] || strlen (path) >= sizeof address.sun_path)
        return;
    size_t len = strlen (path);
    memcpy (address.sun_path, path, len);
    if (path[0] == '@')
        address.sun_path[0] = 0;
    int fd = socket (AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return;
    ssize_t rc =
        sendto (fd, state, strlen (state), MSG_NOSIGNAL, (struct sockaddr *)&address,
                (socklen_t)(offsetof (struct sockaddr_un, sun_path) + len));
    if (rc < 0)
        log_warn ("notify_failed", "err=%d", errno);
    close (fd);
}

enum { BEAT_NEVER, BEAT_NONE, BEAT_SEEN };
static atomic_int beat;

void daemon_beat (void)
{
    atomic_store_explicit (&beat, BEAT_SEEN, memory_order_relaxed);
}

static atomic_bool touching;

static void *touch_file (void *path)
{
    utimensat (AT_FDCWD, path, NULL, 0);
    atomic_store (&touching, false);
    return NULL;
}

/* The file system may be frozen, which must not stop the signals or the watchdog. */
static void touch_in_background (const char *path)
{
    static char copy[PATH_MAX];
    pthread_t thread;

    if (atomic_exchange (&touching, true))
        return;
    strncpy (copy, path, sizeof copy - 1);
    if (pthread_create (&thread, NULL, touch_file, copy) == 0)
        pthread_detach (thread);
    else
        touch_file (copy);
}

/* Tells the watchdog that this daemon serves, if it has since the last time. Where
 * there is no systemd, the age of the ready file tells. */
static void feed_watchdog (const char *ready_path)
{
    int seen = BEAT_SEEN;

    if (atomic_compare_exchange_strong (&beat, &seen, BEAT_NONE) ||
        seen == BEAT_NEVER) {
        daemon_notify ("WATCHDOG=1");
        if (ready_path)
            touch_in_background (ready_path);
    } else
        log_warn ("watchdog", "err=\"the daemon has made no progress since the last "
                              "watchdog notification\"");
}

/* Waits for a signal that ends the daemon, or for FATAL_FD. */
static int wait_end (int signal_fd, int fatal_fd, const char *ready_path,
                     void (*reload) (void *ctx), void *ctx, dfs_error_t *err)
{
    /* systemd's watchdog wants a sign twice per period. */
    const char *usec = getenv ("WATCHDOG_USEC");
    int period = usec ? (int)(strtoul (usec, NULL, 10) / 2000) : -1;
    if (period == 0)
        period = 1;
    for (uint64_t fed_ms = clock_mono () / MS;;) {
        const uint64_t now_ms = clock_mono () / MS;
        if (period > 0 && now_ms - fed_ms >= (uint64_t)period) {
            feed_watchdog (ready_path);
            fed_ms = now_ms;
        }
        struct pollfd fds[2] = {
            {.fd = signal_fd, .events = POLLIN},
            {.fd = fatal_fd, .events = POLLIN},
        };
        int rc = poll (fds, 2, period > 0 ? period - (int)(now_ms - fed_ms) : -1);
        if (rc < 0 && errno != EINTR)
            return fail_errno (err, "poll");
        if (rc <= 0)
            continue;
        if (fds[1].revents)
            return fail (err, DFS_EINTERNAL,
                         "stopped after a fatal error; see the log");
        struct signalfd_siginfo info;
        while (read (signal_fd, &info, sizeof info) == sizeof info) {
            if (info.ssi_signo == SIGHUP) {
                reopen_log ();
                log_info ("reload", "from=%u", info.ssi_pid);
                if (reload)
                    reload (ctx);
                continue;
            }
            if (info.ssi_pid != (uint32_t)getpid ())
                restart_note_stopping ();
            log_info ("stopping", "signal=%u from=%u", info.ssi_signo, info.ssi_pid);
            return DFS_OK;
        }
    }
}

/* Removes the ready file if it is still the one that was MINE: modules have given back
 * the locks they had, and the next process may have written its own by now. */
static void remove_ready (const char *path, const struct stat *mine)
{
    struct stat st;

    if (stat (path, &st) == 0 && is_same_file (&st, mine))
        io_retire (path);
}

bool daemon_logs_ready = true;

int daemon_run (const daemon_module_t *modules, void *ctx, int signal_fd, int fatal_fd,
                const char *ready_path, const char *(*ready_text) (void *ctx),
                void (*reload) (void *ctx), dfs_error_t *err)
{
    int rc = DFS_OK;
    struct stat written = {0}; /* the ready file */
    size_t n = 0;
    log_queue_start ();
    resolve_enable_log ();
    for (; modules[n].name && rc == 0; n++) {
        rc = modules[n].start (ctx, err);
        if (rc < 0) {
            wrap (err, "%s", modules[n].name);
            break;
        }
    }
    if (rc == 0 && ready_path) {
        const char *text = ready_text (ctx);
        rc = io_replace (ready_path, text, strlen (text), 0644, err);
        if (rc == DFS_OK)
            stat (ready_path, &written);
    }
    if (rc == 0) {
        daemon_notify ("READY=1");
        if (daemon_logs_ready)
            log_info ("ready", NULL);
        restart_note_ready ();
        recheck_start ();
        rc = wait_end (signal_fd, fatal_fd, ready_path, reload, ctx, err);
        recheck_stop ();
    }
    daemon_notify ("STOPPING=1");
    while (n > 0) {
        n--;
        modules[n].stop (ctx);
    }
    if (written.st_ino)
        remove_ready (ready_path, &written);
    if (rc == 0)
        log_info ("stopped", NULL);
    log_queue_stop ();
    return rc;
}

static void *end_late (void *arg)
{
    (void)arg;
    sleep (END_MOST);
    log_warn ("end_hangs", "after_s=%d", END_MOST);
    log_queue_flush (SEC);
    _exit (0);
}

void daemon_end_in_time (void)
{
    pthread_t thread;
    if (pthread_create (&thread, NULL, end_late, NULL) == 0)
        pthread_detach (thread);
}
