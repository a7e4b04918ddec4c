/* SPDX-License-Identifier: MPL-2.0 */
/* The old server runs the upgrade in a separate thread. It can resume until it names
 * the successor in the shared header. While the successor starts, its standard error is
 * a socket, which carries the reason for a failure or else a NUL byte. */
#include "client/mount/upgrade.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "client/mount/handlers/lock_waiters.h"
#include "client/mount/request_gate.h"
#include "client/mount/supervisor.h"
#include "client/mount/system/upgrade_command.h"
#include "client/mount/upgrade_state.h"
#include "common/clock.h"
#include "common/thread/thread.h"
#include "common/units.h"

#define START_TIMEOUT (60 * SEC)
#define PAUSE_MIN     (250 * MS) /* each wait for running requests is twice as long */
#define PAUSE_MAX     (16 * SEC)
#define TICK_MS       100
#define ATTEMPTS      50

typedef struct upgrade {
    mount_t *mount;
    pid_t successor;
    int channel;
    uint64_t pause_ns;
    bool transient; /* the next attempt may succeed */
    handover_t state;
    dfs_error_t err;
} upgrade_t;

static atomic_bool running, stopped;
static atomic_int threads; /* that have yet to reply */
static bool inherited; /* the next request is the one that has started this process */

static bool is_ending (const upgrade_t *self)
{
    return stopped || fuse_session_exited (self->mount->session) ||
           shared_header ()->stopping;
}

/* --- starting the successor --- */

/* Another user could have created the path of a deleted program again, as in /tmp. */
static int check_owners (const char *program, dfs_error_t *err)
{
    struct stat st;
    const uid_t trusted = stat ("/proc/self/exe", &st) == 0 ? st.st_uid : 0;
    char path[PATH_MAX];

    for (const char *end = program; *end;) {
        end = strchrnul (end + 1, '/');
        snprintf (path, sizeof path, "%.*s", (int)(end - program), program);
        if (lstat (path, &st) < 0)
            return fail_errno (err, "cannot run %s", program);
        if (st.st_uid != 0 && st.st_uid != geteuid () && st.st_uid != trusted)
            return fail (err, DFS_EPERM,
                         "another user owns %s, and could replace the program", path);
    }
    return 0;
}

static int spawn_successor (upgrade_t *self)
{
    shared_header_t *shared = shared_header ();
    int ends[2];

    if (check_owners (shared->program, &self->err) < 0)
        return self->err.code;
    shared->state_fd = memfd_create ("dfs-upgrade", MFD_CLOEXEC);
    self->state.stream = shared->state_fd < 0 ? NULL : fdopen (shared->state_fd, "w");
    if (!self->state.stream ||
        handover_begin (&self->state, self->mount->dfs, NULL) < 0 ||
        fflush (self->state.stream) != 0 ||
        socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
        return fail_errno (&self->err, "cannot prepare the upgrade");
    rewind (self->state.stream); /* both processes share the offset */
    self->channel = ends[0];
    shared->channel_fd = ends[1];
    shared->stderr_fd = fcntl (STDERR_FILENO, F_DUPFD_CLOEXEC, 0);
    self->successor = supervisor_spawn (shared->program, ROLE_SUCCESSOR);
    const int rc = self->successor < 0
                       ? fail_errno (&self->err, "cannot run %s", shared->program)
                       : 0;
    close (shared->stderr_fd);
    close (ends[1]);
    return rc;
}

static int await_successor (upgrade_t *self)
{
    const uint64_t deadline = clock_mono () + START_TIMEOUT;
    char text[400] = "", byte;
    size_t len = 0;

    while (clock_mono () < deadline && !is_ending (self)) {
        if (poll (&(struct pollfd){self->channel, POLLIN, 0}, 1, TICK_MS) <= 0)
            continue;
        if (read (self->channel, &byte, 1) != 1)
            return fail (&self->err, DFS_ESYS, "%s has failed to start: %s",
                         shared_header ()->program,
                         len ? text : "it ended without a message");
        if (byte == 0)
            return 0;
        if (len < sizeof text - 1)
            text[len++] = (char)(byte == '\n' ? ' ' : byte);
    }
    return fail (&self->err, DFS_ETIMEOUT,
                 "%s has not connected to the cluster in time",
                 shared_header ()->program);
}

/* --- handing over --- */

static int pause_requests (upgrade_t *self)
{
    const uint64_t deadline = clock_mono () + self->pause_ns;

    while (!request_gate_close () || lock_waiters_stop (self->mount->waiters) > 0 ||
           async_tasks_pending (self->mount->tasks) > 0) {
        if (clock_mono () > deadline) { /* a task may be waiting for a paused request */
            self->pause_ns *= 2;
            self->transient = self->pause_ns <= PAUSE_MAX;
            return fail (&self->err, DFS_EAGAIN,
                         "a request is still running: try again later");
        }
        usleep (1000);
    }
    return 0;
}

static int commit_file (upgrade_t *self, open_file_t *file)
{
    pthread_mutex_lock (&file->releasing);
    const int rc = open_files_write_back (
        self->mount->open_files, file,
        file->written || !dfs_file_lost_locks (file->file), &self->err);
    pthread_mutex_unlock (&file->releasing);
    if (rc == 0)
        return 0;
    char *path =
        node_table_path (self->mount->nodes, file->node, shared_header ()->target);
    wrap (&self->err, "cannot commit %.300s", path ? path : "an open file");
    free (path);
    return rc;
}

/* Returns only after a failure. */
static int save_and_exit (upgrade_t *self, open_file_t **files, size_t n)
{
    handover_t *state = &self->state;

    fseek (state->stream, 0, SEEK_END);
    if (handover_session (state, self->mount->dfs, &self->err) < 0)
        return self->err.code;
    upgrade_state_files (state, self->mount, &files, &n);
    if (!upgrade_state_handles (state, self->mount, files, n) ||
        fflush (state->stream) != 0 || ferror (state->stream))
        return fail_errno (&self->err, "cannot save the state of the mount");
    if (shared_header ()->partial)
        return fail (
            &self->err, DFS_ESYS,
            "its state exceeds its limit on the size of files: mount it again");
    if (is_ending (self) ||
        poll (&(struct pollfd){self->channel, POLLRDHUP, 0}, 1, 0) != 0)
        return fail (&self->err, DFS_ESYS, "the new process has ended");
    shared_header ()->old_supervisor = true;
    shared_header ()->server = self->successor;
    _exit (0);
}

/* Commits all files. If the requests are PAUSED, the successor then takes over. */
static int commit_files (upgrade_t *self, bool paused)
{
    size_t n;
    open_file_t **files = open_files_all (self->mount->open_files, &n);
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < n; i++)
        rc = commit_file (self, files[i]);
    if (rc == 0 && paused)
        rc = save_and_exit (self, files, n);
    for (size_t i = 0; i < n; i++)
        open_files_put (self->mount->open_files, files[i]);
    free (files);
    return rc;
}

