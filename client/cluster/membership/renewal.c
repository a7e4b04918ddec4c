/* SPDX-License-Identifier: MPL-2.0 */
/* Gives nodes new keys and starts them on a new machine, on the main thread. A node
 * keeps its name, but joins as a new member. Every run generates new keys, so it does
 * not matter how far an interrupted run came. */
#include <string.h>

#include "client/cluster/lifecycle.h"
#include "client/cluster/membership/brokers.h"
#include "client/cluster/membership/change.h"
#include "client/cluster/membership/reconfigure.h"
#include "client/cluster/process.h"
#include "client/lib/dfs_people.h"
#include "client/tool/tool.h"
#include "common/clock.h"
#include "common/units.h"
#include "msgs/auth/keys.h"

#define SETTLE_TIME (60 * SEC) /* for the leader to notice a change */

static int replace_key (const cluster_t *cluster, const char *role, const char *name,
                        char public_text[KEY_TEXT])
{
    dfs_error_t err = {0};
    keypair_t pair = {0};
    const int rc = keys_generate (&pair) < 0
                       ? fail (&err, DFS_ESYS, "cannot generate a key pair")
                       : keys_save (cluster->keys_dir, role, name, &pair, &err);

    memcpy (public_text, pair.public_text, KEY_TEXT);
    explicit_bzero (&pair, sizeof pair);
    return rc < 0 ? tool_fail (name, &err) : 0;
}

/* --- gateways and links --- */

static const char *user_of (const node_t *node)
{
    return change_is (node, "gateway") ? node->config->gateway.user
           : change_is (node, "link")  ? CLUSTER_LINK_USER
                                       : "";
}

typedef struct user_search {
    const char *name;
    bool found, dedicated;
} user_search_t;

static int match_user (const dfs_user_t *user, void *arg)
{
    user_search_t *search = arg;

    if (!user->removed && strcmp (user->name, search->name) == 0) {
        search->found = true;
        search->dedicated =
            user->gateway || strcmp (user->name, CLUSTER_LINK_USER) == 0;
    }
    return 0;
}

static int restart_others (const change_t *self, const nodes_t *nodes, const char *user)
{
    nodes_t *others = nodes_new (self->dir, NULL, 0, false);
    int status = 0;

    EACH_CHOSEN (other, others) {
        EACH_CHOSEN (node, nodes)
            other->chosen &= strcmp (node->config->name, other->config->name) != 0;
        other->chosen = other->chosen && strcmp (user_of (other), user) == 0 &&
                        reconfigure_host_answers (other->config->host);
    }
    if (change_next (others, NULL)) {
        status = lifecycle_stop (others, LIFECYCLE_STOP_MS);
        tool_worst (&status, lifecycle_ensure (others));
    }
    nodes_destroy (&others);
    return status;
}

static int renew_user (change_t *self, const nodes_t *nodes, const node_t *node)
{
    user_search_t user = {.name = user_of (node)};
    char key[KEY_TEXT], *no_token;
    dfs_error_t err = {0};

    if (dfs_users (self->dfs, match_user, &user, &err) < 0)
        return tool_fail (user.name, &err);
    if (user.found && !user.dedicated)
        tool_error (
            node->config->name,
            "warning: the old machine keeps a valid key of the user %s, because "
            "other programs may use that key too",
            user.name);
    if (!user.dedicated)
        return 0;
    int status = replace_key (self->cluster, "user", user.name, key);
    if (status != 0 || (status = reconfigure_spread (self->dir, NULL)) != 0)
        return status;
    /* Keys from the keys directory have no machine label. */
    int rc = dfs_user_forget (self->dfs, user.name, "", &err);
    if (rc == 0 || rc == DFS_ENOENT)
        rc = dfs_user_invite (self->dfs, user.name, &(dfs_user_options_t){.key = key},
                              &no_token, &err);
    if (rc < 0)
        return tool_fail (user.name, &err);
    tool_say ("replaced the key of the user %s%s\n", user.name,
              change_is (node, "gateway")
                  ? "; 'dfs-client login --metrics' prints the new token for Prometheus"
                  : "");
    return restart_others (self, nodes, user.name);
}

