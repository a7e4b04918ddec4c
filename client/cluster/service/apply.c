/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "apply" and "reload". Reloads come first, because the brokers must know a
 * new worker before it starts, and all nodes must know a broker's new address. */
#include "client/cluster/service/apply.h"

#include <fnmatch.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cluster/deploy.h"
#include "client/cluster/hosts.h"
#include "client/cluster/lifecycle.h"
#include "client/cluster/membership/change.h"
#include "client/cluster/process.h"
#include "client/cluster/service/address.h"
#include "client/cluster/service/commands.h"
#include "client/cluster/service/preflight.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/net/resolve.h"
#include "common/net/tcp_probe.h"
#include "common/units.h"

enum {
    RELOAD_MS = 20000,
    POLL_MS = 20,
    QUERY_MS = 10000,
    SETTLE_MS = 5000,
    WAIT_MS = 600000
};

typedef struct apply {
    const apply_plan_t *plan;
    nodes_t *nodes;
    node_view_t *views;
    size_t *moves; /* see move_find */
    unsigned wait_ms;
    bool together; /* the nodes restart at the same time */
    int skipped;   /* the exit status for failures that do not stop the other steps */
} apply_t;

/* --- reloading --- */

static int reload_node (const cluster_t *cluster, const node_t *node,
                        const process_t *process)
{
    const uint64_t deadline = clock_mono () + RELOAD_MS * MS;
    const char *name = node->config->name;
    dfs_error_t err = {0};

    if (process_reload (cluster, node, process, &err) < 0)
        return tool_fail (name, &err);
    do {
        node_view_t view = {.running = settings_recorded (cluster, name, process->pid)};
        survey_compare (cluster, node, &view, SETTING_NONE);
        if (!view.needs_reload) {
            tool_say ("%s %s: %s\n", node->role, name,
                      *view.running.of[0] ? "reloaded" : "asked to reload");
            return 0;
        }
        process_pause (POLL_MS);
    } while (clock_mono () < deadline);
    tool_error (name, "the node has not accepted its new settings; 'dfs-cluster logs' "
                      "shows the reason");
    return TOOL_EXIT_FAILED;
}

int apply_reload (const nodes_t *nodes)
{
    int status =
        hosts_do (nodes, NULL, "reload", "", "", RELOAD_MS * (unsigned)nodes->n);

    for (const node_t *node = nodes->all; node < nodes->all + nodes->n; node++) {
        process_t process;
        if (!node->chosen || !node->local)
            continue;
        if (process_find (nodes->cluster, node, &process))
            tool_worst (&status, reload_node (nodes->cluster, node, &process));
        else {
            tool_error (node->config->name, "the node is not running");
            tool_worst (&status, TOOL_EXIT_FAILED);
        }
        process_close (&process);
    }
    return status;
}

int verb_reload (tool_call_t *call)
{
    const bool here = TOOL_ARGS (call, here_args_t)->here;

    nodes_t *nodes =
        nodes_new (call->operands[0], call->operands + 1, call->n - 1, here);
    const int status = apply_reload (nodes);
    nodes_destroy (&nodes);
    return status;
}

/* --- the steps --- */

static bool is_reachable (const node_view_t *view)
{
    return strcmp (view->state, "silent") != 0;
}

static bool needs_start (const node_view_t *view)
{
    return strcmp (view->state, "stopped") == 0 ||
           strcmp (view->state, "starting") == 0;
}

static bool needs_reload (const node_view_t *view)
{
    return view->needs_reload;
}

static bool needs_restart (const node_view_t *view)
{
    return view->needs_restart;
}

/* Chooses the nodes that pass TEST, or none if it is NULL. Returns their number. */
static size_t choose (const apply_t *self, bool (*test) (const node_view_t *view))
{
    size_t n = 0;

    for (size_t i = 0; i < self->nodes->n; i++) {
        node_t *node = &self->nodes->all[i];
        *node = (node_t){.config = node->config,
                         .role = node->role,
                         .local = node->local,
                         .chosen = test && test (&self->views[i])};
        n += node->chosen;
    }
    return n;
}

