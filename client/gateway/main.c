/* SPDX-License-Identifier: MPL-2.0 */
/* The main program of dfs-gateway. It reads the options and the configuration, and
 * starts the cluster access, the S3 server and the web server in this order. The main
 * thread then waits for signals, and reloads the TLS certificate and the webhooks on
 * request. */
#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/gateway/address.h"
#include "client/gateway/gateway.h"
#include "client/gateway/http/ports.h"
#include "client/gateway/http/server.h"
#include "client/gateway/http/tls.h"
#include "client/gateway/s3/events/events.h"
#include "client/gateway/s3/router.h"
#include "client/gateway/web/resumable.h"
#include "client/gateway/web/router.h"
#include "client/tool/reporter.h"
#include "client/tool/tool.h"
#include "common/daemon/daemon.h"
#include "common/daemon/daemon_options.h"
#include "common/daemon/recheck.h"
#include "common/io.h"
#include "common/log.h"
#include "common/memory.h"
#include "config.h"
#include "msgs/auth/token.h"
#include "msgs/auth/node_files.h"
#include "msgs/config/cluster_settings.h"

const char *argp_program_version = "dfs-gateway " PACKAGE_VERSION;

/* The systemd units run these steps before their main processes. */
enum { STEP_PORTS = 256, STEP_KEEPALIVED };
enum { CONDITION_UNMET = 1, CONDITION_FAILED = 255 }; /* for ExecCondition= */

static const struct argp_option steps[] = {
    {"store-ports", STEP_PORTS, NULL, OPTION_HIDDEN, NULL, 0},
    {"keepalived", STEP_KEEPALIVED, NULL, OPTION_HIDDEN, NULL, 0},
    {0},
};

static error_t parse_step (int key, char *arg, struct argp_state *state)
{
    (void)arg;
    if (key != STEP_PORTS && key != STEP_KEEPALIVED)
        return ARGP_ERR_UNKNOWN;
    *(int *)state->input = key;
    return 0;
}

static const struct argp argp = {
    .options = steps,
    .parser = parse_step,
    .doc = "Serve the web interface, the S3 API and Prometheus metrics of a dfs "
           "cluster.\vThe gateway takes its settings from the 'gateways' section of "
           "cluster.cfg. It serves the S3 API on the configured port, and the web "
           "interface and /metrics on the next port. See dfs-gateway(8).",
};

typedef struct daemon {
    gateway_t gateway;
    server_t *web, *s3;
    name_cache_t *names;
    cluster_t *reloaded; /* has the current webhooks, unless it is NULL */
    bool stuck;          /* a thread could not be stopped */
} daemon_t;

static void count_web (void *arg, const char *operation, unsigned status, uint64_t ns,
                       uint64_t latency_ns)
{
    request_stats_add (((gateway_t *)arg)->stats, "web", operation, status, ns);
    if (status < 400 && web_is_file_operation (operation))
        status_cache_add_latency (((gateway_t *)arg)->status_cache, latency_ns);
}

static void count_s3 (void *arg, const char *operation, unsigned status, uint64_t ns,
                      uint64_t latency_ns)
{
    request_stats_add (((gateway_t *)arg)->stats, "s3", operation, status, ns);
    if (status < 400)
        status_cache_add_latency (((gateway_t *)arg)->status_cache, latency_ns);
}

static int start_cluster (void *ctx, dfs_error_t *err)
{
    gateway_t *g = &((daemon_t *)ctx)->gateway;
    int rc = token_key (g->cluster, g->node->gateway.user, g->key, err);
    if (rc < 0)
        return rc;
    /* The status cache uses code from client/tool, which finds the cluster through
     * these globals. */
    tool_common.config = g->cluster->path;
    tool_common.user = g->node->gateway.user;
    g->backend = backend_new (g->cluster->path, g->node->gateway.user, NULL);
    g->backend_pool = backend_pool_new (g->cluster->path, g->node->gateway.user);
    g->status_cache = status_cache_new (g->cluster->name);
    ((daemon_t *)ctx)->names = name_cache_new (g->cluster->path, g->node->gateway.user);
    g->stats = request_stats_new ();
    g->keyring = keyring_new (g->backend, g->key);
    return 0;
}

static void stop_cluster (void *ctx)
{
    daemon_t *self = ctx;
    /* a handler may still use the objects, and the process will exit */
    if (self->stuck)
        return;
    name_cache_destroy (&self->names);
    self->stuck = !status_cache_destroy (&self->gateway.status_cache);
    keyring_destroy (&self->gateway.keyring);
    backend_pool_destroy (&self->gateway.backend_pool);
    backend_destroy (&self->gateway.backend);
    request_stats_destroy (&self->gateway.stats);
}

