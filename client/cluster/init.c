/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cluster/node.h"
#include "client/cluster/seed.h"
#include "client/cluster/service/host_mode.h"
#include "client/cluster/service/layout.h"
#include "client/cluster/verbs.h"
#include "client/tool/tool.h"
#include "common/config/zpl.h"
#include "common/hash/digest.h"
#include "common/io.h"
#include "common/rng.h"
#include "msgs/auth/grant.h"
#include "msgs/auth/keys.h"
#include "msgs/config/cluster_settings.h"
#include "msgs/mark.h"

#define BROKERS_MAX     5
#define BROKERS_DEFAULT (BROKERS_MAX + 1)
#define WORKERS_MAX     1000
#define WORKERS_DEFAULT (WORKERS_MAX + 1)
#define DAILY_SNAPSHOTS 30 /* with --hosts */

typedef struct plan {
    const char *from, *name, *host, *workers_on, *brokers_on, *chunk_size, *security,
        *inline_max, *history, *gateways_on, *hosts, *disks, *service_dir;
    unsigned brokers, workers, gateways, replicas, base_port;
    bool master_key, encrypt, dry_run;
} plan_t;

const tool_option_t init_options[] = {
    {0, "name", "NAME", "name the cluster NAME (default: the last component of DIR)",
     TOOL_TEXT (plan_t, name)},
    {0, "from", "FILE",
     "copy the configuration from FILE with a new cluster ID, ignoring the other "
     "options except for those of encryption",
     TOOL_TEXT (plan_t, from)},
    {0, "hosts", "HOST,…",
     "run a worker on each of these hosts, and a broker on the first three",
     TOOL_TEXT (plan_t, hosts)},
    {0, "disks", "PATH,…",
     "store each worker's chunks below these mount points (default: data)",
     TOOL_TEXT (plan_t, disks)},
    {0, "service-directory", "PATH",
     "run the nodes from PATH on hosts with systemd, or never use systemd with 'none' "
     "(default: " HOST_SERVICE_DIR ", or DIR if a service can use it)",
     TOOL_TEXT (plan_t, service_dir)},
    {0, "dry-run", NULL, "only print the configuration", TOOL_FLAG (plan_t, dry_run)},
    {0, "host", "HOST", "run all nodes on HOST (default: 127.0.0.1)",
     TOOL_TEXT (plan_t, host)},
    {0, "workers-on", "HOST,…",
     "assign the workers to these hosts, round-robin (default: --host)",
     TOOL_TEXT (plan_t, workers_on)},
    {0, "brokers-on", "HOST,…",
     "assign the brokers to these hosts, round-robin (default: --host)",
     TOOL_TEXT (plan_t, brokers_on)},
    {0, "gateways-on", "HOST,…",
     "assign the gateways to these hosts, round-robin (default: --host, or the hosts "
     "of the brokers)",
     TOOL_TEXT (plan_t, gateways_on)},
    {0, "brokers", "N",
     "create 1, 3 or 5 brokers (default: 1, or one per --brokers-on host)",
     TOOL_NUMBER (plan_t, brokers, 0, BROKERS_MAX)},
    {0, "workers", "N",
     "create N workers (default: 3, or one per --workers-on host); with 0, the cluster "
     "holds only small files and remote links",
     TOOL_NUMBER (plan_t, workers, 0, WORKERS_MAX)},
    {0, "gateways", "N",
     "create N gateways for the web interface, S3 and metrics (default: 0)",
     TOOL_NUMBER (plan_t, gateways, 0, WORKERS_MAX)},
    {0, "replicas", "R",
     "keep R replicas of each chunk (default: 2, or 1 with a single worker)",
     TOOL_NUMBER (plan_t, replicas, 1, REPLICAS_MAX)},
    {0, "chunk-size", "SIZE",
     "split files into chunks of SIZE, from 64KiB to 64MiB (default: 4MiB)",
     TOOL_TEXT (plan_t, chunk_size)},
    {0, "security", "MODE",
     "authenticate and encrypt traffic with 'curve' (default), or disable both with "
     "'none' on an isolated test network",
     TOOL_TEXT (plan_t, security)},
    {0, "base-port", "P",
     "assign ports starting at P (default: 9000); with 0, the kernel assigns them",
     TOOL_NUMBER (plan_t, base_port, 0, UINT16_MAX)},
    {0, "inline-max", "SIZE",
     "store files up to SIZE inline on the brokers (default: 4KiB)",
     TOOL_TEXT (plan_t, inline_max)},
    {0, "history", "TIME",
     "retain overwritten and deleted versions for TIME (default: 24h)",
     TOOL_TEXT (plan_t, history)},
    {0, "encrypt", NULL,
     "encrypt all file content and metadata backups, and print the recovery key",
     TOOL_FLAG (plan_t, encrypt), TOOL_ALSO (plan_t, master_key)},
    {0, "master-key", NULL,
     "create the master key and the recovery key, but leave the root directory "
     "unencrypted",
     TOOL_FLAG (plan_t, master_key)},
    {TOOL_DEFAULTS (plan_t, .chunk_size = "4MiB", .security = "curve",
                    .inline_max = "4KiB", .history = "24h", .brokers = BROKERS_DEFAULT,
                    .workers = WORKERS_DEFAULT, .base_port = LAYOUT_BASE_PORT)},
};

