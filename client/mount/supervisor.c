/* SPDX-License-Identifier: MPL-2.0 */
/* A replacement runs /proc/self/exe, so it has the same version even after an upgrade
 * of the package. A replaced supervisor is a child of the server, so both processes
 * watch each other through a pidfd. */
#include "client/mount/supervisor.h"

#include <errno.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "client/mount/system/mount_point.h"
#include "client/mount/system/process_end.h"
#include "common/clock.h"
#include "common/daemon/daemon.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/thread/thread.h"
#include "common/units.h"

#define RESUME      "DFS_MOUNT_RESUME" /* the role, the device and the shared memory */
#define OWN_PROGRAM "/proc/self/exe"
/* The first argument of a successor. dfs 0.4 rejects it instead of mounting again. */
#define SUCCESSOR_FLAG "--continue-mount"
#define CRASH_PERIOD   (60 * SEC) /* the third crash in this time is the last */

static const int stop_signals[] = {SIGTERM, SIGINT, SIGHUP, 0};
static struct {
    enum role role;
    char **argv, **successor_argv;
    const options_t *options;
    const dfs_options_t *log;
    struct fuse_session *session;
    sigset_t stops; /* the stop signals that are not ignored */
    int device;
    int channel; /* between the first two processes, until the mount exists */
    int ready;   /* the result of daemonize */
} self = {.device = -1, .channel = -1, .ready = -1};

static void log_death (const char *event, pid_t pid, const char *reason)
{
    char path[512];
    char *line = memory_printf ("%s path=%s pid=%d reason=\"%s\"", event,
                                log_quote (path, sizeof path, self.options->target),
                                pid, reason);

    self.log->log (LOG_ERROR, line, self.log->log_arg);
    free (line);
}

/* --- starting and watching processes --- */

/* Returns the name of the program, FLAG unless it is NULL, and the unparsed arguments.
 */
static char **copy_arguments (char **argv, const char *flag)
{
    size_t n = 0;

    while (argv[n])
        n++;
    char **copy = memory_zalloc ((n + 2) * sizeof *copy), **end = copy;
    *end++ = memory_strdup (argv[0]);
    if (flag)
        *end++ = memory_strdup (flag);
    for (argv += optind; *argv; argv++)
        *end++ = memory_strdup (*argv);
    return copy;
}

enum role supervisor_init (char **argv, const options_t *options,
                           const dfs_options_t *log)
{
    char *text = getenv (RESUME);
    struct sigaction action;

    self.options = options;
    self.log = log;
    if (text && argv[1] && strcmp (argv[1], SUCCESSOR_FLAG) == 0)
        optind = 2;
    self.argv = copy_arguments (argv, NULL);
    self.successor_argv = copy_arguments (argv, SUCCESSOR_FLAG);
    for (const int *number = stop_signals; *number; number++)
        if (sigaction (*number, NULL, &action) == 0 && action.sa_handler != SIG_IGN)
            sigaddset (&self.stops, *number);
    if (!text)
        return ROLE_FIRST;
    self.role = (enum role)strtol (text, &text, 10);
    self.device = (int)strtol (text, &text, 10);
    if (fcntl (self.device, F_SETFD, FD_CLOEXEC) < 0 ||
        !shared_open ((int)strtol (text, NULL, 10))) {
        fputs ("dfs-mount: this version cannot continue the running mount\n", stderr);
        exit (1);
    }
    unsetenv (RESUME);
    prctl (PR_SET_NAME,
           self.role == ROLE_SUPERVISOR ? "dfs-supervisor" : basename (argv[0]));
    return self.role;
}

/* Returns an environment for ROLE. The caller frees it and its first entry. */
static char **environment_for (enum role role)
{
    size_t n = 0;

    while (environ[n])
        n++;
    char **list = memory_zalloc ((n + 2) * sizeof *list);
    list[0] = memory_printf (RESUME "=%d %d %d", role, self.device, shared_fd ());
    memcpy (list + 1, environ, n * sizeof *list);
    return list;
}

