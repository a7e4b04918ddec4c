/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the subcommands "add" and "remove" of "worker" and "broker", on the
 * main thread. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cluster/deploy.h"
#include "client/cluster/membership/brokers.h"
#include "client/cluster/membership/change.h"
#include "client/cluster/membership/reconfigure.h"
#include "client/cluster/verbs.h"
#include "msgs/auth/keys.h"

/* Each of these options sets the key of cluster.cfg that has its name. */
static const char *const bucket_keys[] = {"bucket", "bucket-credentials",
                                          "bucket-region", "bucket-ca"};
enum { BUCKET_KEYS = sizeof bucket_keys / sizeof *bucket_keys };

typedef struct request {
    change_t change;
    draft_node_t node;
    char *name;
    const char *bucket[BUCKET_KEYS];
} request_t;

/* --- adding --- */

static int configure (const request_t *self)
{
    const char *settings[2 * BUCKET_KEYS + 1] = {NULL}, **next = settings;
    draft_t draft = draft_open (self->change.dir);

    for (size_t i = 0; i < BUCKET_KEYS; i++)
        if (self->bucket[i]) {
            *next++ = bucket_keys[i];
            *next++ = self->bucket[i];
        }
    draft_add (&draft, self->node, settings);
    int status = draft_preflight (&draft, 0);
    if (status == 0 && (status = draft_commit (&draft)) == 0)
        tool_say ("added %s %s to %s\n", self->node.role, self->name,
                  draft.before->path);
    draft_clear (&draft);
    return status;
}

static int join (request_t *self)
{
    nodes_t *nodes = nodes_new (self->change.dir, &self->name, 1, false);
    size_t running = 0;
    int status = reconfigure_spread (self->change.dir, &running);

    if (status == 0 && (running > 0 || self->change.dfs))
        status = change_join (&self->change, nodes);
    else if (status == 0 && (status = deploy_mark (nodes, false)) == 0)
        tool_say (
            "no broker is running: worker %s will join when you start the cluster\n",
            self->name);
    nodes_destroy (&nodes);
    return status;
}

static int add_worker (request_t *self)
{
    const int status = configure (self);

    return status ? status : join (self);
}

/* An interrupted command may have configured the broker already. */
static int check_same (const request_t *self, const cluster_node_t *node)
{
    const draft_node_t *wanted = &self->node;
    char *data = wanted->data && *wanted->data != '/'
                     ? node_path (self->change.cluster->dir, wanted->data, "")
                     : NULL;
    const bool same =
        (!wanted->host || strcmp (wanted->host, node->host) == 0) &&
        (wanted->port < 0 || wanted->port == node->port) &&
        (!wanted->data || strcmp (data ? data : wanted->data, node->data[0]) == 0);

    free (data);
    if (!same)
        tool_error (self->name,
                    "this broker exists with other settings; to move it, add "
                    "a broker with a new name, and then remove this one");
    return same ? 0 : dfs_error_status (DFS_EEXIST);
}

static int add_broker (request_t *self)
{
    const cluster_node_t *node = cluster_broker (self->change.cluster, self->name);
    const dfs_broker_info_t *info = brokers_find (&self->change.status, self->name);
    int status = node ? check_same (self, node) : configure (self);

    if (status == 0 && node && info && info->voter)
        tool_say ("broker %s is already a voter\n", self->name);
    else if (status == 0 && (status = join (self)) != 0)
        tool_error (self->name, "the broker has not joined: run the command again, or "
                                "undo it with 'dfs-cluster broker remove'");
    return status;
}

/* --- removing --- */

static int no_such_node (const request_t *self)
{
    tool_error (self->name, "no such %s in %s", self->node.role,
                self->change.cluster->path);
    return dfs_error_status (DFS_ENOENT);
}

/* The key is deleted last, so it reveals an interrupted removal. */
static bool has_key (const request_t *self)
{
    keypair_t key;

    return keys_load_public (self->change.cluster->keys_dir, self->node.role,
                             self->name, &key, NULL) == 0;
}

/* Completes the removal of a node that is no longer in cluster.cfg. */
static int finish_removal (request_t *self)
{
    change_t *change = &self->change;

    if (change->dry_run) {
        printf ("would finish the removal of %s\n", self->name);
        return 0;
    }
    int status = change->dfs ? brokers_dismiss (change->dfs, self->name) : 0;
    if (status == 0 && (status = reconfigure_spread (change->dir, NULL)) == 0) {
        reconfigure_drop_keys (change->cluster, self->node.role, self->name);
        tool_say ("removed %s %s\n", self->node.role, self->name);
    }
    return status;
}

static void preview_worker (const change_t *change, const char *name)
{
    const dfs_worker_info_t *worker = change_worker (change, name);

    if (worker)
        printf ("worker %s is %s, is %sdrained, and has %" PRIu64 " replicas\n", name,
                worker->state, worker->drained ? "" : "not ", worker->copies);
    if (change->status.chunks_lost)
        printf ("%" PRIu64 " chunks have no reachable replica, and may be only on this "
                "worker; 'dfs-client analyze' lists their files\n",
                change->status.chunks_lost);
    printf ("a removal would give up its replicas, and delete its key and its entry in "
            "%s\n",
            change->cluster->path);
}

