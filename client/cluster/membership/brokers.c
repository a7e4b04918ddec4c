/* SPDX-License-Identifier: MPL-2.0 */
/* All nodes learn of a new broker before it can vote, and a leaving broker loses its
 * vote before it is stopped. */
#include "client/cluster/membership/brokers.h"

#include <assert.h>
#include <getopt.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cluster/deploy.h"
#include "client/cluster/hosts.h"
#include "client/cluster/lifecycle.h"
#include "client/cluster/process.h"
#include "client/cluster/membership/reconfigure.h"
#include "client/cluster/seed.h"
#include "client/cluster/verbs.h"
#include "client/tool/node_versions.h"
#include "common/clock.h"
#include "common/units.h"
#include "msgs/auth/keys.h"
#include "msgs/features.h"

#define RETRY_TIME (60 * SEC)
enum { RETRY_MS = 300, BROKER_PORTS = 5, BROKERS_MAX = 15 };
enum { KEY_HOST = 256, KEY_PORT, KEY_DATA, KEY_FORCE, KEY_DRY_RUN };

const tool_option_t add_broker_options[] = {
    {KEY_HOST, "host", "HOST", "run the broker on HOST (default: 127.0.0.1)"},
    {KEY_PORT, "port", "P",
     "listen on the five ports from P on (default: the first range that no node of the "
     "host uses)"},
    {KEY_DATA, "data", "DIR",
     "store the metadata in DIR (default: data/NAME, next to cluster.cfg)"},
    {0, NULL, NULL, NULL},
};

const tool_option_t remove_broker_options[] = {
    {KEY_FORCE, "force", NULL,
     "remove a working voter even if fewer than three remain"},
    {KEY_DRY_RUN, "dry-run", NULL, "only show what would be removed"},
    {0, NULL, NULL, NULL},
};

typedef struct request {
    char *dir, *name;
    const char *host, *data; /* NULL: the default */
    int port;                /* -1: the default */
    bool force, dry_run;
    cluster_t *cluster; /* the configuration before the change */
    dfs_t *dfs;
    dfs_status_t status;
} request_t;

dfs_t *brokers_connect (const cluster_t *cluster, dfs_status_t *status)
{
    dfs_error_t err = {0};
    dfs_t *dfs = dfs_open (&(dfs_options_t){.config = cluster->path}, &err);

    if (!dfs || dfs_status (dfs, status, &err) < 0) {
        wrap (&err, "this command needs a running cluster with a quorum");
        exit (tool_fail (NULL, &err));
    }
    return dfs;
}

const dfs_broker_info_t *brokers_find (const dfs_status_t *status, const char *name)
{
    for (size_t i = 0; i < status->n_brokers; i++)
        if (strcmp (status->brokers[i].name, name) == 0)
            return &status->brokers[i];
    return NULL;
}

static size_t count_voters (const dfs_status_t *status)
{
    size_t n = 0;

    for (size_t i = 0; i < status->n_brokers; i++)
        n += status->brokers[i].voter;
    return n;
}

/* Repeats STEP while the brokers are reloading, connecting to each other or electing.
 */
static int retry (int (*step) (dfs_t *dfs, const char *name, dfs_error_t *err),
                  dfs_t *dfs, const char *name)
{
    uint64_t deadline = clock_mono () + RETRY_TIME;
    dfs_error_t err = {0};
    int rc;

    while (
        (rc = step (dfs, name, &err)) < 0 && clock_mono () < deadline &&
        (rc == DFS_ENOENT || dfs_error_status (rc) == dfs_error_status (DFS_EUNAVAIL)))
        process_pause (RETRY_MS);
    return rc < 0 ? tool_fail (name, &err) : 0;
}

/* --- adding --- */

static int promote (dfs_t *dfs, const char *name, dfs_error_t *err)
{
    return dfs_broker_replace (dfs, name, NULL, NULL, err);
}

int brokers_admit (dfs_t *dfs, nodes_t *nodes, const char *name)
{
    int status = lifecycle_ensure (nodes);

    if (status != 0)
        return status;
    tool_say ("waiting for broker %s to receive the metadata\n", name);
    return retry (promote, dfs, name);
}

static bool overlaps (unsigned port, unsigned first, unsigned last)
{
    return first != 0 && port <= last && first < port + BROKER_PORTS;
}

static bool is_taken (const cluster_t *cluster, const char *host, unsigned port)
{
    const cluster_node_t *node;

    for (size_t i = 0; (node = cluster_member (cluster, i, NULL)); i++)
        if (strcmp (node->host, host) == 0 &&
            (overlaps (port, node->port, node->port + BROKER_PORTS - 1u) ||
             overlaps (port, node->stream_lo, node->stream_hi)))
            return true;
    return false;
}

/* New workers take the ports after the existing ones, so a broker skips a hundred
 * ports. */
static unsigned choose_port (const cluster_t *cluster, const char *host)
{
    unsigned port = cluster->brokers[0].port;

    while (port != 0 && is_taken (cluster, host, port))
        port += 100;
    return port;
}

