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

/* Works like dfs_share, but can also remove LINK_PUBLIC or LINK_QUOTA. */
int link_settings_lower (dfs_t *dfs, const char *path, const char *who, int right,
                         dfs_error_t *err);
/* Ends the permissions at and below PATH of the users and groups to whom HOLDERS, the
 * LINK_HOLDERS of the new primary, gives no counterpart. That includes "everyone". */
int link_end_unpaired (const tree_root_t *tree, const char *path, const json_t *holders,
                       bool by_name, dfs_error_t *err);
/* Ends the permissions in TREE of WHO, or with "@CLUSTER" of all from that cluster. */
int link_end_holder (const tree_root_t *tree, const char *who, dfs_error_t *err);
/* Ends all permissions and bucket policies of the directories in KEPT, a LINK_KEPT. */
int link_end_kept (const tree_root_t *tree, const json_t *kept, dfs_error_t *err);
/* Lowers the permissions of "everyone" in the REBUILT tree to those that the lost
 * cluster had, as its new PRIMARY has recorded them. */
int link_limit_everyone (const tree_root_t *rebuilt, const tree_root_t *primary,
                         dfs_error_t *err);

/* Two tables pair the directories that have permissions or grants of keys. LINK_COPIES
 * of the new primary maps their paths at the takeover to its inodes. LINK_PLACES of a
 * mirror maps its inodes to those of the primary. Until a comparison has found that
 * inode, the value is the path at the demotion, or else 0. A path has the form of a
 * grant's "dir". */

/* Returns the LINK_COPIES of TREE in *OUT, which the caller owns even after a failure.
 * SETTINGS and PRINCIPALS are its records of the old primary. */
int link_copies_find (const tree_root_t *tree, const link_settings_t *settings,
                      json_t *principals, json_t **out, dfs_error_t *err);
/* If the grants of the keys are HIDDEN, stores the other directories of TREE too, as
 * LINK_MORE_COPIES. Otherwise removes that record. */
int link_copies_save_more (const tree_root_t *tree, bool hidden, dfs_error_t *err);
void link_places_add (json_t *places, const tree_entry_t *dir);
/* Adds the missing directories of the local keys to PLACES. */
int link_places_add_keys (const tree_root_t *tree, json_t *places, bool demotes,
                          dfs_error_t *err);
/* Works like link_end_unpaired for DIR alone, and disables its keys. Without HOLDERS,
 * its bucket policy ends too. */
int link_end_place (const tree_root_t *tree, const tree_entry_t *dir,
                    const json_t *holders, bool by_name, dfs_error_t *err);

#endif
