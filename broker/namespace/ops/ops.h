/* SPDX-License-Identifier: MPL-2.0 */
/* Operations on names and files. Each returns 0, or a negative code: a refusal that has
 * changed nothing, or a broken view. What it decided is in op->result. */
#ifndef BROKER_NAMESPACE_OPS_OPS_H
#define BROKER_NAMESPACE_OPS_OPS_H

#include "broker/namespace/db/state.h"
#include "broker/namespace/records/dentry.h"
#include "broker/namespace/records/inode.h"
#include "msgs/operation.h"

int op_commit (op_t *op, const Dfs__OpCommit *commit, dfs_error_t *err);
int op_clone (op_t *op, const Dfs__OpClone *clone, dfs_error_t *err);
int op_setattr (op_t *op, const Dfs__OpSetattr *setattr, dfs_error_t *err);
int op_mkdir (op_t *op, const Dfs__OpMkdir *mkdir, dfs_error_t *err);
int op_rmdir (op_t *op, const Dfs__OpRmdir *rmdir, dfs_error_t *err);
int op_unlink (op_t *op, const Dfs__OpUnlink *unlink, dfs_error_t *err);
int op_rename (op_t *op, const Dfs__OpRename *rename, dfs_error_t *err);
int op_symlink (op_t *op, const Dfs__OpSymlink *symlink, dfs_error_t *err);
int op_link (op_t *op, const Dfs__OpLink *link, dfs_error_t *err);
int op_write (op_t *op, const Dfs__OpWrite *write, dfs_error_t *err);
int op_make (op_t *op, const Dfs__OpMake *make, dfs_error_t *err);
int op_dir_key (op_t *op, const Dfs__OpDirKey *request, dfs_error_t *err);

/* Gives REC, in memory, the content of THEN as a new version, under its own policy. */
int file_take_content (op_t *op, Dfs__RecInode *rec, const Dfs__RecInode *then,
                       dfs_error_t *err);
/* File ID stays what it is, and has the content of VERSION again, as a new version. */
int file_go_back (op_t *op, uint64_t id, const Dfs__RecInode *version,
                  dfs_error_t *err);

/* Makes the missing directories of AT (walked with WALK_PARENTS); AT is then the name
 * in the last of them. Nothing to do when none is missing. */
int make_parents (op_t *op, place_t *at, dfs_error_t *err);
/* Policy of what is made at AT. */
int inherited_policy (op_t *op, place_t *at, uint32_t *policy, dfs_error_t *err);
/* Refuses AT as the place of a new inode if it is only an inode number, without a name.
 */
int check_named (const place_t *at, dfs_error_t *err);
/* Puts inode ID under the name AT, which is new, or replaces what is there (a name less
 * for that inode); the directory's times follow. */
int place_inode (op_t *op, const place_t *at, uint64_t id, Dfs__FileType type,
                 dfs_error_t *err);
/* Names in directory ID, whose record is REC (NULL: it is read), changed: SUBDIRS more
 * of them are directories. */
int touch_directory (op_t *op, uint64_t id, Dfs__RecInode *rec, int subdirs,
                     dfs_error_t *err);
/* Takes the name AT away; its inode loses a name. */
int take_away (op_t *op, const place_t *at, dfs_error_t *err);

/* Objects (msgs/path.h). What has the bytes of WHERE, or would have them: as walk with
 * WALK_PARENTS. A late change that CREATES the object must not undo its deletion. */
int object_walk (op_t *op, const where_t *where, bool creates, place_t *out,
                 dfs_error_t *err);
/* Puts directory DIR in the place of FILE, which AT names, and FILE in it. */
int object_lift (op_t *op, uint64_t file, const place_t *at, uint64_t dir,
                 dfs_error_t *err);
/* WHERE has lost its bytes: directories that were there for it alone go. */
int object_prune (op_t *op, const where_t *where, dfs_error_t *err);
/* Works like object_prune for the path KEY, whose base is its bucket. */
int object_prune_below (op_t *op, where_t key, dfs_error_t *err);
int object_folder (op_t *op, const Dfs__OpMkdir *mkdir, dfs_error_t *err);
int object_remove_folder (op_t *op, const Dfs__OpRmdir *rmdir, dfs_error_t *err);

/* The value of RecInode.saved_ns for the content that OP saves. */
#define SAVED_NS(op) ((op)->late ? (op)->late->time_ns - FENCE_MARGIN : (op)->time)

/* Version, inode and size of REC into the result. */
void answer (op_t *op, uint64_t id, const Dfs__RecInode *rec);
int check_symlink_target (const ProtobufCBinaryData *target, dfs_error_t *err);
/* DFS_ECONFLICT unless REC has the version asked for. */
int check_version (const Dfs__RecInode *rec, bool asked, uint64_t version,
                   dfs_error_t *err);
/* Works like check_version, but also keeps a late change from undoing a later save. */
int check_stale (const op_t *op, const Dfs__RecInode *rec, bool asked, uint64_t version,
                 dfs_error_t *err);
/* Keeps a gateway's late change of an attribute from undoing a later change of REC. */
int check_overtaken (const op_t *op, const Dfs__RecInode *rec, dfs_error_t *err);
/* Prepares REC, in memory, for new content: it calls object_headers_renew, and applies
 * the operation's SET, which may be NULL. */
int renew_attributes (op_t *op, const Dfs__OpSetattr *set, bool appends,
                      Dfs__RecInode *rec, dfs_error_t *err);
/* Works like renew_attributes for an operation that keeps the content of REC. */
int amend_attributes (op_t *op, const Dfs__OpSetattr *set, Dfs__RecInode *rec,
                      dfs_error_t *err);
/* Whether renew_attributes would refuse SET for OLD, or (NULL) for a new inode. */
int check_attributes (op_t *op, const Dfs__OpSetattr *set, const Dfs__RecInode *old,
                      dfs_error_t *err);
/* DFS_EPOLICY unless chunks that were placed under policy PLACED (0: 1) are enough for
 * POLICY: which one a file is to have may have changed since its client looked. */
int check_placed (const op_t *op, uint32_t placed, uint32_t policy, dfs_error_t *err);
/* Gives REC, in memory, its own reference to a tree whose extents count under POLICY.
 * If one entry cannot count them all, REC keeps its tree and is marked for a recount
 * (recount.h). Below level 3 such a file is refused, before anything is changed. */
int remake_pages (op_t *op, Dfs__RecInode *rec, uint32_t policy, dfs_error_t *err);

#endif
