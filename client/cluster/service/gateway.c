/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the subcommands of "gateway" on the main thread. They start, stop and
 * restart only the named gateway, and need only its host. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cluster/config_edit.h"
#include "client/cluster/lifecycle.h"
#include "client/cluster/membership/change.h"
#include "client/cluster/seed.h"
#include "client/cluster/service/apply.h"
#include "client/cluster/service/commands.h"
#include "client/cluster/service/layout.h"
#include "client/cluster/service/preflight.h"
#include "client/cluster/service/tls_files.h"
#include "client/cluster/verbs.h"
#include "client/lib/dfs_people.h"
#include "common/clock.h"
#include "common/config/zpl.h"
#include "common/io.h"
#include "common/memory.h"
#include "msgs/auth/keys.h"
#include "msgs/config/public_url.h"

#define USER "gateway"

static const char *const tls_settings[] = {"certificate", "certificate-key"};
static const char *const tls_suffixes[] = {".pem", "_secret"};

typedef struct request {
    change_t change;
    cluster_t *cluster;
    char name[64];
    const char *host, *port, *files[TLS_FILES];
    certificate_t pair;
    bool plain, dry_run;
} request_t;

static char *tls_path (const request_t *self, size_t file)
{
    return memory_printf ("%s/tls-%s%s", self->cluster->keys_dir, self->name,
                          tls_suffixes[file]);
}

/* --- the gateway's user --- */

static int find_user (const dfs_user_t *user, void *found)
{
    if (!user->removed && strcmp (user->name, USER) == 0)
        *(dfs_user_t *)found = (dfs_user_t){
            .name = USER, .gateway = user->gateway, .disabled = user->disabled};
    return 0;
}

/* Restored metadata can have the key of a replaced host instead of the local one. Such
 * a key is revoked, and the local one is deleted, so that the user gets a new key. */
static int drop_rejected_key (dfs_t *dfs, const cluster_t *cluster, dfs_error_t *err)
{
    const dfs_options_t options = {.config = cluster->path, .user = USER};
    dfs_t *gateway = dfs_open (&options, err);
    int rc = gateway ? DFS_OK : err->code;

    dfs_close (&gateway);
    if (rc != DFS_EAUTH)
        return rc;
    /* Keys from the keys directory have no machine label. */
    if ((rc = dfs_user_forget (dfs, USER, "", err)) < 0 && rc != DFS_ENOENT)
        return rc;
    keys_forget (cluster->keys_dir, "user", USER);
    tool_say ("the cluster rejects the key of the user " USER
              ", which gets a new one; 'dfs-cluster apply' restarts other gateways\n");
    return DFS_OK;
}

static int ensure_user (const cluster_t *cluster, dfs_error_t *err)
{
    dfs_t *dfs = dfs_open (&(dfs_options_t){.config = cluster->path}, err);
    dfs_user_t user = {0};
    keypair_t key = {0};
    char *token = NULL;
    int rc = dfs ? dfs_users (dfs, find_user, &user, err)
                 : wrap (err, "the cluster must be running");

    if (rc == 0 && user.name && !user.gateway)
        rc = fail (err, DFS_EEXIST,
                   "the user " USER " exists, but is not a gateway user");
    if (rc == 0 && user.name && !user.disabled &&
        keys_load_secret (cluster->keys_dir, "user", USER, &key, NULL) == 0)
        rc = drop_rejected_key (dfs, cluster, err);
    if (rc == 0 && (!user.name || keys_load_secret (cluster->keys_dir, "user", USER,
                                                    &key, NULL) < 0)) {
        const dfs_user_options_t options = {.gateway = true, .here = true};
        keys_forget (cluster->keys_dir, "user", USER); /* of an interrupted run */
        rc = (user.name ? dfs_user_invite : dfs_user_add) (dfs, USER, &options, &token,
                                                           err);
    }
    explicit_bzero (&key, sizeof key);
    free (token);
    dfs_close (&dfs);
    return rc;
}

