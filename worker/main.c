/* SPDX-License-Identifier: MPL-2.0 */
/* dfs-worker: options, configuration, and the parts of the worker started in order. */
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/daemon/daemon_options.h"
#include "common/daemon/recheck.h"
#include "common/daemon/restart.h"
#include "common/io.h"
#include "common/log.h"
#include "common/metrics/metrics_server.h"
#include "config.h"
#include "msgs/auth/node_files.h"
#include "msgs/config/cluster_settings.h"
#include "msgs/config/disk_guard.h"
#include "msgs/mark.h"
#include "msgs/node.h"
#include "worker/bucket/bucket.h"
#include "worker/context.h"
#include "worker/offline.h"
#include "worker/worker.h"

const char *argp_program_version = "dfs-worker " PACKAGE_VERSION;

typedef struct options {
    daemon_options_t common;
    char **argv;
    bool dump;
    bool rebuild_index;
    bool quarantine;
    const char *restore;
    bool dry_run;
    const char *format;
    bool force;
    bool take_over;
} options_t;

enum {
    OPT_DUMP = 256,
    OPT_REBUILD_INDEX,
    OPT_QUARANTINE,
    OPT_RESTORE,
    OPT_DRY_RUN,
    OPT_FORMAT,
    OPT_FORCE,
    OPT_TAKE_OVER
};

static const struct argp_option option_table[] = {
    {"dump", OPT_DUMP, NULL, 0,
     "Print the records in all volumes (the worker must be stopped)", 0},
    {"rebuild-index", OPT_REBUILD_INDEX, NULL, 0,
     "Rebuild the chunk index from the volumes or the bucket (the worker must be "
     "stopped)",
     0},
    {"quarantine", OPT_QUARANTINE, NULL, 0,
     "List the deleted replicas that can still be restored (the worker must be "
     "stopped)",
     0},
    {"restore", OPT_RESTORE, "CHUNK", 0,
     "Restore a replica from quarantine; CHUNK is a chunk ID, a prefix of at least 8 "
     "characters, or 'all' (the worker must be stopped)",
     0},
    {"format", OPT_FORMAT, "DIR", 0,
     "Label DIR, one of this worker's data directories, as a new, empty disk", 0},
    {"dry-run", OPT_DRY_RUN, NULL, 0,
     "Only show the data that --format or --take-over would affect", 0},
    {"force", OPT_FORCE, NULL, 0,
     "Let --format label a directory that is not empty; this erases the dfs data in it",
     0},
    {"take-over", OPT_TAKE_OVER, NULL, 0,
     "Make this worker the owner of its objects in the bucket, which lets it delete "
     "them; never use this in a copy of a cluster (the worker must be stopped)",
     0},
    {0},
};

static error_t parse_option (int key, char *arg, struct argp_state *state)
{
    options_t *o = state->input;
    switch (key) {
    case OPT_DUMP:
        o->dump = true;
        break;
    case OPT_REBUILD_INDEX:
        o->rebuild_index = true;
        break;
    case OPT_QUARANTINE:
        o->quarantine = true;
        break;
    case OPT_RESTORE:
        o->restore = arg;
        break;
    case OPT_DRY_RUN:
        o->dry_run = true;
        break;
    case OPT_FORMAT:
        o->format = arg;
        break;
    case OPT_FORCE:
        o->force = true;
        break;
    case OPT_TAKE_OVER:
        o->take_over = true;
        break;
    default:
        return ARGP_ERR_UNKNOWN;
    }
    return 0;
}

static const struct argp argp = {
    .options = option_table,
    .parser = parse_option,
    .doc = "Run a dfs worker, the storage node that keeps chunks of file data on its "
           "disks and serves them to clients and other workers.",
};

/* Chunk frames of 1 MiB come and go all the time: keep their memory (the default would
 * give it back to the kernel and take it again for each), and share it between threads
 * (each arena would keep its own). */
static void tune_memory (void)
{
    mallopt (M_ARENA_MAX, 2);
    mallopt (M_MMAP_THRESHOLD, 8 * 1024 * 1024);
    mallopt (M_TRIM_THRESHOLD, 32 * 1024 * 1024);
}

/* A daemon starts again instead if its only disk has a fault that may pass. */
static int failure (const dfs_error_t *err)
{
    if (err->code !=
        DFS_EDAMAGED) /* a start repairs all damage except that of a label */
        restart_after (err);
    fprintf (stderr, "%sdfs-worker: %s\n", log_priority (LOG_ERROR), err->text);
    return dfs_error_status (err->code);
}

/* Adds the remedy to ERR if a used data directory DIR has no acceptable label. Only a
 * person can tell a damaged label from the disk of another node. */