static bool is_meant (const apply_t *self, size_t i)
{
    const node_t *node = &self->nodes->all[i];

    return !self->plan->only ||
           (strcmp (node->role, "gateway") == 0 &&
            fnmatch (self->plan->only, node->config->name, 0) == 0);
}

static void survey (apply_t *self)
{
    if (self->views)
        choose (self, is_reachable);
    survey_free (self->nodes, self->views);
    self->views = survey_take (self->nodes, &self->skipped);
    choose (self, is_reachable);
    for (size_t i = 0; i < self->nodes->n; i++)
        if (!is_meant (self, i)) { /* only the brokers need to learn of a gateway */
            self->views[i].needs_reload &= i < self->nodes->cluster->n_brokers;
            self->views[i].needs_restart = false;
            self->views[i].state = self->nodes->all[i].chosen ? "ignored" : "silent";
        }
}

/* The previous settings may be the only ones at which the brokers can be reached. */
static bool has_leader (const cluster_t *cluster)
{
    dfs_error_t err = {0};
    dfs_t *dfs = dfs_open (
        &(dfs_options_t){.config = cluster->path, .timeout_ms = QUERY_MS}, &err);
    const bool found = dfs || (err.code != DFS_EUNAVAIL && err.code != DFS_ETIMEOUT);

    dfs_close (&dfs);
    return found;
}

static bool relocates (const node_view_t *view)
{
    return view->relocates;
}

/* Returns the number of running brokers that still listen at an old address. */
static size_t find_relocating (apply_t *self)
{
    const cluster_t *cluster = self->nodes->cluster;
    size_t n = 0;

    for (size_t i = 0; i < cluster->n_brokers; i++) {
        const cluster_node_t *broker = &cluster->brokers[i];
        char address[64];
        n += self->views[i].relocates =
            self->views[i].needs_restart && broker->port &&
            resolve_peer (broker->host, broker->port, address, sizeof address,
                          RESOLVE_FULL_MS, &(dfs_error_t){0}) == 0 &&
            tcp_probe (address, broker->port, QUERY_MS) == TCP_PORT_REFUSED;
    }
    return n;
}

/* Predicts the steps from the local files. Returns their number. */
static size_t print_plan (apply_t *self)
{
    const nodes_t *nodes = self->nodes;
    size_t steps = 0, brokers = 0, running = 0;

    for (size_t i = 0; i < nodes->n; i++) {
        const node_t *node = &nodes->all[i];
        node_view_t *view = &self->views[i];
        if (view->pid && !needs_start (view))
            survey_compare (nodes->cluster, node, view, SETTING_HOST_FILE);
        const char *step = self->moves[i]       ? "move to systemd"
                           : needs_start (view) ? "start"
                                                : survey_need (view);
        if (step)
            tool_say ("%s %s on %s: %s %s\n", node->role, node->config->name,
                      node->config->host, self->plan->dry_run ? "would" : "will", step);
        steps += step != NULL;
        brokers += i < nodes->cluster->n_brokers && (view->needs_restart || !view->pid);
        running += i < nodes->cluster->n_brokers && view->pid;
    }
    self->together = self->plan->now || running == 0;
    const size_t relocating = find_relocating (self), all = nodes->cluster->n_brokers;
    if (!self->together &&
        (relocating ? running - relocating <= all / 2
                    : brokers == all && !has_leader (nodes->cluster))) {
        tool_say ("no quorum responds with the new settings, so the nodes restart "
                  "together\n");
        self->together = true;
    }
    return steps;
}

/* Returns true if a broker or worker runs on the host with this NUMBER in `moves`. */
static bool is_serving (const apply_t *self, size_t number)
{
    for (size_t i = 0; i < self->nodes->n; i++)
        if (self->moves[i] == number && self->nodes->all[i].config->n_data &&
            self->views[i].pid)
            return true;
    return false;
}

/* Moves the host of node FIRST, and leaves its nodes stopped if all restart together.
 */
