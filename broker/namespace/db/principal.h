/* SPDX-License-Identifier: MPL-2.0 */
/* Looks up principals in the catalog: users, groups, gateways and program keys, which
 * share one range of IDs. ID 0 is the broker itself as the author of a request, and
 * everyone as the holder of a permission. These functions only read the catalog, on the
 * thread that owns it. Returned pointers are valid until the catalog is reloaded. */
#ifndef BROKER_NAMESPACE_DB_PRINCIPAL_H
#define BROKER_NAMESPACE_DB_PRINCIPAL_H

#include "broker/namespace/db/state.h"

#define PRINCIPAL_ANYONE                                                               \
    UINT32_MAX /* a user who has only the permissions of everyone */
/* Works like PRINCIPAL_ANYONE, but a mount does not lend it the access of its key. */
#define PRINCIPAL_STRANGER (UINT32_MAX - 1)

/* Returns the principal called NAME, or NULL if it does not exist or was removed. The
 * name of an external principal matches in any case. */
const Dfs__User *principal_find (const catalog_t *catalog, const char *name);
/* Returns the principal with the external ID, or NULL. */
const Dfs__User *principal_find_external (const catalog_t *catalog, const char *id);
/* Works like principal_find, but finds only users, who can own files and keys. */
const Dfs__User *principal_find_user (const catalog_t *catalog, const char *name);
/* Returns the name of WHO: "everyone" for 0, and "?" for an unknown ID. */
const char *principal_name (const catalog_t *catalog, uint32_t who);
/* Returns true if NAME is the reserved name for all users. */
bool principal_is_everyone (const char *name);
/* Returns true if WHO is USER, a group that contains USER, or everyone (0). */
bool principal_includes (const catalog_t *catalog, uint32_t who, uint32_t user);
/* Returns true if PERSON, who may be NULL, belongs to the group with GID. */
bool principal_has_gid (const catalog_t *catalog, const Dfs__User *person,
                        uint32_t gid);
/* Returns true if USER is an active administrator, or the broker itself (0). */
bool principal_is_admin (const catalog_t *catalog, uint32_t user);
/* Returns true if USER is a gateway, which acts only on behalf of others. */
bool principal_is_gateway (const catalog_t *catalog, uint32_t user);

/* Returns the record of USER if it is a program key, else NULL. */
const Dfs__User *principal_program_key (const catalog_t *catalog, uint32_t user);
/* Returns true if USER is the key that runs the public grants of its owner. */
bool principal_is_anonymous (const catalog_t *catalog, uint32_t user);
/* Returns the owner of USER if it is a program key, else USER. */
uint32_t principal_owner (const catalog_t *catalog, uint32_t user);
/* Returns true if USER may change the uid and gid of files. Administrators, the broker
 * and keys that were created with --mount may do so. */
bool principal_may_chown (const catalog_t *catalog, uint32_t user);

/* Returns the principal whom the history and the audit log name as the author of OP. */
uint32_t principal_author (const op_t *op);
/* Returns the user who owns the inodes that OP creates. */
uint32_t principal_creator (const op_t *op);
/* Returns the user who has UID, if USER may store owners. Otherwise returns 0. */
uint32_t principal_of_uid (const catalog_t *catalog, uint32_t user, uint32_t uid);
/* Returns the group of the new files of USER, who may be NULL, or UINT32_MAX. */
uint32_t principal_gid (const Dfs__User *user);
/* Lets the existing files of USER keep their group when the user's GID changes or ends.
 * Below FEATURE_STORED_GROUP, the effect is not stored. */
void principal_keep_gid (Dfs__User *user);

#endif
