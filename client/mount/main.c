/* SPDX-License-Identifier: MPL-2.0 */
/* The entry point of dfs-mount. The main thread mounts the file system and reports
 * readiness. Once the cluster is connected, it creates the shared state, and runs the
 * FUSE loop until the file system is unmounted or a signal arrives. */
#include <errno.h>
#include <malloc.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/mount/connector.h"
#include "client/mount/early_requests.h"
#include "client/mount/system/file_server.h"
#include "client/mount/system/install.h"
#include "client/mount/system/mount_point.h"
#include "client/mount/system/service_manager.h"
#include "client/mount/background/shutdown.h"
#include "client/mount/change_feed.h"
#include "client/mount/device.h"
#include "client/mount/handlers/handlers.h"
#include "client/mount/handlers/lock_waiters.h"
#include "client/mount/handlers/stats.h"
#include "client/mount/mount.h"
#include "client/mount/options.h"
#include "client/mount/recovery.h"
#include "client/mount/request/history_reader.h"
#include "client/mount/request/watchdog.h"
#include "client/mount/supervisor.h"
#include "client/mount/system/upgrade_command.h"
#include "client/mount/upgrade.h"
#include "common/log.h"
#include "common/memory.h"
#include "msgs/path.h"

/* Its macros would replace the names in common/log.h. */
#include <syslog.h>
#include "common/units.h"

#define THREADS 64
/* How long a mount that may connect later waits for the cluster to accept or refuse it.
 */
#define FIRST_REPLY_TIMEOUT (3 * SEC)

static int fail_with (const dfs_error_t *err)
{
    fprintf (stderr, "dfs-mount: %s\n", err->text);
    return dfs_error_status (err->code);
}

static void write_log (int level, const char *line, void *arg)
{
    const bool *foreground = arg;

    if (level > 1)
        return;
    if (*foreground)
        fprintf (stderr, "%s%s\n", log_priority ((enum log_level)level), line);
    else
        syslog (level == 0 ? LOG_ERR : LOG_WARNING, "%s", line);
}

static void do_init (void *arg, struct fuse_conn_info *conn)
{
    (void)arg;
    conn->max_write = 1024 * 1024;
    conn->max_readahead = 1024 * 1024;
    conn->max_background = THREADS;
    /* Only libfuse reads this flag. capabilities.c chooses those of the kernel. */
    conn->want = conn->capable & FUSE_CAP_IOCTL_DIR;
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
        const int size = fuse_session_receive_buf (mount->session, &request);
        if (size > 0)
            fuse_session_process_buf (mount->session, &request);
        else if (size != -EINTR)
            device.fd = -1; /* the file system is unmounted */
    }
    free (request.mem);
}

static int run (mount_t *mount, bool upgraded)
{
    struct fuse_loop_config *config = fuse_loop_cfg_create ();
    fuse_loop_cfg_set_max_threads (config, THREADS);
    fuse_loop_cfg_set_idle_threads (config, THREADS);
    mount->waiters = lock_waiters_new (mount);
    mount->change_feed = change_feed_start (mount);
    if (upgraded)
        device_repeat_requests (mount);
    int rc = fuse_session_loop_mt (mount->session, config) < 0;
    fuse_loop_cfg_destroy (config);
    upgrade_stop ();
    periodic_task_destroy (&mount->change_feed);
    periodic_task_destroy (&mount->writeback); /* it can start tasks */
    finish_tasks (mount);
    lock_waiters_destroy (&mount->waiters);
    return rc;
}

/* libfuse prints the reason if it rejects an option. */
static struct fuse_session *new_session (mount_t *mount, const options_t *options)
{
    static struct fuse_lowlevel_ops ops = {.init = do_init};
    struct fuse_args args = FUSE_ARGS_INIT (0, NULL);
    char line[sizeof options->fuse + 2];
    lookup_register (&ops);
    attr_register (&ops);
    namespace_register (&ops);
    readdir_register (&ops);
    open_register (&ops);
    read_register (&ops);
    file_io_register (&ops);
    locks_register (&ops);
    xattr_register (&ops);
    upgrade_register (&ops);
    if (!options->backup) { /* their reserved names would hide files */
        history_register (&ops);
        stats_register (&ops);
    }
    export_register (&ops);
    snprintf (line, sizeof line, "-o%s", options->fuse + 1);
    fuse_opt_add_arg (&args, "dfs-mount");
    fuse_opt_add_arg (&args, line);
    struct fuse_session *session = fuse_session_new (&args, &ops, sizeof ops, mount);
    fuse_opt_free_args (&args);
    return session;
}

