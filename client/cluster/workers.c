/* SPDX-License-Identifier: MPL-2.0 */
/* add-worker and remove-worker: the text of cluster.cfg stays as it is but for the
 * lines of the worker; brokers that run read it again at SIGHUP. */
#include <assert.h>
#include <getopt.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cluster/deploy.h"
#include "client/cluster/hosts.h"
#include "client/cluster/lifecycle.h"
#include "client/cluster/node.h"
#include "client/cluster/membership/brokers.h"
#include "client/cluster/membership/reconfigure.h"
#include "client/cluster/seed.h"
#include "client/cluster/verbs.h"
#include "client/lib/dfs.h"
#include "client/tool/tool.h"
#include "common/hash/digest.h"

#define ASK_MS  30000

enum {
    KEY_HOST = 256,
    KEY_PORT,
    KEY_DATA,
    KEY_LOCATION,
    KEY_FORCE,
    KEY_DRY_RUN,
    KEY_BUCKET
};

/* The option KEY_BUCKET + I sets the key of cluster.cfg that has its name. */
static const char *const bucket_keys[] = {"bucket", "bucket-credentials",
                                          "bucket-region", "bucket-ca"};
enum { BUCKET_KEYS = sizeof bucket_keys / sizeof *bucket_keys };

const tool_option_t remove_options[] = {
    {KEY_FORCE, "force", NULL,
     "remove a dead worker that was not drained, even if data is lost"},
    {KEY_DRY_RUN, "dry-run", NULL, "only show what would be removed"},
    {0, NULL, NULL, NULL},
};

const tool_option_t add_options[] = {
    {KEY_HOST, "host", "HOST", "run the worker on HOST (default: 127.0.0.1)"},
    {KEY_PORT, "port", "P",
     "listen on port P (default: the next port after the host's other workers); with "
     "0, the kernel assigns one"},
    {KEY_DATA, "data", "DIR",
     "store chunks in DIR (default: data/NAME, next to cluster.cfg)"},
    {KEY_LOCATION, "location", "PLACE",
     "set the failure domains, widest first, such as rack1/host1 (default: "
     "HOST/NAME, or local/NAME without --host)"},
    {KEY_BUCKET, "bucket", "URL",
     "store chunks in the S3 bucket https://HOST/NAME/PREFIX, and only an index in the "
     "data directory"},
    {KEY_BUCKET + 1, "bucket-credentials", "FILE",
     "read the access key of the bucket from FILE on the worker's host"},
    {KEY_BUCKET + 2, "bucket-region", "REGION",
     "sign requests to the bucket for REGION (default: us-east-1)"},
    {KEY_BUCKET + 3, "bucket-ca", "FILE",
     "trust only the certificate authorities in FILE for the bucket"},
    {0, NULL, NULL, NULL},
};

typedef struct plan {
    const char *dir, *name, *host, *data, *location;
    const char *bucket[BUCKET_KEYS];
    int port; /* -1: choose */
} plan_t;

/* The port after all those that workers on HOST use; on a host without workers the
 * lowest that any uses elsewhere; 0 when they let the kernel pick. */
static unsigned next_port (const cluster_t *cluster, const char *host)
{
    unsigned port = 0, elsewhere = 0;
    bool alone = true;
    for (size_t i = 0; i < cluster->n_workers; i++) {
        const cluster_node_t *worker = &cluster->workers[i];
        if (strcmp (worker->host, host)) {
            if (worker->port && (!elsewhere || worker->port < elsewhere))
                elsewhere = worker->port;
            continue;
        }
        alone = false;
        if (worker->port > port)
            port = worker->port;
        if (worker->port && worker->stream_hi > port)
            port = worker->stream_hi;
    }
    return alone ? elsewhere : port ? port + 1 : 0;
}

/* Returns the worker's lines for cluster.cfg, which the caller frees. */
static char *format_worker (const cluster_t *cluster, const plan_t *plan)
{
    char *text = NULL;
    size_t len;
    FILE *file = open_memstream (&text, &len);

    assert (file);
    seed_node_text (file, plan->name, plan->host,
                    plan->port >= 0 ? (unsigned)plan->port
                                    : next_port (cluster, plan->host),
                    plan->data, plan->location);
    for (size_t i = 0; i < BUCKET_KEYS; i++)
        if (plan->bucket[i])
            fprintf (file, "        %s = %s\n", bucket_keys[i], plan->bucket[i]);
    fclose (file);
    return text;
}

