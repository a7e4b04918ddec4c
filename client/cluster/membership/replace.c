/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "replace", which puts a node back into service with new disks or on a new
 * host. The command runs on the main thread. It prints its plan, acts only with --go,
 * and never deletes data. */
#include <getopt.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cluster/membership/brokers.h"
#include "client/cluster/deploy.h"
#include "client/cluster/hosts.h"
#include "client/cluster/lifecycle.h"
#include "client/cluster/membership/reconfigure.h"
#include "client/cluster/verbs.h"
#include "common/memory.h"

enum { INSPECT_MS = 30000 };
enum { KEY_GO = 256, KEY_HOST, KEY_LOCATION, KEY_FORCE };

const tool_option_t replace_options[] = {
    {KEY_GO, "go", NULL, "carry out the plan instead of only printing it"},
    {KEY_HOST, "host", "HOST", "move a dead worker to HOST"},
    {KEY_LOCATION, "location", "PLACE",
     "with --host: set the failure domains (default: the old ones, with HOST in place "
     "of the old host)"},
    {KEY_FORCE, "force", NULL, "continue even if some chunks have no other replica"},
    {0, NULL, NULL, NULL},
};

typedef struct replacement {
    char *dir, *name, *location;
    const char *host; /* NULL: the node stays on its host */
    bool go, force;
    nodes_t *nodes;               /* only this node is chosen */
    const cluster_node_t *worker; /* NULL for a broker */
    bool in_service, has_new_disk;
} replacement_t;

static char *default_location (const cluster_node_t *worker, const char *host)
{
    for (const char *part = worker->location; *part; part += *part == '/') {
        size_t len = strcspn (part, "/");
        if (len == strlen (worker->host) && strncmp (part, worker->host, len) == 0)
            return memory_printf ("%.*s%s%s", (int)(part - worker->location),
                                  worker->location, host, part + len);
        part += len;
    }
    return memory_strdup (worker->location);
}

static bool is_in_service (const dfs_status_t *status, const char *name)
{
    const dfs_broker_info_t *broker = brokers_find (status, name);

    for (size_t i = 0; i < status->n_workers; i++) {
        const dfs_worker_info_t *worker = &status->workers[i];
        if (strcmp (worker->name, name) == 0 &&
            (strcmp (worker->state, "up") == 0 ||
             strcmp (worker->state, "draining") == 0))
            return true;
    }
    return broker && broker->voter && strcmp (broker->role, "down") != 0;
}

/* Prints the state of each data directory, as the node's host sees it. */
static int inspect_disks (replacement_t *self, dfs_error_t *err)
{
    size_t n;
    remote_t *hosts = hosts_plan (self->nodes, NULL, "mark", "--dry-run", "", &n);
    remote_t local = {.command =
                          hosts_local_command (self->nodes, "mark", "--dry-run")};
    remote_t *host = n > 0 ? hosts : &local;
    int rc = 0;

    remote_run (host, 1, INSPECT_MS);
    if (!host->answered)
        rc = fail (err, DFS_EUNAVAIL,
                   "cannot inspect the disks; if the host is lost, use %s",
                   self->worker ? "--host" : "'add-broker' and 'remove-broker'");
    else if (host->status != 0) {
        fputs (host->err ? host->err : "", stderr);
        rc = fail (err, DFS_ENOTMARKED,
                   "mount an empty file system in place of the failed disk, and run "
                   "the command again");
    } else if (host->out) {
        tool_say ("%s", host->out);
        self->has_new_disk = strstr (host->out, DEPLOY_UNLABELED) != NULL;
    }
    remote_clear (&local);
    hosts_free (&hosts, n);
    return rc;
}

static int check (replacement_t *self, const dfs_status_t *status, dfs_error_t *err)
{
    self->in_service = is_in_service (status, self->name);
    if (self->host && self->in_service)
        return fail (err, DFS_EINUSE,
                     "the worker is up; to retire it, use 'add-worker' and 'dfs-client "
                     "admin drain'");
    if (self->host && !reconfigure_host_answers (self->host))
        return fail (err, DFS_EUNAVAIL, "the new host %s is unreachable", self->host);
    if (!self->host && inspect_disks (self, err) < 0)
        return err->code;
    if (self->in_service && !self->has_new_disk)
        return fail (
            err, DFS_EINUSE,
            "the node is running and has no new disk: stop it, mount an empty file "
            "system in place of the failed disk, and run the command again");
    if (self->worker && !self->worker->bucket.url &&
        (self->host || self->has_new_disk) && status->chunks_lost > 0 && !self->force)
        return fail (err, DFS_ELOST,
                     "%" PRIu64 " chunks have no reachable replica, and the old disk "
                     "may hold them; 'dfs-client analyze' lists their "
                     "files, and --force continues without them",
                     status->chunks_lost);
    return 0;
}