static int move (apply_t *self, size_t first)
{
    nodes_t *nodes = self->nodes;
    const char *host = nodes->all[first].config->host;
    const size_t number = self->moves[first];
    int status = self->together || !is_serving (self, number)
                     ? 0
                     : lifecycle_whole (nodes, self->wait_ms);

    choose (self, NULL);
    for (size_t i = 0; i < nodes->n; i++)
        if (self->moves[i] == number) {
            nodes->all[i].chosen = true;
            self->moves[i] = 0;
        }
    if (status == 0)
        status = lifecycle_stop (nodes, LIFECYCLE_STOP_MS);
    if (status == 0) {
        tool_say ("%s: moving the nodes to %s\n", host, nodes->cluster->service_dir);
        status = move_host (nodes, host);
    }
    for (size_t i = 0; i < nodes->n; i++)
        nodes->all[i].local &=
            !nodes->all[i].chosen || node_runs_here (nodes->cluster, host);
    if (status == 0)
        status = deploy_hosts (nodes, &(deploy_plan_t){.force = self->plan->force});
    return status || self->together ? status : lifecycle_ensure (nodes);
}

/* Moves the hosts whose nodes are stopped, or with ALL the others too. */
static int move_hosts (apply_t *self, bool all)
{
    int status = 0;

    for (size_t i = 0; status == 0 && i < self->nodes->n; i++)
        if (self->moves[i] && (all || !is_serving (self, self->moves[i]))) {
            status = move (self, i);
            survey (self);
        }
    return status;
}

/* Keeps a gateway running if its new certificate or key would not let it start again.
 */
static int check_gateway (const cluster_t *cluster, const node_t *node)
{
    remote_t host = {
        .host = node->config->host,
        .command = remote_script (cluster, WORDS (SH (with_config), "dfs-gateway",
                                                  "--config", "{}", "--node",
                                                  node->config->name, "--check"))};
    const int status = hosts_run (&host, 1, RELOAD_MS);

    remote_clear (&host);
    return status;
}

static int restart (apply_t *self)
{
    nodes_t *nodes = self->nodes;
    bool restarted = false;
    int status = 0;

    choose (self, NULL);
    for (size_t i = 0; status == 0 && i < nodes->n; i++) {
        node_t *node = &nodes->all[i];
        if (!self->views[i].needs_restart)
            continue;
        if (node->config->n_data &&
            (status = lifecycle_spare (nodes, node, self->wait_ms)))
            tool_error (node->config->name,
                        "the node was not restarted; to restart it although data may "
                        "be unavailable meanwhile, use --now");
        else if (strcmp (node->role, "gateway") != 0 ||
                 !(status = check_gateway (nodes->cluster, node)))
            status = lifecycle_again (nodes, node, LIFECYCLE_STOP_MS, self->wait_ms);
        restarted |= node->config->n_data > 0;
    }
    return status || !restarted ? status : lifecycle_whole (nodes, self->wait_ms);
}

static int confirm (apply_t *self)
{
    int status = 0;

    survey (self);
    for (size_t i = 0; i < self->nodes->n; i++) {
        const node_view_t *view = &self->views[i];
        const char *name = self->nodes->all[i].config->name;
        self->nodes->all[i].chosen &= view->pid != 0;
        if (!is_meant (self, i))
            continue;
        if (strcmp (view->state, "running") != 0)
            tool_error (name, "the state of the node is '%s'", view->state);
        else if (survey_need (view))
            tool_error (name, "the node has not confirmed its settings: check that its "
                              "host has free space, and run the command again");
        else
            continue;
        status = TOOL_EXIT_FAILED;
    }
    return status ? status : address_confirm (self->nodes);
}

static int update_nodes (apply_t *self)
{
    nodes_t *nodes = self->nodes;
    int status = move_hosts (self, self->together);

    if (status)
        return status;
    if (!self->plan->only)
        tool_worst (&self->skipped, deploy_mark (nodes, false));
    survey (self);
    /* A leader must hand over before the other nodes stop using its old address. */
    find_relocating (self);
    if (choose (self, self->together ? needs_restart : relocates)) {
        status = lifecycle_stop (nodes, LIFECYCLE_STOP_MS);
        survey (self);
    }
    /* A gateway loads its certificate from the paths that it knew at its start. */
    for (size_t i = 0; i < nodes->n; i++)
        self->views[i].needs_reload &=
            nodes->all[i].config->n_data || !self->views[i].needs_restart;
    if (status == 0 && choose (self, needs_reload))
        status = apply_reload (nodes);
    nodes->fresh = true;
    if (status == 0 && choose (self, needs_start)) {
        status = lifecycle_ensure (nodes);
        survey (self); /* a node may have begun to start with the previous settings */
    }
    if (status == 0)
        status = move_hosts (self, true);
    if (status == 0)
        status = restart (self);
    return status ? status : confirm (self);
}

