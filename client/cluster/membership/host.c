/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "host add", "host replace" and "host remove", on the main thread. The last
 * two remove a host name from cluster.cfg before they finish. They therefore record
 * their operation in run/host-change, so that the same command can continue. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cluster/membership/brokers.h"
#include "client/cluster/membership/change.h"
#include "client/cluster/membership/reconfigure.h"
#include "client/cluster/remote.h"
#include "client/cluster/service/apply.h"
#include "client/cluster/service/preflight.h"
#include "client/cluster/verbs.h"
#include "common/io.h"
#include "common/memory.h"

#define RECORD_FILE "host-change"
enum { WANTED_BROKERS = 3, RECORD_MAX = 1024 };

#define DRY_RUN_HELP "only check the preconditions and show the plan"
#define STOLEN_HELP  "never contact the old host, and revoke the keys of all its nodes"

typedef struct request {
    change_t change;
    char **hosts;
    int n_hosts;
    const char *this_host, *data, *location;
    bool broker, no_broker, no_worker;
} request_t;

/* Returns whether HOST has a node of ROLE, or any node if ROLE is NULL. */
static bool has_node (const cluster_t *cluster, const char *host, const char *role)
{
    const cluster_node_t *node;
    const char *its_role;

    for (size_t i = 0; (node = cluster_member (cluster, i, &its_role)); i++)
        if (strcasecmp (node->host, host) == 0 &&
            (!role || strcmp (role, its_role) == 0))
            return true;
    return false;
}

static int show_plan (const request_t *self, draft_t *draft)
{
    const int status = draft_preflight (draft, self->data ? 0 : PREFLIGHT_INHERITED);

    if (status == 0) {
        tool_say ("plan:\n");
        draft_print (draft);
    }
    return status;
}

static int join_hosts (change_t *change, draft_t *draft, char **hosts, int n)
{
    int status = draft_commit (draft);

    if (status == 0)
        status = reconfigure_spread (change->dir, NULL);
    for (int i = 0; status == 0 && i < n; i++) {
        nodes_t *nodes = change_nodes_on (change, hosts[i]);
        status = change_join (change, nodes);
        nodes_destroy (&nodes);
    }
    return status;
}

/* --- host add --- */

/* A host keeps the nodes that it has, so a repeated command adds nothing. */
static void add_nodes (const request_t *self, draft_t *draft)
{
    for (int i = 0; i < self->n_hosts; i++) {
        draft_node_t node = {.role = "broker", .host = self->hosts[i], .port = -1};
        if (!self->no_broker && !has_node (draft->cluster, node.host, "broker") &&
            (self->broker || draft->cluster->n_brokers < WANTED_BROKERS))
            draft_add (draft, node, NULL);
        node.role = "worker";
        node.data = self->data;
        node.inherits = !self->data;
        node.location = self->location;
        if (!self->no_worker && !has_node (draft->cluster, node.host, "worker"))
            draft_add (draft, node, NULL);
        if (draft->text && !has_node (draft->cluster, node.host, NULL))
            tool_usage ("%s would get no node: --no-worker needs --broker", node.host);
    }
}

/* The existing nodes restart at their new address before any node is added. */
static int leave_loopback (request_t *self)
{
    change_t *change = &self->change;
    draft_t draft = draft_open (change->dir);

    draft_leave_loopback (&draft, self->this_host);
    int status = draft_commit (&draft);
    draft_clear (&draft);
    if (status == 0)
        status = apply_cluster (change->dir, &(apply_plan_t){0});
    return status ? status : change_refresh (change);
}

static int add_hosts (request_t *self)
{
    change_t *change = &self->change;
    draft_t draft = draft_open (change->dir);

    if (self->this_host)
        draft_leave_loopback (&draft, self->this_host);
    add_nodes (self, &draft);
    int status = show_plan (self, &draft);
    draft_clear (&draft);
    if (status != 0 || change->dry_run ||
        (self->this_host && (status = leave_loopback (self)) != 0))
        return status;
    draft = draft_open (change->dir);
    add_nodes (self, &draft);
    status = join_hosts (change, &draft, self->hosts, self->n_hosts);
    draft_clear (&draft);
    if (status == 0 && change->status.replicas == 1)
        tool_error (NULL, "warning: each chunk has only one replica; keep two with "
                          "'dfs-client admin policy set default --replicas 2'");
    return status;
}