static int configure (const request_t *self, dfs_error_t *err)
{
    const cluster_t *cluster = self->cluster;
    const char *host = self->host ? self->host : "127.0.0.1";
    char *lines = NULL;
    size_t len;

    if (cluster->n_brokers >= BROKERS_MAX)
        return fail (err, DFS_ETOOBIG, "a cluster can have at most %d brokers",
                     BROKERS_MAX);
    if (cluster_is_loopback (host) != cluster_is_loopback (cluster->brokers[0].host))
        return fail (err, DFS_EINVAL,
                     "brokers at %s and %s cannot reach each other: give --host, and "
                     "use no loopback address in a cluster with several hosts",
                     host, cluster->brokers[0].host);
    if (!reconfigure_host_answers (host))
        return fail (err, DFS_EUNAVAIL,
                     "the broker was not added, because its host %s is unreachable",
                     host);
    char *data = node_path ("data", self->name, "");
    FILE *file = open_memstream (&lines, &len);
    assert (file);
    seed_node_text (file, self->name, host,
                    self->port >= 0 ? (unsigned)self->port
                                    : choose_port (cluster, host),
                    self->data ? self->data : data, NULL);
    fclose (file);
    int rc = reconfigure_add (cluster, "broker", self->name, lines, err);
    if (rc == 0)
        tool_say ("added broker %s to %s\n", self->name, cluster->path);
    free (lines);
    free (data);
    return rc;
}

/* An interrupted command may have configured the broker already. */
static int check_same (const request_t *self, const cluster_node_t *node,
                       dfs_error_t *err)
{
    char *data = self->data && *self->data != '/'
                     ? node_path (self->cluster->dir, self->data, "")
                     : NULL;
    bool same = (!self->host || strcmp (self->host, node->host) == 0) &&
                (self->port < 0 || self->port == node->port) &&
                (!self->data || strcmp (data ? data : self->data, node->data[0]) == 0);

    free (data);
    return same ? 0
                : fail (err, DFS_EEXIST,
                        "this broker exists with other settings; to move it, add a "
                        "broker with a new name, and then remove this one");
}

static int add_broker (request_t *self)
{
    const cluster_node_t *node = cluster_broker (self->cluster, self->name);
    const dfs_broker_info_t *info = brokers_find (&self->status, self->name);
    dfs_error_t err = {0};

    if ((node ? check_same (self, node, &err) : configure (self, &err)) < 0)
        return tool_fail (self->name, &err);
    if (node && info && info->voter) {
        tool_say ("broker %s is already a voter\n", self->name);
        return 0;
    }
    nodes_t *nodes = nodes_new (self->dir, &self->name, 1, false);
    int status = reconfigure_spread (self->dir, self->name);
    if (status == 0)
        status = deploy_mark (nodes, false);
    if (status == 0)
        status = brokers_admit (self->dfs, nodes, self->name);
    if (status != 0)
        tool_error (self->name, "the broker has not joined: run the command again, or "
                                "undo it with 'dfs-cluster remove-broker'");
    nodes_destroy (&nodes);
    return status;
}

/* --- removing --- */

static int take_vote (dfs_t *dfs, const char *name, dfs_error_t *err)
{
    dfs_status_t status = {0};
    int rc = dfs_status (dfs, &status, err);
    const dfs_broker_info_t *leaving = brokers_find (&status, name), *next = NULL;

    for (size_t i = 0; i < status.n_brokers; i++) {
        const dfs_broker_info_t *broker = &status.brokers[i];
        if (broker->voter && strcmp (broker->role, "follower") == 0 &&
            (!next || broker->log_index > next->log_index))
            next = broker;
    }
    if (next && leaving && strcmp (leaving->role, "leader") == 0)
        rc = dfs_broker_transfer (dfs, next->name, err);
    dfs_status_clear (&status);
    return rc < 0 ? rc : dfs_broker_remove (dfs, name, err);
}

static int check_removal (const request_t *self, dfs_error_t *err)
{
    const dfs_broker_info_t *info = brokers_find (&self->status, self->name);
    size_t voters = count_voters (&self->status), others_up = 0;

    if (!info || !info->voter)
        return 0;
    if (voters == 1)
        return fail (err, DFS_EINUSE, "cannot remove the only voting broker");
    /* The leader checks this too, but a refused command should not move the leadership.
     */
    for (size_t i = 0; i < self->status.n_brokers; i++) {
        const dfs_broker_info_t *other = &self->status.brokers[i];
        others_up += other != info && other->voter && strcmp (other->role, "down") != 0;
    }
    if (others_up <= (voters - 1) / 2)
        return fail (err, DFS_EINUSE,
                     "the quorum needs this broker, because only %zu of the %zu other "
                     "voters are up",
                     others_up, voters - 1);
    if (voters <= 3 && !self->force && strcmp (info->role, "down") != 0)
        return fail (err, DFS_EINUSE,
                     "the metadata and the small files in it would have only %zu "
                     "replica%s, and any broker failure would stop the cluster; add a "
                     "broker first, or use --force",
                     voters - 1, voters == 2 ? "" : "s");
    return 0;
}

