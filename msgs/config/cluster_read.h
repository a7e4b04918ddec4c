/* SPDX-License-Identifier: MPL-2.0 */
/* Inside of cluster.c: paths, and the rules that need more than one key. */
#ifndef MSGS_CONFIG_CLUSTER_READ_H
#define MSGS_CONFIG_CLUSTER_READ_H

#include "common/config/schema.h"
#include "common/config/zpl.h"
#include "msgs/config/cluster_bucket.h"

/* Absolute directory that holds PATH. Returns owned. */
char *cluster_directory (const char *path, dfs_error_t *err);
/* PATH from DIR, repeated and trailing slashes removed. Returns owned. */
char *cluster_absolute (const char *dir, const char *path);
/* Replaces *PATH, which may be NULL, with the result of cluster_absolute. */
void cluster_make_absolute (const char *dir, char **path);
/* These functions handle the optional sections `webhooks`, `gateways` and `links`. */
int cluster_read_webhooks (const zpl_t *zpl, cluster_t *self, dfs_error_t *err);
void cluster_dump_webhooks (const cluster_t *self, void *stdio_file);
int cluster_read_gateways (const zpl_t *zpl, cluster_t *self, dfs_error_t *err);
int cluster_read_links (const zpl_t *zpl, cluster_t *self, dfs_error_t *err);
void cluster_dump_gateways (const cluster_t *self, void *stdio_file);
void cluster_dump_links (const cluster_t *self, void *stdio_file);
void cluster_clear_gateway (cluster_gateway_t *gateway);
/* Returns the top-level section NAME, or NULL. */
const schema_section_t *cluster_find_section (const char *name, bool *has_nodes);
/* Removes the sections and keys that may be server settings of a later release. */
void cluster_skip_unknown (zpl_t *zpl);
/* Names, ports, directories, replicas. DFS_ECONFIG with the line. */
int cluster_check (const zpl_t *zpl, const cluster_t *self, dfs_error_t *err);
/* Fills the disks of NODE from the values of its keys. CAPACITY and CLASSES may be
 * NULL. Relative directories start at DIR. */
int cluster_read_disks (const char *dir, const char *data, const char *capacity,
                        const char *classes, cluster_node_t *node, dfs_error_t *err);
/* Checks the index directory of NODE, and makes it absolute. */
int cluster_read_index (const char *dir, cluster_node_t *node, dfs_error_t *err);
/* Checks the bucket keys of NODE, whose disks are read, and fills in their defaults.
 * Relative files start at DIR. */
int cluster_read_bucket (const char *dir, cluster_node_t *node, dfs_error_t *err);
/* Returns the number of workers that store chunks on their own disks. */
size_t cluster_disk_workers (const cluster_t *self);

#endif