static void print_plan (const replacement_t *self)
{
    tool_say ("plan for %s %s:\n", self->worker ? "worker" : "broker", self->name);
    if (self->host)
        tool_say ("  move it to host %s and location %s, and deploy cluster.cfg\n",
                  self->host, self->location);
    else if (self->has_new_disk)
        tool_say ("  stop it if it is running\n");
    if (self->host || self->has_new_disk)
        tool_say ("  label each empty or missing directory as a new disk\n");
    tool_say ("  start it, and %s\n", self->worker
                                          ? "let repair recreate the missing replicas"
                                          : "give it the metadata and its vote");
    if (!self->go)
        tool_say ("nothing was changed; check that all disks are mounted, and run the "
                  "command again with --go\n");
}

static int move_worker (replacement_t *self)
{
    dfs_error_t err = {0};
    int status = reconfigure_host_answers (self->worker->host) &&
                         strcmp (self->worker->host, self->host) != 0
                     ? lifecycle_stop (self->nodes, LIFECYCLE_STOP_MS)
                     : 0;

    if (status != 0)
        return status;
    if (reconfigure_move_worker (self->nodes->cluster, self->name, self->host,
                                 self->location, &err) < 0)
        return tool_fail (self->name, &err);
    nodes_destroy (&self->nodes);
    self->nodes = nodes_new (self->dir, &self->name, 1, false);
    self->worker = cluster_worker (self->nodes->cluster, self->name);
    return reconfigure_spread (self->dir, self->name);
}

static int carry_out (replacement_t *self, dfs_t *dfs)
{
    int status = 0;

    if (self->host)
        status = move_worker (self);
    else if (self->has_new_disk)
        status = lifecycle_stop (self->nodes, LIFECYCLE_STOP_MS);
    if (status == 0)
        status = deploy_mark (self->nodes, true);
    if (status == 0)
        status = self->worker ? lifecycle_ensure (self->nodes)
                              : brokers_admit (dfs, self->nodes, self->name);
    if (status == 0)
        tool_say ("%s is running; wait until 'dfs-client status' reports ok before you "
                  "work on another node\n",
                  self->name);
    if (status == 0 && self->worker && self->worker->bucket.url &&
        (self->host || self->has_new_disk))
        tool_say ("%s only reads its bucket until you stop it and run 'dfs-worker "
                  "--node %s --take-over' on its host\n",
                  self->name, self->name);
    return status;
}

static int replace (replacement_t *self)
{
    dfs_status_t health = {0};
    dfs_error_t err = {0};
    int status = 0, lock = reconfigure_lock (self->nodes->cluster, &err);

    if (lock < 0)
        return tool_fail (NULL, &err);
    dfs_t *dfs = brokers_connect (self->nodes->cluster, &health);
    if (check (self, &health, &err) < 0)
        status = tool_fail (self->name, &err);
    else {
        print_plan (self);
        status = self->go ? carry_out (self, dfs) : 0;
    }
    dfs_status_clear (&health);
    dfs_close (&dfs);
    close (lock);
    return status;
}

int verb_replace (int argc, char **argv)
{
    replacement_t self = {0};
    const char *value, *location = NULL;

    for (int key; (key = tool_next (argc, argv, &value)) != -1;)
        if (key == KEY_HOST)
            self.host = value;
        else if (key == KEY_LOCATION)
            location = value;
        else if (key == KEY_GO)
            self.go = true;
        else
            self.force = true;
    tool_operands (argc, 2, 2);
    if (location && !self.host)
        tool_usage ("--location requires --host");
    self.dir = argv[optind];
    self.name = argv[optind + 1];
    self.nodes = nodes_new (self.dir, &self.name, 1, false);
    self.worker = cluster_worker (self.nodes->cluster, self.name);
    if (!self.worker && !cluster_broker (self.nodes->cluster, self.name))
        tool_usage ("%s stores no data, so it needs no replacement", self.name);
    if (!self.worker && self.host)
        tool_usage ("to move a broker, use 'add-broker' and then 'remove-broker'");
    if (self.host)
        self.location = location ? memory_strdup (location)
                                 : default_location (self.worker, self.host);
    int status = self.host ? deploy_check (self.dir) : 0;
    if (status == 0)
        status = replace (&self);
    free (self.location);
    nodes_destroy (&self.nodes);
    return status;
}
