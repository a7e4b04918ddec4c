/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <ctype.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/config/schema.h"
#include "common/net/listen.h"
#include "msgs/config/cluster_read.h"
#include "msgs/config/cluster_settings.h"
#include "msgs/config/disk_guard.h"

#define BROKER_PORTS  5
#define GATEWAY_PORTS 2
#define NODES_MAX     4096

char *cluster_directory (const char *path, dfs_error_t *err)
{
    const char *slash = strrchr (path, '/');
    char *dir = slash ? strndup (path, (size_t)(slash - path) + 1) : strdup (".");
    assert (dir);
    char *real = realpath (dir, NULL);
    if (!real)
        fail_errno (err, "%s", dir);
    free (dir);
    return real;
}

char *cluster_absolute (const char *dir, const char *path)
{
    char *whole = NULL;
    if (asprintf (&whole, "%s/%s", *path == '/' ? "" : dir, path) < 0)
        abort ();
    char *to = whole;
    for (const char *from = whole; *from; from++)
        if (*from != '/' || (from[1] != '/' && (from[1] || to == whole)))
            *to++ = *from;
    *to = 0;
    return whole;
}

/* Line of a key, or of its section, or 0. */
static int line_of (const zpl_t *zpl, const char *section, const char *key)
{
    const zpl_node_t *top = zpl_child (zpl_root (zpl), section);
    const zpl_node_t *at = top ? zpl_child (top, key) : NULL;
    return at ? at->line : top ? top->line : 0;
}

static int line_of_node (const zpl_t *zpl, const char *section,
                         const cluster_node_t *node, const char *key)
{
    const zpl_node_t *top = zpl_child (zpl_root (zpl), section);
    const zpl_node_t *at = top ? zpl_child (top, node->name) : NULL;
    const zpl_node_t *leaf = at ? zpl_child (at, key) : NULL;
    return leaf ? leaf->line : node->line;
}

/* Names become file names (run/NAME.ready, logs/NAME.log, keys). */
static bool good_name (const char *name)
{
    if (!isalnum ((unsigned char)*name) || strlen (name) > 63)
        return false;
    for (const char *p = name; *p; p++)
        if (!isalnum ((unsigned char)*p) && !strchr ("._-", *p))
            return false;
    return true;
}

int cluster_check_name (const char *name, dfs_error_t *err)
{
    return good_name (name)
               ? 0
               : fail (err, DFS_ECONFIG,
                       "invalid node name '%s': use at most 63 letters, digits, '.', "
                       "'_' and '-', and begin with a letter or digit",
                       name);
}

static bool good_text (const char *text, size_t max)
{
    if (!*text || strlen (text) > max)
        return false;
    for (const char *p = text; *p; p++)
        if ((unsigned char)*p < 0x20 || *p == 0x7f)
            return false;
    return true;
}

static bool good_host (const char *host)
{
    return good_text (host, 253) && !strpbrk (host, " /,");
}

/* "HOST:PORT", "[::1]:PORT", "*:PORT". */
static bool good_address (const char *address)
{
    const char *colon = strrchr (address, ':');
    if (!colon || !colon[1] || strspn (colon + 1, "0123456789") != strlen (colon + 1) ||
        strlen (colon + 1) > 5 || atoi (colon + 1) > 65535)
        return false;
    char *host = strndup (address, (size_t)(colon - address));
    assert (host);
    bool good = good_host (host) && (*host == '[' || !strchr (host, ':'));
    free (host);
    return good;
}

/* HOST as people copy it, with the port behind it; an IPv6 address has several colons.
 */
static bool has_port (const char *host)
{
    const char *end = strrchr (host, ']'), *colon = strchr (host, ':');
    return end ? end[1] == ':' : colon && !strchr (colon + 1, ':');
}

static bool good_location (const char *location)
{
    return good_text (location, 255) && *location != '/' && !strstr (location, "//") &&
           location[strlen (location) - 1] != '/';
}

