/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <getopt.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cluster/node.h"
#include "client/cluster/seed.h"
#include "client/cluster/verbs.h"
#include "client/tool/tool.h"
#include "common/config/zpl.h"
#include "common/hash/digest.h"
#include "common/io.h"
#include "common/rng.h"
#include "msgs/auth/grant.h"
#include "msgs/auth/keys.h"

#define BROKERS_MAX     5
#define BROKERS_DEFAULT (BROKERS_MAX + 1)
#define WORKERS_MAX     1000
#define WORKERS_DEFAULT (WORKERS_MAX + 1)
#define BROKER_PORTS    5
#define GATEWAY_PORTS   2
#define GATEWAY_FIRST   80 /* above the base, where workers leave room */

enum {
    KEY_NAME = 256,
    KEY_HOST,
    KEY_BROKERS,
    KEY_WORKERS,
    KEY_REPLICAS,
    KEY_CHUNK_SIZE,
    KEY_SECURITY,
    KEY_BASE_PORT,
    KEY_INLINE_MAX,
    KEY_HISTORY,
    KEY_WORKERS_ON,
    KEY_BROKERS_ON,
    KEY_GATEWAYS,
    KEY_FROM,
    KEY_ENCRYPT,
    KEY_MASTER_KEY
};

const tool_option_t init_options[] = {
    {KEY_NAME, "name", "NAME",
     "name the cluster NAME (default: the last component of DIR)"},
    {KEY_FROM, "from", "FILE",
     "copy the configuration from FILE with a new cluster ID, ignoring the other "
     "options except for those of encryption"},
    {KEY_HOST, "host", "HOST", "run all nodes on HOST (default: 127.0.0.1)"},
    {KEY_WORKERS_ON, "workers-on", "HOST,…",
     "assign the workers to these hosts, round-robin (default: --host)"},
    {KEY_BROKERS_ON, "brokers-on", "HOST,…",
     "assign the brokers to these hosts, round-robin (default: --host)"},
    {KEY_BROKERS, "brokers", "N",
     "create 1, 3 or 5 brokers (default: 1, or one per --brokers-on host)"},
    {KEY_WORKERS, "workers", "N",
     "create N workers (default: 3, or one per --workers-on host); with 0, the cluster "
     "holds only small files and remote links"},
    {KEY_GATEWAYS, "gateways", "N",
     "create N gateways for the web interface, S3 and metrics (default: 0)"},
    {KEY_REPLICAS, "replicas", "R",
     "keep R replicas of each chunk (default: 2, or 1 with a single worker)"},
    {KEY_CHUNK_SIZE, "chunk-size", "SIZE",
     "split files into chunks of SIZE, from 64KiB to 64MiB (default: 4MiB)"},
    {KEY_SECURITY, "security", "MODE",
     "authenticate and encrypt traffic with 'curve' (default), or disable both with "
     "'none' on an isolated test network"},
    {KEY_BASE_PORT, "base-port", "P",
     "assign ports starting at P (default: 9000); with 0, the kernel assigns them"},
    {KEY_INLINE_MAX, "inline-max", "SIZE",
     "store files up to SIZE inline on the brokers (default: 4KiB)"},
    {KEY_HISTORY, "history", "TIME",
     "retain overwritten and deleted versions for TIME (default: 24h)"},
    {KEY_ENCRYPT, "encrypt", NULL,
     "encrypt all file content and metadata backups, and print the recovery key"},
    {KEY_MASTER_KEY, "master-key", NULL,
     "create the master key and the recovery key, but leave the root directory "
     "unencrypted"},
    {0, NULL, NULL, NULL},
};

typedef struct plan {
    const char *from, *name, *host, *workers_on, *brokers_on, *chunk_size, *security,
        *inline_max, *history;
    unsigned brokers, workers, gateways, replicas, base_port;
    bool master_key, encrypt;
} plan_t;

/* The hosts between the commas of TEXT. */
static unsigned count_hosts (const char *text)
{
    unsigned n = text ? 1 : 0;
    for (const char *p = text; p && *p; p++)
        n += *p == ',';
    return n;
}