/* The first commit runs while the mount serves, which shortens the pause. */
static void hand_over (upgrade_t *self)
{
    self->transient = spawn_successor (self) == 0 && await_successor (self) == 0 &&
                      commit_files (self, false) == 0;
    for (int i = 0; i < ATTEMPTS && self->transient && !is_ending (self); i++) {
        self->transient = false;
        if (pause_requests (self) == 0)
            commit_files (self, true);
        lock_waiters_resume (self->mount->waiters);
        request_gate_open ();
        usleep (TICK_MS * 1000);
    }
    if (is_ending (self))
        fail (&self->err, DFS_ECANCELED, "the mount is ending");
    if (self->successor > 0 && kill (self->successor, SIGKILL) == 0)
        waitpid (self->successor, NULL, 0);
    if (self->state.stream)
        fclose (self->state.stream);
    close (self->channel);
}

handover_t *upgrade_take_over (dfs_t *dfs, dfs_error_t *err)
{
    static handover_t state = {.loading = true};
    const shared_header_t *shared = shared_header ();
    char byte = 0;

    state.stream = fdopen (shared->state_fd, "r");
    fail (err, DFS_ESYS, "the old process has not handed the mount over");
    if (!state.stream || handover_begin (&state, dfs, err) < 0)
        return NULL;
    const long start = ftell (state.stream);
    if (write (STDERR_FILENO, &byte, 1) != 1 || read (STDERR_FILENO, &byte, 1) > 0 ||
        shared->server != getpid ())
        return NULL;
    dup2 (shared->stderr_fd, STDERR_FILENO);
    close (shared->stderr_fd);
    lseek (shared->state_fd, start, SEEK_SET); /* the stream's buffer is empty */
    inherited = true;
    return &state;
}

/* --- the request --- */

static void reply (fuse_req_t req, bool failed, const char *text)
{
    upgrade_reply_t body = {.failed = failed};

    snprintf (body.text, sizeof body.text, "%s", text);
    fuse_reply_ioctl (req, 0, &body, sizeof body);
}

static void *serve_upgrade (void *req)
{
    upgrade_t self = {
        .mount = fuse_req_userdata (req), .channel = -1, .pause_ns = PAUSE_MIN};
    const bool done = inherited;

    inherited = false;
    if (done) {
        for (int i = 0; i < ATTEMPTS && shared_header ()->old_supervisor; i++)
            usleep (TICK_MS * 1000);
        snprintf (self.err.text, sizeof self.err.text, "now runs dfs %s",
                  dfs_version ());
    } else
        hand_over (&self);
    running = false;
    reply (req, !done, self.err.text);
    threads--;
    return NULL;
}

static void do_ioctl (fuse_req_t req, fuse_ino_t id, unsigned command, void *arg,
                      struct fuse_file_info *fi, unsigned flags, const void *in,
                      size_t in_size, size_t out_size)
{
    const mount_t *mount = fuse_req_userdata (req);
    const uid_t uid = fuse_req_ctx (req)->uid;
    pthread_t thread;

    (void)id, (void)arg, (void)fi, (void)flags, (void)in, (void)in_size, (void)out_size;
    if (command != UPGRADE_IOCTL)
        fuse_reply_err (req, ENOSYS);
    else if (uid != 0 && uid != mount->owner)
        reply (req, true, "only root and the owner of the mount can upgrade it");
    else if (mount->backup)
        reply (req, false, "skipped, because it ends with its backup");
    else if (stopped)
        reply (req, true, "the mount is ending");
    else if (atomic_exchange (&running, true))
        reply (req, true, "another upgrade is running");
    else {
        threads++;
        if (thread_start (&thread, 0, serve_upgrade, req) == 0)
            pthread_detach (thread);
        else {
            threads--;
            running = inherited = false;
            reply (req, true, "cannot start a thread");
        }
    }
}

void upgrade_register (struct fuse_lowlevel_ops *ops)
{
    ops->ioctl = do_ioctl;
}

void upgrade_stop (void)
{
    stopped = true;
    while (threads > 0)
        usleep (1000);
}
