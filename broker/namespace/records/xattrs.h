/* SPDX-License-Identifier: MPL-2.0 */
/* Manages the extended attributes of an inode, which its record stores sorted by name.
 * An attribute whose name begins with "content." describes the file's content, and is
 * removed when the content changes. The functions work only on records in memory, on
 * the thread that owns the record. */
#ifndef BROKER_NAMESPACE_RECORDS_XATTRS_H
#define BROKER_NAMESPACE_RECORDS_XATTRS_H

#include "broker/namespace/db/state.h"
#include "msgs/posix_acl.h"

/* Applies N CHANGES to REC in memory. After a refusal, REC may be partly changed and
 * must not be written. */
int xattrs_change (op_t *op, Dfs__Xattr *const *changes, size_t n, Dfs__RecInode *rec,
                   dfs_error_t *err);
/* Removes the "content." attributes and the capability from REC, whose content is about
 * to change. */
int xattrs_drop_content (op_t *op, Dfs__RecInode *rec, dfs_error_t *err);
/* Removes the S3 headers and tags. */
int xattrs_drop_headers (op_t *op, Dfs__RecInode *rec, dfs_error_t *err);
/* Returns the attribute with the public ACL of REC, or NULL. */
Dfs__RecXattr *xattrs_public_acl (const Dfs__RecInode *rec);
/* Removes it from REC, which is being copied, renamed or undeleted. */
int xattrs_drop_public_acl (op_t *op, Dfs__RecInode *rec, dfs_error_t *err);
/* Replaces the settings (path_xattr_is_setting) of the old record THEN, in memory, by
 * those of CURRENT. */
int xattrs_keep_settings (arena_t *arena, const Dfs__RecInode *current,
                          Dfs__RecInode *then, dfs_error_t *err);
/* Gives THEN its own, writable copies of the ACLs of CURRENT. */
int xattrs_keep_acls (arena_t *arena, const Dfs__RecInode *current, Dfs__RecInode *then,
                      dfs_error_t *err);
/* Copies the attributes of REC into the reply OUT, allocated from ARENA. If ONLY is not
 * NULL, copies only the attribute with that name. */
int xattrs_describe (const view_t *view, arena_t *arena, const Dfs__RecInode *rec,
                     const ProtobufCBinaryData *only, Dfs__Attr *out, dfs_error_t *err);
/* Copies all attributes if they are small, and otherwise none. */
int xattrs_describe_small (const view_t *view, arena_t *arena, const Dfs__RecInode *rec,
                           Dfs__Attr *out, dfs_error_t *err);

/* These five functions have no effect below FEATURE_POSIX_ACLS. */

/* Returns the ACL of REC that has the attribute name NAME. */
posix_acl_t xattrs_acl (const view_t *view, const Dfs__RecInode *rec, const char *name);
/* Replaces or removes that ACL without a check, and leaves the mode as it is. */
int xattrs_put_acl (op_t *op, Dfs__RecInode *rec, const char *name, posix_acl_t acl,
                    dfs_error_t *err);
int xattrs_drop_capability (op_t *op, Dfs__RecInode *rec, dfs_error_t *err);
/* Gives COPY the "security." and "trusted." attributes of the file OLD that it
 * replaces, or none if OLD is NULL, unless the user of OP may set them. */
int xattrs_keep_privileged (op_t *op, const Dfs__RecInode *old, Dfs__RecInode *copy,
                            dfs_error_t *err);
/* Prepares REC for being stored. Its access ACL is made to agree with its mode, and it
 * loses its capability unless the user of OP may grant one. */
int xattrs_settle (op_t *op, Dfs__RecInode *rec, dfs_error_t *err);

/* Returns true if A and B have the same S3 headers and "content." attributes. A lock
 * protects these, because clients need them to verify and decrypt an object. */
bool xattrs_same_object_metadata (const Dfs__RecInode *a, const Dfs__RecInode *b);
/* Returns a hash of all attribute names and values of REC, which must have at least one
 * attribute. The hash is the same in every cluster. */
uint64_t xattrs_hash (const Dfs__RecInode *rec);

#endif
