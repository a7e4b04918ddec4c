/* SPDX-License-Identifier: MPL-2.0 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "client/cluster/process.h"
#include "client/cluster/service/host_mode.h"
#include "client/cluster/service/unit.h"
#include "common/clock.h"
#include "common/io.h"
#include "common/units.h"

#define CMDLINE_MAX (64 * 1024)
#define POLL_MS     20
#define CHANGE_MS   30000 /* the longest wait for an exec or an exit */
#define LOCK_MS     30000
#define PF_KTHREAD  0x00200000u

void process_pause (unsigned ms)
{
    struct timespec ts = {ms / 1000, (long)(ms % 1000) * 1000000};
    nanosleep (&ts, NULL);
}

/* A file of /proc, which has no size. Returns the bytes read; BUF gets a NUL. */
static size_t read_proc (pid_t pid, const char *name, char *buf, size_t cap)
{
    char path[64];
    snprintf (path, sizeof path, "/proc/%d/%s", (int)pid, name);
    int fd = open (path, O_RDONLY | O_CLOEXEC);
    size_t len = 0;
    while (fd >= 0 && len + 1 < cap) {
        ssize_t n = read (fd, buf + len, cap - 1 - len);
        if (n <= 0)
            break;
        len += (size_t)n;
    }
    if (fd >= 0)
        close (fd);
    buf[len] = 0;
    return len;
}

/* Returns field NUMBER of /proc/PID/stat. TEXT is the end of its second field. */
static unsigned long stat_field (const char *text, int number)
{
    for (int i = 2; text && i < number; i++)
        text = strchr (text + 1, ' ');
    return text ? strtoul (text, NULL, 10) : 0;
}

/* A zombie has ended, and may never be reaped. However, a process is shown as a zombie
 * as soon as its main thread ends, while another thread can still hold its files. */
static bool is_alive (pid_t pid)
{
    char stat_text[512];
    if (read_proc (pid, "stat", stat_text, sizeof stat_text) == 0)
        return false;
    const char *p = strrchr (stat_text, ')');
    if (!p || p[1] != ' ')
        return false;
    return !(stat_field (p, 9) & PF_KTHREAD) &&
           ((p[2] != 'Z' && p[2] != 'X') || stat_field (p, 20) > 1);
}

static bool same_file (const char *a, const char *b)
{
    struct stat x, y;
    return stat (a, &x) == 0 && stat (b, &y) == 0 && x.st_dev == y.st_dev &&
           x.st_ino == y.st_ino;
}

/* The config file as PID sees it. */
static bool is_config (pid_t pid, const char *given, const char *ours)
{
    char path[PATH_MAX + 64];
    if (*given == '/')
        return same_file (given, ours);
    snprintf (path, sizeof path, "/proc/%d/cwd/%s", (int)pid, given);
    return same_file (path, ours);
}

static bool is_program (const char *arg, const char *role)
{
    const char *slash = strrchr (arg, '/');
    const char *base = slash ? slash + 1 : arg;
    return strncmp (base, "dfs-", 4) == 0 && strcmp (base + 4, role) == 0;
}

/* Returns the value of the option NAME, or of its short form, from ARG or NEXT. */
static const char *option (const char *name, const char *arg, const char *next)
{
    size_t len = strlen (name);
    if (arg[0] == '-' && arg[1] == name[2])
        return arg[2] ? arg + 2 : next;
    if (strncmp (arg, name, len))
        return NULL;
    return arg[len] == '=' ? arg + len + 1 : arg[len] == 0 ? next : NULL;
}

bool process_is (const cluster_t *cluster, const node_t *node, pid_t pid)
{
    if (!is_alive (pid))
        return false;
    char *line = malloc (CMDLINE_MAX);
    if (!line)
        abort ();
    const uint64_t deadline = clock_mono () + CHANGE_MS * MS;
    size_t len;
    /* The command line is empty during an exec, and while the process exits. */
    while ((len = read_proc (pid, "cmdline", line, CMDLINE_MAX)) == 0 &&
           is_alive (pid) && clock_mono () < deadline)
        process_pause (POLL_MS);
    bool program = false, name = false, config = false, given = false;
    for (size_t i = 0; i < len; i += strlen (line + i) + 1) {
        const char *arg = line + i;
        size_t after = i + strlen (arg) + 1;
        const char *next = after < len ? line + after : "";
        const char *value;
        program = program || is_program (arg, node->role);
        if ((value = option ("--node", arg, next)))
            name = strcmp (value, node->config->name) == 0;
        if ((value = option ("--config", arg, next)))
            config = is_config (pid, value, cluster->path);
        given |= value != NULL;
    }
    len = program && !given ? read_proc (pid, "environ", line, CMDLINE_MAX) : 0;
    for (size_t i = 0; i < len; i += strlen (line + i) + 1)
        if (strncmp (line + i, "DFS_CONFIG=", 11) == 0)
            config = is_config (pid, line + i + 11, cluster->path);
    free (line);
    return program && name && config;
}

static pid_t remembered (const cluster_t *cluster, const node_t *node)
{
    char *path = node_path (cluster->run_dir, node->config->name, ".pid");
    void *text = NULL;
    size_t len = 0;
    long pid = 0;
    if (io_slurp (path, 64, &text, &len, NULL) == 0)
        pid = strtol (text, NULL, 10);
    free (text);
    free (path);
    return pid > 0 && pid <= INT_MAX ? (pid_t)pid : 0;
}