static int run (apply_t *self)
{
    const apply_plan_t *plan = self->plan;
    nodes_t *nodes = self->nodes;
    int status =
        preflight_hosts (nodes, plan->unchecked ? PREFLIGHT_ONLY_KEPT | PREFLIGHT_LOCAL
                                                : PREFLIGHT_KEEP_DATA);

    if (status) {
        tool_error (NULL, "no host was changed");
        return status;
    }
    survey (self);
    cluster_t *previous = difference_previous (nodes, self->views);
    if (previous)
        difference_print (previous, nodes->cluster);
    status = difference_check (previous, nodes, self->views);
    if (status == 0)
        status = address_check_unused (previous, nodes);
    if (status == 0 && !plan->only)
        status = move_find (nodes, self->views, self->moves);
    /* An outdated directory must be refused before a gateway that it lacks is retired.
     */
    if (status == 0 && previous && !plan->force && !plan->dry_run)
        status = deploy_check (nodes->cluster->path);
    if (status) {
        cluster_destroy (&previous);
        return status;
    }
    if ((status = difference_prepare (previous, nodes, plan->dry_run)))
        return status;
    if (!plan->only && print_plan (self) == 0 && !self->skipped)
        tool_say ("no node needs a start, a reload or a restart\n");
    if (hosts_any (nodes)) {
        tool_say ("%s the configuration and keys\n",
                  plan->dry_run ? "comparing" : "copying");
        status = deploy_files (
            nodes, &(deploy_plan_t){.force = plan->force, .dry_run = plan->dry_run});
    }
    return status || plan->dry_run ? status : update_nodes (self);
}

/* Running nodes do not imply a healthy cluster, as on a host that was reinstalled. */
static void warn_if_unhealthy (const cluster_t *cluster)
{
    const uint64_t deadline = clock_mono () + SETTLE_MS * MS;
    dfs_error_t err = {0};
    dfs_t *dfs = dfs_open (
        &(dfs_options_t){.config = cluster->path, .timeout_ms = QUERY_MS}, &err);
    bool healthy = false;

    for (dfs_status_t status = {0};
         dfs && !healthy && dfs_status (dfs, &status, &err) == 0;) {
        healthy = strcmp (status.health, "ok") == 0;
        dfs_status_clear (&status);
        if (clock_mono () > deadline)
            break;
        process_pause (healthy ? 0 : 10 * POLL_MS);
    }
    if (dfs && !err.code)
        difference_warn_replicas (cluster, dfs);
    if (!healthy)
        tool_error (NULL, "warning: the cluster is not healthy; 'dfs-cluster status' "
                          "shows the reason");
    dfs_close (&dfs);
}

int apply_cluster (const char *dir, const apply_plan_t *plan)
{
    apply_t self = {.plan = plan,
                    .nodes = nodes_new (dir, NULL, 0, false),
                    .wait_ms = plan->wait_ms ? plan->wait_ms : WAIT_MS};

    self.moves = memory_zalloc (self.nodes->n * sizeof *self.moves);
    int status = run (&self);
    if (!plan->only)
        tool_worst (&status, self.skipped);
    else if (self.skipped)
        tool_error (NULL, "warning: when all hosts are back, run 'dfs-cluster apply'");
    if (status == 0 && !plan->only && !plan->dry_run) {
        tool_say ("all %zu nodes run with the current configuration\n", self.nodes->n);
        warn_if_unhealthy (self.nodes->cluster);
    }
    survey_free (self.nodes, self.views);
    free (self.moves);
    nodes_destroy (&self.nodes);
    return status;
}

int verb_apply (tool_call_t *call)
{
    apply_plan_t plan = *TOOL_ARGS (call, apply_plan_t);
    change_t change = {.dir = call->operands[0]};
    int status = change_begin (&change, "apply");
    if (status == 0)
        status = apply_cluster (change.dir, &plan);
    change_end (&change);
    return status;
}
