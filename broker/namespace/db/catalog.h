/* SPDX-License-Identifier: MPL-2.0 */
/* Policies, members and users: records in the log, seeded once from cluster.cfg. */
#ifndef BROKER_NAMESPACE_DB_CATALOG_H
#define BROKER_NAMESPACE_DB_CATALOG_H

#include "broker/namespace/db/state.h"

/* Reads policies and users anew through VIEW. */
int catalog_load (catalog_t *self, view_t *view, uint64_t index, dfs_error_t *err);
void catalog_clear (catalog_t *self);
/* DFS_ETOOBIG: with USER, larger than it was, the keys and the members of groups would
 * take more memory than brokers have for them. */
int catalog_check_room (const catalog_t *self, const Dfs__User *user, dfs_error_t *err);
/* Borrowed until the next load, or NULL. */
const Dfs__Policy *catalog_policy (const catalog_t *self, uint32_t id);
/* Whether something may be put under it. */
int catalog_assign (const catalog_t *self, uint32_t id, dfs_error_t *err);
const Dfs__User *catalog_user (const catalog_t *self, uint32_t id);

/* Values in range; whether they fit the others is for the ops that set them. */
int catalog_check_policy (const Dfs__Policy *policy, dfs_error_t *err);
int catalog_check_member (const Dfs__Member *member, dfs_error_t *err);
int catalog_check_user (const Dfs__User *user, dfs_error_t *err);

int catalog_write (op_t *op, enum table table, uint32_t id, const ProtobufCMessage *rec,
                   dfs_error_t *err);
/* After a change of policies or users. */
int catalog_reload (op_t *op, dfs_error_t *err);
/* The same after a change of user ID alone, whose cost does not grow with their number. */
int catalog_reload_user (op_t *op, uint32_t id, dfs_error_t *err);
/* Every record of TABLE, unpacked into ARENA. */
int catalog_all (view_t *view, enum table table, const ProtobufCMessageDescriptor *type,
                 arena_t *arena, size_t max, void ***out, size_t *n, dfs_error_t *err);
/* Returns the policy that decides the retention under policy ID: its base, or ID
 * itself. */
uint32_t catalog_base (const catalog_t *self, uint32_t id);
/* Returns the user whose UID is ID or, with GROUP, the group whose GID it is, or NULL.
 */
const Dfs__User *catalog_by_posix_id (const catalog_t *self, bool group, uint32_t id);
/* Returns the user with UID, or else a disabled or removed user who had it, or NULL. */
const Dfs__User *catalog_last_with_uid (const catalog_t *self, uint32_t uid);
/* Returns the group that lists the users of a synchronized directory, or NULL. */
const Dfs__User *catalog_roster (const catalog_t *self);
/* Returns true if the policy TO may keep less redundancy or history than FROM. */
bool catalog_is_weaker (const catalog_t *catalog, uint32_t from, uint32_t to);

#endif
