/* SPDX-License-Identifier: MPL-2.0 */
/* Collects and prints the dfs version of each node and the format level of the cluster.
 * The main thread calls these functions. A node_versions_t owns its array until
 * node_versions_clear. */
#ifndef CLIENT_TOOL_ADMIN_NODE_VERSIONS_H
#define CLIENT_TOOL_ADMIN_NODE_VERSIONS_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#include "client/lib/dfs.h"

typedef struct program {
    char node[64];
    char version[24]; /* "" if the node has not reported yet */
    uint32_t level;
    bool broker;
    char cipher[24]; /* for workers only; see dfs_program_t */
} node_version_t;

typedef struct programs {
    dfs_level_t level;
    node_version_t *all;
    size_t n;
} node_versions_t;

/* Requests the versions from the brokers. */
int node_versions_query (dfs_t *dfs, node_versions_t *self, dfs_error_t *err);
/* Works like node_versions_query, but waits up to 5 seconds for newly started nodes to
 * report. */
int node_versions_await (dfs_t *dfs, node_versions_t *self, dfs_error_t *err);
void node_versions_clear (node_versions_t *self);
/* Returns the version that the most nodes run, or NULL if no node has reported. */
const char *node_versions_most_common (const node_versions_t *self);
/* Returns the cipher that protects chunks in transit between up-to-date programs, or
 * "mixed" if the workers differ. */
const char *node_versions_cipher (const node_versions_t *self);
/* Prints the format level, the versions of the nodes, and the cipher. */
void node_versions_print (const node_versions_t *self);
/* Adds the same information to STATUS, the object that "status --json" prints. */
void node_versions_add_json (const node_versions_t *self, json_t *status);

#endif
