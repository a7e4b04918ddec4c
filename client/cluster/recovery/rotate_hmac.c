/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "rotate-hmac", on the main thread. Every run creates a key of a higher
 * generation, which any broker accepts, so it does not matter how far an interrupted
 * run came. The log entry comes last, and stops the brokers that have an older key. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cluster/deploy.h"
#include "client/cluster/hosts.h"
#include "client/cluster/lifecycle.h"
#include "client/cluster/membership/change.h"
#include "client/cluster/membership/reconfigure.h"
#include "client/cluster/recovery/commands.h"
#include "client/lib/internal.h"
#include "client/tool/admin/access_keys.h"
#include "msgs/auth/names.h"
#include "msgs/features.h"

typedef struct rotation {
    change_t change;
    bool apply, skip_unreachable;
    nodes_t *nodes; /* the brokers that get the key are chosen */
} rotation_t;

const tool_option_t rotate_hmac_options[] = {
    {0, "apply", NULL, "replace the key, instead of only showing the plan",
     TOOL_FLAG (rotation_t, apply)},
    {0, "skip-unreachable", NULL, "continue without hosts that are down but not stolen",
     TOOL_FLAG (rotation_t, skip_unreachable)},
    {0, "force", NULL, "continue although no broker can start with the present key",
     TOOL_FLAG (rotation_t, change.force)},
    {0},
};

/* --- preconditions --- */

static int check_majority (const nodes_t *nodes, dfs_error_t *err)
{
    size_t n = 0;

    EACH_CHOSEN (node, nodes)
        n++;
    return n > nodes->cluster->n_brokers / 2
               ? 0
               : fail (
                     err, DFS_EUNAVAIL,
                     "only %zu of %zu brokers can receive the key, which is no quorum",
                     n, nodes->cluster->n_brokers);
}

/* Skipping a stolen host is not enough, because the next deployment would reach it. */
static int choose_brokers (const rotation_t *self, dfs_error_t *err)
{
    EACH_CHOSEN (node, self->nodes) {
        const char *host = node->config->host;
        char *mark = node_path (self->nodes->cluster->run_dir, host, CHANGE_STOLEN);
        const bool stolen = access (mark, F_OK) == 0;

        free (mark);
        if (stolen)
            return fail (err, DFS_EINUSE,
                         "the stolen host %s is still in cluster.cfg: finish "
                         "'dfs-cluster host remove --stolen' or 'host replace --stolen'"
                         "; if it is not stolen, delete run/%s" CHANGE_STOLEN,
                         host, host);
    }
    EACH_CHOSEN (node, self->nodes) {
        const char *host = node->config->host;
        const bool broker = change_is (node, "broker");

        node->chosen = broker && (node->local || reconfigure_host_answers (host));
        if (broker && !node->chosen && !self->skip_unreachable)
            return fail (err, DFS_EUNAVAIL,
                         "%s is unreachable: if it was stolen, first run 'dfs-cluster "
                         "host remove --stolen'; otherwise use --skip-unreachable",
                         host);
    }
    return check_majority (self->nodes, err);
}

static int reconnect (change_t *change, dfs_error_t *err)
{
    dfs_close (&change->dfs);
    change->dfs = dfs_open (&(dfs_options_t){.config = change->cluster->path}, err);
    return change->dfs ? 0 : wrap (err, "this command needs a running cluster");
}

/* An interrupted run has checked the level, and may have left the brokers stopped. */
static int check_cluster (rotation_t *self, dfs_error_t *err)
{
    const cluster_t *cluster = self->nodes->cluster;
    uint8_t key[32];
    uint64_t id = 0;
    int rc = keys_hmac_read (cluster->keys_dir, key, &id, err);

    explicit_bzero (key, sizeof key);
    if (!cluster->secure)
        return fail (err, DFS_EINVAL,
                     "the cluster has 'security = none', so a new key excludes nobody");
    if (hosts_any (self->nodes) && !node_path_below (cluster->dir, cluster->keys_dir))
        return fail (err, DFS_ECONFIG,
                     "cannot deploy a keys directory that is outside %s", cluster->dir);
    if (rc < 0 || (self->apply && (self->change.force || KEYS_HMAC_GENERATION (id))))
        return rc;
    rc = reconnect (&self->change, err);
    return rc < 0 || client_has_level (self->change.dfs, FEATURE_HMAC_ROTATION)
               ? rc
               : fail (err, DFS_EVERSION,
                       "replacing cluster-hmac needs format level %d: run 'dfs-client "
                       "admin upgrade'",
                       FEATURE_HMAC_ROTATION);
}

