/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "disk remove", on the main thread. The worker restarts once to begin the
 * drain, and once to release the disk. Files on the disk record the drain, and
 * run/NAME.disk-removal records the steps after it, so a repeated command continues. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cluster/deploy.h"
#include "client/cluster/lifecycle.h"
#include "client/cluster/membership/change.h"
#include "client/cluster/membership/disks.h"
#include "client/cluster/membership/reconfigure.h"
#include "client/cluster/process.h"
#include "client/cluster/seed.h"
#include "client/cluster/verbs.h"
#include "client/lib/dfs_admin.h"
#include "common/daemon/recheck.h"
#include "common/io.h"
#include "common/units.h"
#include "msgs/config/cluster_read.h"
#include "msgs/config/disk_guard.h"

enum { NOTE_MAX = 8192, POLL_MS = 1000, SILENT_POLLS = 120 };

static size_t find_disk (const cluster_node_t *node, const char *dir)
{
    size_t i = 0;

    while (i < node->n_data && strcmp (node->data[i], dir) != 0)
        i++;
    return i;
}

/* --- on the worker's host --- */

static bool disk_works (const cluster_t *cluster, const cluster_node_t *node, size_t i)
{
    char *lock = node_path (node->data[i], "dfs-lock", "");
    const bool works = seed_has_mark (cluster, "worker", node, i, NULL) == 1 &&
                       recheck_file_system (lock, NULL) == DFS_OK;

    free (lock);
    return works;
}

static int begin_drain (const char *dir, bool force, dfs_error_t *err)
{
    char *drain = node_path (dir, DISK_DRAIN, "");
    char *consent = node_path (dir, DISK_DRAIN_FORCE, "");
    int rc = disk_has_file (dir, DISK_DRAIN) ? DFS_OK : io_mkdir (drain, 0700, err);

    if (rc == DFS_OK)
        rc = io_sync_dir (dir, err);
    if (rc == DFS_OK && force)
        rc = io_replace (consent, "", 0, 0600, err);
    free (consent);
    free (drain);
    return rc;
}