/* --- cluster.cfg --- */

/* Takes TEXT, like config_edit. A VALUE of NULL deletes the key. */
static char *set (const request_t *self, char *text, const char *key, const char *value,
                  dfs_error_t *err)
{
    char *line = value ? memory_printf ("        %s = %s\n", key, value) : NULL;

    text = config_edit (text, (const char *[]){"gateways", self->name, key, NULL},
                        line ? line : "", err);
    free (line);
    return text;
}

static char *add_section (const request_t *self, char *text, dfs_error_t *err)
{
    const cluster_t *cluster = self->cluster;
    unsigned port =
        cluster->brokers[0].port ? cluster->brokers[0].port + LAYOUT_GATEWAY_OFFSET : 0;

    if (cluster->public_address && cluster->n_gateways)
        port = cluster->gateways[0].port;
    for (const cluster_node_t *other = cluster->gateways;
         other && other < cluster->gateways + cluster->n_gateways; other++)
        if (port && other->port >= port && strcasecmp (other->host, self->host) == 0)
            port = other->port + LAYOUT_GATEWAY_PORTS;
    char *lines = memory_printf (
        "%s    %s\n        host = %s\n        port = %u\n        user = %s\n",
        cluster->n_gateways ? "" : "\ngateways\n", self->name, self->host, port,
        cluster->secure ? USER : "admin");
    text = config_edit (
        text,
        (const char *[]){"gateways", cluster->n_gateways ? self->name : NULL, NULL},
        lines, err);
    free (lines);
    return text;
}

static char *with_gateway (const request_t *self, dfs_error_t *err)
{
    char *text = zpl_text (self->cluster->path, err);

    text = cluster_gateway (self->cluster, self->name)
               ? set (self, text, "host", self->host, err)
               : add_section (self, text, err);
    if (self->port)
        text = set (self, text, "port", self->port, err);
    if (!self->plain && !self->files[TLS_KEY])
        return text;
    for (size_t i = 0; i < TLS_FILES; i++) {
        char *path = tls_path (self, i);
        const char *relative = node_path_below (self->cluster->dir, path);
        text = set (self, text, tls_settings[i],
                    self->plain ? NULL
                    : relative  ? relative
                                : path,
                    err);
        free (path);
    }
    return set (self, text, "plain", self->plain ? "yes" : NULL, err);
}

/* Without a name, the command means the gateway that the host already has. */
static void fill_defaults (request_t *self)
{
    const cluster_t *cluster = self->cluster;

    for (size_t i = 0; !*self->name && i < cluster->n_gateways; i++)
        if (!self->host || strcasecmp (cluster->gateways[i].host, self->host) == 0)
            snprintf (self->name, sizeof self->name, "%s", cluster->gateways[i].name);
    const cluster_node_t *existing = cluster_gateway (cluster, self->name);
    if (!self->host)
        self->host = existing ? existing->host : cluster->brokers[0].host;
    for (unsigned number = 1;
         !*self->name || (!existing && cluster_gateway (cluster, self->name)); number++)
        snprintf (self->name, sizeof self->name, "g%u", number);
    if (!existing && !self->files[TLS_KEY] && !self->plain &&
        !cluster_is_loopback (self->host))
        tool_usage ("a gateway on a network needs --certificate and --key, or --plain");
}

/* This file exists from the edit of cluster.cfg until the gateway runs with it. */
static char *unfinished_note (const request_t *self)
{
    return node_path (self->cluster->run_dir, self->name, ".changing");
}

static int commit (const request_t *self, const cluster_node_t *gateway,
                   const char *text)
{
    const apply_plan_t plan = {.unchecked = true, .only = self->name};
    char *note = unfinished_note (self);
    dfs_error_t err = {0};
    int rc = gateway && strcmp (gateway->gateway.user, USER) == 0
                 ? ensure_user (self->cluster, &err)
                 : 0;

    if (rc == 0 && self->files[TLS_KEY])
        rc = tls_files_store (gateway, &self->pair, (json_int_t)clock_wall (), &err);
    if (rc == 0 && (rc = io_replace (note, "", 0, 0644, &err)) == 0)
        rc = seed_commit (self->cluster->path, text, true, &err);
    const int status =
        rc < 0 ? tool_fail (NULL, &err) : apply_cluster (self->cluster->path, &plan);
    if (status == 0)
        unlink (note);
    free (note);
    return status;
}

