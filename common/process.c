/* SPDX-License-Identifier: MPL-2.0 */
/* A process with ZeroMQ threads must not fork, and posix_spawn cannot tie a child to
 * its parent. The child therefore borrows the parent's memory, and makes only system
 * calls. */
#include "common/process.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/memory.h"
#include "common/process_id.h"
#include "common/units.h"

enum { READ_MAX = 64 * 1024, POLL_MAX_MS = 32 };

/* Runs in the child, and returns only after a failure. */
static void execute (const subprocess_t *self, const int fds[3], pid_t parent,
                     sigset_t mask)
{
    struct sigaction action;

    for (int number = 1; number < NSIG; number++)
        if (sigaction (number, NULL, &action) == 0 &&
            (action.sa_handler != SIG_IGN || self->detached || number == SIGPIPE))
            sigaction (number, &(struct sigaction){.sa_handler = SIG_DFL}, NULL);
    for (int i = 0; i < 3; i++)
        if (fds[i] >= 0 && (dup2 (fds[i], i) < 0 || fcntl (i, F_SETFD, 0) < 0))
            return;
    if ((self->dir && chdir (self->dir) < 0) ||
        (self->detached && setpgid (0, 0) < 0) ||
        (self->dies_with_caller &&
         (prctl (PR_SET_PDEATHSIG, SIGKILL) < 0 || getppid () != parent)))
        return;
    if (self->closes_files)
        closefrom (3);
    if (self->detached)
        sigemptyset (&mask);
    sigprocmask (SIG_SETMASK, &mask, NULL);
    execvpe (self->argv[0], (char *const *)(uintptr_t)self->argv,
             self->env ? self->env : environ);
}

/* Returns 0 or an errno value. */
static int spawn (subprocess_t *self, const int fds[3])
{
    const pid_t parent = process_id ();
    struct sigaction action;
    volatile int cause = 0;
    sigset_t all, mask;

    /* If this process has inherited SIG_IGN, the kernel would discard the exit status.
     */
    if (sigaction (SIGCHLD, NULL, &action) == 0 && action.sa_handler == SIG_IGN)
        signal (SIGCHLD, SIG_DFL);
    sigfillset (&all);
    pthread_sigmask (SIG_SETMASK, &all, &mask);
    /* NOLINTBEGIN(*vfork,*Vfork) */
    const pid_t pid = vfork ();
    if (pid == 0) {
        execute (self, fds, parent, mask);
        cause = errno;
        _exit (127);
    }
    /* NOLINTEND(*vfork,*Vfork) */
    if (pid < 0)
        cause = errno;
    else if (cause)
        waitpid (pid, NULL, 0);
    else
        self->pid = pid;
    pthread_sigmask (SIG_SETMASK, &mask, NULL);
    return cause;
}

/* These set *FD to a new descriptor for the child, if it needs one. */
static bool open_input (const subprocess_t *self, int *fd)
{
    if (!self->input)
        return !self->detached || (*fd = open ("/dev/null", O_RDONLY | O_CLOEXEC)) >= 0;
    const size_t len = strlen (self->input);
    return (*fd = memfd_create ("input", MFD_CLOEXEC)) >= 0 &&
           pwrite (*fd, self->input, len, 0) == (ssize_t)len;
}

static bool open_output (process_output_t *stream, int *fd)
{
    int ends[2] = {-1, -1};

    if (stream->fd == PROCESS_DISCARD)
        ends[1] = open ("/dev/null", O_WRONLY | O_CLOEXEC);
    else if (stream->fd)
        ends[1] = fcntl (stream->fd, F_DUPFD_CLOEXEC, 3);
    else if (stream->limit && pipe2 (ends, O_CLOEXEC) < 0)
        ends[1] = -1;
    stream->text = stream->limit ? memory_zalloc (1) : NULL;
    stream->pipe = ends[0];
    *fd = ends[1];
    return *fd >= 0 || (!stream->fd && !stream->limit);
}

static void close_pipe (process_output_t *stream)
{
    if (stream->pipe >= 0)
        close (stream->pipe);
    stream->pipe = -1;
}

static int result (const subprocess_t *self, dfs_error_t *err)
{
    return self->err.code ? fail_from (err, self->err.code, &self->err) : DFS_OK;
}

int process_start (subprocess_t *self, dfs_error_t *err)
{
    int fds[3] = {-1, -1, -1};

    self->name = self->name ? self->name : self->argv[0];
    self->status = -1;
    const bool opened = open_input (self, &fds[0]) + open_output (&self->out, &fds[1]) +
                            open_output (&self->errors, &fds[2]) ==
                        3;
    const int cause = opened ? spawn (self, fds) : errno ? errno : EIO;
    for (int i = 0; i < 3; i++)
        if (fds[i] >= 0)
            close (fds[i]);
    self->missing = cause == ENOENT && !self->dir;
    if (cause)
        fail (&self->err, DFS_ESYS, "cannot run %s: %s", self->name,
              self->missing ? "it is not installed" : strerror (cause));
    return result (self, err);
}

