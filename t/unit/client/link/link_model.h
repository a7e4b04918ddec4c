/* SPDX-License-Identifier: MPL-2.0 */
/* Models a cluster as one directory tree in memory, for tests that compare and merge
 * the trees of two clusters. */
#ifndef T_UNIT_CLIENT_LINK_LINK_MODEL_H
#define T_UNIT_CLIENT_LINK_LINK_MODEL_H

#include "client/lib/internal.h"
#include "client/link/check.h"
#include "t/unit/client/link/link_node.h"

#define MODEL_NODES 128

/* The nodes are in listing order, with the root first. */
struct dfs {
    node_t nodes[MODEL_NODES];
    size_t n; /* 0 if the tree does not exist */
    /* The root also lists MANY numbered files, without those from GAP to GAP_END. */
    size_t many, gap, gap_end;
    size_t retained;        /* if not 0, a listing finds pruned history at this entry */
    const dfs_t *then, *at; /* the tree at version 1, and the one that is being read */
};

/* If this clock is not 0, each listed entry takes 1 ms, and a listing expires after a
 * minute on one page. */
extern uint64_t model_ms;

/* These seed the generator, return a random number below N, and create a random tree.
 * Without THERE, the tree does not exist. */
void model_seed (uint64_t seed);
unsigned model_pick (unsigned n);
void model_plant (dfs_t *dfs, bool there);

bool model_same (const dfs_t *a, const dfs_t *b);
node_t *model_find (dfs_t *dfs, const char *path);
void model_set (dfs_t *dfs, const node_t *node);
/* Removes PATH and everything below it. */
void model_drop (dfs_t *dfs, const char *path);
/* Renames FROM to the unused path TO. Does nothing if TO is inside FROM, or if a path
 * would become too long. */
void model_move (dfs_t *dfs, const char *from, const char *to);
/* Returns the options that compare two models, and the plan for OPTIONS. */
tree_options_t model_options (const dfs_t *from, const dfs_t *to);
tree_job_t *model_plan (tree_options_t options);
size_t model_count (const tree_job_t *plan);
/* These apply a step and a plan to TO, as the engine does. They return false if a
 * change could not be applied. */
bool model_step (const dfs_t *from, dfs_t *to, const tree_step_t *step);
bool model_apply (const dfs_t *from, dfs_t *to, const tree_job_t *plan);

#endif
