/* SPDX-License-Identifier: MPL-2.0 */
/* A home that was replaced while it was away comes back with changes of its own: what
 * becomes of them at the new home. Plain functions. */
#ifndef CLIENT_LINK_MERGE_H
#define CLIENT_LINK_MERGE_H

#include "client/link/compare.h"

/* Names of the tree as both had it, by path_order. */
typedef struct link_names_load {
    char **paths;
    size_t n;
} link_names_t;

/* MINE and THEIRS say how the old and the new home have changed since BASE: plans that
 * would turn BASE into each. OUT is what must happen to the new home's: nothing that
 * somebody made or changed goes, at either side. Where both changed a file in different
 * ways, theirs keeps the name, and mine goes beside it, marked as FROM that cluster. Of
 * attributes each side has its own changes; where both changed the same one, theirs stays. */
void link_merge (const link_names_t *base, const link_plan_t *mine,
                 const link_plan_t *theirs, const char *from, link_plan_t *out);

/* THEIRS loses files that are unsure where MINE does nothing: there is no need to look. */
void link_merge_narrow (const link_plan_t *mine, link_plan_t *theirs);

/* All of TREE, without the top. */
int link_names_load (const link_tree_t *tree, link_names_t *names, dfs_error_t *err);
void link_names_clear (link_names_t *names);

#endif
