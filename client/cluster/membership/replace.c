/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "replace", which puts a node back into service with new disks or on a new
 * host. The command runs on the main thread. It prints its plan, acts only with
 * --apply, and never deletes data. */
#include <stdio.h>
#include <string.h>

#include "client/cluster/deploy.h"
#include "client/cluster/hosts.h"
#include "client/cluster/lifecycle.h"
#include "client/cluster/membership/change.h"
#include "client/cluster/service/preflight.h"
#include "client/cluster/verbs.h"

enum { INSPECT_MS = 30000 };

typedef struct replacement {
    change_t change;
    char *name;
    const char *host, *location; /* NULL: the node stays on its host */
    nodes_t *nodes;              /* only NODE is chosen */
    const node_t *node;
    bool has_new_disk;
} replacement_t;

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
                   "cannot inspect the disks; if the host is lost, use 'dfs-cluster "
                   "host replace'");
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
    int status = change_check_lost (change, self->nodes);
    if (status == 0 && (status = draft_preflight (&draft, PREFLIGHT_NEW_DISKS)) == 0) {
        tool_say ("plan for %s %s:\n", self->node->role, self->name);
        draft_print (&draft);
        tool_say ("  start it, and keep the old machine from running it\n");
        status = change->dry_run ? 0 : change_renew (change, self->nodes, &draft);
    }
    draft_clear (&draft);
    return status;
}

static int replace_disks (replacement_t *self)
{
    change_t *change = &self->change;
    dfs_error_t err = {0};

    if (inspect_disks (self, &err) < 0)
        return tool_fail (self->name, &err);
    if (!self->has_new_disk && change_in_service (change, self->name)) {
        tool_error (
            self->name,
            "the node is running and has no new disk: stop it, mount an "
            "empty file system in place of the failed disk, and run the command again");
        return dfs_error_status (DFS_EINUSE);
    }
    int status = self->has_new_disk ? change_check_lost (change, self->nodes) : 0;
    if (status != 0)
        return status;
    tool_say ("plan for %s %s:\n", self->node->role, self->name);
    if (self->has_new_disk)
        tool_say ("  stop it if it is running\n"
                  "  label each empty or missing directory as a new disk\n");
    tool_say ("  start it, and %s\n", change_is (self->node, "worker")
                                          ? "let repair recreate the missing replicas"
                                          : "give it the metadata and its vote");
    if (change->dry_run)
        return 0;
    if (self->has_new_disk)
        status = lifecycle_stop (self->nodes, LIFECYCLE_STOP_MS);
    if (status == 0)
        status = change_join (change, self->nodes);
    if (status == 0 && self->has_new_disk && self->node->config->bucket.url)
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
    int status = change_begin (&self.change);
    if (status == 0 && (status = change_refresh (&self.change)) == 0)
        status = self.host ? move (&self) : replace_disks (&self);
    if (status == 0 && self.change.dry_run)
        tool_say ("nothing was changed; check that all disks are mounted, and run the "
                  "command again with --apply\n");
    else if (status == 0)
        tool_say ("%s is running; wait until 'dfs-client status' reports ok before you "
                  "work on another node\n",
                  self.name);
    change_end (&self.change);
    nodes_destroy (&self.nodes);
    return status;
}