static bool is_renewal (const request_t *self, const cluster_t *draft)
{
    char *before = settings_list (self->cluster), *after = settings_list (draft);
    char *note = unfinished_note (self);
    const bool same = strcmp (before, after) == 0 && access (note, F_OK) < 0;

    free (note);
    free (after);
    free (before);
    return same && self->files[TLS_KEY];
}

/* NODES belong to the edited TEXT, and only the gateway is chosen. */
static int carry_out (request_t *self, nodes_t *nodes, const char *text)
{
    const cluster_node_t *gateway = cluster_gateway (nodes->cluster, self->name);
    dfs_error_t err = {0};

    if (is_renewal (self, nodes->cluster)) {
        if (tls_files_renew (self->cluster, gateway, &self->pair, true, self->dry_run,
                             &err) == 0) {
            nodes->here = true; /* so the start does not wait for a quorum */
            return self->dry_run ? 0 : lifecycle_ensure (nodes);
        }
        if (err.code != DFS_ENOENT)
            return tool_fail (NULL, &err);
    }
    int status = preflight_hosts (nodes, 0);
    if (status || (status = change_guard (&self->change,
                                          gateway ? "gateway add" : "gateway remove")))
        return status;
    if (gateway)
        tls_files_warn (nodes->cluster, gateway,
                        self->files[TLS_KEY] ? &self->pair : NULL);
    if (!self->dry_run)
        return commit (self, gateway, text);
    difference_print (self->cluster, nodes->cluster);
    tool_say ("would %s gateway %s, and copy the configuration\n",
              gateway ? "set up" : "remove", self->name);
    return 0;
}

static void say_addresses (const cluster_t *cluster, const cluster_node_t *gateway)
{
    for (enum gateway_endpoint i = 0; gateway->port && i < GATEWAY_ENDPOINTS; i++) {
        char *url = public_url (cluster, gateway, i, NULL);
        tool_say ("%s: %s\n", i == GATEWAY_WEB ? "web interface" : "S3 endpoint", url);
        free (url);
    }
}

static int change (request_t *self, bool add)
{
    dfs_error_t err = {0};

    if (add)
        fill_defaults (self);
    else if (!cluster_gateway (self->cluster, self->name)) {
        tool_error (self->name,
                    "no such gateway in %s; 'dfs-cluster apply' completes an "
                    "interrupted removal",
                    self->cluster->path);
        return dfs_error_status (DFS_ENOENT);
    }
    char *text =
        add ? with_gateway (self, &err)
            : config_edit (zpl_text (self->cluster->path, &err),
                           (const char *[]){"gateways", self->name, NULL}, "", &err);
    cluster_t *draft = text ? seed_try (self->cluster->path, text, NULL, &err) : NULL;
    if (!draft) {
        free (text);
        return tool_fail (NULL, &err);
    }
    const cluster_node_t *gateway = cluster_gateway (draft, self->name);
    nodes_t *nodes = nodes_of (draft);
    for (size_t i = 0; i < nodes->n; i++)
        nodes->all[i].chosen = nodes->all[i].config == gateway;
    const int status = carry_out (self, nodes, text);
    if (status == 0 && gateway && !self->dry_run)
        say_addresses (draft, gateway);
    nodes_destroy (&nodes);
    free (text);
    return status;
}

