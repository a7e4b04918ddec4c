/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "gateway add" and "gateway remove" on the main thread. Both edit the
 * administration directory, and then apply it. */
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cluster/config_edit.h"
#include "client/cluster/deploy.h"
#include "client/cluster/membership/reconfigure.h"
#include "client/cluster/seed.h"
#include "client/cluster/service/apply.h"
#include "client/cluster/service/commands.h"
#include "client/cluster/service/layout.h"
#include "client/cluster/service/preflight.h"
#include "client/cluster/verbs.h"
#include "client/lib/dfs_people.h"
#include "common/config/zpl.h"
#include "common/io.h"
#include "common/memory.h"
#include "msgs/auth/keys.h"
#include "msgs/config/public_url.h"

#define USER "gateway"

enum { CERTIFICATE, KEY, TLS_FILES };
static const char *const tls_settings[] = {"certificate", "certificate-key"};
static const char *const tls_suffixes[] = {".pem", "_secret"};

typedef struct request {
    cluster_t *cluster;
    char name[64];
    const char *host, *port, *files[TLS_FILES];
    char *pem[TLS_FILES];
    bool plain, dry_run;
} request_t;

/* --- the certificate --- */

static int check_certificate (const request_t *self, X509 *certificate, EVP_PKEY *key,
                              dfs_error_t *err)
{
    const char *path = self->files[CERTIFICATE];

    if (!certificate)
        return fail (err, DFS_EINVAL, "%s holds no certificate in PEM format", path);
    if (!key)
        return fail (err, DFS_EINVAL,
                     "%s holds no unencrypted private key in PEM format",
                     self->files[KEY]);
    if (X509_check_private_key (certificate, key) != 1)
        return fail (err, DFS_EINVAL,
                     "%s is not the key of the first certificate in %s",
                     self->files[KEY], path);
    if (X509_cmp_current_time (X509_get0_notAfter (certificate)) < 0)
        return fail (err, DFS_EINVAL, "the certificate %s has expired", path);
    if (X509_check_host (certificate, self->host, 0, 0, NULL) != 1 &&
        X509_check_ip_asc (certificate, self->host, 0) != 1)
        tool_error (
            path, "warning: the certificate is not valid for %s, which login links use",
            self->host);
    return DFS_OK;
}

static int read_certificate (request_t *self, dfs_error_t *err)
{
    char no_password[] = "";

    for (size_t i = 0; i < TLS_FILES; i++)
        if (!(self->pem[i] = zpl_text (self->files[i], err)))
            return err->code;
    BIO *first = BIO_new_mem_buf (self->pem[CERTIFICATE], -1),
        *second = BIO_new_mem_buf (self->pem[KEY], -1);
    X509 *certificate = PEM_read_bio_X509 (first, NULL, NULL, no_password);
    EVP_PKEY *key = PEM_read_bio_PrivateKey (second, NULL, NULL, no_password);
    const int rc = check_certificate (self, certificate, key, err);
    EVP_PKEY_free (key);
    X509_free (certificate);
    BIO_free (second);
    BIO_free (first);
    return rc;
}

static char *tls_path (const request_t *self, size_t file)
{
    return memory_printf ("%s/tls-%s%s", self->cluster->keys_dir, self->name,
                          tls_suffixes[file]);
}

/* --- the gateway's user --- */

static int find_user (const dfs_user_t *user, void *found)
{
    if (!user->removed && strcmp (user->name, USER) == 0)
        *(dfs_user_t *)found = (dfs_user_t){.name = USER, .gateway = user->gateway};
    return 0;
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
    if (!self->plain && !self->pem[KEY])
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
    if (!existing && !self->files[KEY] && !self->plain &&
        !cluster_is_loopback (self->host))
        tool_usage ("a gateway on a network needs --certificate and --key, or --plain");
}

static int commit (const request_t *self, const cluster_node_t *gateway,
                   const char *text)
{
    dfs_error_t err = {0};
    int rc = gateway && strcmp (gateway->gateway.user, USER) == 0
                 ? ensure_user (self->cluster, &err)
                 : 0;

    for (size_t i = 0; rc == 0 && i < TLS_FILES && self->pem[i]; i++) {
        char *path = tls_path (self, i);
        rc = io_replace (path, self->pem[i], strlen (self->pem[i]), 0600, &err);
        free (path);
    }
    if (rc == 0)
        rc = seed_commit (self->cluster->path, text, true, &err);
    return rc < 0 ? tool_fail (NULL, &err)
                  : apply_cluster (self->cluster->path,
                                   &(apply_plan_t){.unchecked = true});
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
    if (self->files[KEY] && read_certificate (self, &err) < 0)
        return tool_fail (NULL, &err);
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
    int status = preflight_hosts (nodes, PREFLIGHT_KEEP_DATA);
    if (status == 0)
        status = deploy_check (self->cluster->path);
    if (status == 0 && self->dry_run) {
        difference_print (self->cluster, draft);
        tool_say ("would %s gateway %s, and apply the configuration\n",
                  add ? "set up" : "remove", self->name);
    } else if (status == 0 && (status = commit (self, gateway, text)) == 0 && gateway)
        say_addresses (draft, gateway);
    nodes_destroy (&nodes);
    free (text);
    return status;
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
    {0, "certificate", "FILE", "serve HTTPS with the PEM certificate chain in FILE",
     TOOL_TEXT (request_t, files[CERTIFICATE])},
    {0, "key", "FILE", "read the certificate's private key from FILE",
     TOOL_TEXT (request_t, files[KEY])},
    {0, "plain", NULL, "serve unencrypted HTTP to other machines",
     TOOL_FLAG (request_t, plain)},
    {0, "port", "P", "serve S3 on port P and the web interface on P+1 (default: 9080)",
     TOOL_TEXT (request_t, port), .callback = check_setting},
    {0, "dry-run", NULL, APPLY_DRY_RUN_HELP, TOOL_FLAG (request_t, dry_run)},
    {0},
};

const tool_option_t gateway_remove_options[] = {
    {0, "dry-run", NULL, APPLY_DRY_RUN_HELP, TOOL_FLAG (request_t, dry_run)},
    {0},
};

static int run (tool_call_t *call, bool adds)
{
    request_t self = *TOOL_ARGS (call, request_t);
    dfs_error_t err = {0};

    if (!self.files[CERTIFICATE] != !self.files[KEY] || (self.plain && self.files[KEY]))
        tool_usage ("give either both --certificate and --key, or --plain");
    if (call->n > 1 && cluster_check_name (call->operands[1], &err) < 0)
        return tool_fail (NULL, &err);
    snprintf (self.name, sizeof self.name, "%s", call->n > 1 ? call->operands[1] : "");
    self.cluster = node_cluster (call->operands[0]);
    const int lock = reconfigure_lock (self.cluster, &err);
    const int status = lock < 0 ? tool_fail (NULL, &err) : change (&self, adds);
    io_close (lock);
    free (self.pem[CERTIFICATE]);
    free (self.pem[KEY]);
    cluster_destroy (&self.cluster);
    return status;
}

int verb_gateway_add (tool_call_t *call)
{
    return run (call, true);
}

int verb_gateway_remove (tool_call_t *call)
{
    return run (call, false);
}
