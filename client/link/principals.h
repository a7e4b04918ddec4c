/* SPDX-License-Identifier: MPL-2.0 */
/* A mirror's record of the users, groups and access keys of its primary, for a
 * takeover. It is a result of credentials_list, in which "encrypted" replaces each
 * secret. The functions keep no state. CONFIG is the path of the local cluster.cfg. */
#ifndef CLIENT_LINK_PRINCIPALS_H
#define CLIENT_LINK_PRINCIPALS_H

#include "client/lib/tree/tree.h"
#include "client/link/mirror_record.h"
#include "client/tool/admin/credentials.h"

/* Works like credentials_list without secrets, but returns 1 and omits the grants if
 * the user or the format level does not allow them. */
int link_principals_list (dfs_t *dfs, const char *dir, json_t **out, dfs_error_t *err);
/* Updates the record of TREE, which has reached VERSION, and returns the number of
 * principals. While the mirror lags, VERSION is 0 and the grants stay as they are,
 * because they must match its paths. A demoted TREE disables the local keys whose
 * copies the primary has revoked or narrowed, and repeats the removal of members. If
 * the primary has gone back in time, the record follows only its revocations until a
 * round completes. */
int link_principals_refresh (dfs_t *local, dfs_t *remote, const char *config,
                             const mirror_record_t *tree, uint64_t version,
                             dfs_error_t *err);
/* Returns the secret of the recorded KEY as a JSON string, or NULL. */
json_t *link_principals_secret (const char *config, const char *cluster,
                                const json_t *key);
/* Removes the keys, groups and members that an earlier takeover has brought from
 * CLUSTER, and that its PRINCIPALS no longer include. PRINCIPALS may be NULL. Returns 1
 * and removes nothing if mirror_records_taken_from finds a primary that needs them. */
int link_principals_revoke (dfs_t *local, const char *cluster, const char *except,
                            const json_t *principals, dfs_error_t *err);
/* Removes the permissions, public grants and quotas that the last takeover of TREE has
 * added, and the access of the primary's keys to TREE. */
int link_principals_withdraw (dfs_t *local, const mirror_record_t *tree,
                              dfs_error_t *err);
/* Disables each LOCAL key whose copy among THEIRS, the principals of REMOTE, is
 * revoked, or reaches less at VERSION if that is not 0. ADOPTED is the LINK_KEYS of
 * REMOTE, or its LINK_FORMER, which limits only those of its keys that reach LOCAL. */
int link_keys_limit (const tree_root_t *local, const tree_root_t *remote,
                     json_t *theirs, json_t *adopted, bool former, uint64_t version,
                     dfs_error_t *err);
/* Returns true if the GRANT of a local key lies in TREE. */
bool link_grant_is_in (const json_t *grant, const mirror_record_t *tree);
/* Returns the statements of the policy of KEY, or an empty text. */
const char *link_key_statements (const json_t *key);
/* Returns the access key in LIST that has the ID of KEY, or NULL. */
const json_t *link_key_find (json_t *list, const json_t *key);
/* Returns true if ENTRY is a remote user, group or key from CLUSTER. */
bool link_principal_is_from (const json_t *entry, const char *cluster);
bool link_group_includes (const json_t *group, json_int_t id);

#endif
