/* SPDX-License-Identifier: MPL-2.0 */
/* Tracks the inodes that sessions hold: locked files, drafts of object versions, and
 * orphans, which are open files that have lost their last name. The end of a session
 * releases all of them. The functions run on the storage thread. */
#ifndef BROKER_NAMESPACE_RECORDS_OPEN_FILES_H
#define BROKER_NAMESPACE_RECORDS_OPEN_FILES_H

#include "broker/namespace/db/state.h"

/* Makes the draft REC of file ID final. */
typedef int draft_finish_f (op_t *op, uint64_t id, Dfs__RecInode *rec,
                            dfs_error_t *err);

/* Records that SESSION holds inode ID, unless that row already exists. */
int open_files_hold (op_t *op, uint64_t session, uint64_t id, dfs_error_t *err);
/* Records that file ID is no longer a draft or an orphan of SESSION. */
int open_files_end_draft (op_t *op, uint64_t session, uint64_t id, dfs_error_t *err);
/* Makes file ID, which has lost its last name, an orphan of the session of OP. Updates
 * and writes its record REC. */
int open_files_orphan (op_t *op, uint64_t id, Dfs__RecInode *rec, dfs_error_t *err);
/* Finds the directory whose permissions govern ORPHAN, which may be a deleted
 * directory. Any thread that owns VIEW may call this function. */
int open_files_orphan_dir (view_t *view, arena_t *arena, const Dfs__RecInode *orphan,
                           uint64_t *out, dfs_error_t *err);
/* Ends the orphan state of file ID, which gets a name again. Changes REC only in
 * memory. Does nothing if the file is not an orphan. */
int open_files_adopt (op_t *op, uint64_t id, Dfs__RecInode *rec, dfs_error_t *err);
/* Turns the drafts in BUCKET, which has no versioning, into ordinary files. */
int open_files_drop_drafts (op_t *op, uint64_t bucket, dfs_error_t *err);
/* Releases the locks, drafts and orphans of SESSION, or only its locks without FINISH.
 * Returns 1 if the record limit of the entry stopped the release early, else 0 or a
 * negative code. */
int open_files_drop_session (op_t *op, uint64_t session, draft_finish_f *finish,
                             dfs_error_t *err);
int open_files_release (op_t *op, const Dfs__OpRelease *release, draft_finish_f *finish,
                        dfs_error_t *err);
/* Releases only the locks of SESSION on inode ID. */
int open_files_unlock (op_t *op, uint64_t session, uint64_t id, dfs_error_t *err);

#endif