static void complete_plan (plan_t *plan)
{
    if (plan->hosts && !plan->workers_on)
        plan->workers_on = plan->hosts;
    if (plan->hosts && !plan->brokers_on) {
        plan->brokers_on = plan->hosts;
        if (plan->brokers == BROKERS_DEFAULT)
            plan->brokers = layout_count_hosts (plan->hosts) < 3 ? 1 : 3;
    }
    if (plan->gateways_on && plan->gateways == 0)
        plan->gateways = layout_count_hosts (plan->gateways_on);
    if (!plan->gateways_on && !plan->host)
        plan->gateways_on = plan->brokers_on;
    if (!plan->host)
        plan->host = "127.0.0.1";
    unsigned n_hosts = plan->workers_on ? layout_count_hosts (plan->workers_on) : 0;
    if (plan->workers == WORKERS_DEFAULT)
        plan->workers = n_hosts ? n_hosts : 3;
    if (plan->brokers == BROKERS_DEFAULT)
        plan->brokers = plan->brokers_on ? layout_count_hosts (plan->brokers_on) : 1;
    if (plan->base_port == 0 && (n_hosts || plan->brokers_on))
        tool_usage ("--base-port 0 cannot be combined with --workers-on or "
                    "--brokers-on: other hosts need fixed ports to reach the brokers");
    if (plan->brokers > 0 && plan->brokers % 2 == 0)
        tool_usage ("--brokers: must be 1, 3 or 5, because an even number tolerates no "
                    "more failures than the odd number below it");
    if (plan->brokers < 1)
        tool_usage ("--brokers: a cluster needs at least one broker");
    if (plan->replicas > plan->workers)
        tool_usage ("--replicas: %u is more than the number of workers (%u): each "
                    "replica needs a separate worker",
                    plan->replicas, plan->workers);
    if (plan->replicas == 0)
        plan->replicas = plan->workers < 2 ? 1 : 2;
}

/* Tabs and line ends would be the file's own. */
static void check_name (const char *name)
{
    for (const char *c = name; *c; c++)
        if (iscntrl ((unsigned char)*c))
            tool_usage (
                "--name: must not contain tabs, newlines or other control characters");
}

static bool is_network_host (const char *host)
{
    return !cluster_is_loopback (host);
}

static bool is_other_machine (const char *host)
{
    return !node_is_local (host);
}

/* A cluster on this machine alone needs no deployment, and installs no services unless
 * it has --hosts or is in their directory. */
static const char *service_directory (const plan_t *plan, const layout_t *layout,
                                      const char *dir)
{
    if (plan->service_dir)
        return strcmp (plan->service_dir, "none") == 0 ? NULL : plan->service_dir;
    if (strcmp (dir, HOST_SERVICE_DIR) == 0)
        return dir;
    if (plan->base_port == 0 ||
        !layout_any_host (layout, plan->hosts ? is_network_host : is_other_machine))
        return NULL;
    return seed_service_directory (dir, layout_any_host (layout, node_is_local));
}

