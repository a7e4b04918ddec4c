/* SPDX-License-Identifier: MPL-2.0 */
/* Merges the changes that an old primary accepted after a takeover into the new
 * primary. The three-way merge only computes a plan, and keeps no state. In this
 * module, "mine" is the old primary, "theirs" is the new primary, and the "base" is
 * their common ancestor. */
#ifndef CLIENT_LINK_MERGE_H
#define CLIENT_LINK_MERGE_H

#include "client/link/compare.h"

/* The paths of the base, sorted by path_order. */
typedef struct link_names_load {
    char **paths;
    size_t n;
} link_names_t;

/* Fills OUT with the changes to apply to the new primary. MINE and THEIRS are the plans
 * that turn BASE into the old and the new primary. No file that either side has created
 * or modified is lost. If both sides have changed a file differently, their version
 * keeps the name, and my version is stored next to it under a name that mentions the
 * cluster FROM. Attributes are merged one by one; if both sides have changed the same
 * attribute, their value wins. */
void link_merge (const link_names_t *base, const link_plan_t *mine,
                 const link_plan_t *theirs, const char *from, link_plan_t *out);

/* Removes from THEIRS the maybe_same files that MINE neither changes nor removes,
 * because their content need not be compared. */
void link_merge_narrow (const link_plan_t *mine, link_plan_t *theirs);

/* Loads all paths of TREE, except for its top. */
int link_names_load (const link_tree_t *tree, link_names_t *names, dfs_error_t *err);
void link_names_clear (link_names_t *names);
/* Adds to the merged plan OUT those key directories of MINE in which it changes
 * something. */
void link_merge_keys (const link_plan_t *mine, link_plan_t *out);

#endif