/* --- the record of an unfinished command --- */

static char *describe (const request_t *self, const char *operation)
{
    return memory_printf ("%s %s %s\n", operation, self->hosts[0],
                          self->hosts[self->n_hosts - 1]);
}

static bool was_begun (const request_t *self, const char *operation)
{
    char *path = node_path (self->change.cluster->run_dir, RECORD_FILE, "");
    char *wanted = describe (self, operation);
    void *text = NULL;
    size_t len;
    const bool begun = io_slurp (path, RECORD_MAX, &text, &len, NULL) == 0 &&
                       strcasecmp (text, wanted) == 0;

    free (text);
    free (wanted);
    free (path);
    return begun;
}

/* Deletes the record if OPERATION is NULL. */
static int record (const request_t *self, const char *operation)
{
    char *path = node_path (self->change.cluster->run_dir, RECORD_FILE, "");
    char *text = operation ? describe (self, operation) : NULL;
    dfs_error_t err = {0};
    const int rc = self->change.dry_run ? 0
                   : text ? io_replace (path, text, strlen (text), 0644, &err)
                          : io_unlink (path, &err);

    free (text);
    free (path);
    return rc < 0 ? tool_fail (NULL, &err) : 0;
}

/* --- host remove --- */

static int no_such_host (const request_t *self)
{
    tool_error (self->hosts[0], "no such host in %s", self->change.cluster->path);
    return dfs_error_status (DFS_ENOENT);
}

static void print_removal (const node_t *node)
{
    tool_say ("  %sremove %s %s\n", change_is (node, "worker") ? "drain and " : "",
              node->role, node->config->name);
}

static int remove_nodes (request_t *self)
{
    change_t *change = &self->change;
    nodes_t *nodes = change_nodes_on (change, self->hosts[0]);
    const int status = change_next (nodes, NULL) ? change_remove (change, nodes, true)
                       : change->dry_run         ? 0
                                                 : change_finish_removal (change);

    nodes_destroy (&nodes);
    return status ? status : record (self, NULL);
}

/* A drain cannot finish unless each replica has a worker. */
static int check_workers (const change_t *change, const nodes_t *nodes)
{
    size_t staying = 0, draining = 0;

    for (const node_t *node = nodes->all; node < nodes->all + nodes->n; node++) {
        if (!change_is (node, "worker") || node->config->bucket.url)
            continue;
        const bool up = change_in_service (change, node->config->name);
        staying += !node->chosen && up;
        draining += node->chosen && (up || !change->force);
    }
    if (draining == 0 || staying >= change->status.replicas)
        return 0;
    tool_error (NULL,
                "chunks need %u replicas, but only %zu of the other workers are up: "
                "add a host first, or use 'dfs-cluster host replace'",
                change->status.replicas, staying);
    return dfs_error_status (DFS_EINUSE);
}

static int remove_host (request_t *self)
{
    change_t *change = &self->change;

    if (!has_node (change->cluster, self->hosts[0], NULL))
        return was_begun (self, "remove") ? remove_nodes (self) : no_such_host (self);
    nodes_t *nodes = change_nodes_on (change, self->hosts[0]);
    int status = change_may_drop (change, nodes, false);
    if (status == 0)
        status = check_workers (change, nodes);
    if (status == 0) {
        tool_say ("plan:\n");
        EACH_CHOSEN (node, nodes)
            print_removal (node);
        status = record (self, "remove");
    }
    nodes_destroy (&nodes);
    return status ? status : remove_nodes (self);
}

/* --- host replace --- */

