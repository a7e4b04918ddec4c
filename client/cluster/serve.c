/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "serve", which creates an ordinary cluster on one machine and runs it in
 * the foreground. It runs on the main thread, and may be process 1 of a container. */
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cluster/lifecycle.h"
#include "client/cluster/service/host_mode.h"
#include "client/cluster/service/layout.h"
#include "client/cluster/verbs.h"
#include "client/lib/dfs_people.h"
#include "client/tool/token_input.h"
#include "common/hash/digest.h"
#include "common/io.h"
#include "common/memory.h"
#include "common/rng.h"
#include "msgs/auth/access_secret.h"
#include "msgs/auth/names.h"
#include "msgs/config/public_url.h"

#define ID_VARIABLE     "DFS_ACCESS_KEY_ID"
#define SECRET_VARIABLE "DFS_SECRET_ACCESS_KEY"
#define KEY_NAME        "serve"
#define HOST            "127.0.0.1"

enum {
    DEFAULT_PORT = LAYOUT_BASE_PORT + LAYOUT_GATEWAY_OFFSET,
    NODES_OFFSET = 100, /* from the S3 port to the base port of the other nodes */
};

typedef struct server {
    const char *dir;
    char *id, *secret;
    unsigned port;
    bool has_port, plain;
} server_t;

/* --- the configuration --- */

static bool has_file (const server_t *self, const char *name)
{
    char *path = node_path (self->dir, name, "");
    const bool found = access (path, F_OK) == 0;

    free (path);
    return found;
}

static int create (const server_t *self, dfs_error_t *err)
{
    const layout_t layout = {.brokers = {HOST, 1},
                             .workers = {HOST, 1},
                             .base_port = self->port ? self->port + NODES_OFFSET : 0,
                             .one_location = true};
    uint8_t raw[16];
    char id[2 * sizeof raw + 1], *text = NULL;
    size_t len;

    if (has_file (self, ".minio.sys"))
        return fail (err, DFS_EINVAL,
                     "dfs cannot read a data directory of MinIO: serve a new "
                     "directory, and copy the buckets through S3");
    FILE *file = open_memstream (&text, &len);
    if (!file)
        abort ();
    rng_secret (raw, sizeof raw);
    digest_hex (raw, sizeof raw, id);
    fprintf (file,
             "#   Configuration of a dfs cluster. See cluster.cfg(5).\n\n"
             "cluster\n    name = dfs\n    id = %s\n\npolicy\n    replicas = 1\n\n",
             id);
    layout_print (&layout, file);
    fprintf (file,
             "\ngateways\n    g1\n        host = " HOST "\n        port = %u\n"
             "        user = gateway\n        s3-public = yes\n"
             "        s3-public-acls = no\n        s3-cors-origins = *\n%s",
             self->port, self->plain ? "        plain = yes\n" : "");
    fclose (file);
    const int rc = init_from_text (self->dir, text, err);
    free (text);
    return rc;
}

static int check_cluster (const server_t *self, const nodes_t *nodes, dfs_error_t *err)
{
    const cluster_node_t *node = nodes->cluster->gateways;

    for (size_t i = 0; i < nodes->n; i++)
        if (!nodes->all[i].local || host_mode_is_service (nodes->cluster))
            return fail (err, DFS_EINVAL,
                         "the cluster runs on several hosts or under systemd: use "
                         "'dfs-cluster start'");
    if (nodes->cluster->n_gateways == 0)
        return fail (
            err, DFS_EINVAL,
            "the cluster has no gateway: add one with 'dfs-cluster gateway add'");
    if (self->has_port && self->port != node->port)
        return fail (
            err, DFS_EINVAL,
            "--port differs from the gateway's port %u: change it in cluster.cfg",
            node->port);
    if (self->plain && !node->gateway.plain && !node->gateway.certificate)
        return fail (err, DFS_EINVAL,
                     "the cluster was created without --plain: add 'plain = yes' to "
                     "the gateway in cluster.cfg");
    return 0;
}

/* --- the access key --- */

/* The nodes do not inherit the variable. */
static char *take_variable (const char *name)
{
    char *value = token_input_trim (memory_strdup (getenv (name)));

    unsetenv (name);
    return value;
}

static int check_id_unused (const dfs_user_t *user, void *id)
{
    return user->access && strcmp (user->access, id) == 0 &&
           strcmp (names_short (user->name), KEY_NAME) != 0;
}

static int update_key (const server_t *self, dfs_t *dfs, dfs_error_t *err)
{
    const dfs_program_options_t options = {.most = DFS_RIGHT_MANAGE};
    dfs_credential_t current;
    dfs_access_t access = {0};
    int rc = dfs_users (dfs, check_id_unused, self->id, err);

    if (rc != 0)
        return rc < 0 ? rc
                      : fail (err, DFS_EEXIST,
                              "another access key has the ID in " ID_VARIABLE);
    rc = dfs_access_lookup (dfs, self->id, &access, &current, err);
    const bool same = rc == 0 && strcmp (current.secret, self->secret) == 0;
    explicit_bzero (&current, sizeof current);
    free (access.dir);
    if (same || (rc < 0 && rc != DFS_ENOENT))
        return rc;
    rc = dfs_program_remove (dfs, KEY_NAME, err);
    return rc < 0 && rc != DFS_ENOENT ? rc
                                      : dfs_access_import (dfs, KEY_NAME, &options,
                                                           self->id, self->secret, err);
}

static dfs_t *open_as_admin (const cluster_t *cluster, dfs_error_t *err)
{
    const dfs_options_t options = {
        .config = cluster->path, .user = "admin", .timeout_ms = LIFECYCLE_START_MS};

    return dfs_open (&options, err);
}