static int retire (request_t *self, const cluster_node_t *node)
{
    dfs_error_t err = {0};
    int status = check_removal (self, &err) < 0
                     ? tool_fail (self->name, &err)
                     : retry (take_vote, self->dfs, self->name);

    if (status != 0)
        return status;
    if (reconfigure_host_answers (node->host)) {
        nodes_t *nodes = nodes_new (self->dir, &self->name, 1, false);
        /* After an interrupted add-broker, the host may not know the broker yet. */
        status = hosts_any (nodes) ? deploy_files (nodes, &(deploy_plan_t){0}) : 0;
        tool_worst (&status, lifecycle_stop (nodes, LIFECYCLE_STOP_MS));
        nodes_destroy (&nodes);
    } else
        tool_say ("if the host %s comes back, stop broker %s on it\n", node->host,
                  self->name);
    if (status == 0 &&
        reconfigure_remove (self->cluster, "broker", self->name, &err) < 0)
        status = tool_fail (self->name, &err);
    return status;
}

static int preview_removal (const request_t *self)
{
    dfs_error_t err = {0};

    if (check_removal (self, &err) < 0)
        return tool_fail (self->name, &err);
    printf ("would stop broker %s, and delete its vote, its key and its entry in %s\n",
            self->name, self->cluster->path);
    return 0;
}

static int remove_broker (request_t *self)
{
    const cluster_node_t *node = cluster_broker (self->cluster, self->name);
    keypair_t key;

    /* The key is deleted last, so it reveals an interrupted removal. */
    if (!node && keys_load_public (self->cluster->keys_dir, "broker", self->name, &key,
                                   NULL) < 0) {
        tool_error (self->name, "no such broker in %s", self->cluster->path);
        return dfs_error_status (DFS_ENOENT);
    }
    if (self->dry_run)
        return preview_removal (self);
    int status = node ? retire (self, node) : retry (take_vote, self->dfs, self->name);
    if (status == 0)
        status = reconfigure_spread (self->dir, self->name);
    if (status != 0)
        return status;
    reconfigure_drop_keys (self->cluster, "broker", self->name);
    tool_say ("removed broker %s; its data directory was not deleted\n", self->name);
    if (node && !node_is_local (node->host))
        tool_say (
            "%s still has the brokers' secrets in %s, including any master key file\n",
            node->host, self->cluster->keys_dir);
    return 0;
}

/* --- both commands --- */

/* Older nodes do not reload their list of brokers. */
static int check_versions (dfs_t *dfs, dfs_error_t *err)
{
    node_versions_t versions;
    int rc = node_versions_query (dfs, &versions, err);

    for (size_t i = 0; rc == 0 && i < versions.n; i++)
        if (versions.all[i].level > 0 && versions.all[i].level < FEATURE_BROKER_CHANGES)
            rc = fail (
                err, DFS_EVERSION,
                "%s runs an older version of dfs: run 'dfs-cluster upgrade' first",
                versions.all[i].node);
    node_versions_clear (&versions);
    return rc;
}

static void print_voters (dfs_t *dfs)
{
    dfs_status_t status = {0};

    if (dfs_status (dfs, &status, NULL) == 0) {
        size_t voters = count_voters (&status);
        tool_say ("the cluster has %zu voting broker%s, and needs %zu for a quorum\n",
                  voters, voters == 1 ? "" : "s", voters / 2 + 1);
    }
    dfs_status_clear (&status);
}

static int run (int argc, char **argv, int (*change) (request_t *self))
{
    request_t self = {.port = -1};
    dfs_error_t err = {0};
    const char *value;

    for (int key; (key = tool_next (argc, argv, &value)) != -1;)
        if (key == KEY_HOST)
            self.host = value;
        else if (key == KEY_PORT)
            self.port = (int)tool_number ("--port", value, UINT16_MAX);
        else if (key == KEY_DATA)
            self.data = value;
        else if (key == KEY_DRY_RUN)
            self.dry_run = true;
        else
            self.force = true;
    tool_operands (argc, 2, 2);
    self.dir = argv[optind];
    self.name = argv[optind + 1];
    if (cluster_check_name (self.name, &err) < 0)
        return tool_fail (NULL, &err);
    self.cluster = node_cluster (self.dir);
    int lock = reconfigure_lock (self.cluster, &err);
    if (lock >= 0)
        self.dfs = brokers_connect (self.cluster, &self.status);
    int status = lock < 0 || check_versions (self.dfs, &err) < 0
                     ? tool_fail (NULL, &err)
                     : deploy_check (self.dir);
    if (status == 0)
        status = change (&self);
    if (status == 0)
        print_voters (self.dfs);
    if (lock >= 0)
        close (lock);
    dfs_status_clear (&self.status);
    dfs_close (&self.dfs);
    cluster_destroy (&self.cluster);
    return status;
}

int verb_add_broker (int argc, char **argv)
{
    return run (argc, argv, add_broker);
}

int verb_remove_broker (int argc, char **argv)
{
    return run (argc, argv, remove_broker);
}