static server_options_t options_for (daemon_t *self, const char *interface,
                                     unsigned offset)
{
    gateway_t *g = &self->gateway;
    const cluster_node_t *node = g->node;
    return (server_options_t){
        .bind = node->bind,
        .port = node->port ? (uint16_t)(node->port + offset) : 0,
        .tls = node->gateway.certificate != NULL,
        .log_offset = &status_cache_offset,
        .arg = g,
        .log = {node->gateway.access_log ? interface : NULL,
                node->gateway.trusted_proxies, self->names},
    };
}

static int start_uploads (void *ctx, dfs_error_t *err)
{
    (void)ctx;
    return resumable_start (err);
}

static void stop_uploads (void *ctx)
{
    if (!((daemon_t *)ctx)->stuck)
        resumable_stop ();
}

static int start_web (void *ctx, dfs_error_t *err)
{
    daemon_t *self = ctx;
    server_options_t options = options_for (self, "web", 1);
    options.serve = web_serve;
    options.prefetch = web_prefetch;
    options.count = count_web;
    self->web = server_new (&options, err);
    if (!self->web)
        return err->code;
    address_join (self->gateway.cluster, self->gateway.node);
    return 0;
}

static void stop_web (void *ctx)
{
    daemon_t *self = ctx;
    address_leave (self->gateway.cluster, self->gateway.node, self->s3, self->web);
    self->stuck |= !server_destroy (&self->web);
}

static int start_s3 (void *ctx, dfs_error_t *err)
{
    daemon_t *self = ctx;
    server_options_t options = options_for (self, "s3", 0);
    options.serve = s3_serve;
    options.prefetch = s3_prefetch;
    options.count = count_s3;
    self->s3 = server_new (&options, err);
    if (!self->s3)
        return err->code;
    self->gateway.s3_port = server_port (self->s3);
    return 0;
}

static void stop_s3 (void *ctx)
{
    daemon_t *self = ctx;
    self->stuck |= !server_destroy (&self->s3);
}

static void add_conditions (condition_list_t *list, const char *node)
{
    tls_conditions (list, node);
    if (status_cache_lacks_workers)
        condition_add (list, COND_GATEWAY_DOWN, node,
                       "gateway %s reaches too few workers to serve", node);
}

static int start_reporter (void *ctx, dfs_error_t *err)
{
    const gateway_t *g = &((daemon_t *)ctx)->gateway;
    const reporter_options_t options = {g->cluster->path, g->node->gateway.user,
                                        "gateway",        g->node->name,
                                        add_conditions,   g->cluster->public_address};

    return reporter_start (&options, err);
}

/* A webhook with unusable files does not keep the gateway from serving. */
static int start_events (void *ctx, dfs_error_t *err)
{
    const daemon_t *self = ctx;

    return delivery_start (self->reloaded ? self->reloaded : self->gateway.cluster,
                           self->gateway.node->gateway.user, err);
}

static void stop_events (void *ctx)
{
    watch_end_all ();
    delivery_stop ();
    cluster_destroy (&((daemon_t *)ctx)->reloaded);
}

static const daemon_module_t modules[] = {
    {"cluster", start_cluster, stop_cluster},
    {"s3", start_s3, stop_s3},
    {"uploads", start_uploads, stop_uploads},
    {"web", start_web, stop_web}, /* after S3, because it reports the S3 port */
    {"events", start_events, stop_events},
    {"reporter", start_reporter, reporter_stop},
    {0},
};

/* The other settings keep the values that they had at the start. */
static int reload_webhooks (daemon_t *self, dfs_error_t *err)
{
    cluster_t running = *self->gateway.cluster;
    cluster_t *fresh = cluster_load (running.path, err);

    for (size_t i = 0; fresh && i < fresh->n_webhooks; i++)
        if (webhook_check (&fresh->webhooks[i], err) < 0)
            cluster_destroy (&fresh);
    if (!fresh)
        return err->code;
    delivery_stop ();
    cluster_destroy (&self->reloaded);
    self->reloaded = fresh;
    if (start_events (self, err) < 0)
        return err->code;
    memcpy (running.webhooks, fresh->webhooks, sizeof running.webhooks);
    running.n_webhooks = fresh->n_webhooks;
    settings_record (&running, self->gateway.node->name);
    return 0;
}

static void reload (void *ctx)
{
    const cluster_node_t *node = ((const daemon_t *)ctx)->gateway.node;
    dfs_error_t err = {0};
    char text[600];

    if (tls_load (((const daemon_t *)ctx)->gateway.cluster, node, &err) < 0 ||
        reload_webhooks (ctx, &err) < 0)
        log_warn ("reload_failed", "err=%s", log_quote (text, sizeof text, err.text));
    else
        log_info ("reloaded", "certificate=%s",
                  node->gateway.certificate ? "yes" : "none");
}