/* One range of ports that a node listens on. */
typedef struct range {
    const cluster_node_t *node;
    unsigned lo, hi;
    int line;
} range_t;

typedef struct ranges {
    range_t *all;
    size_t n;
} ranges_t;

static bool same_host (const char *a, const char *b)
{
    if (strcasecmp (a, "localhost") == 0)
        a = "127.0.0.1";
    if (strcasecmp (b, "localhost") == 0)
        b = "127.0.0.1";
    return strcasecmp (a, b) == 0;
}

static int add_range (const zpl_t *zpl, ranges_t *ranges, const range_t *range,
                      dfs_error_t *err)
{
    if (range->hi > 65535)
        return zpl_fail (zpl, range->line, err,
                         "'%s' needs ports %u to %u, but the highest port is 65535",
                         range->node->name, range->lo, range->hi);
    for (size_t i = 0; i < ranges->n; i++) {
        const range_t *other = &ranges->all[i];
        if (range->lo > other->hi || other->lo > range->hi ||
            !same_host (range->node->host, other->node->host))
            continue;
        char mine[32], theirs[32];
        snprintf (mine, sizeof mine, range->lo == range->hi ? "%u" : "%u-%u", range->lo,
                  range->hi);
        snprintf (theirs, sizeof theirs, other->lo == other->hi ? "%u" : "%u-%u",
                  other->lo, other->hi);
        return zpl_fail (
            zpl, range->line, err,
            "port %s of '%s' overlaps port %s of '%s' (line %d) on host %s", mine,
            range->node->name, theirs, other->node->name, other->line,
            other->node->host);
    }
    ranges->all[ranges->n++] = *range;
    return 0;
}

static int check_ports (const zpl_t *zpl, const char *section,
                        const cluster_node_t *node, ranges_t *ranges, dfs_error_t *err)
{
    int rc = 0;
    if (node->port) {
        unsigned hi = node->port;
        if (strcmp (section, "brokers") == 0)
            hi += BROKER_PORTS - 1;
        else if (strcmp (section, "gateways") == 0)
            hi += GATEWAY_PORTS - 1;
        range_t range = {node, node->port, hi,
                         line_of_node (zpl, section, node, "port")};
        rc = add_range (zpl, ranges, &range, err);
    }
    if (rc == 0 && node->stream_lo) {
        range_t range = {node, node->stream_lo, node->stream_hi,
                         line_of_node (zpl, section, node, "stream-ports")};
        rc = add_range (zpl, ranges, &range, err);
    }
    return rc;
}

static int check_node (const zpl_t *zpl, const char *section,
                       const cluster_node_t *node, dfs_error_t *err)
{
    dfs_error_t why;
    if (cluster_check_name (node->name, &why) < 0)
        return zpl_fail (zpl, node->line, err, "%s", why.text);
    if (has_port (node->host))
        return zpl_fail (zpl, line_of_node (zpl, section, node, "host"), err,
                         "host: '%s' must not include a port: use the 'port' key",
                         node->host);
    if (node->bind && has_port (node->bind))
        return zpl_fail (zpl, line_of_node (zpl, section, node, "bind"), err,
                         "bind: '%s' must not include a port: use the 'port' key",
                         node->bind);
    if (!good_host (node->host))
        return zpl_fail (zpl, line_of_node (zpl, section, node, "host"), err,
                         "host: '%s' is not a valid host name or IP address",
                         node->host);
    if (node->bind && !good_host (node->bind))
        return zpl_fail (zpl, line_of_node (zpl, section, node, "bind"), err,
                         "bind: '%s' is not '*', a valid host name or an IP address",
                         node->bind);
    if (node->location && !good_location (node->location))
        return zpl_fail (zpl, line_of_node (zpl, section, node, "location"), err,
                         "location: '%s' is not of the form dc1/rack1/host1",
                         node->location);
    if (node->metrics && !good_address (node->metrics))
        return zpl_fail (zpl, line_of_node (zpl, section, node, "metrics"), err,
                         "metrics: '%s' is not of the form HOST:PORT, such as "
                         "127.0.0.1:9100",
                         node->metrics);
    if (strcmp (section, "brokers") == 0 && node->n_data > 1)
        return zpl_fail (zpl, line_of_node (zpl, section, node, "data"), err,
                         "data: a broker must have exactly one data directory");
    return 0;
}

