/* SPDX-License-Identifier: MPL-2.0 */
/* A key file has a line with the time of its installation, the key, and a copy of the
 * chain. It is therefore complete while the certificate file is still the old one. */
#include "client/cluster/service/tls_files.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "client/cluster/process.h"
#include "client/cluster/service/apply.h"
#include "common/clock.h"
#include "common/io.h"
#include "common/memory.h"
#include "common/units.h"

#define INSTALLED "installed = "

enum { HOST_MS = 120000, CLOCK_LEAD_S = 60 };

static int load (certificate_t *pair, const cluster_node_t *gateway, dfs_error_t *err)
{
    const int rc = certificate_read (pair, gateway->gateway.certificate,
                                     gateway->gateway.certificate_key, err);

    return rc < 0 ? rc : certificate_check (pair, err);
}

int tls_files_accept (certificate_t *pair, const char *chain, const char *key,
                      dfs_error_t *err)
{
    if (certificate_read (pair, chain, key, err) < 0 ||
        certificate_check (pair, err) < 0)
        return err->code;
    if (pair->torn)
        return fail (err, DFS_EINVAL, TLS_WRONG_KEY, key, chain);
    return certificate_check_validity (pair, CLOCK_LEAD_S, err) < 0
               ? wrap (err, "%s", chain)
               : DFS_OK;
}

int tls_files_store (const cluster_node_t *gateway, const certificate_t *pair,
                     json_int_t installed, dfs_error_t *err)
{
    const cluster_gateway_t *paths = &gateway->gateway;
    const char *chain = pair->pem[TLS_CHAIN];
    char *key = memory_printf (INSTALLED "%" JSON_INTEGER_FORMAT "\n%s%s", installed,
                               pair->pem[TLS_KEY], chain);
    int rc = io_replace (paths->certificate_key, key, strlen (key), 0600, err);

    if (rc == 0 && strcmp (paths->certificate, paths->certificate_key) != 0)
        rc = io_replace (paths->certificate, chain, strlen (chain), 0600, err);
    explicit_bzero (key, strlen (key));
    free (key);
    return rc;
}

static json_int_t modified_at (const char *path)
{
    struct stat st = {0};

    stat (path, &st);
    return st.st_mtim.tv_sec * (json_int_t)(1000 * MS) + st.st_mtim.tv_nsec;
}

/* Returns the recorded time, which survives a copy of the directory. For files that
 * were put there by hand, it returns their modification time and sets *MANUAL. */
static json_int_t installed_at (const certificate_t *pair, bool *manual)
{
    const char *key = (const char *)pair->files[TLS_KEY].data;
    const json_int_t chain_time = modified_at (pair->paths[TLS_CHAIN]),
                     key_time = modified_at (pair->paths[TLS_KEY]);

    *manual = !pair->pem[TLS_CHAIN] ||
              strncmp (key, INSTALLED, strlen (INSTALLED)) != 0 ||
              !strspn (key + strlen (INSTALLED), "0123456789") ||
              (chain_time > key_time &&
               !strstr (key, (const char *)pair->files[TLS_CHAIN].data));
    return *manual ? MAX (chain_time, key_time)
                   : strtoll (key + strlen (INSTALLED), NULL, 10);
}

static bool is_deployed (const cluster_t *cluster, const cluster_node_t *gateway)
{
    return gateway->gateway.certificate &&
           node_path_below (cluster->keys_dir, gateway->gateway.certificate) &&
           node_path_below (cluster->keys_dir, gateway->gateway.certificate_key);
}

void tls_files_warn (const cluster_t *cluster, const cluster_node_t *gateway,
                     const certificate_t *pair)
{
    certificate_t own = {0};
    dfs_error_t err = {0};

    if (is_deployed (cluster, gateway) &&
        ((!pair && (load (&own, gateway, &err) < 0 ||
                    certificate_check_validity (&own, CLOCK_LEAD_S, &err) < 0)) ||
         certificate_check_names (pair ? pair : &own, cluster, gateway, &err) < 0))
        tool_error (gateway->name,
                    "warning: %s; 'dfs-cluster gateway renew' installs another one",
                    err.text);
    certificate_clear (&own);
}