/* If the kernel has forgotten the base of AT, the path starts with its inode number. */
static void log_unconfirmed (dfs_at_t at, void *arg)
{
    const mount_t *mount = arg;
    node_t *node = node_table_find (mount->nodes, at.inode);
    char *base = node ? node_table_path (mount->nodes, node, ".") : NULL;
    char text[PATH_MAX + 32], quoted[PATH_MAX];

    if (node)
        node_table_put (mount->nodes, node, 1);
    if (!base)
        base = memory_printf ("#%llu", (unsigned long long)at.inode);
    snprintf (text, sizeof text, "%s%s%s", base, *at.path ? "/" : "", at.path);
    log_quote (quoted, sizeof quoted, text);
    snprintf (text, sizeof text, "change_unconfirmed path=%s", quoted);
    write_log (LOG_ERROR, text, mount->dfs_options->log_arg);
    free (base);
}

/* STATE is NULL unless this process is the successor in an upgrade. */
static int serve (mount_t *mount, const options_t *options, const dfs_attr_t *root,
                  handover_t *state)
{
    shared_header_t *shared = shared_header ();
    const bool resumes = shared->root != 0;

    shared->starting = resumes;
    shared->root = root->inode;
    mount->nodes = node_table_new (mount->dfs, root, mount->cache_ns);
    mount->offset_names = options->dir32 ? NULL : offset_names_new ();
    mount->walk_retry = walk_retry_new ();
    mount->name_cache = name_cache_new (mount->cache_ns);
    mount->incomplete = incomplete_files_new (mount->dfs, mount->nodes);
    mount->open_files = open_files_new (mount->dfs, mount->nodes, mount->name_cache,
                                        mount->incomplete, options->retain_ns);
    mount->statfs_cache = statfs_cache_new (mount->dfs);
    mount->tasks = async_tasks_new (mount->dfs);
    mount->dir_attr_cache = dir_attr_cache_new ();
    mount->history = history_reader_new (mount->dfs_options);
    if (resumes)
        recovery_restore (mount, state);
    shared->starting = false;
    mount->merge = extent_merge_new (mount->dfs, mount->nodes, mount->open_files,
                                     options->merge_ns);
    mount->writeback = writeback_start (mount->dfs, mount->open_files);
    dfs_report_unconfirmed (mount->dfs, log_unconfirmed, mount);
    dfs_accept_early_replies (mount->dfs, options->replicated && !mount->ganesha);
    mount->watchdog = watchdog_new (mount);
    shutdown_t *shutdown =
        shutdown_new (mount->dfs, mount->open_files, options->target);
    int rc = run (mount, state != NULL);
    supervisor_unmount (mount->session);
    fuse_session_destroy (mount->session);
    shutdown_detach (shutdown);
    watchdog_destroy (&mount->watchdog);
    extent_merge_destroy (&mount->merge);
    history_reader_destroy (&mount->history);
    dir_attr_cache_destroy (&mount->dir_attr_cache);
    statfs_cache_destroy (&mount->statfs_cache);
    open_files_destroy (&mount->open_files);
    incomplete_files_destroy (&mount->incomplete);
    async_tasks_destroy (&mount->tasks);
    name_cache_destroy (&mount->name_cache);
    walk_retry_destroy (&mount->walk_retry);
    offset_names_destroy (&mount->offset_names);
    dfs_error_t err;
    if (dfs_settle (mount->dfs, &err) < 0)
        rc = fail_with (&err);
    shutdown_destroy (&shutdown);
    dfs_close (&mount->dfs);
    node_table_destroy (&mount->nodes); /* dfs_close may call log_unconfirmed */
    return rc;
}