static void add_label_remedy (const cluster_node_t *node, const char *dir,
                              dfs_error_t *err)
{
    dfs_error_t why = *err;

    if (!recheck_inode (dir, "dfs-lock"))
        return;
    if (why.code == DFS_ENOTMARKED)
        fail (&why, DFS_ENOTMARKED, "%s has no disk label", dir);
    else if (why.code != DFS_EDAMAGED && why.code != DFS_ECLUSTER &&
             why.code != DFS_EVERSION)
        return;
    fail (err, why.code,
          "%s; if its file dfs-mark was damaged, stop the worker, wait for repair, and "
          "erase the disk with 'dfs-worker --node %s --format \"%s\" --force'",
          why.text, node->name, dir);
}

static const metrics_server_family_t families[] = {
    {&metric_dfs_store_sync_duration_seconds, &histogram_store_sync},
    {0},
};

typedef struct watched {
    const cluster_t *cluster;
    const cluster_node_t *node;
    worker_t *worker;
    uint64_t devices[CLUSTER_DISKS];
} watched_t;

static int recheck_permissions (const char *dir, uint32_t last_volume, dfs_error_t *err)
{
    char volume[32];

    snprintf (volume, sizeof volume, "volumes/%08x.vol", last_volume);
    const char *const names[] = {"dfs-lock", "store-state", "volumes", volume, "index/data.mdb",
        "index/lock.mdb", "bucket-claim", "bucket-index/data.mdb", "bucket-index/lock.mdb", NULL};
    return recheck_access (dir, names, err);
}

/* A disk that is mounted late needs a restart, and so does the index of a bucket.
 * A restart also releases a disk that only the sandbox still has mounted. A disk that
 * has failed is reported as such, and not here. */
static int recheck_disks (watched_t *self, dfs_error_t *err)
{
    const cluster_node_t *node = self->node;
    store_disk_t disks[CLUSTER_DISKS] = {0};
    int result = DFS_OK;
    dfs_error_t why;
    mark_t mark;

    if (worker_get_store (self->worker))
        store_disks (worker_get_store (self->worker), disks, CLUSTER_DISKS);
    for (size_t i = 0; i < node->n_data; i++) {
        const char *dir = node->data[i];
        int rc = mark_expect (dir, self->cluster->id, "worker", node->name, &mark, &why);

        if (rc == DFS_OK && disks[i].fault == STORE_FAULT_MISSING) {
            fail (err, DFS_EAGAIN, "the disk %s has become available", dir);
            return RECHECK_RESTART;
        }
        if (rc == DFS_OK && node->bucket.url && disks[i].fault == STORE_FAULT_INDEX) {
            fail (err, DFS_EAGAIN, "%s", disks[i].trouble);
            return RECHECK_RESTART;
        }
        if (rc == DFS_OK && disks[i].usable &&
            memcmp (mark.disk_id, disks[i].id, sizeof mark.disk_id) != 0)
            rc = fail (&why, DFS_ECLUSTER, "the disk label of %s has changed", dir);
        if (rc < 0)
            add_label_remedy (node, dir, &why);
        if (rc == DFS_OK && recheck_host_mount (dir, &self->devices[i], err) < 0)
            return RECHECK_RESTART;
        if (rc == DFS_OK)
            rc = recheck_permissions (dir, disks[i].last_volume, &why);
        if (rc < 0 && (node->bucket.url || disks[i].condition < CONDITION_READ_ONLY))
            result = fail (err, rc, "%s", why.text);
    }
    return result;
}

static int recheck (void *arg, dfs_error_t *err)
{
    watched_t *self = arg;
    cluster_t *fresh =
        node_files_check (self->cluster, "worker", self->node->name, err);

    if (!fresh)
        return err->code;
    const cluster_node_t *node = cluster_worker (fresh, self->node->name);
    int rc = node->bucket.url ? bucket_check (&node->bucket, err)
                              : disk_guard_kept (fresh, node, err);
    cluster_destroy (&fresh);
    return rc < 0 ? rc : recheck_disks (self, err);
}

