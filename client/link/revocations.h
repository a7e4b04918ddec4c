/* SPDX-License-Identifier: MPL-2.0 */
/* Ends the keys and group memberships of this cluster that another cluster has revoked.
 * Each list of principals is a result of credentials_list. The functions keep no state,
 * and an interrupted call can be repeated. */
#ifndef CLIENT_LINK_REVOCATIONS_H
#define CLIENT_LINK_REVOCATIONS_H

#include "client/link/principals.h"

/* These are the values of HOW that are not a time of expiry. */
enum { KEY_REMOVE, KEY_DISABLE };
int link_key_end (dfs_t *local, const json_t *list, const json_t *key, uint64_t how,
                  dfs_error_t *err);
/* Disables the local keys that have a grant whose "dir" in TREE is DIR. */
int link_keys_disable (const tree_root_t *tree, const json_t *dir, dfs_error_t *err);

/* Removes from the local groups the members that their COPIES, the LINK_KEYS of the
 * primary, lack among its principals NOW. A group whose copy has ended loses its
 * permissions in TREE. If a later call passes NOW as OLD, it repeats none of that. A
 * REBUILT cluster matches names. */
int link_members_limit (const tree_root_t *tree, json_t *copies, const json_t *old,
                        json_t *now, bool rebuilt, dfs_error_t *err);
/* Sets *OUT to an array with the LINK_KEYS of each local primary. The caller owns it
 * even after a failure. */
int link_keys_of_primaries (dfs_t *dfs, json_t **out, dfs_error_t *err);

/* Ends the users, members and keys that an old export has restored in the rebuilt
 * cluster of TREE. ADOPTED and NOW are the LINK_ADOPTED and the principals of the
 * primary. The secrets of the keys are compared with those in REMOTE, unless it is
 * NULL. */
int link_rebuilt_limit (const tree_root_t *tree, dfs_t *remote, const json_t *adopted,
                        json_t *now, dfs_error_t *err);
/* Returns true if that function disables KEY of the list OURS, if it reaches the tree.
 */
bool link_key_is_stale (const json_t *adopted, const json_t *ours, const json_t *key);

/* Removes the records of the settings of PATH, except for those that link_takeover_end
 * and a later mirror need: a part of LINK_ADOPTED, and the LINK_KEPT of a primary. */
int link_records_forget (dfs_t *dfs, const char *path, bool is_primary,
                         dfs_error_t *err);
/* Works like link_principals_withdraw if TREE has taken over, and becomes a mirror of
 * CLUSTER without a demotion. It also ends all other permissions of that cluster's
 * users, and the access that an earlier demotion has left, which would no longer follow
 * the primary. */
int link_takeover_end (const tree_root_t *tree, const char *cluster, dfs_error_t *err);

#endif
