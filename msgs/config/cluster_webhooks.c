/* SPDX-License-Identifier: MPL-2.0 */
/* Reads and prints the section `webhooks` of cluster.cfg. A URL can contain a secret,
 * so no message quotes it. The functions have no state. */
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "msgs/config/cluster_read.h"
#include "msgs/config/cluster_schema.h"

static const schema_key_t keys[] = {
    {"url", SCHEMA_TEXT, offsetof (cluster_webhook_t, url), .syntax = "url",
     .required = true, .example = "http://127.0.0.1:8080/events",
     .help = "The HTTP or HTTPS address to which a gateway posts each event. The "
             "gateway uses no proxy, and follows no redirect to another server."},
    {"token-file", SCHEMA_TEXT, offsetof (cluster_webhook_t, token_file),
     .syntax = "path", .example = "keys/webhook-token",
     .help = "A file with one line for the header 'Authorization'. A token without a "
             "space is sent as 'Bearer TOKEN'. The file must not be accessible to all "
             "users.\n"
             "If the file is in the keys directory, dfs-cluster(1) copies it to the "
             "hosts of the gateways."},
    {"ca", SCHEMA_TEXT, offsetof (cluster_webhook_t, ca), .syntax = "path",
     .example = "keys/webhook-ca.pem",
     .help = "A PEM file with the certificate authorities to trust, instead of those "
             "of the system."},
    {"queue-limit", SCHEMA_COUNT, offsetof (cluster_webhook_t, queue_limit), "100000",
     .min = 1, .max = 1000000,
     .help = "The number of undelivered events that the brokers keep. Beyond it, they "
             "drop the oldest events."},
};

const schema_section_t cluster_webhook_section = {
    "webhooks", SCHEMA_KEYS (keys),
    "Webhooks receive the events of buckets. This optional section has up to 32 "
    "subsections. A notification rule refers to the subsection NAME as "
    "'arn:minio:sqs::NAME:webhook'. After a change, reload the cluster."};

static bool is_url (const char *url)
{
    for (const char *at = url; *at; at++)
        if (*at <= ' ' || *at > '~')
            return false;
    return fnmatch ("http?(s)://[!/?#:]*", url, FNM_EXTMATCH) == 0;
}

static int read_webhook (const zpl_t *zpl, const zpl_node_t *at, cluster_t *c,
                         dfs_error_t *err)
{
    if (c->n_webhooks == CLUSTER_WEBHOOKS)
        return zpl_fail (zpl, at->line, err, "a cluster can have at most %d webhooks",
                         CLUSTER_WEBHOOKS);
    if (strlen (at->name) > 63 || fnmatch ("*[!A-Za-z0-9._-]*", at->name, 0) == 0)
        return zpl_fail (zpl, at->line, err,
                         "invalid webhook name '%s': use at most 63 letters, digits, "
                         "'.', '_' and '-'",
                         at->name);
    cluster_webhook_t *hook = &c->webhooks[c->n_webhooks++];
    hook->name = memory_strdup (at->name);
    schema_defaults (SCHEMA_KEYS (keys), hook);
    const int rc = schema_read (SCHEMA_KEYS (keys), zpl, at, hook, err);
    if (rc < 0)
        return rc;
    if (*at->value || !hook->url || !is_url (hook->url))
        return zpl_fail (zpl, at->line, err,
                         "webhook '%s' needs an indented line 'url = URL', where URL "
                         "begins with http:// or https:// and has only printable ASCII "
                         "characters and no space",
                         at->name);
    cluster_make_absolute (c->dir, &hook->token_file);
    cluster_make_absolute (c->dir, &hook->ca);
    return 0;
}

int cluster_read_webhooks (const zpl_t *zpl, cluster_t *c, dfs_error_t *err)
{
    const zpl_node_t *top = zpl_child (zpl_root (zpl), "webhooks");
    int rc = 0;

    for (const zpl_node_t *at = top ? top->child : NULL; at && rc == 0; at = at->next)
        rc = read_webhook (zpl, at, c, err);
    return rc;
}

void cluster_dump_webhooks (const cluster_t *c, void *stdio_file)
{
    for (size_t i = 0; i < c->n_webhooks; i++) {
        fprintf (stdio_file, "%s    %s\n", i ? "" : "webhooks\n", c->webhooks[i].name);
        schema_print (SCHEMA_KEYS (keys), &c->webhooks[i], 8, stdio_file);
    }
}

void cluster_clear_webhook (cluster_webhook_t *webhook)
{
    free (webhook->name);
    free (webhook->url);
    free (webhook->token_file);
    free (webhook->ca);
}