int change_renew_users (change_t *self, const nodes_t *nodes)
{
    const char *last = "";
    int status = 0;

    EACH_CHOSEN (node, nodes)
        if (status == 0 && self->cluster->secure &&
            strcmp (user_of (node), last) != 0) {
            last = user_of (node);
            status = renew_user (self, nodes, node);
        }
    return status;
}

/* --- brokers and workers --- */

/* Removes the member OLD as soon as it counts as dead. The leader then registers the
 * name again with the new key and a new ID, and that member must stay. */
static int remove_predecessor (const change_t *self, const dfs_worker_info_t *old)
{
    const uint64_t deadline =
        clock_mono () + SETTLE_TIME + 2 * self->cluster->heartbeat_timeout_ns;
    change_t current = {.dfs = self->dfs};
    dfs_error_t err = {0};
    int status;

    while ((status = change_refresh (&current)) == 0) {
        const dfs_worker_info_t *worker = change_worker (&current, old->name);
        const int rc = worker && worker->id == old->id
                           ? dfs_worker_abandon (self->dfs, old->name, &err)
                           : 0;
        if (rc != DFS_EINUSE || clock_mono () > deadline) {
            status = rc < 0 ? tool_fail (old->name, &err) : 0;
            break;
        }
        process_pause (CHANGE_POLL_MS);
    }
    dfs_status_clear (&current.status);
    return status;
}

/* An old worker that was still connected may have had the only replica of a chunk. */
static int check_chunks (change_t *self)
{
    const uint64_t deadline = clock_mono () + SETTLE_TIME;
    int status;

    while ((status = change_refresh (self)) == 0 && self->status.chunks_lost > 0) {
        if (clock_mono () > deadline) {
            tool_error (NULL,
                        "the nodes are running, but some chunks have no reachable "
                        "replica: move the old disks to the new machine");
            return dfs_error_status (DFS_ELOST);
        }
        process_pause (CHANGE_POLL_MS);
    }
    return status;
}

static int take_over (change_t *self, const nodes_t *old, bool retired)
{
    nodes_t *nodes = nodes_new (self->dir, NULL, 0, false);
    const bool verify = !self->force && self->status.chunks_lost == 0;
    int status = reconfigure_spread (self->dir, NULL);

    EACH_CHOSEN (node, nodes) {
        node->chosen = false;
        EACH_CHOSEN (was, old)
            node->chosen |= strcmp (node->config->name, was->config->name) == 0;
    }
    if (status == 0) /* an earlier run may have started them with other keys */
        status = lifecycle_stop (nodes, LIFECYCLE_STOP_MS);
    EACH_CHOSEN (node, nodes) {
        const dfs_worker_info_t *worker = change_worker (self, node->config->name);
        if (status == 0 && worker && self->cluster->secure)
            status = remove_predecessor (self, worker);
    }
    if (status == 0) {
        status = retired ? 0 : change_renew_users (self, nodes);
        tool_worst (&status, change_join (self, nodes));
    }
    EACH_CHOSEN (node, nodes)
        if (status == 0 && node->config->bucket.url && !self->take_over)
            tool_say (CHANGE_TAKE_OVER, node->config->name, node->config->name);
    nodes_destroy (&nodes);
    return status == 0 && verify ? check_chunks (self) : status;
}

int change_renew (change_t *self, nodes_t *nodes, draft_t *draft)
{
    const node_t *first = change_next (nodes, NULL);
    const bool moves = draft_changes (draft, first->config);
    char key[KEY_TEXT];
    int status = 0;

    EACH_CHOSEN (node, nodes)
        if (status == 0 && change_is (node, "broker"))
            status = brokers_dismiss (self->dfs, node->config->name);
    if (status == 0 && moves)
        status = change_retire (nodes);
    EACH_CHOSEN (node, nodes)
        if (status == 0 && node->config->n_data > 0)
            status = replace_key (self->cluster, node->role, node->config->name, key);
    if (status == 0)
        status = draft_commit (draft);
    return status ? status
                  : take_over (self, nodes,
                               moves && reconfigure_host_answers (first->config->host));
}