/* NODE against the nodes before it. */
static int check_pair (const zpl_t *zpl, const char *section,
                       const cluster_node_t *node, const cluster_node_t *other,
                       dfs_error_t *err)
{
    if (strcasecmp (node->name, other->name) == 0)
        return zpl_fail (zpl, node->line, err,
                         "duplicate node name '%s' (first defined on line %d)",
                         node->name, other->line);
    if (!same_host (node->host, other->host))
        return 0;
    for (size_t i = 0; i < node->n_data; i++)
        for (size_t j = 0; j < other->n_data; j++)
            if (strcmp (node->data[i], other->data[j]) == 0)
                return zpl_fail (zpl, line_of_node (zpl, section, node, "data"), err,
                                 "data: %s is already used by '%s' (line %d)",
                                 node->data[i], other->name, other->line);
    return 0;
}

static int check_own_disks (const zpl_t *zpl, const cluster_node_t *node,
                            dfs_error_t *err)
{
    for (size_t i = 0; i < node->n_data; i++)
        for (size_t j = 0; j < i; j++)
            if (strcmp (node->data[i], node->data[j]) == 0)
                return zpl_fail (zpl, line_of_node (zpl, "workers", node, "data"), err,
                                 "data: %s is listed twice", node->data[i]);
    return 0;
}

static int check_nodes (const zpl_t *zpl, const cluster_t *c, dfs_error_t *err)
{
    size_t n = cluster_members (c);
    if (n > NODES_MAX)
        return zpl_fail (zpl, 0, err, "a cluster can have at most %d nodes", NODES_MAX);
    ranges_t ranges = {calloc (2 * n, sizeof (range_t)), 0};
    assert (ranges.all);
    int rc = 0;
    for (size_t i = 0; i < n && rc == 0; i++) {
        const char *role;
        char section[16];
        const cluster_node_t *node = cluster_member (c, i, &role);
        snprintf (section, sizeof section, "%ss", role);
        rc = check_node (zpl, section, node, err);
        for (size_t j = 0; j < i && rc == 0; j++)
            rc = check_pair (zpl, section, node, cluster_member (c, j, NULL), err);
        if (rc == 0)
            rc = check_own_disks (zpl, node, err);
        if (rc == 0)
            rc = check_ports (zpl, section, node, &ranges, err);
    }
    free (ranges.all);
    return rc;
}

int cluster_check (const zpl_t *zpl, const cluster_t *c, dfs_error_t *err)
{
    char buf[32];
    if (!good_text (c->name, 63))
        return zpl_fail (
            zpl, line_of (zpl, "cluster", "name"), err,
            "name: the cluster name must be 1 to 63 bytes of printable text");
    int rc = check_nodes (zpl, c, err);
    if (rc < 0)
        return rc;
    if (c->n_workers && c->replicas > cluster_disk_workers (c))
        return zpl_fail (zpl, line_of (zpl, "policy", "replicas"), err,
                         "replicas: %u is greater than the number of workers (%zu)",
                         c->replicas, cluster_disk_workers (c));
    if (c->min_replicas > c->replicas)
        return zpl_fail (zpl, line_of (zpl, "policy", "min-replicas"), err,
                         "min-replicas: %u is greater than 'replicas' (%u)",
                         c->min_replicas, c->replicas);
    if (c->heartbeat_timeout_ns < 2 * c->heartbeat_ns)
        return zpl_fail (
            zpl, line_of (zpl, "heartbeat", "timeout"), err,
            "timeout: must be at least %s, which is twice the heartbeat interval",
            schema_duration_text (buf, sizeof buf, 2 * c->heartbeat_ns));
    if (c->reclaim_grace_ns < c->upload_timeout_ns)
        return zpl_fail (
            zpl, line_of (zpl, "policy", "reclaim-grace"), err,
            "reclaim-grace: must be at least as long as 'upload-timeout' (%s)",
            schema_duration_text (buf, sizeof buf, c->upload_timeout_ns));
    return 0;
}