/* --- messages --- */

static json_t *pack (const certificate_t *pair, json_int_t installed)
{
    return json_pack ("[ssI]", pair->pem[TLS_CHAIN], pair->pem[TLS_KEY], installed);
}

/* The receiver checks again, because it may have another version of GnuTLS. */
static int unpack (json_t *message, certificate_t *pair, json_int_t *installed,
                   dfs_error_t *err)
{
    const char *chain, *key;

    if (exchange_read (message, err, "{s:[ssI]}", "pair", &chain, &key, installed) < 0)
        return err->code;
    *pair = (certificate_t){.paths = {"the new certificate", "the new key"},
                            .files = {certificate_datum (memory_strdup (chain)),
                                      certificate_datum (memory_strdup (key))}};
    return certificate_check (pair, err);
}

/* --- on the gateway's host --- */

static const node_t *choose_gateway (nodes_t *nodes, json_t *request, dfs_error_t *err)
{
    const node_t *found = NULL;
    const char *name;

    if (exchange_read (request, err, "{s:s}", "gateway", &name) < 0)
        return NULL;
    for (node_t *node = nodes->all; node < nodes->all + nodes->n; node++)
        if ((node->chosen = strcmp (node->config->name, name) == 0 &&
                            is_deployed (nodes->cluster, node->config)))
            found = node;
    if (!found)
        fail (err, DFS_ENOENT,
              "%s has no gateway %s with a certificate in the keys directory: use "
              "'dfs-cluster gateway add'",
              nodes->cluster->path, name);
    return found;
}

/* The reply is empty if the gateway has no working certificate. Links do not count: a
 * node could point them at a key of root, which the deployment would then give it. */
int tls_files_get (const exchange_host_t *host, json_t *request, json_t *reply,
                   dfs_error_t *err)
{
    const node_t *node = choose_gateway (host->nodes, request, err);
    certificate_t pair = {0};
    char paths[TLS_FILES][32];
    int fds[TLS_FILES] = {-1, -1}, rc = DFS_OK;
    bool manual;

    if (!node)
        return err->code;
    for (size_t i = 0; rc == 0 && i < TLS_FILES; i++) {
        const cluster_gateway_t *files = &node->config->gateway;
        fds[i] = io_open (i == TLS_KEY ? files->certificate_key : files->certificate,
                          O_RDONLY | O_NOFOLLOW, 0, err);
        rc = MIN (fds[i], 0);
        snprintf (paths[i], sizeof paths[i], "/proc/self/fd/%d", fds[i]);
    }
    if (rc == 0)
        rc = certificate_read (&pair, paths[TLS_CHAIN], paths[TLS_KEY], err);
    if (rc == 0 && (rc = certificate_check (&pair, err)) == 0)
        json_object_set_new (reply, "pair",
                             pack (&pair, installed_at (&pair, &manual)));
    certificate_clear (&pair);
    io_close (fds[TLS_CHAIN]);
    io_close (fds[TLS_KEY]);
    return rc == DFS_EINVAL || rc == DFS_ELOOP ? DFS_OK : rc;
}

static int install (const nodes_t *nodes, const node_t *node, const certificate_t *pair,
                    json_int_t installed, dfs_error_t *err)
{
    char *path = node_path (nodes->cluster->run_dir, node->config->name, ".tls-lock");
    io_mkdir (nodes->cluster->run_dir, 0755, NULL);
    const int lock = io_lock (path, err);
    int rc = lock < 0 ? lock : tls_files_store (node->config, pair, installed, err);
    process_t process = {.fd = -1};

    if (rc == 0 && !process_find (nodes->cluster, node, &process))
        tool_say ("gateway %s: will load the certificate when it starts\n",
                  node->config->name);
    else if (rc == 0 && apply_reload (nodes) != 0)
        rc = fail (err, DFS_ESYS, "the certificate was stored, but not loaded");
    process_close (&process);
    io_close (lock);
    free (path);
    return rc;
}

