/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "destroy". All hosts stop before any of them deletes data. The
 * administration directory keeps its configuration, so the command can be repeated. */
#include "client/cluster/shutdown/destroy.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "client/cluster/membership/change.h"
#include "client/cluster/service/host_mode.h"
#include "client/cluster/shutdown/mounts.h"
#include "client/tool/output.h"
#include "common/hash/digest.h"
#include "common/io.h"
#include "common/memory.h"
#include "common/units.h"

enum { PLAN_MS = 120000 };

typedef struct destroy {
    const char *confirm;
    bool force, here;
    change_t change;
    exchange_host_t local; /* for --here */
    nodes_t *nodes;        /* NULL if --here finds no configuration */
    exchange_t *hosts;     /* those without a failure */
    size_t n;
    int log; /* -1 with --here */
    bool running, incomplete;
} destroy_t;

const tool_option_t destroy_options[] = {
    {0, "confirm", "NAME", "carry out the plan, if NAME is the name of the cluster",
     TOOL_TEXT (destroy_t, confirm)},
    {0, "force", NULL, "continue despite mounts, unreachable hosts and missing disks",
     TOOL_FLAG (destroy_t, force)},
    {0, "here", NULL,
     "clear only this host, including the configuration and keys in DIR",
     TOOL_FLAG (destroy_t, here)},
    {0},
};

/* Prints and logs one line. An ACTION of NULL makes it an error. */
static void record (destroy_t *self, const char *host, const char *action,
                    const char *text)
{
    char *shown = tool_shown (text), now[64];

    if (action)
        tool_say ("%s: %s %s\n", host, action, shown);
    else
        tool_error (host, "%s", shown);
    self->incomplete |= !action;
    out_time_zone ((uint64_t)time (NULL) * SEC, now, sizeof now);
    if (self->log >= 0 && dprintf (self->log, "%s uid=%u %s: %s %s\n", now, getuid (),
                                   host, action ? action : "error:", shown) < 0)
        tool_error (DESTROY_LOG, "warning: %s", strerror (errno));
    free (shown);
}

static json_t *host_path (const cluster_t *cluster, const char *path)
{
    const char *below = node_path_below (cluster->dir, path);

    return json_string_nocheck (below ? below : path);
}

/* Each host gets the paths of all nodes, because a machine can have several names. */
static json_t *request_for (const destroy_t *self, const char *step)
{
    const cluster_t *cluster = self->nodes ? self->nodes->cluster : &(cluster_t){0};
    const cluster_node_t *node;
    json_t *disks = json_array (), *indexes = json_object (), *brokers = json_object ();
    char id[2 * sizeof cluster->id + 1];
    struct stat log = {0};

    if (self->log >= 0)
        fstat (self->log, &log);
    digest_hex (cluster->id, sizeof cluster->id, id);
    for (size_t i = 0; (node = cluster_member (cluster, i, NULL)); i++) {
        for (size_t k = 0; k < node->n_data; k++)
            json_array_append_new (disks, host_path (cluster, node->data[k]));
        if (i < cluster->n_brokers)
            json_object_set_new (brokers, node->name,
                                 json_pack ("[si]", node->host, node->port));
        if (node->index)
            json_object_set_new (indexes, node->name, host_path (cluster, node->index));
    }
    return json_pack (
        "{s:s, s:s, s:o, s:o, s:o, s:o, s:I}", "step", step, "id", id, "service",
        json_string_nocheck (cluster->service_dir ? cluster->service_dir : ""), "disks",
        disks, "indexes", indexes, "brokers", brokers, "log", (json_int_t)log.st_ino);
}

static int record_reply (destroy_t *self, exchange_t *host, bool planning)
{
    const char *actions[] = {planning ? "would delete" : "deleted",
                             planning ? "would keep" : "kept", NULL},
               *text;
    json_t *lists[3];
    int running;

    if (exchange_read (host->reply, &host->err, "{s:o, s:o, s:o, s:b}", "deletes",
                       &lists[0], "keeps", &lists[1], "obstacles", &lists[2], "running",
                       &running) < 0)
        return host->err.code;
    self->running |= running;
    for (size_t k = 0; k < 3; k++)
        for (size_t i = 0; i < json_array_size (lists[k]); i++)
            if (exchange_read (json_array_get (lists[k], i), &host->err, "s", &text) ==
                0)
                record (self, host->host, actions[k], text);
    return host->err.code;
}

/* A host that fails takes no part in the later steps. */
static void run_step (destroy_t *self, const char *step)
{
    const bool planning = strcmp (step, "plan") == 0;
    exchange_t *hosts = self->hosts;
    size_t remaining = 0;

    for (size_t i = 0; i < self->n; i++) {
        json_decref (hosts[i].request);
        hosts[i].request = request_for (self, step);
    }
    if (!self->here)
        exchange_run (self->nodes->cluster, "destroy", hosts, self->n,
                      planning ? PLAN_MS : 0);
    else if (self->n > 0)
        destroy_host (&self->local, hosts->request, hosts->reply = json_object (),
                      &hosts->err);
    for (size_t i = 0; i < self->n; i++) {
        exchange_t host = hosts[i];
        if (host.err.code || record_reply (self, &host, planning) < 0)
            record (self, host.host, NULL, host.err.text);
        else
            hosts[remaining++] = (exchange_t){.host = host.host};
        json_decref (host.request);
        json_decref (host.reply);
    }
    self->n = remaining;
    if (self->log >= 0)
        fsync (self->log);
}

