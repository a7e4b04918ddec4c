/* SPDX-License-Identifier: MPL-2.0 */
/* Decides whether an object version may be deleted, and whether its lock may change.
 * The checks apply to every user, including administrators and the leader. A deadline
 * is a running time, so a jump of the clock cannot end it.
 *
 * The table `locked` lists the versions that carry a lock by policy and by directory
 * key. One lookup therefore shows whether a locked version depends on either. The
 * functions that take an operation run on the storage thread. */
#ifndef BROKER_NAMESPACE_HISTORY_OBJECT_LOCK_H
#define BROKER_NAMESPACE_HISTORY_OBJECT_LOCK_H

#include "broker/namespace/db/state.h"

/* Returns the running time at which the lock of REC ends. This is 0 without a lock, and
 * UINT64_MAX under a legal hold. */
uint64_t object_lock_end (const Dfs__RecInode *rec);
bool object_lock_is_active (const op_t *op, const Dfs__RecInode *rec);

/* Checks that a bucket with the settings OLD may get the settings NEXT. */
int object_lock_check_settings (const Dfs__BucketSettings *old,
                                const Dfs__BucketSettings *next, dfs_error_t *err);
/* Checks the lock ASKED (may be NULL) for a new version in BUCKET (NULL: untracked). */
int object_lock_check_new (op_t *op, const Dfs__RecBucket *bucket,
                           const Dfs__ObjectLock *asked, bool imported,
                           dfs_error_t *err);
/* Gives the final version REC, in memory, the lock ASKED. If that has no retention, the
 * default retention applies, unless the version is IMPORTED. */
void object_lock_start (op_t *op, const Dfs__RecBucket *bucket,
                        const Dfs__ObjectLock *asked, bool imported,
                        Dfs__RecInode *rec);
/* Applies REQUEST to the lock of REC in memory, or refuses. MANAGES says that the user
 * has the manage permission. Sets op->bypassed and op->released. */
int object_lock_change (op_t *op, const Dfs__OpObjectLock *request, bool manages,
                        Dfs__RecInode *rec, dfs_error_t *err);
/* Checks that the version REC may be deleted. The caller sets BYPASS only for a user
 * with the manage permission. Sets op->bypassed if the deletion needs that. */
int object_lock_check_delete (op_t *op, const Dfs__RecInode *rec, bool bypass,
                              dfs_error_t *err);

/* --- the table `locked` --- */

/* During a recount, a version also depends on policies that its record does not name.
 * All such versions have the owner LOCKED_RECOUNTING. A lock that awaits its date has
 * each row again, with that date and with LOCKED_DATED added to its kind. */
enum locked_by {
    LOCKED_BY_POLICY = 1,
    LOCKED_BY_KEY = 2,
    LOCKED_BY_RECOUNT = 3,
    LOCKED_BY_LAST = 6
};
enum { LOCKED_KEY_LEN = 32, LOCKED_RECOUNTING = 1, LOCKED_DATED = 3 };

/* Writes the key of the row that the inode ID with the record REC (may be NULL) has.
 * Returns false if it has none. */
bool object_lock_row (enum locked_by by, uint64_t id, const Dfs__RecInode *rec,
                      uint8_t key[LOCKED_KEY_LEN]);
/* Updates the rows of the inode ID, whose record changes from OLD to REC. Either may be
 * NULL. */
int object_lock_index (op_t *op, uint64_t id, const Dfs__RecInode *old,
                       const Dfs__RecInode *rec, dfs_error_t *err);
/* Returns 1 if a version with the policy or key OWNER is locked now, else 0 or a
 * negative code. */
int object_lock_exists (namespace_t *ns, enum locked_by by, uint64_t owner,
                        dfs_error_t *err);

#endif
