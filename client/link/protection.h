/* SPDX-License-Identifier: MPL-2.0 */
/* The private setting and the enforcement of modes across a takeover. The functions
 * keep no state, and any thread may call them. */
#ifndef CLIENT_LINK_PROTECTION_H
#define CLIENT_LINK_PROTECTION_H

#include "client/link/settings.h"

/* The protections of a tree's top. The records of mirrors store these values. */
enum {
    LINK_PRIVATE = 1,
    LINK_PRIVATE_ABOVE = 2,
    LINK_MODES = 4,
    LINK_MODES_ABOVE = 8,
};

/* Returns the protections that DIR shows, which exclude LINK_PRIVATE_ABOVE. */
unsigned link_protections_of (const tree_entry_t *dir);
/* Sets *FOUND to the protections of the top of TREE. */
int link_protections_find (const tree_root_t *tree, uint64_t *found, dfs_error_t *err);
/* Returns the properties that the top of a demoted directory does not copy. Its primary
 * had the protections THEN at the takeover, and has those of NOW. */
unsigned link_protections_ignored (uint64_t then, uint64_t now);

/* Ends the permissions at and below PATH of the users and groups to whom HOLDERS, the
 * LINK_HOLDERS of the new primary, gives no counterpart. That includes "everyone". */
int link_end_unpaired (const tree_root_t *tree, const char *path, const json_t *holders,
                       bool by_name, dfs_error_t *err);
/* Lowers the permissions of "everyone" in the REBUILT tree to those that the lost
 * cluster had, as its new PRIMARY has recorded them. */
int link_limit_everyone (const tree_root_t *rebuilt, const tree_root_t *primary,
                         dfs_error_t *err);

#endif
