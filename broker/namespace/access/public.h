/* SPDX-License-Identifier: MPL-2.0 */
/* Stores and enforces the public grants of buckets. The functions run on the thread
 * that owns the view.
 *
 * A gateway has each unauthenticated request approved by namespace_public, and runs it
 * as the anonymous key of the grants' author. That key never exceeds its owner, follows
 * no symbolic link, and reads only in published directories, down to the private ones.
 * Each of its changes is matched against the grants again when it is applied. */
#ifndef BROKER_NAMESPACE_ACCESS_PUBLIC_H
#define BROKER_NAMESPACE_ACCESS_PUBLIC_H

#include "broker/namespace/access/decision.h"

/* Replaces *DIR by the nearest directory, itself or above, whose public grants run as
 * KEY. Returns 1, 0 if a private directory or the root comes first, or a negative code.
 */
int public_find_top (view_t *view, arena_t *arena, uint32_t key, uint64_t *dir,
                     dfs_error_t *err);
/* Returns 1 if a grant that runs as USER covers the action MAY on the file AT, whose
 * path is PATH, or on any key in the directory AT. Resets ns->scratch. */
int public_covers (namespace_t *ns, arena_t *arena, uint32_t user, const place_t *at,
                   const ProtobufCBinaryData *path, uint32_t may, dfs_error_t *err);
/* Examines a path that the anonymous key USER uses. Returns 1 if a grant covers a
 * change, so that the owner's permissions decide, 0 if the key's own permissions
 * decide, or a negative code. */
int public_check (view_t *view, arena_t *arena, uint32_t user, const where_t *where,
                  unsigned flags, enum access_action use, dfs_error_t *err);
/* Adds the publisher of DIR, whose row is ACL, to OUT, and with FULL also the grants.
 */
int public_describe (view_t *view, uint64_t dir, const Dfs__RecAcl *acl, bool full,
                     arena_t *arena, Dfs__RightsReply *out, dfs_error_t *err);

/* Finds or creates the anonymous key of OWNER. */
int public_ensure_key (op_t *op, uint32_t owner, uint32_t *id, dfs_error_t *err);

/* --- public_acl.c; an ACTION is an enum public_action --- */

/* Returns 1 if an ACL lets the anonymous key of D read its object in DIR. */
int public_acl_reaches (const decision_t *d, uint64_t dir);
/* These three do the work of public_check, public_covers and namespace_public. */
int public_acl_allows (const decision_t *d, const where_t *bucket, const char *name,
                       uint32_t action);
int public_acl_covers (namespace_t *ns, uint32_t user, const ProtobufCBinaryData *path,
                       bool directory, uint32_t action, dfs_error_t *err);
int public_acl_approve (namespace_t *ns, const Dfs__PublicRequest *request,
                        arena_t *arena, Dfs__UsersReply *out, dfs_error_t *err);
/* Returns true if WHAT only removes a public ACL, which any manager may do. */
bool public_acl_is_revocation (const op_t *op, const Dfs__Op *what);

#endif
