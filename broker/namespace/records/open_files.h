/* SPDX-License-Identifier: MPL-2.0 */
/* What sessions hold of inodes: files that are open without a name (orphans), and
 * locks. All of it goes with the session. */
#ifndef BROKER_NAMESPACE_RECORDS_OPEN_FILES_H
#define BROKER_NAMESPACE_RECORDS_OPEN_FILES_H

#include "broker/namespace/db/state.h"

/* File ID, whose record is REC, lost its last name and stays for op's session. */
int open_files_orphan (op_t *op, uint64_t id, Dfs__RecInode *rec, dfs_error_t *err);
/* It gets a name again: REC, in memory, belongs to nobody any more. */
int open_files_adopt (op_t *op, uint64_t id, Dfs__RecInode *rec, dfs_error_t *err);
/* Lets go of what SESSION holds (LOCKS: of its locks alone), as far as the entry's
 * limit allows; 1 when there is more. */
int open_files_drop_session (op_t *op, uint64_t session, bool locks, dfs_error_t *err);

int op_release (op_t *op, const Dfs__OpRelease *release, dfs_error_t *err);
int op_lock (op_t *op, const Dfs__OpLock *request, dfs_error_t *err);

#endif