/* This check also picks up a renewed certificate. */
static int recheck (void *arg, dfs_error_t *err)
{
    const gateway_t *g = arg;
    const int rc = tls_load (g->cluster, g->node, err);

    if (rc > 0) /* the main thread records and logs the change */
        kill (getpid (), SIGHUP);
    cluster_t *fresh =
        rc < 0 ? NULL
               : node_files_check (g->cluster, "user", g->node->gateway.user, err);

    if (!fresh)
        return err->code;
    cluster_destroy (&fresh);
    return 0;
}

static const char *ready_text (void *ctx)
{
    static char text[64];
    const daemon_t *self = ctx;
    settings_record (self->gateway.cluster, self->gateway.node->name);
    snprintf (text, sizeof text, "pid %d\nports %u %u\n", (int)getpid (),
              server_port (self->s3), server_port (self->web));
    return text;
}

static int failure (const dfs_error_t *err)
{
    fprintf (stderr, "%sdfs-gateway: %s\n", log_priority (LOG_ERROR), err->text);
    return dfs_error_status (err->code);
}

static int run (const cluster_t *cluster, const cluster_node_t *node, int signal_fd)
{
    char ready_path[4200];
    dfs_error_t err = {0};
    daemon_t self = {.gateway = {.cluster = cluster, .node = node}};
    snprintf (ready_path, sizeof ready_path, "%s/%s.ready", cluster->run_dir,
              node->name);
    recheck_set (recheck, &self.gateway);
    int rc = io_mkdir (cluster->run_dir, 0755, &err);
    if (rc == DFS_OK || rc == DFS_EEXIST)
        rc = daemon_run (modules, &self, signal_fd, -1, ready_path, ready_text, reload,
                         &err);
    int status = rc < 0 ? failure (&err) : 0;
    if (self.stuck)
        _exit (status);
    return status;
}

static int run_step (const cluster_t *cluster, const cluster_node_t *node, int step)
{
    dfs_error_t err = {0};

    if (step == STEP_KEEPALIVED && !cluster->public_address)
        return CONDITION_UNMET;
    if (step == STEP_KEEPALIVED)
        address_configure (cluster, node, &err);
    else if (node->port && ports_store (node->bind, node->port, &err) == 0)
        ports_store (node->bind, (uint16_t)(node->port + 1), &err);
    return err.code && failure (&err) ? CONDITION_FAILED : 0;
}

static int with_config (const cluster_t *cluster, const daemon_options_t *options,
                        int step, int signal_fd)
{
    dfs_error_t err = {0};
    if (options->dump_config) {
        cluster_dump (cluster, stdout);
        return 0;
    }
    const cluster_node_t *node = cluster_gateway (cluster, options->node);
    if (!node) {
        fail (&err, DFS_ECONFIG, "%s: no gateway named %s in the 'gateways' section",
              cluster->path, options->node);
        return failure (&err);
    }
    if (step)
        return run_step (cluster, node, step);
    log_setup (node->name,
               options->level < 0 ? cluster->log_level : (unsigned)options->level);
    uint8_t key[32];
    int rc = token_key (cluster, node->gateway.user, key, &err);
    explicit_bzero (key, sizeof key);
    if (rc < 0 || tls_load (cluster, node, &err) < 0)
        return failure (&err);
    return options->check ? 0 : run (cluster, node, signal_fd);
}

int main (int argc, char **argv)
{
    daemon_options_t options = {0};
    dfs_error_t err = {0};
    int step = 0;
    memory_disable_core_dumps ();
    io_standard ();
    daemon_options_parse (&options, &argp, &step, argc, argv);
    int signal_fd = daemon_signals ();
    mallopt (M_ARENA_MAX, 4);
    /* Chunk buffers are allocated and freed constantly. Keep them on the heap, because
     * faulting in fresh pages costs more than hashing the data. */
    mallopt (M_MMAP_THRESHOLD, 2 * 1024 * 1024);
    mallopt (M_TRIM_THRESHOLD, 64 * 1024 * 1024);
    char *path = cluster_find (options.config, &err);
    cluster_t *cluster = path ? cluster_load (path, &err) : NULL;
    free (path);
    if (!cluster) { /* systemd must repeat a step, because the disk may appear later */
        const int status = failure (&err);
        return step ? CONDITION_FAILED : status;
    }
    int status = with_config (cluster, &options, step, signal_fd);
    cluster_destroy (&cluster);
    close (signal_fd);
    return status;
}