/* Host I of TEXT. Returns owned. */
static char *pick_host (const char *text, unsigned i)
{
    for (; i; i--)
        text += strcspn (text, ",") + 1;
    char *host = strndup (text, strcspn (text, ","));
    assert (host);
    return host;
}

static void read_options (plan_t *plan, int argc, char **argv)
{
    const char *value;
    int key;
    while ((key = tool_next (argc, argv, &value)) != -1)
        switch (key) {
        case KEY_NAME:
            plan->name = value;
            break;
        case KEY_HOST:
            plan->host = value;
            break;
        case KEY_BROKERS:
            plan->brokers = (unsigned)tool_number ("--brokers", value, BROKERS_MAX);
            break;
        case KEY_WORKERS:
            plan->workers = (unsigned)tool_number ("--workers", value, WORKERS_MAX);
            break;
        case KEY_GATEWAYS:
            plan->gateways = (unsigned)tool_number ("--gateways", value, WORKERS_MAX);
            break;
        case KEY_REPLICAS:
            plan->replicas = (unsigned)tool_number ("--replicas", value, REPLICAS_MAX);
            if (!plan->replicas)
                tool_usage ("--replicas: must be at least 1");
            break;
        case KEY_CHUNK_SIZE:
            plan->chunk_size = value;
            break;
        case KEY_SECURITY:
            plan->security = value;
            break;
        case KEY_BASE_PORT:
            plan->base_port = (unsigned)tool_number ("--base-port", value, 65535);
            break;
        case KEY_INLINE_MAX:
            plan->inline_max = value;
            break;
        case KEY_FROM:
            plan->from = value;
            break;
        case KEY_WORKERS_ON:
            plan->workers_on = value;
            break;
        case KEY_BROKERS_ON:
            plan->brokers_on = value;
            break;
        case KEY_HISTORY:
            plan->history = value;
            break;
        case KEY_ENCRYPT:
        case KEY_MASTER_KEY:
            plan->master_key = true;
            plan->encrypt |= key == KEY_ENCRYPT;
            break;
        default:
            break;
        }
    tool_operands (argc, 1, 1);
    unsigned n_hosts = count_hosts (plan->workers_on);
    if (plan->workers == WORKERS_DEFAULT)
        plan->workers = n_hosts ? n_hosts : 3;
    if (plan->brokers == BROKERS_DEFAULT)
        plan->brokers = plan->brokers_on ? count_hosts (plan->brokers_on) : 1;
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

/* Returns owned text of cluster.cfg. */
static char *compose (const plan_t *plan)
{
    char *text = NULL, id[33], node[16], data[32];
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
    fprintf (file, "\n    id = %s\n    security = %s\n    keys = keys\n\n", id,
             plan->security);
    fprintf (file,
             "policy\n    replicas = %u\n    chunk-size = %s\n    history = %s\n"
             "    inline-max = %s\n\n",
             plan->replicas, plan->chunk_size, plan->history, plan->inline_max);
    fprintf (file,
             "heartbeat\n    interval = 500ms\n    timeout = 2500ms\n\nbrokers\n");
    unsigned port = plan->base_port;
    for (unsigned i = 1; i <= plan->brokers; i++) {
        snprintf (node, sizeof node, "b%u", i);
        snprintf (data, sizeof data, "data/%s", node);
        char *host =
            plan->brokers_on
                ? pick_host (plan->brokers_on, (i - 1) % count_hosts (plan->brokers_on))
                : NULL;
        seed_node_text (file, node, host ? host : plan->host, port, data, NULL);
        free (host);
        port += port ? BROKER_PORTS : 0;
    }
    /* Workers begin at the next round number: 9010, or 9020 above three brokers. */
    if (port)
        port = plan->base_port + (port - plan->base_port + 9) / 10 * 10;
    fprintf (file, "\nworkers\n");
    for (unsigned i = 1; i <= plan->workers; i++) {
        unsigned n_hosts = count_hosts (plan->workers_on);
        char *host = n_hosts ? pick_host (plan->workers_on, (i - 1) % n_hosts) : NULL;
        snprintf (node, sizeof node, "w%u", i);
        snprintf (data, sizeof data, "data/%s", node);
        /* Copies go to different hosts first. */
        char *location = node_path (host ? host : "local", node, "");
        if (port > 65535) {
            fclose (file);
            free (text);
            free (location);
            free (host);
            tool_usage ("--base-port: %u is too high: the ports of the nodes would "
                        "exceed 65535",
                        plan->base_port);
        }
        seed_node_text (file, node, host ? host : plan->host, port, data, location);
        free (location);
        free (host);
        port += port ? 1 : 0;
    }
    /* Without keys there are only administrators. */
    const char *user = strcmp (plan->security, "curve") ? "admin" : "gateway";
    if (plan->gateways)
        fprintf (file, "\ngateways\n");
    if (port)
        port = port > plan->base_port + GATEWAY_FIRST ? (port + 9) / 10 * 10
                                                      : plan->base_port + GATEWAY_FIRST;
    for (unsigned i = 1; i <= plan->gateways; i++, port += port ? GATEWAY_PORTS : 0)
        fprintf (file,
                 "    g%u\n        host = %s\n        port = %u\n        user = %s\n",
                 i, plan->host, port, user);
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
        if (node_is_local (cluster->brokers[i].host))
            rc = seed_marks (cluster, "broker", &cluster->brokers[i], false, err);
    for (size_t i = 0; rc == 0 && i < cluster->n_workers; i++)
        if (node_is_local (cluster->workers[i].host))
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

static void say_made (const cluster_t *cluster, const char *dir)
{
    char *quoted = tool_quoted (dir), *deploy = NULL;
    const char *end = *dir == '-' ? "-- " : "";
    bool elsewhere = false;
    for (size_t i = 0; i < cluster->n_brokers + cluster->n_workers; i++)
        elsewhere =
            elsewhere ||
            !node_is_local (i < cluster->n_brokers
                                ? cluster->brokers[i].host
                                : cluster->workers[i - cluster->n_brokers].host);
    if (elsewhere && asprintf (&deploy,
                               "copy the configuration and keys to the hosts with: "
                               "dfs-cluster deploy %s%s\n",
                               end, quoted) < 0)
        abort ();
    tool_say ("created cluster '%s' with %zu broker%s and %zu worker%s: %s\n%sstart "
              "the cluster with: dfs-cluster start %s%s\n",
              cluster->name, cluster->n_brokers, cluster->n_brokers == 1 ? "" : "s",
              cluster->n_workers, cluster->n_workers == 1 ? "" : "s", cluster->path,
              deploy ? deploy : "", end, quoted);
    free (deploy);
    free (quoted);
}

int verb_init (int argc, char **argv)
{
    plan_t plan = {.host = "127.0.0.1",
                   .chunk_size = "4MiB",
                   .security = "curve",
                   .inline_max = "4KiB",
                   .history = "24h",
                   .brokers = BROKERS_DEFAULT,
                   .workers = WORKERS_DEFAULT,
                   .base_port = 9000};
    dfs_error_t err = {0};
    char dir[PATH_MAX];
    read_options (&plan, argc, argv);
    const char *given = argv[optind];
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
        tool_error (path, "already exists: this directory already holds a cluster");
        free (path);
        return dfs_error_status (DFS_EEXIST);
    }
    char *text = plan.from ? adopt (plan.from, &err) : compose (&plan);
    cluster_t *cluster = text ? seed_try (path, text, plan.from, &err) : NULL;
    if (cluster)
        text = seed_note_encryption (text, plan.master_key);
    if (!cluster)
        status = tool_fail (
            plan.from && strstr (err.text, plan.from) ? NULL : plan.from, &err);
    else if (seed_check_unused (cluster, &err) < 0 ||
             seed_encryption_keys (cluster, plan.master_key, plan.encrypt, &err) < 0 ||
             make_all (cluster, text, &err) < 0)
        status = tool_fail (given, &err);
    else
        say_made (cluster, given);
    cluster_destroy (&cluster);
    free (text);
    free (path);
    return status;
}