/* --- checks that do not prevent reading the file --- */

int cluster_check_created (const cluster_t *c, dfs_error_t *err)
{
    static const uint8_t placeholder[sizeof c->id];

    if (memcmp (c->id, placeholder, sizeof c->id) != 0 || !c->secure ||
        access (c->keys_dir, F_OK) == 0)
        return 0;
    return fail (err, DFS_ECONFIG,
                 "%s: id: this is the placeholder of an example: create a cluster from "
                 "the file with 'dfs-cluster init NEW-DIR --from FILE'",
                 c->path);
}

/* Returns true if ADDRESS leads every host to itself. */
static bool is_own_host (const char *address)
{
    return cluster_is_loopback (address) || !address[strspn (address, "0.:[]*")];
}

static bool has_several_hosts (const cluster_t *c)
{
    const cluster_node_t *node, *first = NULL;

    for (size_t i = 0; (node = cluster_member (c, i, NULL)); i++) {
        if (node->n_data == 0 || is_own_host (node->host))
            continue;
        if (first && !same_host (first->host, node->host))
            return true;
        first = node;
    }
    return false;
}

int cluster_check_usable (const cluster_t *c, const cluster_node_t *node,
                          dfs_error_t *err)
{
    for (size_t i = 0; i <= node->n_data; i++) {
        const char *dir = i ? node->data[i - 1] : c->keys_dir;
        const char *path = disk_portable_path (c, dir);

        if ((strchr ("~$", *path) || strstr (path, " /")) && access (dir, F_OK) < 0)
            return fail (err, DFS_ECONFIG,
                         "%s: '%s' does not exist: write paths without '~' and "
                         "variables, and separate them with commas",
                         i ? "data" : "keys", path);
    }
    if (node->n_data == 0 || !has_several_hosts (c))
        return 0;
    const bool host = is_own_host (node->host);
    if (host || cluster_is_loopback (node->bind))
        return fail (err, DFS_ECONFIG, "%s: %s: other hosts cannot reach '%s': %s",
                     node->name, host ? "host" : "bind", host ? node->host : node->bind,
                     host ? "set the name or the network address of the machine"
                          : "delete this key");
    if (node->port == 0 && cluster_broker (c, node->name))
        return fail (err, DFS_ECONFIG,
                     "%s: port: other hosts need a fixed port, such as 9000",
                     node->name);
    return 0;
}

int cluster_check_streams (const cluster_node_t *node, dfs_error_t *err)
{
    for (unsigned port = node->stream_lo; port && port <= node->stream_hi; port++) {
        const int fd = listen_on (node->bind, (uint16_t)port, &(uint16_t){0}, NULL);

        if (fd >= 0 ? close (fd) == 0 : fd != DFS_EINUSE)
            return 0;
    }
    return node->stream_lo
               ? fail (err, DFS_EINUSE, "stream-ports: all of %u-%u are in use",
                       node->stream_lo, node->stream_hi)
               : 0;
}

int cluster_check_start (const cluster_t *c, const cluster_node_t *node,
                         dfs_error_t *err)
{
    char marks[PATH_MAX];

    snprintf (marks, sizeof marks, "%s/%s.marks", c->run_dir, node->name);
    bool prepared = node->n_data == 0 || access (marks, F_OK) == 0;
    if (cluster_check_created (c, err) < 0 || cluster_check_streams (node, err) < 0)
        return err->code;
    for (size_t i = 0; i < node->n_data; i++)
        prepared |= access (node->data[i], F_OK) == 0;
    return prepared
               ? 0
               : fail (err, DFS_ENOTMARKED,
                       "%s does not exist (is the disk mounted?); on a new host, run "
                       "'dfs-cluster label --here %s %s'",
                       node->data[0], c->dir, node->name);
}