/* The file BEGUN shows that an interrupted run may have stopped the brokers. */
static bool is_in_use (const destroy_t *self, const char *begun)
{
    const int mounts = self->running ? mounts_list (self->nodes->cluster) : -1;

    if (mounts < 0)
        tool_error (NULL,
                    "warning: without the brokers, it is unknown whether the cluster "
                    "is still mounted");
    return mounts > 0 || (mounts < 0 && self->running && access (begun, F_OK) < 0);
}

/* With --here, the cluster may live on, and DIR may have the only copy of its keys.
 * Returns true if the cluster has other hosts, so that its mounts do not matter. */
static bool guard_other_hosts (destroy_t *self, const char *begun)
{
    const nodes_t *nodes = self->nodes;
    char *key = node_path (nodes->cluster->keys_dir, "user-admin", "_secret");
    bool elsewhere = false;

    for (size_t i = 0; !elsewhere && i < nodes->n; i++)
        elsewhere = !node_runs_here (nodes->cluster, nodes->all[i].config->host);
    if (elsewhere && access (key, F_OK) == 0)
        record (self, key, NULL,
                "this key administers nodes that would remain: omit --here to remove "
                "the whole cluster, or copy the directory first");
    else if (elsewhere && (self->running || access (begun, F_OK) < 0))
        self->incomplete |= change_begin (&self->change, "destroy --here") != 0;
    free (key);
    return elsewhere;
}

static int destroy (destroy_t *self, const char *name, const char *begun)
{
    run_step (self, "plan");
    const bool others =
        self->here && self->nodes && !self->force && guard_other_hosts (self, begun);
    if (((!others && is_in_use (self, begun)) || self->incomplete) && !self->force) {
        tool_error (NULL,
                    "nothing was changed: resolve these problems, or add --force");
        return TOOL_EXIT_FAILED;
    }
    if (!self->confirm) {
        char *quoted = tool_quoted (name);
        tool_say ("nothing was changed; to delete all of this permanently, add "
                  "--confirm %s\n",
                  quoted);
        free (quoted);
        return 0;
    }
    io_replace (begun, "", 0, 0644, NULL);
    record (self, name, "confirmed;", "stopping the nodes");
    run_step (self, "stop");
    if (!self->incomplete || self->force)
        run_step (self, "delete");
    if (self->incomplete) {
        record (self, name, NULL,
                "parts of the cluster remain: resolve these problems, "
                "and run the command again");
        return TOOL_EXIT_FAILED;
    }
    record (self, name, "removed from", self->here ? "this host" : "all hosts");
    if (!self->here)
        tool_say ("delete %s when no backup needs its keys\n", self->local.dir);
    return 0;
}

int verb_destroy (tool_call_t *call)
{
    destroy_t *self = TOOL_ARGS (call, destroy_t);
    const char *dir = call->operands[0];
    char *config = node_path (dir, "cluster", ".cfg");
    dfs_error_t err = {0};
    int status = 0;

    self->change = (change_t){.dir = dir, .lock = -1};
    self->local = (exchange_host_t){dir, config, host_mode_has_systemd (), NULL};
    if (!self->here || access (config, F_OK) == 0 || errno != ENOENT ||
        !destroy_is_linked (dir)) {
        self->nodes = nodes_new (dir, NULL, 0, self->here);
        self->local.dir = self->nodes->cluster->dir;
        self->local.config = self->nodes->cluster->path;
    }
    const char *name = self->nodes ? self->nodes->cluster->name : "unknown";
    char *log = node_path (self->local.dir, DESTROY_LOG, "");
    char *begun = node_path (self->local.dir, "run/destroy", ".begun");
    self->log = -1;
    if (self->nodes && self->confirm && strcmp (self->confirm, name) != 0)
        fail (&err, DFS_EUSAGE, "--confirm: the name of this cluster is '%s'", name);
    else if (self->here) {
        self->hosts = memory_zalloc (sizeof *self->hosts);
        self->hosts[self->n++].host = "this host";
    } else if ((status = change_begin (&self->change, self->force ? "destroy --force"
                                                                  : "destroy")) == 0) {
        self->hosts = exchange_plan (self->nodes, NULL, &self->n);
        if (access (log, F_OK) < 0) /* this gives the file to the directory's owner */
            io_replace (log, "", 0, 0644, NULL);
        self->log = io_open (log, O_WRONLY | O_APPEND | O_NOFOLLOW, 0, &err);
    }
    if (status == 0)
        status = err.code ? tool_fail (NULL, &err) : destroy (self, name, begun);
    if (self->log >= 0)
        close (self->log);
    change_end (&self->change);
    exchange_free (self->hosts, self->n);
    nodes_destroy (&self->nodes);
    free (begun);
    free (log);
    free (config);
    return status;
}