static int set_key (const server_t *self, const cluster_t *cluster)
{
    dfs_error_t err = {0};
    dfs_t *dfs = open_as_admin (cluster, &err);
    const int rc = dfs ? update_key (self, dfs, &err) : err.code;

    dfs_close (&dfs);
    return rc < 0 ? tool_fail (self->dir, &err) : 0;
}

/* --- the nodes --- */

static int start_nodes (nodes_t *nodes, bool gateways)
{
    for (size_t i = 0; i < nodes->n; i++)
        nodes->all[i].chosen =
            (strcmp (nodes->all[i].role, "gateway") == 0) == gateways;
    return lifecycle_start (nodes, LIFECYCLE_START_MS);
}

static int stop_nodes (nodes_t *nodes)
{
    for (size_t i = 0; i < nodes->n; i++)
        nodes->all[i].chosen = true;
    return lifecycle_stop (nodes, LIFECYCLE_STOP_MS);
}

/* Returns the exit status after a signal, or after the end of a node. */
static int supervise (nodes_t *nodes, const sigset_t *signals)
{
    int status = 0, number;

    while (status == 0 && sigwait (signals, &number) == 0 && number == SIGCHLD)
        for (size_t i = 0; i < nodes->n; i++)
            tool_worst (&status,
                        lifecycle_check_child (nodes->cluster, &nodes->all[i]));
    return status;
}

static void say_endpoints (const nodes_t *nodes)
{
    const cluster_t *cluster = nodes->cluster;
    dfs_error_t err = {0};
    dfs_login_t login;
    dfs_t *dfs = open_as_admin (cluster, &err);
    char *web = dfs ? public_url (cluster, cluster->gateways, GATEWAY_WEB, &err) : NULL;

    if (web && dfs_login (dfs, cluster->gateways->name, &login, &err) == 0)
        tool_say (
            "web interface: %s/#login=%s\nthis link works once, within 5 minutes; "
            "for another, run: dfs-client login --config %s\n",
            web, login.token, cluster->path);
    else
        tool_error (NULL, "warning: cannot create a login link: %s", err.text);
    explicit_bzero (&login, sizeof login);
    free (web);
    dfs_close (&dfs);
    for (size_t i = 0; i < cluster->n_gateways; i++) {
        char *url = public_url (cluster, &cluster->gateways[i], GATEWAY_S3, NULL);
        tool_say ("S3 endpoint: %s\n", url ? url : "unknown");
        free (url);
    }
    fflush (stdout);
}

/* Nodes that outlived a killed server are restarted, so that they are children again.
 * The gateway starts last, so it never accepts a replaced key. */
static int run (const server_t *self, nodes_t *nodes, const sigset_t *signals)
{
    const bool quiet = tool_common.quiet;

    tool_common.quiet = true;
    int status = stop_nodes (nodes);
    if (status == 0)
        status = start_nodes (nodes, false);
    if (status == 0)
        status = set_key (self, nodes->cluster);
    tool_common.quiet = quiet;
    if (status == 0)
        status = start_nodes (nodes, true);
    if (status == 0) {
        say_endpoints (nodes);
        status = supervise (nodes, signals);
    }
    tool_worst (&status, stop_nodes (nodes));
    return status;
}

static int serve (const server_t *self)
{
    dfs_error_t err = {0};
    sigset_t signals;

    /* A signal waits until the start is complete. */
    sigemptyset (&signals);
    sigaddset (&signals, SIGTERM);
    sigaddset (&signals, SIGINT);
    sigaddset (&signals, SIGCHLD);
    sigprocmask (SIG_BLOCK, &signals, NULL);
    if (access_secret_check (self->id, self->secret, strlen (self->secret), &err) < 0)
        return tool_fail (ID_VARIABLE " and " SECRET_VARIABLE, &err);
    if (!has_file (self, "cluster.cfg") && create (self, &err) < 0)
        return tool_fail (self->dir, &err);

    nodes_t *nodes = nodes_new (self->dir, NULL, 0, false);
    char *path = node_path (self->dir, "serve", ".lock");
    const int lock = check_cluster (self, nodes, &err) < 0 ? -1 : io_lock (path, &err);
    const int status =
        lock < 0 ? tool_fail (self->dir, &err) : run (self, nodes, &signals);
    if (lock >= 0)
        io_close (lock);
    free (path);
    nodes_destroy (&nodes);
    return status;
}

const tool_option_t serve_options[] = {
    {0, "plain", NULL, "serve unencrypted HTTP to other machines",
     TOOL_FLAG (server_t, plain)},
    {0, "port", "P",
     "serve S3 on port P and the web interface on P+1 (default: 9080); the other nodes "
     "use P+100 to P+110",
     TOOL_NUMBER (server_t, port, 0, UINT16_MAX - 2 * NODES_OFFSET),
     TOOL_ALSO (server_t, has_port)},
    {TOOL_DEFAULTS (server_t, .port = DEFAULT_PORT)},
};

int verb_serve (tool_call_t *call)
{
    server_t self = *TOOL_ARGS (call, server_t);

    if (!getenv (ID_VARIABLE) || !getenv (SECRET_VARIABLE))
        tool_usage ("set the environment variables " ID_VARIABLE " and " SECRET_VARIABLE
                    " to the credentials that S3 clients will use");
    self.dir = call->operands[0];
    self.id = take_variable (ID_VARIABLE);
    self.secret = take_variable (SECRET_VARIABLE);
    const int status = serve (&self);
    token_input_free (self.secret);
    free (self.id);
    return status;
}