/* Returns owned text of cluster.cfg. */
static char *compose (const plan_t *plan, const char *dir)
{
    const layout_t layout = {
        .brokers = {plan->brokers_on ? plan->brokers_on : plan->host, plan->brokers},
        .workers = {plan->workers_on ? plan->workers_on : plan->host, plan->workers},
        .gateways = {plan->gateways_on ? plan->gateways_on : plan->host,
                     plan->gateways},
        .base_port = plan->base_port,
        .one_location = !plan->workers_on,
        /* Without keys there are only administrators. */
        .gateway_user = strcmp (plan->security, "curve") ? "admin" : "gateway",
        .worker_data = plan->disks};
    const char *service_dir = service_directory (plan, &layout, dir);
    char *text = NULL, id[33];
    uint8_t raw[16];
    size_t len;
    check_name (plan->name);
    FILE *file = open_memstream (&text, &len);
    assert (file);
    rng_secret (raw, sizeof raw);
    digest_hex (raw, sizeof raw, id);
    fprintf (file, "#   Configuration of a dfs cluster. Every host uses this file. See "
                   "cluster.cfg(5).\n\ncluster\n    name = ");
    zpl_print (file, plan->name);
    fprintf (file, "\n    id = %s\n    security = %s\n    keys = keys\n", id,
             plan->security);
    if (service_dir) {
        fputs ("    service-directory = ", file);
        zpl_print (file, service_dir);
        fputc ('\n', file);
    }
    fprintf (file,
             "\npolicy\n    replicas = %u\n    chunk-size = %s\n    history = %s\n"
             "    inline-max = %s\n",
             plan->replicas, plan->chunk_size, plan->history, plan->inline_max);
    if (plan->hosts)
        fprintf (file, "    daily-snapshots = %d\n", DAILY_SNAPSHOTS);
    fprintf (file, "\nheartbeat\n    interval = 500ms\n    timeout = 2500ms\n\n");
    layout_print (&layout, file);
    fclose (file);
    return text;
}

/* The text of FILE under a new id. Returns owned. */
static char *adopt (const char *path, dfs_error_t *err)
{
    char *old = zpl_text (path, err), *text = NULL, id[33];
    size_t len;
    uint8_t raw[16];
    if (!old)
        return NULL;
    rng_secret (raw, sizeof raw);
    digest_hex (raw, sizeof raw, id);
    FILE *file = open_memstream (&text, &len);
    assert (file);
    for (const char *p = old; *p;) {
        size_t n = strcspn (p, "\n"), indent = strspn (p, " ");
        const char *key = p + indent;
        bool is_id = indent == 4 && strncmp (key, "id", 2) == 0 &&
                     strchr (" =", key[2]) && key[2];
        if (is_id)
            fprintf (file, "    id = %s", id);
        else
            fwrite (p, 1, n, file);
        p += n;
        if (*p)
            fputc (*p++, file);
    }
    fclose (file);
    free (old);
    return text;
}

static int make_directory (const char *path, mode_t mode, dfs_error_t *err)
{
    if (mkdir (path, mode) < 0 && errno != EEXIST)
        return fail_errno (err, "cannot create directory %s", path);
    return 0;
}

/* mkdir -p. */
static int make_path (const char *dir, dfs_error_t *err)
{
    char *path = strdup (dir);
    assert (path);
    int rc = 0;
    for (char *p = path + 1; rc == 0 && *p; p++)
        if (*p == '/') {
            *p = 0;
            rc = make_directory (path, 0755, err);
            *p = '/';
        }
    if (rc == 0)
        rc = make_directory (path, 0755, err);
    free (path);
    return rc;
}

/* Gateways come as users of their own, who only speak for others. */
static int make_gateway_keys (const cluster_t *cluster, dfs_error_t *err)
{
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < cluster->n_gateways; i++) {
        const char *user = cluster->gateways[i].gateway.user;
        bool there = strcmp (user, "admin") == 0;
        for (size_t k = 0; k < i; k++)
            there = there || strcmp (cluster->gateways[k].gateway.user, user) == 0;
        if (!there)
            rc = seed_keys (cluster, "user", user, err);
    }
    return rc;
}

static int make_keys (const cluster_t *cluster, dfs_error_t *err)
{
    uint8_t hmac[32];
    int rc = make_directory (cluster->keys_dir, 0700, err);
    for (size_t i = 0; rc == 0 && i < cluster->n_brokers; i++)
        rc = seed_keys (cluster, "broker", cluster->brokers[i].name, err);
    for (size_t i = 0; rc == 0 && i < cluster->n_workers; i++)
        rc = seed_keys (cluster, "worker", cluster->workers[i].name, err);
    if (rc == 0)
        rc = seed_keys (cluster, "user", "admin", err);
    if (rc == 0)
        rc = make_gateway_keys (cluster, err);
    if (rc == 0) {
        rng_secret (hmac, sizeof hmac);
        rc = keys_hmac_save (cluster->keys_dir, hmac, err);
        explicit_bzero (hmac, sizeof hmac);
    }
    return rc;
}