/* The worker owns the directory, so root must not follow a link there. */
static int end_drain (const char *dir, dfs_error_t *err)
{
    char *drain = node_path (dir, DISK_DRAIN, "");
    DIR *files = fdopendir (open (drain, O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    const char *name;

    while (files && io_next_name (files, &name, NULL) == 1)
        unlinkat (dirfd (files), name, 0);
    if (files)
        closedir (files);
    const int rc = rmdir (drain) == 0 ? io_sync_dir (dir, err)
                   : errno == ENOENT  ? DFS_OK
                                      : fail_errno (err, "cannot delete %s", drain);
    free (drain);
    return rc;
}

static json_t *describe_disk (const cluster_t *cluster, const node_t *node, size_t at)
{
    const cluster_node_t *config = node->config;
    dfs_error_t obstacle;
    const json_int_t left = disk_drain_state (config->data[at], &obstacle);
    int working = 0, rank = -1;
    process_t process;
    const bool runs = process_find (cluster, node, &process);

    process_close (&process);
    for (size_t i = 0; i < config->n_data; i++)
        if (disk_works (cluster, config, i)) {
            rank = i == at ? working : rank;
            working++;
        }
    return json_pack ("{s:i, s:i, s:b, s:b, s:I, s:o}", "rank", rank, "working",
                      working, "runs", runs, "draining",
                      disk_has_file (config->data[at], DISK_DRAIN), "left", left,
                      "obstacle", json_string_nocheck (obstacle.text));
}

int disks_drain_handler (const exchange_host_t *host, json_t *request, json_t *reply,
                         dfs_error_t *err)
{
    const cluster_t *cluster = host->nodes->cluster;
    const node_t *node = change_next (host->nodes, NULL);
    const char *action, *path;
    int force;
    int rc = exchange_read (request, err, "{s:s, s:s, s:b}", "action", &action, "path",
                            &path, "force", &force);

    if (rc < 0 || !node)
        return DFS_EPROTO;
    char *dir = cluster_absolute (cluster->dir, path);
    const size_t at = find_disk (node->config, dir);
    if (strcmp (action, "end") == 0)
        rc = disk_has_file (dir, DISK_DRAIN) ? end_drain (dir, err) : DFS_OK;
    else if (at == node->config->n_data)
        rc = fail (err, DFS_ECONFIG, "its host does not use %s yet", path);
    else if ((rc = disk_guard_kept (cluster, node->config, err)) == DFS_OK) {
        if (strcmp (action, "begin") == 0)
            rc = begin_drain (dir, force, err);
        else if (strcmp (action, "forget") == 0)
            rc = disk_guard_record (cluster, node->config, node->config->data[at], err);
        else
            json_object_update_new (reply, describe_disk (cluster, node, at));
    }
    free (dir);
    return rc;
}

/* --- the command --- */

typedef struct disk_removal {
    change_t change;
    bool cancel;
    char *name, *note;
    const char *path; /* as from disk_portable_path */
    nodes_t *nodes;
    node_t *node;
    /* The host has reported the following members. */
    int working, rank; /* the working disks, and this disk's place among them or -1 */
    int runs, draining;
    json_int_t left; /* negative: the worker has not reported its replicas */
    dfs_error_t obstacle;
} disk_removal_t;

static int call_host (disk_removal_t *self, const char *action)
{
    dfs_error_t err = {0};
    const char *obstacle;
    json_t *reply = exchange_call (
        self->nodes->cluster, self->node->config->host, "drain",
        json_pack ("{s:[s], s:s, s:o, s:b}", "nodes", self->name, "action", action,
                   "path", json_string_nocheck (self->path), "force",
                   self->change.force),
        DISKS_MS, &err);

    if (reply && strcmp (action, "show") == 0 &&
        exchange_read (reply, &err, "{s:i, s:i, s:b, s:b, s:I, s:s}", "rank",
                       &self->rank, "working", &self->working, "runs", &self->runs,
                       "draining", &self->draining, "left", &self->left, "obstacle",
                       &obstacle) == DFS_OK)
        fail (&self->obstacle, DFS_ENOSPC, "%s", obstacle);
    json_decref (reply);
    return err.code ? tool_fail (self->name, &err) : 0;
}

static int refuse (const disk_removal_t *self, int code, const char *why)
{
    tool_error (self->name, "cannot remove %s: %s", self->path, why);
    return dfs_error_status (code);
}

static int await_health (const disk_removal_t *self)
{
    return self->runs ? lifecycle_spare (self->nodes, self->node, LIFECYCLE_START_MS)
                      : 0;
}

/* Performs ACTION, unless it is NULL, while the worker is stopped. */
static int restart_worker (disk_removal_t *self, const char *action)
{
    nodes_t *nodes = nodes_new (self->change.dir, &self->name, 1, false);

    nodes->named = false;
    int status = lifecycle_stop (nodes, LIFECYCLE_STOP_MS);
    if (status == 0 && action)
        status = call_host (self, action);
    tool_worst (&status, lifecycle_ensure (nodes));
    nodes_destroy (&nodes);
    return status;
}

/* The status lists the working disks of a worker in the order of 'data'. */
static int check_space (disk_removal_t *self)
{
    const dfs_worker_info_t *worker = change_worker (&self->change, self->name);
    const dfs_disk_t *disk;
    uint64_t used = 0, space = 0;
    char text[2][32];
    int n = 0;

    for (; worker && (disk = dfs_worker_disk (&self->change.status, worker, (size_t)n));
         n++)
        if (n == self->rank)
            used = disk->used;
        else if (disk->capacity > disk->used)
            space += disk->capacity - disk->used;
    if (!self->runs || n != self->working)
        return refuse (
            self, DFS_EUNAVAIL,
            "the worker has not reported its disks; see 'dfs-cluster status'");
    tool_say ("%s holds %s, and the other disks of %s have %s free\n", self->path,
              units_format_size (text[0], sizeof text[0], used), self->name,
              units_format_size (text[1], sizeof text[1], space));
    return used <= space ? 0
                         : refuse (self, DFS_ENOSPC,
                                   "the other disks lack space: add a disk, or run "
                                   "'dfs-client admin worker drain' first");
}

static int drain_disk (disk_removal_t *self)
{
    json_int_t shown = -1;
    int status = 0, silent = 0;

    if ((!self->runs || self->left < 0 || *self->obstacle.text || self->change.force) &&
        (status = await_health (self)) == 0 &&
        (status = call_host (self, "begin")) == 0)
        status = restart_worker (self, NULL);
    while (status == 0 && (status = call_host (self, "show")) == 0 && self->left != 0) {
        if (*self->obstacle.text)
            status = refuse (self, DFS_ENOSPC, self->obstacle.text);
        else if (!self->runs || self->rank < 0 ||
                 (self->left < 0 && ++silent > SILENT_POLLS))
            status = refuse (self, DFS_EUNAVAIL, "the worker or the disk has failed");
        else if (self->left > 0 && self->left != shown)
            tool_say ("replicas left to move: %lld\n", shown = self->left);
        process_pause (status ? 0 : POLL_MS);
    }
    if (status != 0 && self->draining)
        tool_error (self->name, "the disk takes no new chunks until you finish its "
                                "removal, or undo that with --cancel");
    return status;
}

static int finish_removal (disk_removal_t *self)
{
    nodes_t *nodes = nodes_new (self->change.dir, &self->name, 1, false);
    int status = reconfigure_spread (self->change.dir, NULL);

    if (status == 0) {
        deploy_mark (nodes, false); /* another disk may be missing */
        status = restart_worker (self, NULL);
    }
    if (status == 0) {
        call_host (self, "end"); /* this disk may be read-only */
        unlink (self->note);
        tool_say ("%s no longer uses %s; you can erase the disk once 'dfs-client "
                  "status' reports ok\n",
                  self->name, self->path);
    }
    nodes_destroy (&nodes);
    return status;
}

static int edit_configuration (disk_removal_t *self)
{
    draft_t draft = draft_open (self->change.dir);
    const cluster_node_t *node = cluster_worker (draft.before, self->name);
    char *dir = cluster_absolute (draft.before->dir, self->path);
    dfs_error_t err;

    /* The file may have been edited during a long drain. */
    if (node && find_disk (node, dir) < node->n_data)
        draft_remove_disk (&draft, self->name, find_disk (node, dir));
    const int status =
        io_replace (self->note, self->path, strlen (self->path), 0644, &err) < 0
            ? tool_fail (NULL, &err)
            : draft_commit (&draft);
    draft_clear (&draft);
    free (dir);
    return status;
}

static int remove_disk (disk_removal_t *self)
{
    const bool works = self->rank >= 0;
    int status = 0;

    if (self->working - works == 0)
        return refuse (self, DFS_EINUSE,
                       "the worker has no other working disk; add one, or see "
                       "'dfs-cluster worker remove'");
    if (!works && !self->change.force)
        return refuse (self, DFS_EIO,
                       "a missing or failed disk cannot be drained: mount it, or give "
                       "up its replicas with --force");
    if (works && !self->draining &&
        ((status = change_refresh (&self->change)) || (status = check_space (self))))
        return status;
    tool_say ("plan for worker %s:\n  %s %s\n"
              "  delete that directory from cluster.cfg, and restart the worker\n",
              self->name,
              works ? "restart it, and move to its other disks the replicas in"
                    : "give up the replicas in",
              self->path);
    if (self->change.dry_run || (works && (status = drain_disk (self))) ||
        (status = await_health (self)) ||
        (!works && (status = call_host (self, "forget"))) ||
        (status = edit_configuration (self)))
        return status;
    return finish_removal (self);
}

static int choose_step (disk_removal_t *self, bool listed)
{
    void *noted = NULL;
    size_t len;
    const bool begun = io_slurp (self->note, NOTE_MAX, &noted, &len, NULL) == DFS_OK &&
                       strcmp (noted, self->path) == 0;
    int status = listed ? call_host (self, "show") : 0;

    free (noted);
    if (!listed && (!begun || self->cancel))
        return refuse (self, DFS_ENOENT, "the worker's 'data' does not list it");
    if (status != 0 || (listed && !self->cancel))
        return status ? status : remove_disk (self);
    tool_say ("plan for worker %s:\n  restart it, and %s %s\n", self->name,
              listed ? "store chunks again in" : "finish the removal of", self->path);
    if (self->change.dry_run || (status = await_health (self)))
        return status;
    return listed ? restart_worker (self, "end") : finish_removal (self);
}

const tool_option_t disk_remove_options[] = {
    {0, "apply", NULL, "carry out the plan instead of only printing it",
     TOOL_SET (disk_removal_t, change.dry_run, false)},
    {0, "cancel", NULL, "end an unfinished removal, and use the disk again",
     TOOL_FLAG (disk_removal_t, cancel)},
    {0, "force", NULL,
     "give up a missing or failed disk, or let more shards of a stripe share a disk",
     TOOL_FLAG (disk_removal_t, change.force)},
    {TOOL_DEFAULTS (disk_removal_t, .change = {.dry_run = true})},
};

int verb_disk_remove (tool_call_t *call)
{
    disk_removal_t self = *TOOL_ARGS (call, disk_removal_t);

    self.change.dir = call->operands[0];
    self.name = call->operands[1];
    self.nodes = nodes_new (self.change.dir, &self.name, 1, false);
    self.node = change_next (self.nodes, NULL);
    if (!change_is (self.node, "worker"))
        tool_usage ("%s is not a worker", self.name);
    const cluster_node_t *config = self.node->config;
    char *dir = cluster_absolute (self.nodes->cluster->dir, call->operands[2]);
    self.path = disk_portable_path (self.nodes->cluster, dir);
    self.note = node_path (self.nodes->cluster->run_dir, self.name, ".disk-removal");
    int status = change_begin (&self.change, "disk remove");
    if (status == 0)
        status = choose_step (&self, find_disk (config, dir) < config->n_data);
    if (status == 0 && self.change.dry_run)
        tool_say ("nothing was changed; run the command again with --apply\n");
    change_end (&self.change);
    nodes_destroy (&self.nodes);
    free (self.note);
    free (dir);
    return status;
}