static int run (worker_t *worker, const cluster_t *cluster, const cluster_node_t *node,
                int signal_fd)
{
    metrics_server_t *figures = NULL;
    char ready_path[4200];
    dfs_error_t err = {0}, why;
    snprintf (ready_path, sizeof ready_path, "%s/%s.ready", cluster->run_dir,
              node->name);
    watched_t watched = {.cluster = cluster, .node = node, .worker = worker};
    recheck_disks (&watched, &err);
    recheck_set (recheck, &watched);
    daemon_logs_ready = false; /* until a broker has admitted the worker */
    int rc = io_mkdir (cluster->run_dir, 0755, &err);
    if (disk_guard_record (cluster, node, NULL, &why) < 0)
        log_warn ("disks_not_recorded", "err=\"%s\"", why.text);
    if (rc == DFS_OK || rc == DFS_EEXIST)
        rc = metrics_server_start (&figures, node->metrics, families, &err);
    if (rc == DFS_OK)
        rc = daemon_run (worker_modules, worker, signal_fd,
                         fatal_fd (worker_fatal (worker)), ready_path, worker_ready,
                         worker_reload, &err);
    if (rc < 0)
        rc = fatal_first_error (worker_fatal (worker), &err);
    if (rc == DFS_ECLUSTER && node->n_data == 1)
        add_label_remedy (node, node->data[0], &err);
    if (rc == 0)
        daemon_end_in_time ();
    metrics_server_stop (&figures);
    return rc < 0 ? failure (&err) : 0;
}

/* True when the options ask for something that runs no worker; *RC is how it went. */
static bool run_offline (const cluster_t *cluster, const cluster_node_t *node,
                         const options_t *options, int *rc, dfs_error_t *err)
{
    if (options->dry_run && !options->format && !options->take_over) {
        *rc = fail (err, DFS_EUSAGE, "--dry-run requires --format or --take-over");
        return true;
    }
    const int actions = !!options->format + !!options->restore + options->quarantine +
                        options->dump + (options->take_over || options->rebuild_index);
    if (actions > 1) {
        *rc = fail (err, DFS_EUSAGE,
                    "each of --format, --rebuild-index, --restore, "
                    "--quarantine, --dump and --take-over excludes the other actions");
        return true;
    }
    if (actions == 0)
        return false;
    daemon_is_none ();
    daemon_as_owner (options->format ? options->format : node->data[0]);
    if (options->format)
        *rc = offline_format (cluster, node, options->format, options->force,
                              options->dry_run, err);
    else if (options->take_over)
        *rc = offline_take_over (node, options->dry_run, err);
    else if (options->rebuild_index)
        *rc = offline_rebuild_index (node, err);
    else if (options->restore)
        *rc = offline_restore (node, options->restore, err);
    else if (options->quarantine)
        *rc = offline_quarantine (node, err);
    else
        *rc = offline_dump (node, err);
    return true;
}

static int refuse_start (const cluster_t *cluster, const cluster_node_t *node,
                         dfs_error_t *err)
{
    mark_t mark;

    if (node->n_data == 1 &&
        mark_expect (node->data[0], cluster->id, "worker", node->name, &mark, NULL) < 0)
        add_label_remedy (node, node->data[0], err);
    return failure (err);
}

static int with_config (const cluster_t *cluster, const options_t *options,
                        int signal_fd)
{
    dfs_error_t err = {0};
    if (options->common.dump_config) {
        cluster_dump (cluster, stdout);
        return 0;
    }
    const cluster_node_t *node = cluster_worker (cluster, options->common.node);
    if (!node) {
        fail (&err, DFS_ECONFIG, "%s: no worker named %s is configured", cluster->path,
              options->common.node);
        return failure (&err);
    }
    log_setup (node->name, options->common.level < 0 ? cluster->log_level
                                                     : (unsigned)options->common.level);
    log_set_slow (cluster->slow_ns);
    int rc;
    if (run_offline (cluster, node, options, &rc, &err))
        return rc < 0 ? failure (&err) : 0;
    if (!options->common.check) {
        restart_enable (options->argv);
        restart_watch_locks ();
        if (cluster_check_start (cluster, node, &err) < 0)
            return failure (&err);
    }
    tune_memory ();
    void *ctx = context_open ();
    worker_t *worker = worker_new (ctx, cluster, node, options->common.level);
    int status = 0;
    if (node->bucket.url)
        worker_set_store (worker, bucket_open);
    if (worker_check (worker, &err) < 0 || disk_guard_kept (cluster, node, &err) < 0 ||
        (node->bucket.url && bucket_check (&node->bucket, &err) < 0))
        status = refuse_start (cluster, node, &err);
    else if (!options->common.check)
        status = run (worker, cluster, node, signal_fd);
    worker_destroy (&worker);
    context_close ();
    return status;
}

int main (int argc, char **argv)
{
    options_t options = {.argv = argv};
    dfs_error_t err = {0};
    io_standard ();
    daemon_options_parse (&options.common, &argp, &options, argc, argv);
    int signal_fd = daemon_signals ();
    char *path = cluster_find (options.common.config, &err);
    if (!path)
        return failure (&err);
    cluster_t *cluster = cluster_load (path, &err);
    free (path);
    if (!cluster)
        return failure (&err);
    int status = with_config (cluster, &options, signal_fd);
    cluster_destroy (&cluster);
    close (signal_fd);
    return recheck_exit (status, argv);
}