/* Mounts the file system, unless CONNECTOR reports a reason not to. Returns an exit
 * status. */
static int attach (mount_t *mount, const options_t *options, connector_t *connector)
{
    const bool waits = options->connect == CONNECT_WAIT;
    dfs_error_t err;
    int rc = connector_wait (connector, waits ? UINT64_MAX : FIRST_REPLY_TIMEOUT, &err);

    /* Another process may have mounted the directory during the wait. */
    if ((waits && rc < 0) ||
        (connector_is_refusal (rc) && options->connect != CONNECT_UNATTENDED) ||
        mount_point_check (options->target, &err) < 0)
        return fail_with (&err);
    if (rc <= 0)
        fprintf (stderr,
                 "dfs-mount: warning: the cluster is not available yet, so the mount "
                 "on %s connects in the background\n",
                 options->target);
    /* A service that runs dfs-mount itself supervises the process. */
    if (!options->foreground && (options->helper || !getenv ("INVOCATION_ID")) &&
        service_manager_detach (options->target, shared_header ()->supervisor, &err) <
            0)
        fprintf (stderr, "dfs-mount: warning: %s\n", err.text);
    if (options->permanent)
        service_manager_watch (options->target, shared_header ()->supervisor);
    supervisor_catch_signals (mount->session);
    if (fuse_session_mount (mount->session, options->target) < 0)
        return 1;
    readahead_init (&mount->readahead, options->target);
    shared_header ()->major = mount->readahead.major;
    shared_header ()->minor = mount->readahead.minor;
    rc = device_attach (mount->session, fuse_session_fd (mount->session));
    if (rc < 0)
        fprintf (stderr, "dfs-mount: cannot set up the FUSE session: %s\n",
                 strerror (-rc));
    else
        supervisor_mounted (fuse_session_fd (mount->session));
    return rc < 0;
}

/* Takes the place of the previous server. */
static void resume (mount_t *mount, bool crashed)
{
    supervisor_watch ();
    shared_adopt ();
    mount->readahead.major = shared_header ()->major;
    mount->readahead.minor = shared_header ()->minor;
    if (device_attach (mount->session, supervisor_device ()) < 0)
        _exit (1);
    device_resume (mount);
    if (crashed)
        device_recover_requests (mount);
    supervisor_catch_signals (mount->session);
    shared_header ()->starting = false;
}

static int serve_as_successor (mount_t *mount, const options_t *options,
                               connector_t *connector)
{
    dfs_error_t err;
    dfs_attr_t root;

    if (connector_wait (connector, UINT64_MAX, &err) < 0)
        _exit (fail_with (&err));
    mount->dfs = connector_finish (&connector, &root);
    handover_t *state = upgrade_take_over (mount->dfs, &err);
    if (!state)
        _exit (fail_with (&err));
    mount->ganesha = options->ganesha || shared_header ()->ganesha;
    resume (mount, false);
    if (shared_header ()->stopping) /* the old server has received the signal */
        fuse_session_exit (mount->session);
    return serve (mount, options, &root, state);
}

/* Runs an action that starts no mount in this process. */
static int administer (const options_t *options, dfs_error_t *err)
{
    if (options->action == ACTION_HOLD)
        return file_server_hold (options, err);
    if (geteuid () != 0)
        return fail (err, DFS_EPERM,
                     "only root can do this: run the command with sudo");
    if (options->action == ACTION_REMOUNT)
        return mount_point_remount (options, err);
    if (options->action == ACTION_PROTECT)
        return mount_point_protect_all (err);
    if (options->action == ACTION_SERVE)
        return service_manager_serve (options->target, options->argument, err);
    if (options->action == ACTION_UNINSTALL)
        return install_remove (options, err);
    struct fuse_session *session = new_session (NULL, options);
    if (!session)
        return fail (err, DFS_EUSAGE, "the mount options are invalid");
    fuse_session_destroy (session);
    return install_add (options, err);
}

/* Anchors a relative path of the configuration, which the mount reads again after it
 * has left its working directory. Symbolic links stay, because the keys are next to
 * them. */
