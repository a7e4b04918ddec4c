/* SPDX-License-Identifier: MPL-2.0 */
/* The entry point of dfs-mount. The main thread connects to the cluster, creates the
 * shared state, mounts the file system and reports readiness. It then runs the FUSE
 * loop until the file system is unmounted or a signal arrives. */
#include <errno.h>
#include <malloc.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <syslog.h>
#include <unistd.h>

#include "client/lib/dfs_admin.h"
#include "client/mount/change_feed.h"
#include "client/mount/features.h"
#include "client/mount/handlers/handlers.h"
#include "client/mount/handlers/lock_waiters.h"
#include "client/mount/handlers/stats.h"
#include "client/mount/mount.h"
#include "client/mount/options.h"
#include "client/mount/request/history_reader.h"
#include "client/mount/request/watchdog.h"
#include "common/daemon/daemon.h"
#include "common/memory.h"
#include "msgs/features.h"

#define THREADS 64

static int fail_with (const char *path, const dfs_error_t *err)
{
    fprintf (stderr, "dfs-mount: %s%s%s\n", path ? path : "", path ? ": " : "",
             err->text);
    return dfs_error_status (err->code);
}

static void write_log (int level, const char *line, void *arg)
{
    const bool *foreground = arg;

    if (level > 1)
        return;
    if (*foreground)
        fprintf (stderr, "%s\n", line);
    else
        syslog (level == 0 ? LOG_ERR : LOG_WARNING, "%s", line);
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

/* Reports that the file system is mounted: to systemd, and to the parent process
 * through FD unless FD is -1. */
static void notify_ready (int fd)
{
    daemon_notify ("READY=1");
    if (fd < 0)
        return;
    if (chdir ("/") < 0 || !freopen ("/dev/null", "r", stdin) ||
        !freopen ("/dev/null", "w", stdout) || !freopen ("/dev/null", "w", stderr))
        exit (1);
    if (write (fd, "", 1) < 0)
        exit (1);
    close (fd);
}

/* --- the mount --- */

static void do_init (void *arg, struct fuse_conn_info *conn)
{
    (void)arg;
    conn->max_write = 1024 * 1024;
    conn->max_readahead = 1024 * 1024;
    conn->max_background = THREADS;
    /* Other machines write too, so the kernel must not trust its cached file size. */
    conn->want &= ~(unsigned)FUSE_CAP_WRITEBACK_CACHE;
    conn->want |= conn->capable & (FUSE_CAP_ATOMIC_O_TRUNC | FUSE_CAP_POSIX_LOCKS |
                                   FUSE_CAP_FLOCK_LOCKS | FUSE_CAP_READDIRPLUS |
                                   FUSE_CAP_READDIRPLUS_AUTO |
                                   FUSE_CAP_PARALLEL_DIROPS | FUSE_CAP_AUTO_INVAL_DATA);
}

/* A task that drops pages waits in the kernel until the reads in flight have their
 * replies, so requests are served until the last task has ended. */
static void finish_tasks (mount_t *mount)
{
    struct pollfd device = {.fd = fuse_session_fd (mount->session), .events = POLLIN};
    struct fuse_buf request = {0};

    while (lock_waiters_stop (mount->waiters) > 0 ||
           async_tasks_pending (mount->tasks) > 0) {
        if (poll (&device, 1, 10) <= 0)
            continue;
        if (fuse_session_receive_buf (mount->session, &request) > 0)
            fuse_session_process_buf (mount->session, &request);
        else
            device.fd = -1; /* the file system is unmounted */
    }
    free (request.mem);
}

static int run (mount_t *mount, int ready)
{
    int rc = features_negotiate (mount->session);

    if (rc < 0) {
        fprintf (stderr, "dfs-mount: cannot set up the FUSE session: %s\n",
                 strerror (-rc));
        return 1;
    }
    struct fuse_loop_config *config = fuse_loop_cfg_create ();
    fuse_loop_cfg_set_max_threads (config, THREADS);
    fuse_loop_cfg_set_idle_threads (config, THREADS);
    mount->waiters = lock_waiters_new (mount);
    mount->change_feed = change_feed_start (mount);
    notify_ready (ready);
    rc = fuse_session_loop_mt (mount->session, config) < 0;
    fuse_loop_cfg_destroy (config);
    periodic_task_destroy (&mount->change_feed);
    finish_tasks (mount);
    lock_waiters_destroy (&mount->waiters);
    return rc;
}

static int serve (mount_t *mount, const options_t *options, int ready)
{
    static struct fuse_lowlevel_ops ops = {.init = do_init};
    struct fuse_args args = FUSE_ARGS_INIT (0, NULL);
    char line[sizeof options->fuse + 2];
    int rc = 1;
    lookup_register (&ops);
    attr_register (&ops);
    namespace_register (&ops);
    readdir_register (&ops);
    open_register (&ops);
    file_io_register (&ops);
    locks_register (&ops);
    xattr_register (&ops);
    history_register (&ops);
    stats_register (&ops);
    snprintf (line, sizeof line, "-o%s", options->fuse + 1);
    fuse_opt_add_arg (&args, "dfs-mount");
    fuse_opt_add_arg (&args, line);
    struct fuse_session *session = fuse_session_new (&args, &ops, sizeof ops, mount);
    mount->session = session;
    if (session && fuse_set_signal_handlers (session) == 0 &&
        fuse_session_mount (session, options->target) == 0) {
        readahead_init (&mount->readahead, options->target);
        rc = run (mount, ready);
        fuse_session_unmount (session);
    }
    if (session) {
        fuse_remove_signal_handlers (session);
        fuse_session_destroy (session);
    }
    fuse_opt_free_args (&args);
    return rc;
}

/* Below FEATURE_SETID_RULES, a user with the write permission can change a set-ID
 * program or a device node of root. The options of earlier releases still work there.
 */
static int check_privileges (dfs_t *dfs, const options_t *options, dfs_error_t *err)
{
    dfs_level_t level;

    if (!options->privileged)
        return 0;
    int rc = dfs_programs (dfs, &level, NULL, NULL, err);
    if (rc < 0 || level.now >= FEATURE_SETID_RULES)
        return rc;
    rc = fail (err, DFS_EVERSION,
               "set-ID programs and devices are safe only from format level %d on: run "
               "'dfs-client admin upgrade'",
               FEATURE_SETID_RULES);
    if (options->suid.own || options->dev.own)
        return rc;
    fprintf (stderr, "dfs-mount: warning: %s\n", err->text);
    return 0;
}

int main (int argc, char **argv)
{
    options_t options;
    dfs_error_t err = {0};
    dfs_attr_t attr;
    memory_disable_core_dumps ();
    options_parse (&options, argc, argv);
    /* Write buffers are as large as a chunk, and the mmap threshold returns each of
     * them to the kernel when it is freed. The threshold is above 1 MiB, because
     * mapping memory for each incoming MiB takes longer than copying the data. Arenas
     * are limited, because each would keep the peak allocation of one of 64 threads. */
    mallopt (M_MMAP_THRESHOLD, 2 * 1024 * 1024);
    mallopt (M_TRIM_THRESHOLD, 16 * 1024 * 1024);
    mallopt (M_ARENA_MAX, 2);
    /* Fork first, because the threads of libdfs would not survive a fork. */
    int ready = options.foreground ? -1 : daemonize ();
    dfs_options_t dfs_options = {.config = options.config,
                                 .user = options.user,
                                 .log = write_log,
                                 .log_arg = &options.foreground,
                                 .timeout_ms = options.wait_ms};
    mount_t mount = {.dfs = dfs_open (&dfs_options, &err),
                     .dfs_options = &dfs_options,
                     .source = options.source,
                     .shared = options.shared,
                     .cache_ns = options.cache_ns};
    if (!mount.dfs)
        return fail_with (NULL, &err);
    /* Other clusters do not know the users of the mount, so do not follow remote
     * links. */
    dfs_confine (mount.dfs);
    const char *source = options.source;
    int rc = dfs_at_stat (mount.dfs, (dfs_at_t){.path = source}, true, &attr, &err);
    if (rc == 0 && !S_ISDIR (attr.mode)) {
        err.code = DFS_ENOTDIR;
        snprintf (err.text, sizeof err.text, "%s", dfs_error_text (err.code));
        rc = err.code;
    }
    /* All later requests address files by inode. Fail now if the cluster does not
     * support that. */
    if (rc == 0)
        rc = dfs_at_stat (mount.dfs, (dfs_at_t){.inode = attr.inode, .path = ""}, false,
                          &attr, &err);
    if (rc == 0)
        rc = check_privileges (mount.dfs, &options, &err);
    if (rc < 0) {
        dfs_close (&mount.dfs);
        return fail_with (source, &err);
    }
    mount.nodes = node_table_new (&attr, mount.cache_ns);
    mount.walk_retry = walk_retry_new ();
    mount.name_cache = name_cache_new (mount.cache_ns);
    mount.open_files = open_files_new (mount.dfs, mount.nodes, mount.name_cache);
    mount.statfs_cache = statfs_cache_new (mount.dfs);
    mount.tasks = async_tasks_new (mount.dfs);
    mount.dir_attr_cache = dir_attr_cache_new ();
    mount.history = history_reader_new (&dfs_options);
    mount.merge =
        extent_merge_new (mount.dfs, mount.nodes, mount.open_files, options.merge_ns);
    mount.writeback = writeback_start (mount.dfs, mount.open_files);
    if (options.close_behind)
        mount.close_behind = close_behind_new (mount.dfs, mount.open_files);
    mount.watchdog = watchdog_new (&mount);
    rc = serve (&mount, &options, ready);
    watchdog_destroy (&mount.watchdog);
    close_behind_destroy (&mount.close_behind);
    periodic_task_destroy (&mount.writeback);
    extent_merge_destroy (&mount.merge);
    history_reader_destroy (&mount.history);
    dir_attr_cache_destroy (&mount.dir_attr_cache);
    statfs_cache_destroy (&mount.statfs_cache);
    open_files_destroy (&mount.open_files);
    async_tasks_destroy (&mount.tasks);
    name_cache_destroy (&mount.name_cache);
    walk_retry_destroy (&mount.walk_retry);
    node_table_destroy (&mount.nodes);
    dfs_close (&mount.dfs);
    return rc;
}