static int remove_worker (request_t *self)
{
    change_t *change = &self->change;
    const bool configured = cluster_worker (change->cluster, self->name) != NULL;

    if (!configured && has_key (self) && draft_is_retired (change->cluster, self->name))
        return finish_removal (self);
    nodes_t *nodes = nodes_new (change->dir, &self->name, 1, false);
    int status = configured ? change_refresh (change) : no_such_node (self);
    if (status == 0 && change->dry_run)
        preview_worker (change, self->name);
    else if (status == 0)
        status = change_remove (change, nodes, false);
    nodes_destroy (&nodes);
    return status;
}

static int remove_broker (request_t *self)
{
    change_t *change = &self->change;

    if (!cluster_broker (change->cluster, self->name))
        return has_key (self) ? finish_removal (self) : no_such_node (self);
    nodes_t *nodes = nodes_new (change->dir, &self->name, 1, false);
    int status = change_may_drop (change, nodes, false);
    if (status == 0 && change->dry_run)
        printf (
            "would stop broker %s, and delete its vote, its key and its entry in %s\n",
            self->name, change->cluster->path);
    else if (status == 0)
        status = change_remove (change, nodes, false);
    nodes_destroy (&nodes);
    return status;
}

/* --- all commands --- */

const tool_option_t add_options[] = {
    {0, "host", "HOST", "run the worker on HOST (default: the cluster's only host)",
     TOOL_TEXT (request_t, node.host)},
    {0, "port", "P",
     "listen on port P (default: the first unused port from that of the first worker "
     "on); with "
     "0, the kernel assigns one",
     TOOL_NUMBER (request_t, node.port, 0, UINT16_MAX)},
    {0, "data", "DIR", "store chunks in DIR (default: data/NAME, next to cluster.cfg)",
     TOOL_TEXT (request_t, node.data)},
    {0, "location", "PLACE",
     "set the failure domains, widest first, such as rack1/host1 (default: "
     "HOST/NAME, or local/NAME on 127.0.0.1)",
     TOOL_TEXT (request_t, node.location)},
    {0, "bucket", "URL",
     "store chunks in the S3 bucket https://HOST/NAME/PREFIX, and only an index in the "
     "data directory",
     TOOL_TEXT (request_t, bucket[0])},
    {0, "bucket-credentials", "FILE",
     "read the access key of the bucket from FILE on the worker's host",
     TOOL_TEXT (request_t, bucket[1])},
    {0, "bucket-region", "REGION",
     "sign requests to the bucket for REGION (default: us-east-1)",
     TOOL_TEXT (request_t, bucket[2])},
    {0, "bucket-ca", "FILE",
     "trust only the certificate authorities in FILE for the bucket",
     TOOL_TEXT (request_t, bucket[3])},
    {TOOL_DEFAULTS (request_t, .node.port = -1)},
};

const tool_option_t add_broker_options[] = {
    {0, "host", "HOST", "run the broker on HOST (default: the cluster's only host)",
     TOOL_TEXT (request_t, node.host)},
    {0, "port", "P",
     "listen on the five ports from P on (default: the first range that no node of the "
     "host uses)",
     TOOL_NUMBER (request_t, node.port, 0, UINT16_MAX)},
    {0, "data", "DIR",
     "store the metadata in DIR (default: data/NAME, next to cluster.cfg)",
     TOOL_TEXT (request_t, node.data)},
    {TOOL_DEFAULTS (request_t, .node.port = -1)},
};

const tool_option_t remove_options[] = {
    {0, "force", NULL,
     "remove a dead worker that was not drained, even if data is lost",
     TOOL_FLAG (request_t, change.force)},
    {0, "dry-run", NULL, "only show what would be removed",
     TOOL_FLAG (request_t, change.dry_run)},
    {0},
};

const tool_option_t remove_broker_options[] = {
    {0, "force", NULL, "remove a working voter even if fewer than three remain",
     TOOL_FLAG (request_t, change.force)},
    {0, "dry-run", NULL, "only show what would be removed",
     TOOL_FLAG (request_t, change.dry_run)},
    {0},
};

static int run (tool_call_t *call, const char *command, int (*action) (request_t *self))
{
    request_t self = *TOOL_ARGS (call, request_t);
    const bool broker = strncmp (command, "broker ", 7) == 0;
    dfs_error_t err = {0};

    self.change.dir = call->operands[0];
    self.node.role = broker ? "broker" : "worker";
    self.node.name = self.name = call->operands[1];
    if (cluster_check_name (self.name, &err) < 0)
        return tool_fail (NULL, &err);
    int status = change_begin (&self.change, command);
    if (status == 0)
        status = action (&self);
    if (status == 0 && broker)
        brokers_print_voters (self.change.dfs);
    change_end (&self.change);
    return status;
}

int verb_worker_add (tool_call_t *call)
{
    return run (call, "worker add", add_worker);
}

int verb_worker_remove (tool_call_t *call)
{
    return run (call, "worker remove", remove_worker);
}

int verb_broker_add (tool_call_t *call)
{
    return run (call, "broker add", add_broker);
}

int verb_broker_remove (tool_call_t *call)
{
    return run (call, "broker remove", remove_broker);
}
