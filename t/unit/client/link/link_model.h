/* SPDX-License-Identifier: MPL-2.0 */
/* Clusters with one directory, in memory, for tests of what is done between two. */
#ifndef T_UNIT_CLIENT_LINK_LINK_MODEL_H
#define T_UNIT_CLIENT_LINK_LINK_MODEL_H

#include "client/lib/internal.h"
#include "client/link/compare.h"

#define MODEL_NODES 128

typedef struct node {
    char path[160];
    enum dfs_type type;
    uint32_t mode;
    uint64_t mtime, content, xattrs;
} node_t;

/* Its names are in the order of listings, the top first. */
struct dfs {
    node_t nodes[MODEL_NODES];
    size_t n; /* 0: it is not there */
};

/* Random numbers, and a random tree; not THERE: none. */
void model_seed (uint64_t seed);
unsigned model_pick (unsigned n);
void model_plant (dfs_t *dfs, bool there);

node_t *model_find (dfs_t *dfs, const char *path);
void model_set (dfs_t *dfs, const node_t *node);
/* PATH and all below it go. */
void model_drop (dfs_t *dfs, const char *path);
/* FROM and all below it are called TO, which is free, from now on; nothing is done to
 * what would be below itself or have too long a name. */
void model_move (dfs_t *dfs, const char *from, const char *to);
/* Does what PLAN says to TO, as client/link/apply.c does; false when something is in
 * the way. */
bool model_apply (const dfs_t *from, dfs_t *to, const link_plan_t *plan);

#endif