int tls_files_put (const exchange_host_t *host, json_t *request, json_t *reply,
                   dfs_error_t *err)
{
    const node_t *node = choose_gateway (host->nodes, request, err);
    certificate_t pair = {0};
    json_int_t installed;

    (void)reply;
    if (!node)
        return err->code;
    int rc = unpack (request, &pair, &installed, err);
    if (rc == 0 && json_is_true (json_object_get (request, "any_name")))
        tls_files_warn (host->nodes->cluster, node->config, &pair);
    else if (rc == 0)
        rc = certificate_check_names (&pair, host->nodes->cluster, node->config, err);
    if (rc == 0 && json_is_true (json_object_get (request, "dry_run")))
        tool_say ("gateway %s: would load the certificate\n", node->config->name);
    else if (rc == 0)
        rc = install (host->nodes, node, &pair, installed, err);
    certificate_clear (&pair);
    return rc;
}

/* --- in the directory of the command --- */

int tls_files_renew (const cluster_t *cluster, const cluster_node_t *gateway,
                     const certificate_t *pair, bool any_name, bool dry_run,
                     dfs_error_t *err)
{
    const json_int_t now = (json_int_t)clock_wall ();
    json_t *reply = exchange_call (cluster, gateway->host, "put-certificate",
                                   json_pack ("{s:s, s:o, s:b, s:b}", "gateway",
                                              gateway->name, "pair", pack (pair, now),
                                              "any_name", any_name, "dry_run", dry_run),
                                   HOST_MS, err);

    if (!reply)
        return wrap (err, "%s on %s", gateway->name, gateway->host);
    json_decref (reply);
    return dry_run || !is_deployed (cluster, gateway) ||
                   node_runs_here (cluster, gateway->host)
               ? DFS_OK
               : tls_files_store (gateway, pair, now, err);
}

static int reconcile (const cluster_t *cluster, const cluster_node_t *gateway,
                      bool dry_run, dfs_error_t *err)
{
    json_t *reply =
        exchange_call (cluster, gateway->host, "get-certificate",
                       json_pack ("{s:s}", "gateway", gateway->name), HOST_MS, err);
    certificate_t ours, theirs = {0};
    json_int_t installed;
    bool manual;

    /* A host without this program or a valid cluster.cfg cannot renew anything. */
    if (!reply && err->code != DFS_EVERSION && err->code != DFS_ENOENT &&
        err->code != DFS_ECONFIG)
        return err->code;
    load (&ours, gateway, err);
    const json_int_t own = installed_at (&ours, &manual);
    certificate_clear (&ours);
    int rc = json_object_size (reply) ? unpack (reply, &theirs, &installed, err) : 0;
    if (rc == 0 && theirs.pem[TLS_CHAIN] && installed >= own)
        rc = dry_run || tls_files_store (gateway, &theirs, installed, err) == 0
                 ? 1
                 : err->code;
    else if (rc == 0 && manual)
        rc = tls_files_accept (&ours, gateway->gateway.certificate,
                               gateway->gateway.certificate_key, err);
    certificate_clear (&ours);
    certificate_clear (&theirs);
    json_decref (reply);
    return rc;
}

int tls_files_reconcile (const cluster_t *cluster, const char *host, const char *name,
                         bool dry_run, dfs_error_t *err)
{
    char *path = node_path (cluster->dir, name, "");
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < cluster->n_gateways; i++) {
        const cluster_node_t *node = &cluster->gateways[i];
        if (strcmp (node->host, host) == 0 && is_deployed (cluster, node) &&
            (strcmp (path, node->gateway.certificate) == 0 ||
             strcmp (path, node->gateway.certificate_key) == 0))
            rc = reconcile (cluster, node, dry_run, err);
    }
    if (rc > 0)
        tool_say ("%s: keeps %s, which was renewed there\n", host, name);
    free (path);
    return rc;
}