static bool try_pid (const cluster_t *cluster, const node_t *node, pid_t pid,
                     process_t *p)
{
    int fd = (int)syscall (SYS_pidfd_open, pid, 0);
    if (fd < 0 && errno != ENOSYS && errno != EPERM)
        return false;
    if (!process_is (cluster, node, pid)) {
        if (fd >= 0)
            close (fd);
        return false;
    }
    p->pid = pid;
    p->fd = fd;
    return true;
}

/* Locks run/NAME.lock, and returns its descriptor. Returns -1 if the file cannot be
 * opened. A holder that hangs only delays the caller, so that status and stop work. */
static int lock_node (const cluster_t *cluster, const node_t *node, int open_flags)
{
    char *path = node_path (cluster->run_dir, node->config->name, ".lock");
    const int fd =
        open (path, open_flags | O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0600);
    const uint64_t deadline = clock_mono () + LOCK_MS * MS;

    free (path);
    while (fd >= 0 && flock (fd, LOCK_EX | LOCK_NB) < 0 && errno == EWOULDBLOCK &&
           clock_mono () < deadline)
        process_pause (POLL_MS);
    return fd;
}

static bool find_locked (const cluster_t *cluster, const node_t *node, process_t *p)
{
    cluster_ready_t ready;
    pid_t pid = 0;
    memset (p, 0, sizeof *p);
    p->fd = -1;
    if (cluster_ready_read (cluster, node->config->name, &ready, NULL) == 0 &&
        try_pid (cluster, node, ready.pid, p)) {
        p->ready = true;
        return true;
    }
    if (host_mode_is_service (cluster) && (pid = unit_pid (node)) &&
        try_pid (cluster, node, pid, p))
        return true;
    pid = remembered (cluster, node);
    return pid && try_pid (cluster, node, pid, p);
}

bool process_find (const cluster_t *cluster, const node_t *node, process_t *p)
{
    const int lock = lock_node (cluster, node, 0);
    const bool found = find_locked (cluster, node, p);

    if (lock >= 0)
        close (lock);
    return found;
}

void process_close (process_t *p)
{
    if (p->fd >= 0)
        close (p->fd);
    p->fd = -1;
}

int process_signal (const process_t *p, int number, dfs_error_t *err)
{
    long rc = p->fd >= 0 ? syscall (SYS_pidfd_send_signal, p->fd, number, NULL, 0)
                         : kill (p->pid, number);
    if (rc < 0 && errno != ESRCH)
        return fail_errno (err, "cannot send signal %d to process %d", number,
                           (int)p->pid);
    return 0;
}

int process_reload (const cluster_t *cluster, const node_t *node, const process_t *p,
                    dfs_error_t *err)
{
    if (!p->ready || strcmp (node->role, "link") == 0 ||
        !host_mode_is_service (cluster) || unit_pid (node) != p->pid)
        return process_signal (p, SIGHUP, err);
    return unit_control (node, "reload", err);
}

bool process_wait_gone (const cluster_t *cluster, const node_t *node,
                        const process_t *p, unsigned ms)
{
    uint64_t end = clock_mono () + ms * MS;
    for (;;) {
        uint64_t now = clock_mono ();
        int rest = now >= end ? 0 : (int)((end - now) / MS) + 1;
        struct pollfd fd = {.fd = p->fd, .events = POLLIN};
        if (p->fd < 0) {
            if (!process_is (cluster, node, p->pid))
                return true;
            process_pause (POLL_MS);
        } else if (poll (&fd, 1, rest) > 0)
            return true;
        if (clock_mono () >= end)
            return !process_is (cluster, node, p->pid);
    }
}

int process_remember (const cluster_t *cluster, const node_t *node, pid_t pid,
                      dfs_error_t *err)
{
    char *path = node_path (cluster->run_dir, node->config->name, ".pid");
    char text[32];
    int n = snprintf (text, sizeof text, "%d\n", (int)pid);
    int rc = io_replace (path, text, (size_t)n, 0644, err);
    free (path);
    return rc;
}

/* Returns the pid of the node if it runs. Otherwise removes its files and returns 0. */
static pid_t forget_locked (const cluster_t *cluster, const node_t *node)
{
    static const char *const suffixes[] = {".ready", ".pid", ".refused"};
    process_t p;

    if (find_locked (cluster, node, &p)) {
        process_close (&p);
        return p.pid;
    }
    for (size_t i = 0; i < sizeof suffixes / sizeof *suffixes; i++) {
        char *path = node_path (cluster->run_dir, node->config->name, suffixes[i]);
        io_retire (path);
        free (path);
    }
    return 0;
}

void process_forget (const cluster_t *cluster, const node_t *node)
{
    const int lock = lock_node (cluster, node, 0);

    forget_locked (cluster, node);
    if (lock >= 0)
        close (lock);
}

pid_t process_reserve (const cluster_t *cluster, const node_t *node, int *lock)
{
    *lock = lock_node (cluster, node, O_CREAT);
    return forget_locked (cluster, node);
}