/* --- the rotation --- */

/* A broker that ssh cannot reach may still run, and lead with the old key. */
static int commit (rotation_t *self, uint64_t id, dfs_error_t *err)
{
    int rc = reconnect (&self->change, err);

    if (rc == 0)
        rc = users_commit_hmac (self->change.dfs, id, err);
    EACH_CHOSEN (node, self->nodes)
        if (rc == DFS_ECONFLICT &&
            dfs_broker_transfer (self->change.dfs, node->config->name, err) == 0)
            rc = users_commit_hmac (self->change.dfs, id, err);
    return rc;
}

/* The failure of a minority only sets *STATUS, because the old key must still end. */
static int rotate (rotation_t *self, int *status, dfs_error_t *err)
{
    nodes_t *nodes = self->nodes;
    uint64_t id;
    int rc = keys_hmac_rotate (nodes->cluster->keys_dir, &id, err);

    if (rc == 0 && hosts_any (nodes))
        *status = deploy_files (nodes, &(deploy_plan_t){0});
    if (rc == 0 && (rc = check_majority (nodes, err)) == 0) {
        tool_worst (status, lifecycle_stop (nodes, LIFECYCLE_STOP_MS));
        tool_worst (status, lifecycle_ensure (nodes));
        rc = commit (self, id, err);
    }
    if (rc < 0)
        return wrap (err, "the old key may still be valid, so run the command again");
    tool_say ("replaced cluster-hmac; archive the keys directory again\n");
    for (size_t i = 0; i < nodes->cluster->n_brokers; i++)
        if (!nodes->all[i].chosen)
            tool_error (nodes->all[i].config->name,
                        "warning: this broker cannot run with its old key; when its "
                        "host is back, run 'dfs-cluster apply'");
    return 0;
}

static int print_credentials (dfs_t *dfs, dfs_error_t *err)
{
    access_keys_t keys = {0};

    if (access_keys_list (dfs, &keys, err) < 0)
        return wrap (err, "cannot list the keys to renew; use 'dfs-client key list'");
    printf (
        "credentials to renew:\n  all web sessions and login links: log in again\n");
    for (size_t i = 0; i < keys.n; i++) {
        const access_key_t *key = &keys.all[i];
        char *path = tool_shown (key->dir);

        if (*key->id && names_is_download_link (key->name))
            printf ("  %s of %s, for %s: create a new link\n", key->name, key->owner,
                    path);
        else if (*key->id && key->owner_id)
            printf ("  access key %s of %s: run 'dfs-client key renew %s'\n", key->id,
                    key->owner, key->name);
        free (path);
    }
    printf ("  any public S3 ACLs from before format level %d: set them again\n"
            "admin/security.md in the manual covers the other secrets of a stolen "
            "server, such as the master key\n",
            FEATURE_PUBLIC_RECORDS);
    access_keys_clear (&keys);
    return 0;
}

static int run (rotation_t *self)
{
    dfs_error_t err = {0};
    int status = 0;

    if (choose_brokers (self, &err) < 0 || check_cluster (self, &err) < 0)
        return tool_fail (NULL, &err);
    tool_say ("plan:\n");
    EACH_CHOSEN (node, self->nodes)
        tool_say ("  give the new key to broker %s on %s\n", node->config->name,
                  node->config->host);
    tool_say ("  restart these brokers together; clients wait until they are back\n");
    if ((self->apply && rotate (self, &status, &err) < 0) ||
        print_credentials (self->change.dfs, &err) < 0)
        return tool_fail (NULL, &err);
    if (!self->apply)
        tool_say (
            "nothing was changed; if no host of the plan is stolen, add --apply\n");
    return status;
}

int verb_rotate_hmac (tool_call_t *call)
{
    rotation_t self = *TOOL_ARGS (call, rotation_t);

    self.change.dir = call->operands[0];
    self.nodes = nodes_new (self.change.dir, NULL, 0, false);
    int status = change_begin (&self.change, "rotate-hmac");
    if (status == 0)
        status = run (&self);
    nodes_destroy (&self.nodes);
    change_end (&self.change);
    return status;
}