/* The new file goes to the hosts of brokers and of the new worker. */
static int give (const char *dir, const char *name)
{
    nodes_t *nodes = nodes_new (dir, NULL, 0, false);
    for (size_t i = 0; i < nodes->n; i++) {
        node_t *node = &nodes->all[i];
        node->chosen = !node->local && (strcmp (node->role, "broker") == 0 ||
                                        strcmp (node->config->name, name) == 0);
    }
    int status = hosts_any (nodes) ? deploy_hosts (nodes, &(deploy_plan_t){0}) : 0;
    nodes_destroy (&nodes);
    return status;
}

static int take_in (const plan_t *plan)
{
    char *name = strdup (plan->name);
    assert (name);
    int status = give (plan->dir, name);
    nodes_t *nodes = nodes_new (plan->dir, &name, 1, false);
    nodes->fresh = true;
    if (status == 0 && reconfigure_reload (nodes, "broker", &status) == 0)
        tool_say (
            "no broker is running: worker %s will join when you start the cluster\n",
            name);
    else if (status == 0)
        status = lifecycle_start (nodes, LIFECYCLE_START_MS);
    nodes_destroy (&nodes);
    free (name);
    return status;
}

static int add (const plan_t *plan)
{
    cluster_t *cluster = node_cluster (plan->dir);
    dfs_error_t err = {0};
    int status = 0, lock = -1;
    char *text = format_worker (cluster, plan);
    if (cluster_check_name (plan->name, &err) < 0)
        status = tool_fail (NULL, &err);
    else if (cluster_worker (cluster, plan->name) ||
             cluster_broker (cluster, plan->name)) {
        tool_error (plan->name, "a node with this name already exists in %s",
                    cluster->path);
        status = dfs_error_status (DFS_EEXIST);
    } else if (!reconfigure_host_answers (plan->host)) {
        tool_error (plan->name,
                    "the worker was not added, because its host %s is unreachable",
                    plan->host);
        status = TOOL_EXIT_FAILED;
    } else if ((lock = reconfigure_lock (cluster, &err)) < 0 ||
               reconfigure_add (cluster, "worker", plan->name, text, &err) < 0)
        status = tool_fail (plan->name, &err);
    else
        tool_say ("added worker %s to %s\n", plan->name, cluster->path);
    if (lock >= 0)
        close (lock);
    free (text);
    cluster_destroy (&cluster);
    return status;
}

int verb_add_worker (int argc, char **argv)
{
    plan_t plan = {.host = "127.0.0.1", .port = -1};
    char *data = NULL, *location = NULL;
    const char *value;
    int key;
    while ((key = tool_next (argc, argv, &value)) != -1)
        switch (key) {
        case KEY_HOST:
            plan.host = value;
            break;
        case KEY_PORT:
            plan.port = (int)tool_number ("--port", value, 65535);
            break;
        case KEY_DATA:
            plan.data = value;
            break;
        case KEY_BUCKET:
        case KEY_BUCKET + 1:
        case KEY_BUCKET + 2:
        case KEY_BUCKET + 3:
            plan.bucket[key - KEY_BUCKET] = value;
            break;
        case KEY_LOCATION:
            plan.location = value;
            break;
        default:
            break;
        }
    tool_operands (argc, 2, 2);
    plan.dir = argv[optind];
    plan.name = argv[optind + 1];
    if (!plan.data)
        plan.data = data = node_path ("data", plan.name, "");
    if (!plan.location)
        plan.location = location = node_path (
            strcmp (plan.host, "127.0.0.1") == 0 ? "local" : plan.host, plan.name, "");
    int status = deploy_check (plan.dir);
    if (status == 0)
        status = add (&plan);
    if (status == 0)
        status = take_in (&plan);
    free (data);
    free (location);
    return status;
}

/* --- remove-worker --- */

/* The cluster does without it; true also when it did already. */
static bool let_go (const cluster_t *cluster, const char *name, bool force,
                    dfs_error_t *err)
{
    dfs_options_t options = {.config = cluster->path, .timeout_ms = ASK_MS};
    dfs_t *dfs = dfs_open (&options, err);
    int rc = !dfs    ? err->code
             : force ? dfs_worker_abandon (dfs, name, err)
                     : dfs_worker_remove (dfs, name, err);
    const bool gone = rc >= 0 || (dfs && rc == DFS_ENOENT);
    dfs_close (&dfs);
    return gone;
}