/* Starts the nodes of the host FROM on the machine that has the name TO now. */
static int renew_host (request_t *self, const char *from, const char *to)
{
    change_t *change = &self->change;
    nodes_t *nodes = change_nodes_on (change, from);
    draft_t draft = draft_open (change->dir);
    int status = change_may_drop (change, nodes, false);

    EACH_CHOSEN (node, nodes)
        draft_move (&draft, node, to, NULL);
    if (status == 0 && strcasecmp (from, to) == 0)
        status = preflight_hosts (nodes, PREFLIGHT_INHERITED);
    if (status == 0 && (status = show_plan (self, &draft)) == 0) {
        EACH_CHOSEN (node, nodes)
            tool_say ("  start %s %s with a new key\n", node->role, node->config->name);
        status = record (self, "renew");
    }
    if (status == 0 && !change->dry_run)
        status = change_renew (change, nodes, &draft);
    draft_clear (&draft);
    nodes_destroy (&nodes);
    return status ? status : record (self, NULL);
}

/* Moves the gateways and links. */
static int move_services (change_t *change, const char *from, const char *to)
{
    nodes_t *nodes = change_nodes_on (change, from);
    draft_t draft = draft_open (change->dir);

    EACH_CHOSEN (node, nodes)
        if ((node->chosen = node->config->n_data == 0))
            draft_move (&draft, node, to, NULL);
    const int status =
        change_next (nodes, NULL) ? change_renew (change, nodes, &draft) : 0;
    draft_clear (&draft);
    nodes_destroy (&nodes);
    return status;
}

/* Replaces a working host without a loss of redundancy: its successors join first. */
static int migrate_host (request_t *self, const char *from, char *to)
{
    change_t *change = &self->change;
    nodes_t *nodes = change_nodes_on (change, from);
    draft_t first_step = draft_open (change->dir), plan = draft_open (change->dir);

    EACH_CHOSEN (node, nodes)
        if (node->config->n_data == 0)
            draft_move (&plan, node, to, NULL);
        else if (!has_node (change->cluster, to, NULL)) {
            draft_clone (&first_step, node, to);
            draft_clone (&plan, node, to);
        }
    int status = change_may_drop (change, nodes, true);
    if (status == 0 && (status = show_plan (self, &plan)) == 0) {
        EACH_CHOSEN (node, nodes)
            if (node->config->n_data > 0)
                print_removal (node);
        status = record (self, "migrate");
    }
    if (status == 0 && !change->dry_run) {
        status = join_hosts (change, &first_step, &to, 1);
        if (status == 0)
            status = move_services (change, from, to);
        if (status == 0)
            status = remove_nodes (self);
    }
    draft_clear (&plan);
    draft_clear (&first_step);
    nodes_destroy (&nodes);
    return status;
}

static int replace_host (request_t *self)
{
    const cluster_t *cluster = self->change.cluster;
    char *from = self->hosts[0], *to = self->hosts[self->n_hosts - 1];
    const cluster_node_t *node;

    if (was_begun (self, "migrate"))
        return migrate_host (self, from, to);
    if (!has_node (cluster, from, NULL))
        return was_begun (self, "renew") && has_node (cluster, to, NULL)
                   ? renew_host (self, to, to)
                   : no_such_host (self);
    if (strcasecmp (from, to) == 0)
        return renew_host (self, from, to);
    if (has_node (cluster, to, NULL)) {
        tool_error (to,
                    "this host is already in the cluster; to continue without %s, "
                    "use 'dfs-cluster host remove'",
                    from);
        return dfs_error_status (DFS_EEXIST);
    }
    for (size_t i = 0; (node = cluster_member (cluster, i, NULL)); i++)
        if (!self->change.stolen && strcasecmp (node->host, from) == 0 &&
            change_in_service (&self->change, node->name))
            return migrate_host (self, from, to);
    return renew_host (self, from, to);
}

/* --- the command --- */

const tool_option_t host_add_options[] = {
    {0, "this-host", "NAME",
     "first move the nodes at 127.0.0.1 to NAME, the network name of this machine",
     TOOL_TEXT (request_t, this_host)},
    {0, "broker", NULL, "add a broker even if the cluster has three",
     TOOL_FLAG (request_t, broker)},
    {0, "no-broker", NULL, "add no broker", TOOL_FLAG (request_t, no_broker)},
    {0, "no-worker", NULL, "add no worker", TOOL_FLAG (request_t, no_worker)},
    {0, "data", "DIR,…",
     "store chunks in these directories (default: those of most other workers)",
     TOOL_TEXT (request_t, data)},
    {0, "location", "PLACE",
     "set the worker's failure domains, such as rack1/host1 (default: HOST/NAME)",
     TOOL_TEXT (request_t, location)},
    {0, "dry-run", NULL, DRY_RUN_HELP, TOOL_FLAG (request_t, change.dry_run)},
    {0},
};