static void anchor_config (options_t *options)
{
    const char *path = options->config ? options->config : getenv ("DFS_CONFIG");
    char cwd[PATH_MAX];

    if (path && *path && *path != '/' && getcwd (cwd, sizeof cwd))
        options->config = memory_printf ("%s/%s", cwd, path);
}

/* The loader of a replacement would wait forever for a directory in the mount. */
static void anchor_library_path (const char *target)
{
    const char *old = getenv ("LD_LIBRARY_PATH");

    if (!old || !*old)
        return;
    char *list = memory_strdup (old), *kept = memory_strdup ("");
    for (char *rest = list, *entry; (entry = strsep (&rest, ":;"));) {
        char *dir = *entry == '$' ? memory_strdup (entry)
                                  : realpath (*entry ? entry : ".", NULL);
        if (dir && !path_is_within (dir, target)) {
            char *longer = memory_printf ("%s%s%s", kept, *kept ? ":" : "", dir);
            free (kept);
            kept = longer;
        }
        free (dir);
    }
    setenv ("LD_LIBRARY_PATH", kept, 1);
    free (kept);
    free (list);
}

int main (int argc, char **argv)
{
    static options_t options;
    static dfs_options_t dfs_options = {.log = write_log,
                                        .log_arg = &options.foreground};
    const enum role role = supervisor_init (argv, &options, &dfs_options);
    dfs_error_t err = {0};
    memory_disable_core_dumps ();
    options_parse (&options, argc, argv,
                   role == ROLE_FIRST ? NULL : shared_header ()->target);
    if (options.action == ACTION_UPGRADE)
        return upgrade_command_run (options.target);
    if (options.action != ACTION_MOUNT)
        return administer (&options, &err) < 0 ? fail_with (&err) : 0;
    if (role == ROLE_SUPERVISOR)
        supervisor_run ();
    if (role == ROLE_FIRST) {
        if (mount_point_check (options.target, &err) < 0)
            return fail_with (&err);
        if (options.permanent && geteuid () == 0)
            mount_point_protect (options.target);
        anchor_config (&options);
        anchor_library_path (options.target);
        supervisor_start (); /* the threads of libdfs would not survive its forks */
    } else if (*shared_header ()->config)
        options.config = shared_header ()->config;
    /* Write buffers are as large as a chunk, and the mmap threshold returns each of
     * them to the kernel when it is freed. The threshold is above 1 MiB, because
     * mapping memory for each incoming MiB takes longer than copying the data. Arenas
     * are limited, because each would keep the peak allocation of one of 64 threads. */
    mallopt (M_MMAP_THRESHOLD, 2 * 1024 * 1024);
    mallopt (M_TRIM_THRESHOLD, 16 * 1024 * 1024);
    mallopt (M_ARENA_MAX, 2);
    dfs_options.config = options.config;
    dfs_options.user = options.user;
    dfs_options.timeout_ms = options.wait_ms;
    mount_t mount = {.dfs_options = &dfs_options,
                     .source = options.source,
                     .shared = options.shared,
                     .owner = getuid (),
                     .backup = options.backup != 0,
                     .indexed = options.indexed,
                     .ganesha = options.ganesha || shared_header ()->ganesha,
                     .gmt_names = options.gmt_names,
                     .cache_ns = options.cache_ns};
    mount.session = new_session (&mount, &options);
    if (!mount.session)
        return 1;
    if (role == ROLE_RESTART)
        resume (&mount, true);
    connector_t *connector = connector_start (&options, &dfs_options);
    if (role == ROLE_SUCCESSOR)
        return serve_as_successor (&mount, &options, connector);
    const int status = role == ROLE_FIRST ? attach (&mount, &options, connector) : 0;
    if (role == ROLE_RESTART) /* only an outage justifies provisional replies */
        connector_wait (connector, FIRST_REPLY_TIMEOUT, &err);
    if (status == 0 && early_requests_serve (&mount, connector)) {
        dfs_attr_t root;
        mount.dfs = connector_finish (&connector, &root);
        return serve (&mount, &options, &root, NULL);
    }
    supervisor_unmount (mount.session);
    _exit (status); /* exit handlers must not run while the connector uses libdfs */
}