static void preview_removal (const cluster_t *cluster, const char *name)
{
    dfs_status_t status = {0};
    dfs_t *dfs = brokers_connect (cluster, &status);

    for (size_t i = 0; i < status.n_workers; i++)
        if (strcmp (status.workers[i].name, name) == 0)
            printf ("worker %s is %s, is %sdrained, and has %" PRIu64 " replicas\n",
                    name, status.workers[i].state,
                    status.workers[i].drained ? "" : "not ", status.workers[i].copies);
    if (status.chunks_lost)
        printf ("%" PRIu64
                " chunks have no reachable replica, and may be only on this worker; "
                "'dfs-client analyze' lists their files\n",
                status.chunks_lost);
    printf ("a removal would give up its replicas, and delete its key and its entry in "
            "%s\n",
            cluster->path);
    dfs_status_clear (&status);
    dfs_close (&dfs);
}

/* Its lines and files go. */
static int forget (const cluster_t *cluster, const plan_t *plan)
{
    dfs_error_t err = {0};
    int status = 0, lock = reconfigure_lock (cluster, &err);
    if (lock < 0 || reconfigure_remove (cluster, "worker", plan->name, &err) < 0)
        status = tool_fail (plan->name, &err);
    else
        reconfigure_drop_keys (cluster, "worker", plan->name);
    if (lock >= 0)
        close (lock);
    return status;
}

/* The host of a dead worker may be dead as well, and nothing can be stopped there. */
static int end_process (nodes_t *nodes, const char *name, bool force)
{
    const char *host = cluster_worker (nodes->cluster, name)->host;
    if (!force || reconfigure_host_answers (host))
        return lifecycle_stop (nodes, LIFECYCLE_STOP_MS);
    tool_say ("if the host %s comes back, stop the dfs-worker process of %s on it\n",
              host, name);
    return 0;
}

static void report_objects (const cluster_t *cluster, const char *name, bool force)
{
    const char *url = cluster_worker (cluster, name)->bucket.url;
    char id[2 * sizeof cluster->id + 1];
    if (!url)
        return;
    digest_hex (cluster->id, sizeof cluster->id, id);
    tool_say ("the objects below %s/%s/%s/ were not deleted: %s\n", url, id, name,
              force ? "they may be the only replicas of some chunks"
                    : "delete them at the provider, unless this cluster is a copy of "
                      "one that still uses them");
}

int verb_remove_worker (int argc, char **argv)
{
    plan_t plan = {.port = -1};
    const char *value;
    bool force = false, dry_run = false;
    int key;
    while ((key = tool_next (argc, argv, &value)) != -1)
        if (key == KEY_FORCE)
            force = true;
        else
            dry_run = true;
    tool_operands (argc, 2, 2);
    plan.dir = argv[optind];
    plan.name = argv[optind + 1];
    int status = deploy_check (plan.dir);
    if (status)
        return status;
    nodes_t *nodes = nodes_new (plan.dir, &argv[optind + 1], 1, false);
    const cluster_t *cluster = nodes->cluster;
    dfs_error_t err = {0};
    if (!cluster_worker (cluster, plan.name)) {
        tool_error (plan.name, "no such worker in %s", cluster->path);
        status = dfs_error_status (DFS_ENOENT);
    } else if (dry_run)
        preview_removal (cluster, plan.name);
    else if (!let_go (cluster, plan.name, force, &err))
        status = tool_fail (plan.name, &err);
    else
        status = end_process (nodes, plan.name, force);
    if (status == 0 && !dry_run)
        status = forget (cluster, &plan);
    if (status == 0 && !dry_run)
        report_objects (cluster, plan.name, force);
    nodes_destroy (&nodes);
    if (status || dry_run)
        return status;
    tool_say ("removed worker %s; its data directories were not deleted\n", plan.name);
    status = give (plan.dir, plan.name);
    nodes = nodes_new (plan.dir, NULL, 0, false);
    reconfigure_reload (nodes, "broker", &status);
    nodes_destroy (&nodes);
    return status;
}
