/* SPDX-License-Identifier: MPL-2.0 */
/* Reads and prints the sections `gateways` and `links` of cluster.cfg. These nodes
 * store no data, and connect to the cluster as clients. The functions have no state of
 * their own. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "common/net/addresses.h"
#include "msgs/config/cluster_read.h"
#include "msgs/config/cluster_schema.h"

static int read_keys (const schema_section_t *section, const zpl_t *zpl,
                      const zpl_node_t *at, cluster_node_t *node, dfs_error_t *err)
{
    schema_defaults (section->keys, section->n, node);
    node->line = at->line;
    node->name = memory_strdup (at->name);
    if (*at->value)
        return zpl_fail (zpl, at->line, err,
                         "'%s' is a section and cannot have a value: put its keys on "
                         "indented lines below it",
                         at->name);
    return schema_read (section->keys, section->n, zpl, at, node, err);
}

static int read_link (const zpl_t *zpl, const zpl_node_t *at, const char *dir,
                      cluster_node_t *node, dfs_error_t *err)
{
    (void)dir;
    return read_keys (&cluster_link_section, zpl, at, node, err);
}

static bool are_origins (const char *list)
{
    for (const char *p = list; p && *(p += strspn (p, ", "));) {
        const size_t len = strcspn (p, ", "), scheme = strcspn (p, ":, ");

        if (memchr (p, '*', len) != memrchr (p, '*', len))
            return false;
        if ((len != 1 || *p != '*') && (strncmp (p + scheme, "://", 3) != 0 ||
                                        memrchr (p, '/', len) != p + scheme + 2))
            return false;
        p += len;
    }
    return true;
}

static int read_gateway (const zpl_t *zpl, const zpl_node_t *at, const char *dir,
                         cluster_node_t *node, dfs_error_t *err)
{
    cluster_gateway_t *g = &node->gateway;
    int rc = read_keys (&cluster_gateway_section, zpl, at, node, err);
    if (rc < 0)
        return rc;
    if (!g->certificate != !g->certificate_key)
        return zpl_fail (
            zpl, at->line, err,
            "gateway '%s': set both 'certificate' and 'certificate-key', or neither",
            at->name);
    const char *digest = g->sso_secret_sha256;
    if (digest && (strspn (digest, "0123456789abcdefABCDEF") != 64 || digest[64]))
        return zpl_fail (
            zpl, at->line, err,
            "sso-secret-sha256: the value must be the 64 hexadecimal digits "
            "that sha256sum prints");
    if (*g->s3_root != '/')
        return zpl_fail (zpl, at->line, err, "s3-root: '%s' does not begin with '/'",
                         g->s3_root);
    if (addresses_match (g->trusted_proxies, "::") < 0)
        return zpl_fail (
            zpl, at->line, err,
            "trusted-proxies: '%s' is not a list of IP addresses or networks, "
            "such as 127.0.0.1,10.0.7.0/24",
            g->trusted_proxies);
    if (!are_origins (g->s3_cors_origins))
        return zpl_fail (
            zpl, at->line, err,
            "s3-cors-origins: '%s' is not '*' or a list of origins without "
            "a path, such as https://app.example.org,http://localhost:*",
            g->s3_cors_origins);
    cluster_make_absolute (dir, &g->certificate);
    cluster_make_absolute (dir, &g->certificate_key);
    bool hidden = !g->certificate && !g->plain;
    if (!node->bind) {
        node->bind = memory_strdup (hidden ? "127.0.0.1" : "*");
    } else if (hidden && !cluster_is_loopback (node->bind))
        return zpl_fail (zpl, at->line, err,
                         "gateway '%s' has no 'certificate', so file names, "
                         "credentials and data would cross the network unencrypted: "
                         "set 'certificate' and 'certificate-key', bind to 127.0.0.1, "
                         "or set 'plain = yes' to allow plain HTTP",
                         at->name);
    return 0;
}

bool cluster_is_loopback (const char *address)
{
    return strncmp (address, "127.", 4) == 0 ||
           strcasecmp (address, "localhost") == 0 || strcmp (address, "::1") == 0 ||
           strcmp (address, "[::1]") == 0;
}

typedef int read_f (const zpl_t *zpl, const zpl_node_t *at, const char *dir,
                    cluster_node_t *node, dfs_error_t *err);

/* Reads the nodes in SECTION, which may be absent. */
static int read_section (const zpl_t *zpl, const char *section, const char *dir,
                         read_f *read_one, cluster_node_t **all, size_t *n_all,
                         dfs_error_t *err)
{
    const zpl_node_t *top = zpl_child (zpl_root (zpl), section);
    size_t n = 0;
    for (const zpl_node_t *at = top ? top->child : NULL; at; at = at->next)
        n++;
    if (n == 0)
        return 0;
    *all = memory_calloc (n, sizeof **all);
    for (const zpl_node_t *at = top->child; at; at = at->next) {
        int rc = read_one (zpl, at, dir, &(*all)[(*n_all)++], err);
        if (rc < 0)
            return rc;
    }
    return 0;
}

int cluster_read_gateways (const zpl_t *zpl, cluster_t *c, dfs_error_t *err)
{
    return read_section (zpl, "gateways", c->dir, read_gateway, &c->gateways,
                         &c->n_gateways, err);
}

int cluster_read_links (const zpl_t *zpl, cluster_t *c, dfs_error_t *err)
{
    return read_section (zpl, "links", c->dir, read_link, &c->links, &c->n_links, err);
}

static void dump_section (const schema_section_t *section, const cluster_node_t *all,
                          size_t n, FILE *file)
{
    if (n)
        fprintf (file, "%s\n", section->name);
    for (size_t i = 0; i < n; i++) {
        fprintf (file, "    %s\n", all[i].name);
        schema_print (section->keys, section->n, &all[i], 8, file);
    }
}

void cluster_dump_gateways (const cluster_t *c, void *stdio_file)
{
    dump_section (&cluster_gateway_section, c->gateways, c->n_gateways, stdio_file);
}

void cluster_dump_links (const cluster_t *c, void *stdio_file)
{
    dump_section (&cluster_link_section, c->links, c->n_links, stdio_file);
}

void cluster_clear_gateway (cluster_gateway_t *gateway)
{
    free (gateway->certificate);
    free (gateway->certificate_key);
    free (gateway->user);
    free (gateway->pam_service);
    free (gateway->sso_secret_sha256);
    free (gateway->s3_root);
    free (gateway->s3_domain);
    free (gateway->s3_cors_origins);
    free (gateway->trusted_proxies);
}