/* The new process inherits the blocked signals, so it receives them when it is ready.
 */
pid_t supervisor_spawn (const char *program, enum role role)
{
    char **environment = environment_for (role);
    posix_spawn_file_actions_t actions;
    pid_t pid;

    posix_spawn_file_actions_init (&actions);
    posix_spawn_file_actions_adddup2 (&actions, self.device, self.device);
    posix_spawn_file_actions_adddup2 (&actions, shared_fd (), shared_fd ());
    if (role == ROLE_SUCCESSOR) {
        const shared_header_t *shared = shared_header ();
        posix_spawn_file_actions_adddup2 (&actions, shared->state_fd, shared->state_fd);
        posix_spawn_file_actions_adddup2 (&actions, shared->stderr_fd,
                                          shared->stderr_fd);
        posix_spawn_file_actions_adddup2 (&actions, shared->channel_fd, STDERR_FILENO);
    }
    errno = posix_spawn (&pid, program, &actions, NULL,
                         role == ROLE_SUCCESSOR ? self.successor_argv : self.argv,
                         environment);
    if (errno != 0)
        pid = -1;
    posix_spawn_file_actions_destroy (&actions);
    free (environment[0]);
    free (environment);
    return pid;
}

/* Sends the device through the channel, or receives it. */
static bool pass_device (bool sends)
{
    union {
        struct cmsghdr header;
        char bytes[CMSG_SPACE (sizeof (int))];
    } control = {.header = {.cmsg_len = CMSG_LEN (sizeof (int)),
                            .cmsg_level = SOL_SOCKET,
                            .cmsg_type = SCM_RIGHTS}};
    struct msghdr message = {.msg_iov = &(struct iovec){(char[1]){0}, 1},
                             .msg_iovlen = 1,
                             .msg_control = &control,
                             .msg_controllen = sizeof control};

    memcpy (control.bytes + CMSG_LEN (0), &self.device, sizeof (int));
    const ssize_t n =
        sends ? sendmsg (self.channel, &message, MSG_NOSIGNAL)
              : recvmsg (self.channel, &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
    memcpy (&self.device, control.bytes + CMSG_LEN (0), sizeof (int));
    if (n >= 0) {
        close (self.channel);
        self.channel = -1;
    }
    return n > 0;
}

/* --- daemonizing --- */

/* Forks, and returns in the child a descriptor for notify_ready. The parent exits with
 * 0 when the child reports readiness, and otherwise with the child's status. */
static int daemonize (void)
{
    int ends[2];
    char byte;
    if (pipe (ends) < 0) {
        perror ("dfs-mount: pipe");
        exit (1);
    }
    pid_t child = fork ();
    if (child < 0) {
        perror ("dfs-mount: fork");
        exit (1);
    }
    if (child > 0) {
        int status = 0;
        close (ends[1]);
        if (read (ends[0], &byte, 1) == 1)
            _exit (0);
        waitpid (child, &status, 0);
        _exit (WIFEXITED (status) && WEXITSTATUS (status) ? WEXITSTATUS (status) : 1);
    }
    close (ends[0]);
    setsid ();
    return ends[1];
}

static void leave_terminal (void)
{
    if (!self.options->foreground &&
        (chdir ("/") < 0 || !freopen ("/dev/null", "r", stdin) ||
         !freopen ("/dev/null", "w", stdout) || !freopen ("/dev/null", "w", stderr)))
        exit (1);
}

/* Reports that the file system is mounted, to systemd and to the waiting command. */
static void notify_ready (void)
{
    daemon_notify ("READY=1");
    leave_terminal ();
    if (self.ready >= 0 && write (self.ready, "", 1) < 0)
        kill (shared_header ()->server, SIGTERM); /* the command was interrupted */
    close (self.ready);
}

/* --- the supervisor --- */

static sigset_t supervisor_signals (void)
{
    sigset_t set = self.stops;

    sigaddset (&set, SIGUSR1); /* the server is ending */
    sigaddset (&set, SIGCHLD);
    return set;
}

void supervisor_start (void)
{
    const options_t *options = self.options;
    sigset_t blocked = supervisor_signals (), before;
    int ends[2];
    pid_t child;

    signal (SIGCHLD, SIG_DFL);
    if (!options->foreground)
        self.ready = daemonize ();
    signal (SIGPIPE, SIG_IGN);
    shared_create ();
    shared_header_t *shared = shared_header ();
    snprintf (shared->target, PATH_MAX, "%s", options->target);
    snprintf (shared->config, PATH_MAX, "%s", options->config ? options->config : "");
    if (readlink (OWN_PROGRAM, shared->program, PATH_MAX - 1) < 0)
        shared->partial = true;
    shared->server = shared->supervisor = getpid ();
    if (options->backup) /* a backup must notice the death of its mount */
        return;
    sigprocmask (SIG_BLOCK, &blocked, &before);
    if (socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0 ||
        (child = fork ()) < 0) {
        perror ("dfs-mount: cannot start the serving process");
        exit (1);
    }
    self.channel = ends[child > 0];
    close (ends[child == 0]);
    shared->server = child > 0 ? child : getpid ();
    if (child > 0)
        supervisor_run ();
    close (self.ready);
    prctl (PR_SET_PDEATHSIG, SIGTERM); /* until the mount exists */
    sigprocmask (SIG_SETMASK, &before, NULL);
    if (getppid () != shared->supervisor)
        _exit (1);
}

/* Returns the wait status of SERVER. An unknown status counts as SIGKILL. */
static int supervise (pid_t server, int signals)
{
    shared_header_t *shared = shared_header ();
    struct signalfd_siginfo info;
    int status = SIGKILL, other;

    for (bool ended = false; !ended;) {
        ended = process_end_wait (server, signals, self.channel, &status);
        if (self.channel >= 0 && pass_device (false))
            notify_ready ();
        while (read (signals, &info, sizeof info) > 0)
            if (sigismember (&self.stops, (int)info.ssi_signo)) {
                shared->stopping = true;
                sigqueue (shared->server, (int)info.ssi_signo, (union sigval){0});
            }
        for (pid_t child; (child = waitpid (-1, &other, WNOHANG)) > 0;)
            if (child == server) {
                status = other;
                ended = true;
            }
        if (shared->ending) { /* programs must not wait for the last commits */
            close (self.device);
            self.device = -1;
        }
    }
    return status;
}

static _Noreturn void exit_like (int status)
{
    if (WIFSIGNALED (status)) {
        sigprocmask (SIG_UNBLOCK, &self.stops, NULL);
        signal (WTERMSIG (status), SIG_DFL);
        raise (WTERMSIG (status));
    }
    _exit (WIFEXITED (status) ? WEXITSTATUS (status) : 1);
}

static void unmount (void)
{
    const shared_header_t *shared = shared_header ();

    mount_point_unmount (shared->target, self.device, shared->major, shared->minor);
}

/* SIGKILL comes from outside, so it does not suggest that the next server will fail. */
static bool crashes_too_often (int status)
{
    static uint64_t expiry[2]; /* of the last two crashes */
    const uint64_t now = clock_mono (), oldest = expiry[0];

    if (status == SIGKILL && !shared_header ()->starting)
        return false;
    expiry[0] = expiry[1];
    expiry[1] = now + CRASH_PERIOD;
    return now < oldest;
}

static void restart (pid_t server, int status)
{
    shared_header_t *shared = shared_header ();
    const char *reason =
        WIFSIGNALED (status) ? strsignal (WTERMSIG (status)) : "Exited";

    if (shared->partial || crashes_too_often (status)) {
        log_death ("mount_abandoned", server, reason);
        if (fstab_has_option (self.options->list, "auto_unmount"))
            unmount ();
        _exit (1);
    }
    shared->starting = true;
    const pid_t next = supervisor_spawn (OWN_PROGRAM, ROLE_RESTART);
    if (next > 0) {
        shared->server = next;
        log_death ("mount_restarted", server, reason);
    } else
        sleep (1); /* the next round counts another crash */
}

void supervisor_run (void)
{
    shared_header_t *shared = shared_header ();
    const sigset_t set = supervisor_signals ();
    const int signals = signalfd (-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);

    sigprocmask (SIG_SETMASK, &set, NULL);
    prctl (PR_SET_NAME, "dfs-supervisor");
    prctl (PR_SET_CHILD_SUBREAPER, 1);
    shared->supervisor = getpid ();
    raise (SIGUSR1); /* the server may be ending already */
    for (;;) {
        const pid_t server = shared->server;
        shared->old_supervisor = false;
        const int status = supervise (server, signals);

        if (shared->server != server) { /* a new version has taken over */
            fcntl (self.device, F_SETFD, 0);
            fcntl (shared_fd (), F_SETFD, 0);
            if (self.device >= 0)
                execve (shared->program, self.argv, environment_for (ROLE_SUPERVISOR));
        } else if (self.device >= 0 && !shared->stopping)
            restart (server, status);
        else {
            if (self.device >= 0)
                unmount ();
            exit_like (status);
        }
    }
}

/* --- the server --- */

/* A further signal ends the wait for the last commits. A terminal and systemd signal
 * both processes, so the first copy from each sender counts as the same signal. */
static void on_signal (int number, siginfo_t *info, void *context)
{
    static volatile sig_atomic_t seen[2];
    const bool forwarded = info->si_code == SI_QUEUE;

    (void)context;
    shared_header ()->stopping = true;
    if (self.session)
        fuse_session_exit (self.session);
    else if (seen[forwarded] || !seen[!forwarded]) {
        signal (number, SIG_DFL);
        raise (number);
    }
    seen[forwarded] = true;
}

void supervisor_catch_signals (struct fuse_session *session)
{
    const struct sigaction action = {.sa_sigaction = on_signal, .sa_flags = SA_SIGINFO};

    self.session = session;
    for (const int *number = stop_signals; *number; number++)
        if (sigismember (&self.stops, *number))
            sigaction (*number, &action, NULL);
    pthread_sigmask (SIG_SETMASK, &(sigset_t){0}, NULL);
}

static void *replace_supervisor (void *arg)
{
    shared_header_t *shared = arg;

    for (;;) {
        const pid_t pid = shared->supervisor;
        int status = SIGKILL;

        while (!process_end_wait (pid, -1, -1, &status))
            continue;
        if (status != SIGKILL) /* the next one may fail too */
            sleep (1);
        if (shared->ending || shared->partial)
            return NULL;
        const pid_t next = supervisor_spawn (OWN_PROGRAM, ROLE_SUPERVISOR);
        if (next > 0) {
            shared->supervisor = next;
            log_death ("supervisor_restarted", pid, "Ended");
        } else
            sleep (1);
    }
}

void supervisor_watch (void)
{
    pthread_t thread;

    shared_header ()->server = getpid ();
    if (thread_start (&thread, 0, replace_supervisor, shared_header ()) != 0)
        abort ();
    pthread_detach (thread);
}

void supervisor_mounted (int fd)
{
    self.device = fd;
    if (self.options->backup) {
        notify_ready ();
        return;
    }
    prctl (PR_SET_PDEATHSIG, 0);
    leave_terminal ();
    pass_device (true);
    supervisor_watch ();
}

int supervisor_device (void)
{
    return self.device;
}

void supervisor_unmount (struct fuse_session *session)
{
    shared_header ()->ending = true;
    if (!self.options->backup)
        kill (shared_header ()->supervisor, SIGUSR1);
    if (self.role == ROLE_FIRST)
        fuse_session_unmount (session);
    else
        unmount ();
    self.session = NULL;
}