const tool_option_t host_replace_options[] = {
    {0, "stolen", NULL, STOLEN_HELP, TOOL_FLAG (request_t, change.stolen)},
    {0, "force", NULL, "continue even if some chunks have no other replica",
     TOOL_FLAG (request_t, change.force)},
    {0, "dry-run", NULL, DRY_RUN_HELP, TOOL_FLAG (request_t, change.dry_run)},
    {0},
};

const tool_option_t host_remove_options[] = {
    {0, "stolen", NULL, STOLEN_HELP, TOOL_FLAG (request_t, change.stolen)},
    {0, "force", NULL,
     "accept fewer than three brokers, and give up the replicas of dead workers",
     TOOL_FLAG (request_t, change.force)},
    {0, "dry-run", NULL, DRY_RUN_HELP, TOOL_FLAG (request_t, change.dry_run)},
    {0},
};

static void read_request (request_t *self, const tool_call_t *call)
{
    self->change.dir = call->operands[0];
    self->hosts = call->operands + 1;
    self->n_hosts = call->n - 1;
    if (self->no_broker && (self->broker || self->no_worker))
        tool_usage ("--no-broker cannot be combined with --broker or --no-worker");
    if (self->location && self->n_hosts > 1)
        tool_usage ("--location applies to one host: add the hosts one at a time");
    if (self->this_host &&
        (cluster_is_loopback (self->this_host) || !node_is_local (self->this_host)))
        tool_usage (
            "--this-host: '%s' is not a network name or address of this machine",
            self->this_host);
}

/* The mark keeps "rotate-hmac" from sending a key to the host in the meantime. */
static int mark_stolen (const request_t *self, bool present)
{
    const cluster_t *cluster = self->change.cluster;
    const cluster_node_t *node;
    dfs_error_t err = {0};
    int rc = 0;

    for (size_t i = 0; rc == 0 && (node = cluster_member (cluster, i, NULL)); i++) {
        if (self->change.dry_run || strcasecmp (node->host, self->hosts[0]) != 0)
            continue;
        char *path = node_path (cluster->run_dir, node->host, CHANGE_STOLEN);
        if (present)
            rc = io_replace (path, "", 0, 0644, &err);
        else
            unlink (path);
        free (path);
    }
    return rc < 0 ? tool_fail (NULL, &err) : 0;
}

static int run (tool_call_t *call, const char *command, int (*action) (request_t *self))
{
    request_t self = *TOOL_ARGS (call, request_t);
    change_t *change = &self.change;

    read_request (&self, call);
    if (change->stolen && node_is_local (self.hosts[0]))
        tool_usage ("--stolen: '%s' is this machine", self.hosts[0]);
    if (change->stolen && action == replace_host &&
        strcasecmp (self.hosts[0], self.hosts[self.n_hosts - 1]) == 0)
        tool_usage ("--stolen needs a new host with another name");
    remote_exclude (change->stolen ? self.hosts[0] : NULL);
    int status = change_begin (change, "host");
    if (status == 0 && change->stolen)
        status = mark_stolen (&self, true);
    if (status == 0 && !self.this_host)
        status = change_guard (change, command);
    if (status == 0)
        status = action (&self);
    if (status == 0 && change->stolen)
        status = mark_stolen (&self, false);
    if (status == 0 && change->dry_run)
        tool_say ("nothing was changed\n");
    else if (status == 0) {
        brokers_print_voters (change->dfs);
        tool_say ("wait until 'dfs-client status' reports ok before you work on "
                  "another host\n");
    }
    change_end (change);
    return status;
}

int verb_host_add (tool_call_t *call)
{
    return run (call, "host add", add_hosts);
}

int verb_host_replace (tool_call_t *call)
{
    return run (call, "host replace", replace_host);
}

int verb_host_remove (tool_call_t *call)
{
    return run (call, "host remove", remove_host);
}
