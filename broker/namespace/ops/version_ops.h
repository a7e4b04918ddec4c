/* SPDX-License-Identifier: MPL-2.0 */
/* The operations on tracked buckets and object versions. They run on the storage
 * thread, and return like those of ops.h. */
#ifndef BROKER_NAMESPACE_OPS_VERSION_OPS_H
#define BROKER_NAMESPACE_OPS_VERSION_OPS_H

#include "broker/namespace/versions/version_save.h"

int op_bucket (op_t *op, const Dfs__OpBucket *request, dfs_error_t *err);
int op_version_delete (op_t *op, const Dfs__OpVersionDelete *request, dfs_error_t *err);
int op_object_lock (op_t *op, const Dfs__OpObjectLock *request, dfs_error_t *err);
int op_release (op_t *op, const Dfs__OpRelease *release, dfs_error_t *err);
int op_expire (op_t *op, const Dfs__OpExpire *request, dfs_error_t *err);

/* Returns 1 if the user of OP has the manage permission for KEY, else 0 or a negative
 * code. */
int version_may_manage (op_t *op, const version_key_t *key, dfs_error_t *err);

/* The following functions check no permission, and one entry may call them repeatedly.
 * A refusal has changed nothing. */

/* Deletes VERSION of KEY unless it is locked, and promotes the next version. */
int version_delete (op_t *op, const version_key_t *key, const version_t *version,
                    bool bypass, dfs_error_t *err);
/* Deletes KEY as an S3 request without a version ID does, with its implicit
 * directories. A versioned bucket gets a marker. */
int version_unlink (op_t *op, const version_key_t *key, dfs_error_t *err);

/* --- the steps of operations on files --- */

/* Calls version_plan, and checks the permission for an import and for the deletion of a
 * replaced version. The other steps follow it, with the same AT and CHANGE. */
int version_prepare (op_t *op, const place_t *at, version_change_t *change,
                     dfs_error_t *err);
/* If the bucket keeps one more version, checks that its quota, those above it and that
 * of OWNER admit a new version of SIZE bytes. */
int version_check_quota (op_t *op, const version_change_t *change, uint64_t size,
                         uint32_t owner, dfs_error_t *err);
/* Stores REC as the new inode ID with the name AT, and keeps the outgoing version. */
int version_place (op_t *op, version_change_t *change, const place_t *at, uint64_t id,
                   Dfs__RecInode *rec, dfs_error_t *err);
/* Stores REC as the new content of the file AT, and keeps the outgoing version. */
int version_replace (op_t *op, version_change_t *change, const place_t *at,
                     Dfs__RecInode *rec, dfs_error_t *err);
/* Works like take_away, but keeps the outgoing version and adds a marker. */
int version_take_away (op_t *op, const place_t *at, version_change_t *change,
                       dfs_error_t *err);
int version_import_marker (op_t *op, const place_t *at, version_change_t *change,
                           dfs_error_t *err);
/* Plans and adds a marker for the missing file AT. It returns DFS_ENOENT without
 * versioning, or if the marker would exceed a quota. */
int version_mark_missing (op_t *op, const place_t *at, const where_t *hint,
                          dfs_error_t *err);

/* --- the rules for directories and links, which hold trivially without buckets --- */

/* Checks that the empty directory AT may be removed. Call bucket_forget before it is.
 */
int bucket_check_rmdir (op_t *op, const place_t *at, dfs_error_t *err);
/* Returns 1 if the private flag, the enforced modes or the mode of AT protect versions,
 * else 0 or a negative code. */
int bucket_is_guard (op_t *op, const place_t *at, dfs_error_t *err);
/* Deletes the row and the empty version tree of DIR, if it is a tracked bucket. */
int bucket_forget (op_t *op, uint64_t dir, dfs_error_t *err);
/* Checks that one operation may remove the directory AT with its tree. */
int bucket_check_remove_tree (op_t *op, const place_t *at, dfs_error_t *err);
/* Checks that the directory FROM may move. LEAVES and ENTERS say whether its old and
 * its new name lie in a tracked bucket. */
int bucket_check_move (op_t *op, const place_t *from, bool leaves, bool enters,
                       dfs_error_t *err);
/* Updates the path that the events of DIR carry, if DIR is a bucket with rules. */
int bucket_note_move (op_t *op, uint64_t dir, const place_t *to, dfs_error_t *err);
/* Checks that the directory AT, which may be missing, may get an encryption key. */
int bucket_check_key_root (op_t *op, const place_t *at, dfs_error_t *err);
/* Checks that the file REC may get the additional name TO. */
int bucket_check_link (op_t *op, const Dfs__RecInode *rec, const place_t *to,
                       dfs_error_t *err);

#endif