static int make_all (const cluster_t *cluster, const char *text, dfs_error_t *err)
{
    int rc = make_keys (cluster, err);
    /* Other hosts mark theirs when they are deployed to. */
    for (size_t i = 0; rc == 0 && i < cluster->n_brokers; i++)
        if (node_runs_here (cluster, cluster->brokers[i].host)) {
            rc = seed_marks (cluster, "broker", &cluster->brokers[i], false, err);
            if (rc == 0)
                rc = mark_set_new_cluster (cluster->brokers[i].data[0], err);
        }
    for (size_t i = 0; rc == 0 && i < cluster->n_workers; i++)
        if (node_runs_here (cluster, cluster->workers[i].host))
            rc = seed_marks (cluster, "worker", &cluster->workers[i], false, err);
    if (rc == 0)
        rc = make_directory (cluster->run_dir, 0755, err);
    if (rc == 0)
        rc = make_directory (cluster->log_dir, 0755, err);
    /* Last: a cluster.cfg means that everything is there. */
    if (rc == 0)
        rc = seed_commit (cluster->path, text, false, err);
    return rc;
}

int init_from_text (const char *dir, const char *text, dfs_error_t *err)
{
    char *path = node_path (dir, "cluster", ".cfg");
    cluster_t *cluster =
        make_path (dir, err) < 0 ? NULL : seed_try (path, text, NULL, err);
    int rc = cluster ? seed_check_unused (cluster, err) : err->code;
    if (rc == 0)
        rc = make_all (cluster, text, err);
    cluster_destroy (&cluster);
    free (path);
    return rc;
}

static void say_made (const cluster_t *cluster, const char *dir)
{
    char *quoted = tool_quoted (dir);
    const cluster_node_t *node;
    bool network = false;
    for (size_t i = 0; (node = cluster_member (cluster, i, NULL)); i++)
        network |= is_network_host (node->host);
    tool_say ("created cluster '%s' with %zu broker%s and %zu worker%s: %s\n",
              cluster->name, cluster->n_brokers, cluster->n_brokers == 1 ? "" : "s",
              cluster->n_workers, cluster->n_workers == 1 ? "" : "s", cluster->path);
    if (cluster->daily_snapshots)
        tool_say ("the cluster will keep %u daily snapshots, so deleted data frees its "
                  "space only after %u days\n"
                  "    to change this after the start: dfs-client admin policy set "
                  "default --keep daily=N (or --keep none)\n",
                  cluster->daily_snapshots, cluster->daily_snapshots);
    if (cluster->service_dir)
        tool_say ("hosts with systemd will run their nodes from %s\n",
                  cluster->service_dir);
    if (network && cluster->brokers[0].port)
        layout_say_firewall (cluster);
    tool_say ("start the cluster with: dfs-cluster %s %s%s\n",
              network || cluster->service_dir ? "apply" : "start",
              *dir == '-' ? "-- " : "", quoted);
    free (quoted);
}

int verb_init (tool_call_t *call)
{
    plan_t plan = *TOOL_ARGS (call, plan_t);
    dfs_error_t err = {0};
    char dir[PATH_MAX];
    complete_plan (&plan);
    const char *given = call->operands[0];
    const bool existed = access (given, F_OK) == 0;
    if (make_path (given, &err) < 0)
        return tool_fail (given, &err);
    if (!realpath (given, dir))
        return tool_fail (given, (fail_errno (&err, "%s", given), &err));
    struct stat st;
    if (stat (dir, &st) == 0 && !S_ISDIR (st.st_mode))
        return tool_fail (given, (fail (&err, DFS_ENOTDIR, "not a directory"), &err));
    if (!plan.name)
        plan.name = dir[1] ? strrchr (dir, '/') + 1 : "dfs";
    char *path = node_path (dir, "cluster", ".cfg");
    int status = 0;
    if (access (path, F_OK) == 0) {
        cluster_t *old = cluster_load (path, &err);
        if (old && cluster_check_created (old, &err) < 0)
            tool_fail (NULL, &err);
        else
            tool_error (path, "already exists: this directory already holds a cluster");
        cluster_destroy (&old);
        free (path);
        return dfs_error_status (DFS_EEXIST);
    }
    char *text = plan.from ? adopt (plan.from, &err) : compose (&plan, dir);
    cluster_t *cluster = text ? seed_try (path, text, plan.from, &err) : NULL;
    if (cluster)
        text = seed_note_encryption (text, plan.master_key);
    if (!cluster)
        status = tool_fail (
            plan.from && strstr (err.text, plan.from) ? NULL : plan.from, &err);
    else if (plan.dry_run)
        fputs (text, stdout);
    else if (seed_check_unused (cluster, &err) < 0 ||
             seed_encryption_keys (cluster, plan.master_key, plan.encrypt, &err) < 0 ||
             make_all (cluster, text, &err) < 0)
        status = tool_fail (given, &err);
    else
        say_made (cluster, given);
    if (plan.dry_run && !existed)
        rmdir (dir);
    cluster_destroy (&cluster);
    free (text);
    free (path);
    return status;
}