/* Without a name, the command means the only gateway, or that of this machine. */
static int renew (const request_t *self)
{
    const cluster_t *cluster = self->cluster;
    const cluster_node_t *gateway = NULL;
    dfs_error_t err = {0};
    size_t n = 0;

    for (size_t i = 0; i < cluster->n_gateways; i++)
        if (*self->name ? strcmp (cluster->gateways[i].name, self->name) == 0
                        : cluster->n_gateways == 1 ||
                              node_is_local (cluster->gateways[i].host)) {
            gateway = &cluster->gateways[i];
            n++;
        }
    if (n != 1)
        tool_usage ("name one of the gateways in %s", cluster->path);
    return tls_files_renew (cluster, gateway, &self->pair, false, self->dry_run, &err) <
                   0
               ? tool_fail (NULL, &err)
               : 0;
}

static void check_setting (const tool_value_t *value)
{
    if (strpbrk (value->text, "\r\n#"))
        tool_usage ("a host or port must not contain '#' or a line break");
}

const tool_option_t gateway_add_options[] = {
    {0, "host", "HOST",
     "run the gateway on HOST (default: its current host, or that of the first "
     "broker)",
     TOOL_TEXT (request_t, host), .callback = check_setting},
    {0, "certificate", "FILE", "serve HTTPS with the certificate chain in FILE",
     TOOL_TEXT (request_t, files[TLS_CHAIN])},
    {0, "key", "FILE", "read the certificate's private key from FILE",
     TOOL_TEXT (request_t, files[TLS_KEY])},
    {0, "plain", NULL, "serve unencrypted HTTP to other machines",
     TOOL_FLAG (request_t, plain)},
    {0, "port", "P", "serve S3 on port P and the web interface on P+1 (default: 9080)",
     TOOL_TEXT (request_t, port), .callback = check_setting},
    {0, "dry-run", NULL, APPLY_DRY_RUN_HELP, TOOL_FLAG (request_t, dry_run)},
    {0},
};

const tool_option_t gateway_renew_options[] = {
    {0, "certificate", "FILE", "read the new certificate chain from FILE",
     TOOL_TEXT (request_t, files[TLS_CHAIN])},
    {0, "key", "FILE", "read the certificate's private key from FILE",
     TOOL_TEXT (request_t, files[TLS_KEY])},
    {0, "dry-run", NULL, "only test the certificate", TOOL_FLAG (request_t, dry_run)},
    {0},
};

const tool_option_t gateway_remove_options[] = {
    {0, "dry-run", NULL, APPLY_DRY_RUN_HELP, TOOL_FLAG (request_t, dry_run)},
    {0},
};

enum action { ADD, RENEW, REMOVE };

static int run (tool_call_t *call, enum action action)
{
    request_t self = *TOOL_ARGS (call, request_t);
    dfs_error_t err = {0};

    if (action == RENEW && !(self.files[TLS_CHAIN] && self.files[TLS_KEY]))
        tool_usage ("give both --certificate and --key");
    if (!self.files[TLS_CHAIN] != !self.files[TLS_KEY] ||
        (self.plain && self.files[TLS_KEY]))
        tool_usage ("give either both --certificate and --key, or --plain");
    if (call->n > 1 && cluster_check_name (call->operands[1], &err) < 0)
        return tool_fail (NULL, &err);
    snprintf (self.name, sizeof self.name, "%s", call->n > 1 ? call->operands[1] : "");
    self.change.dir = call->operands[0];
    int status = change_begin (&self.change, "gateway renew"); /* see carry_out */
    self.cluster = self.change.cluster;
    if (status == 0 && self.files[TLS_KEY] &&
        tls_files_accept (&self.pair, self.files[TLS_CHAIN], self.files[TLS_KEY],
                          &err) < 0)
        status = tool_fail (NULL, &err);
    if (status == 0)
        status = action == RENEW ? renew (&self) : change (&self, action == ADD);
    certificate_clear (&self.pair);
    change_end (&self.change);
    return status;
}

int verb_gateway_add (tool_call_t *call)
{
    return run (call, ADD);
}

int verb_gateway_renew (tool_call_t *call)
{
    return run (call, RENEW);
}

int verb_gateway_remove (tool_call_t *call)
{
    return run (call, REMOVE);
}
