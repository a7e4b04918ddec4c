/* SPDX-License-Identifier: MPL-2.0 */
/* Inode records: reading, making, and what happens to the old one. */
#ifndef BROKER_NAMESPACE_RECORDS_INODE_H
#define BROKER_NAMESPACE_RECORDS_INODE_H

#include "broker/namespace/db/state.h"

/* Current record, or that of view->at. Returns 1, 0 or negative. */
int inode_read (view_t *view, arena_t *arena, uint64_t id, Dfs__RecInode **out,
                dfs_error_t *err);
/* As inode_read; a missing record breaks the view. Returns 0 or negative. */
int inode_must (view_t *view, arena_t *arena, uint64_t id, Dfs__RecInode **out,
                dfs_error_t *err);
/* Reads the current record of inode ID, or else its last one, whatever view->at is.
 * That record may have lost its content. *END is the log index of its deletion, or 0.
 * Returns 1, 0 or negative. */
int inode_latest (view_t *view, arena_t *arena, uint64_t id, Dfs__RecInode **out,
                  uint64_t *end, dfs_error_t *err);
/* The current or past record of inode ID whose inode_layout is VERSION. Returns 1, 0 or
 * negative. */
int inode_version (view_t *view, arena_t *arena, uint64_t id, uint64_t version,
                   Dfs__RecInode **out, dfs_error_t *err);
/* The log index that gave REC its extents: its version, or a later merge. */
uint64_t inode_layout (const Dfs__RecInode *rec);
/* Finds the last past record of inode ID whose generation is at most GENERATION. *END
 * is the log index that replaced or removed it. Resets ARENA. Returns 1, 0 or negative.
 */
int inode_generation_end (view_t *view, arena_t *arena, uint64_t id,
                          uint64_t generation, uint64_t applied, uint64_t *end,
                          dfs_error_t *err);

/* Fills a record for a new inode of TYPE from the entry; ID is taken at once. */
void inode_init (op_t *op, Dfs__RecInode *rec, Dfs__FileType type, uint32_t mode,
                 uint32_t policy, uint64_t *id);
/* From level 2 on the owner is a field of its own, and uid a number for POSIX: in
 * records of before, uid names the owner. */
void inode_part_owner (const op_t *op, Dfs__RecInode *rec);
uint32_t inode_owner (const Dfs__RecInode *rec);
/* Returns true for a directory that exists only for its objects (msgs/path.h). */
bool inode_is_implicit (const Dfs__RecInode *rec);
/* Returns the log time of the last change of a file's content or name, or of the
 * creation of a directory. */
uint64_t inode_written (const Dfs__RecInode *rec);
/* Sets the ctime of REC in memory. The write time of a file follows if WRITTEN is true,
 * and otherwise stays. */
void inode_stamp (const op_t *op, Dfs__RecInode *rec, bool written);
/* Removes from REC, in memory, the fields that make it a version of an object. */
void inode_clear_version (Dfs__RecInode *rec);
int inode_add (op_t *op, uint64_t id, Dfs__RecInode *rec, dfs_error_t *err);
/* Replaces the current record; the old one goes to the past with what it owns, and the
 * totals follow. */
int inode_replace (op_t *op, uint64_t id, Dfs__RecInode *rec, dfs_error_t *err);
/* As inode_replace, but REC keeps its ctime and its author. */
int inode_supersede (op_t *op, uint64_t id, Dfs__RecInode *rec, dfs_error_t *err);
/* Changes times or link count: the record stays what it is. */
int inode_amend (op_t *op, uint64_t id, Dfs__RecInode *rec, dfs_error_t *err);
/* Accounts for the removal of the name AT. The inode is deleted with its last name,
 * unless the session keeps it (op->keep). */
int inode_unlink (op_t *op, const struct place *at, dfs_error_t *err);
/* The record moves to the past. */
int inode_remove (op_t *op, uint64_t id, dfs_error_t *err);
/* Others are to hear that something about inode ID is new. */
void inode_touch (op_t *op, uint64_t id);

typedef struct inode_ids {
    uint32_t uid, gid; /* UINT32_MAX: none */
    bool mapped;       /* UID is that of the user who owns the inode */
} inode_ids_t;

/* Gives REC to USER in memory. From FEATURE_STORED_GROUP on, it keeps its group. */
void inode_set_owner (const op_t *op, Dfs__RecInode *rec, uint32_t user);
/* Returns the stored UID and GID of REC, or else its owner's UID and its creator's GID.
 */
inode_ids_t inode_ids (const catalog_t *catalog, const Dfs__RecInode *rec);

enum inode_record { INODE_READ, INODE_MUST, INODE_LATEST };
/* Replaces *ID by its parent, or by 0 if it has none. HOW names the function that finds
 * the record. This function keeps no memory in ARENA, because the extended attributes
 * of all ancestors can exceed any arena. Returns 0 or a negative code. */
int inode_to_parent (view_t *view, arena_t *arena, enum inode_record how, uint64_t *id,
                     dfs_error_t *err);

#endif
