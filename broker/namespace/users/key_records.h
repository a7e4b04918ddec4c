/* SPDX-License-Identifier: MPL-2.0 */
/* Maintains the grants, the names and the origins of program keys, on the storage
 * thread. */
#ifndef BROKER_NAMESPACE_USERS_KEY_RECORDS_H
#define BROKER_NAMESPACE_USERS_KEY_RECORDS_H

#include "broker/namespace/db/state.h"

/* Gives the new KEY the grants of REQUEST, if its owner has their permissions. */
int key_grants_record (op_t *op, const Dfs__OpKeyEdit *request, Dfs__User *key,
                       dfs_error_t *err);
/* Hides the PATH of KEY from its owner, who may not see its new place. */
void key_redact_path (namespace_t *self, const Dfs__User *key, uint32_t asker,
                      ProtobufCBinaryData *path);
/* Prepares the copy KEY for a listing. Unless SHOWN, it hides the key's details. */
int key_describe (namespace_t *self, Dfs__User *key, uint32_t asker, bool shown,
                  arena_t *arena, dfs_error_t *err);

/* Works like principal_find, but ignores a key that can share NAME. */
const Dfs__User *key_names_holder (const op_t *op, const char *name);
/* Checks that OWNER can get a key named NAME. */
int key_names_check (const op_t *op, const char *name, const Dfs__User *owner,
                     dfs_error_t *err);
/* Renames keys to OWNER/NAME if the principal ID, which was just stored, shares its
 * name. */
int key_names_separate (op_t *op, uint32_t id, dfs_error_t *err);
/* Updates the names of the form OWNER/NAME after the principal OWNER was renamed. */
int key_names_follow_owner (op_t *op, uint32_t owner, dfs_error_t *err);
/* Finds the key that the user of OP means by NAME, and may change. */
int key_names_find (const op_t *op, const char *name, const Dfs__User **out,
                    dfs_error_t *err);

/* Stores ORIGIN, which may be NULL, in the new KEY. */
int key_origin_record (op_t *op, const Dfs__KeyOrigin *origin, Dfs__User *key,
                       dfs_error_t *err);
/* Returns the label of the machine of USER that has the public KEY, or NULL. */
const char *key_machine_label (const Dfs__User *user, const ProtobufCBinaryData *key);
/* Removes the keys that were created on the machines which OLD has, and its successor
 * USER lacks, except the mount keys of other machines. The caller reloads the catalog.
 */
int key_origins_revoke (op_t *op, const Dfs__User *old, const Dfs__User *user,
                        dfs_error_t *err);

#endif