static void reap (subprocess_t *self, int options)
{
    int status = 0;
    const pid_t pid = (pid_t)TEMP_FAILURE_RETRY (waitpid (self->pid, &status, options));

    if (pid == 0)
        return;
    self->pid = 0;
    self->status = pid > 0 && WIFEXITED (status) ? WEXITSTATUS (status) : -1;
    self->signal = WIFSIGNALED (status) ? WTERMSIG (status) : 0;
    if (self->status != 0 && !self->err.code)
        fail (&self->err, DFS_ESYS, "%s %s %d", self->name,
              self->signal ? "was killed by signal" : "failed with status",
              self->signal ? self->signal : self->status);
}

bool process_has_ended (subprocess_t *self)
{
    if (self->pid)
        reap (self, WNOHANG);
    return !self->pid;
}

/* Ends the run after an error. An exit status would describe only a part of it. */
static void abandon (subprocess_t *self)
{
    close_pipe (&self->out);
    close_pipe (&self->errors);
    if (self->pid) {
        kill (self->detached ? -self->pid : self->pid, SIGKILL);
        reap (self, 0);
    }
    self->status = -1;
}

static void receive (subprocess_t *self, process_output_t *stream)
{
    if (stream->cap <= stream->len + READ_MAX) {
        stream->cap = 2 * (stream->len + READ_MAX) + 1;
        stream->text = memory_realloc (stream->text, stream->cap);
    }
    const ssize_t n =
        TEMP_FAILURE_RETRY (read (stream->pipe, stream->text + stream->len, READ_MAX));
    const size_t len = stream->len + (size_t)MAX (n, 0);

    stream->len = MIN (len, stream->limit);
    explicit_bzero (stream->text + stream->len, len - stream->len + 1);
    if (stream == &self->out && (n < 0 || len > stream->limit)) {
        fail (&self->err, DFS_ETOOBIG, "%s printed more than can be read", self->name);
        abandon (self);
    } else if (n <= 0)
        close_pipe (stream);
    else if (stream == &self->out && self->on_output)
        self->on_output (stream);
}

/* Returns true while the run continues. The program is reaped last, which keeps its
 * process group from being reused before a timeout. */
static bool continues (subprocess_t *self, uint64_t elapsed_ns)
{
    struct pollfd fds[] = {{self->out.pipe, POLLIN, 0}, {self->errors.pipe, POLLIN, 0}};
    const bool is_open = self->out.pipe >= 0 || self->errors.pipe >= 0;
    char limit[32];

    if ((!is_open || self->may_leave_daemon) && process_has_ended (self) &&
        (!is_open || poll (fds, 2, 0) == 0)) {
        close_pipe (&self->out);
        close_pipe (&self->errors);
        return false;
    }
    if (self->cancel && atomic_load (self->cancel))
        fail (&self->err, DFS_ECANCELED, "%s was canceled", self->name);
    else if (self->timeout_ns && elapsed_ns >= self->timeout_ns)
        fail (&self->err, DFS_ETIMEOUT, "%s did not finish within %s", self->name,
              units_format_duration (limit, sizeof limit, self->timeout_ns));
    else
        return true;
    abandon (self);
    return false;
}

int process_wait (subprocess_t *all, size_t n, dfs_error_t *err)
{
    struct pollfd *fds = memory_calloc (2 * n + 1, sizeof *fds);
    const uint64_t start = clock_mono ();
    int rc = DFS_OK;

    for (int wait_ms = 1;;) {
        bool running = false;
        for (size_t i = 0; i < n; i++) {
            running |= continues (&all[i], clock_mono () - start);
            fds[2 * i] = (struct pollfd){all[i].out.pipe, POLLIN, 0};
            fds[2 * i + 1] = (struct pollfd){all[i].errors.pipe, POLLIN, 0};
        }
        if (!running)
            break;
        /* An exit wakes no descriptor, but it usually follows the end of the output. */
        wait_ms = poll (fds, 2 * n, wait_ms) > 0 ? 1 : MIN (2 * wait_ms, POLL_MAX_MS);
        for (size_t i = 0; i < 2 * n; i++) {
            process_output_t *stream = i % 2 ? &all[i / 2].errors : &all[i / 2].out;
            if (fds[i].revents && stream->pipe >= 0)
                receive (&all[i / 2], stream);
        }
    }
    for (size_t i = 0; i < n && rc == DFS_OK; i++)
        rc = result (&all[i], err);
    free (fds);
    return rc;
}

int process_run (subprocess_t *self, dfs_error_t *err)
{
    process_start (self, NULL);
    return process_wait (self, 1, err);
}

void process_clear (subprocess_t *self)
{
    process_output_t *streams[] = {&self->out, &self->errors};

    for (size_t i = 0; i < 2; i++) {
        if (streams[i]->text)
            explicit_bzero (streams[i]->text, streams[i]->len);
        free (streams[i]->text);
        streams[i]->text = NULL;
    }
}
