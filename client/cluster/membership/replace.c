/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "replace", which puts a node back into service with new disks or on a new
 * host. The command runs on the main thread. It prints its plan, acts only with
 * --apply, and never deletes data. */
#include <stdio.h>
#include <stdlib.h>

#include "client/cluster/lifecycle.h"
#include "client/cluster/membership/change.h"
#include "client/cluster/membership/disks.h"
#include "client/cluster/membership/reconfigure.h"
#include "client/cluster/program.h"
#include "client/cluster/remote.h"
#include "client/cluster/service/preflight.h"
#include "client/cluster/verbs.h"
#include "common/memory.h"

typedef struct replacement {
    change_t change;
    char *name;
    const char *host, *location; /* NULL: the node stays on its host */
    nodes_t *nodes;              /* only NODE is chosen */
    const node_t *node;
    bool has_new_disk;
} replacement_t;

int disks_take_over_handler (const exchange_host_t *host, json_t *request,
                             json_t *reply, dfs_error_t *err)
{
    char *program = program_find ("worker", err);
    int rc = DFS_OK;

    (void)request;
    (void)reply;
    if (!program)
        return err->code;
    EACH_CHOSEN (node, host->nodes)
        rc = remote_here (WORDS (program, "--config", host->config, "--node",
                                 node->config->name, "--take-over"),
                          0, NULL, err);
    free (program);
    return rc;
}

/* The worker starts again after a failure too, because it can still serve reads. */
static int take_over_bucket (replacement_t *self)
{
    nodes_t *nodes = nodes_new (self->change.dir, &self->name, 1, false);
    size_t n;
    exchange_t *host = exchange_plan (nodes, NULL, &n);
    int status = lifecycle_stop (nodes, LIFECYCLE_STOP_MS);

    if (status == 0 && exchange_run (nodes->cluster, "take-over", host, n, 0) == DFS_OK)
        tool_say ("%s now owns its objects in the bucket\n", self->name);
    tool_worst (&status, exchange_report (host, n));
    tool_worst (&status, lifecycle_ensure (nodes));
    exchange_free (host, n);
    nodes_destroy (&nodes);
    return status;
}

static void print_takeover (const replacement_t *self)
{
    if (self->change.take_over)
        tool_say (
            "  take over %s, and let reclaim delete the objects that this cluster "
            "does not use (never do this in a copy of a cluster)\n",
            self->node->config->bucket.url);
}

static int move (replacement_t *self)
{
    change_t *change = &self->change;

    if (change_in_service (change, self->name)) {
        tool_error (self->name,
                    "the worker is up; to retire it, use 'host replace', or "
                    "'worker add' and 'dfs-client admin worker drain'");
        return dfs_error_status (DFS_EINUSE);
    }
    draft_t draft = draft_open (change->dir);
    draft_move (&draft, self->node, self->host, self->location);
    int status = change_may_drop (change, self->nodes, false);
    if (status == 0 && (status = draft_preflight (
                            &draft, PREFLIGHT_NEW_DISKS | PREFLIGHT_INHERITED)) == 0) {
        tool_say ("plan for %s %s:\n", self->node->role, self->name);
        draft_print (&draft);
        tool_say ("  start it, and keep the old machine from running it\n");
        print_takeover (self);
        status = change->dry_run ? 0 : change_renew (change, self->nodes, &draft);
    }
    draft_clear (&draft);
    return status;
}

static int replace_disks (replacement_t *self)
{
    change_t *change = &self->change;

    if (disks_show (self->nodes, &self->has_new_disk) != 0) {
        const bool answers = reconfigure_host_answers (self->node->config->host);
        tool_error (self->name, answers ? "cannot use the data directories; a new disk "
                                          "must be mounted and empty"
                                        : "cannot inspect the disks; if the host is "
                                          "lost, use 'dfs-cluster host replace'");
        return dfs_error_status (answers ? DFS_ENOTMARKED : DFS_EUNAVAIL);
    }
    if (!self->has_new_disk && !change->take_over &&
        change_in_service (change, self->name)) {
        tool_error (
            self->name,
            "the node is running and has no new disk: stop it, mount an "
            "empty file system in place of the failed disk, and run the command again");
        return dfs_error_status (DFS_EINUSE);
    }
    int status = self->has_new_disk ? change_may_drop (change, self->nodes, false) : 0;
    if (status != 0)
        return status;
    tool_say ("plan for %s %s:\n", self->node->role, self->name);
    if (self->has_new_disk)
        tool_say ("  stop it if it is running\n"
                  "  label each empty or missing directory as a new disk\n");
    tool_say ("  start it, and %s\n", change_is (self->node, "worker")
                                          ? "let repair recreate the missing replicas"
                                          : "give it the metadata and its vote");
    print_takeover (self);
    if (change->dry_run)
        return 0;
    if (self->has_new_disk)
        status = lifecycle_stop (self->nodes, LIFECYCLE_STOP_MS);
    if (status == 0)
        status = change_join (change, self->nodes);
    if (status == 0 && self->has_new_disk && self->node->config->bucket.url &&
        !change->take_over)
        tool_say (CHANGE_TAKE_OVER, self->name, self->name);
    return status;
}

const tool_option_t replace_options[] = {
    {0, "apply", NULL, "carry out the plan instead of only printing it",
     TOOL_SET (replacement_t, change.dry_run, false)},
    {0, "host", "HOST", "move a dead worker, a gateway or a link to HOST",
     TOOL_TEXT (replacement_t, host)},
    {0, "location", "PLACE",
     "with --host: set the failure domains (default: the old ones, with HOST in place "
     "of the old host)",
     TOOL_TEXT (replacement_t, location)},
    {0, "force", NULL, "continue even if some chunks have no other replica",
     TOOL_FLAG (replacement_t, change.force)},
    {0, "take-over", NULL,
     "make a bucket worker the owner of its objects; never use this in a copy of a "
     "cluster",
     TOOL_FLAG (replacement_t, change.take_over)},
    {TOOL_DEFAULTS (replacement_t, .change = {.dry_run = true, .relabel = true})},
};

int verb_replace (tool_call_t *call)
{
    replacement_t self = *TOOL_ARGS (call, replacement_t);

    self.change.dir = call->operands[0];
    self.name = call->operands[1];
    self.nodes = nodes_new (self.change.dir, &self.name, 1, false);
    self.node = change_next (self.nodes, NULL);
    if (self.location && !(self.host && change_is (self.node, "worker")))
        tool_usage ("--location requires --host and a worker");
    if (!self.host && self.node->config->n_data == 0)
        tool_usage ("%s has no disks; to move it, give --host", self.name);
    if (self.host && change_is (self.node, "broker"))
        tool_usage ("to move a broker, use 'host replace', or 'broker add' and then "
                    "'broker remove'");
    if (self.change.take_over && !self.node->config->bucket.url)
        tool_usage ("--take-over requires a worker with a bucket");
    int status = change_begin (&self.change, "replace");
    if (status == 0)
        status = self.host ? move (&self) : replace_disks (&self);
    if (status == 0 && self.change.take_over && !self.change.dry_run)
        status = take_over_bucket (&self);
    if (status == 0 && self.change.dry_run)
        tool_say ("nothing was changed; run the command again with --apply\n");
    else if (status == 0)
        tool_say ("%s is running; wait until 'dfs-client status' reports ok before you "
                  "work on another node\n",
                  self.name);
    change_end (&self.change);
    nodes_destroy (&self.nodes);
    return status;
}
