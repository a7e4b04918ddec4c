/* SPDX-License-Identifier: MPL-2.0 */
/* Which version of dfs each node runs, and the level of the cluster's format, for the
 * verbs that show them. Main thread. */
#ifndef CLIENT_TOOL_NODE_VERSIONS_H
#define CLIENT_TOOL_NODE_VERSIONS_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#include "client/lib/dfs.h"

typedef struct program {
    char node[64];
    char version[24]; /* "": not heard yet */
    uint32_t level;
    bool broker;
    char cipher[24]; /* workers: as in dfs_program_t */
    uint64_t bytes_sealed;
} node_version_t;

typedef struct programs {
    dfs_level_t level;
    node_version_t *all;
    size_t n;
} node_versions_t;

/* Asks the brokers. */
int node_versions_query (dfs_t *dfs, node_versions_t *self, dfs_error_t *err);
/* Likewise, and gives nodes that have just been started some seconds to be heard. */
int node_versions_await (dfs_t *dfs, node_versions_t *self, dfs_error_t *err);
void node_versions_clear (node_versions_t *self);
/* The version of the most nodes: NULL when none was heard. */
const char *node_versions_most_common (const node_versions_t *self);
/* By which cipher chunk bytes travel between programs of today; "mixed" when workers
 * differ. */
const char *node_versions_cipher (const node_versions_t *self);
/* Prints the level, who runs what, and how chunk bytes travel. */
void node_versions_print (const node_versions_t *self);
/* Puts the same into STATUS, the object of status --json. */
void node_versions_add_json (const node_versions_t *self, json_t *status);

#endif
