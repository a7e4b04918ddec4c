/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "rescue", which creates a new key for the user admin after all of its keys
 * are lost. The command puts the public key into the brokers' keys directories as the
 * file rescue-admin, which the leader accepts. The local file of that name marks an
 * unfinished rescue. The command runs on the main thread. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cluster/hosts.h"
#include "client/cluster/process.h"
#include "client/cluster/recovery/commands.h"
#include "client/lib/dfs_admin.h"
#include "common/clock.h"
#include "common/io.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/auth/keys.h"

enum { HOST_MS = 30000, ACCEPT_MS = 15000, POLL_MS = 200 };

const tool_option_t rescue_options[] = {
    {0, "dry-run", NULL, "only show which keys would be replaced",
     TOOL_FLAG (tool_preview_t, dry_run)},
    {0},
};

/* The local key is kept, because it may still be valid, and the new one may never reach
 * the leader. A repeated attempt continues with the key of the first one. */
static int create_key (const char *dir, dfs_error_t *err)
{
    char *from = node_path (dir, "user-admin_secret", "");
    char *to = node_path (dir, "previous-admin_secret", "");
    keypair_t pair = {0}, pending;
    int rc = DFS_OK;

    if (keys_load_public (dir, "rescue", "admin", &pending, NULL) < 0 ||
        keys_load_secret (dir, "user", "admin", &pair, NULL) < 0 ||
        strcmp (pair.public_text, pending.public_text) != 0) {
        rc = io_rename (from, to, err);
        if (rc == DFS_OK)
            tool_say ("the previous key is kept as %s until the new key is active\n",
                      to);
        if (rc == DFS_OK || rc == DFS_ENOENT)
            rc = keys_generate (&pair);
        if (rc == DFS_OK)
            rc = keys_save_public (dir, "rescue", "admin", pair.public_key, err);
    }
    if (rc == DFS_OK)
        rc = keys_save (dir, "user", "admin", &pair, err);
    explicit_bzero (&pair, sizeof pair);
    free (from);
    free (to);
    return rc;
}

/* Copies the public key NAME to the hosts of the chosen nodes, in place of any rescue
 * file. Unchooses the nodes of the hosts that fail, and returns an exit status. */
static int send_key (nodes_t *nodes, const char *name)
{
    const cluster_t *cluster = nodes->cluster;
    const char *below = node_path_below (cluster->dir, cluster->keys_dir);
    char *command = remote_script (
        cluster, WORDS (SH (install_key), below ? below : cluster->keys_dir, name));
    size_t n;
    remote_t *all = hosts_script (nodes, command, &n);

    for (size_t k = 0; k < n; k++)
        all[k].input = remote_words (
            NULL, WORDS ("tar", "-C", cluster->keys_dir, "-c", "-f", "-", name));
    const int status = n ? hosts_run (all, n, HOST_MS) : 0;
    for (size_t k = 0; k < n; k++)
        for (size_t i = 0; all[k].status && i < nodes->n; i++)
            nodes->all[i].chosen &=
                strcmp (nodes->all[i].config->host, all[k].host) != 0;
    hosts_free (&all, n);
    return status;
}

/* Returns true if any broker got the signal. */
static bool signal_brokers (const nodes_t *nodes)
{
    bool signaled = false;

    for (size_t i = 0; i < nodes->cluster->n_brokers; i++) {
        node_t *node = &nodes->all[i];
        const nodes_t one = {.cluster = nodes->cluster, .all = node, .n = 1};
        process_t process;
        if (hosts_any (&one))
            signaled |= hosts_do (&one, NULL, "kill", "-q", "HUP", HOST_MS) == 0;
        else if (node->local && process_find (nodes->cluster, node, &process)) {
            signaled |= process_reload (nodes->cluster, node, &process, NULL) == 0;
            process_close (&process);
        }
    }
    return signaled;
}

bool rescue_await_key (const cluster_t *cluster)
{
    const dfs_options_t options = {
        .config = cluster->path, .user = "admin", .timeout_ms = ACCEPT_MS};
    const uint64_t deadline = clock_mono () + ACCEPT_MS * MS;
    bool accepted = false;

    while (!accepted && clock_mono () < deadline) {
        dfs_status_t status = {0};
        dfs_error_t err = {0};
        process_pause (POLL_MS);
        dfs_t *dfs = dfs_open (&options, &err);
        accepted = dfs && dfs_status (dfs, &status, &err) == 0;
        dfs_status_clear (&status);
        dfs_close (&dfs);
    }
    return accepted;
}

int rescue_admin (nodes_t *nodes)
{
    const cluster_t *cluster = nodes->cluster;
    dfs_error_t err = {0};

    if (create_key (cluster->keys_dir, &err) < 0)
        return tool_fail (NULL, &err);
    send_key (nodes, "rescue-admin"); /* only the leader's host must succeed */
    if (!signal_brokers (nodes) || !rescue_await_key (cluster)) {
        tool_error (NULL, "the new key is not active yet, because no leader has read "
                          "it: start the brokers, or use 'dfs-cluster recover' if they "
                          "have no quorum, and then run this command again");
        return dfs_error_status (DFS_EUNAVAIL);
    }
    tool_say ("created a new key for the user admin in %s and revoked the previous "
              "keys\n",
              cluster->keys_dir);
    keys_forget (cluster->keys_dir, "previous", "admin");
    /* A follower that keeps its rescue file could reinstate the key later. */
    const int status = send_key (nodes, "user-admin");
    if (status == 0)
        keys_forget (cluster->keys_dir, "rescue", "admin");
    else
        tool_error (NULL, "a host still has the file rescue-admin: run this command "
                          "again");
    return status;
}

int rescue_confirm (nodes_t *nodes)
{
    if (rescue_await_key (nodes->cluster))
        return send_key (nodes, "user-admin");
    tool_error (NULL, "no leader has accepted the existing key of the user admin: if "
                      "the cluster is running, use 'dfs-cluster reset-admin-key'");
    return dfs_error_status (DFS_EUNAVAIL);
}

int verb_rescue (tool_call_t *call)
{
    const bool dry_run = TOOL_ARGS (call, tool_preview_t)->dry_run;
    nodes_t *nodes = nodes_new (call->operands[0], NULL, 0, false);
    if (!nodes->cluster->secure)
        tool_usage (
            "the cluster has 'security = none', so the user admin does not need a key");
    if (dry_run)
        printf ("would replace %s/user-admin_secret, and revoke the keys of the user "
                "admin on all machines, which 'dfs-client admin user list' shows\n",
                nodes->cluster->keys_dir);
    const int status = dry_run ? 0 : rescue_admin (nodes);
    nodes_destroy (&nodes);
    return status;
}
