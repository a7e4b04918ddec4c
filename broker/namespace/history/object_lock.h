/* SPDX-License-Identifier: MPL-2.0 */
/* Decides whether an object version may be deleted, and sets the lock of a new one. The
 * functions run on the storage thread. */
#ifndef BROKER_NAMESPACE_HISTORY_OBJECT_LOCK_H
#define BROKER_NAMESPACE_HISTORY_OBJECT_LOCK_H

#include "broker/namespace/db/state.h"

/* Checks the lock ASKED (may be NULL) for a new version in BUCKET (NULL: untracked). */
int object_lock_check_new (op_t *op, const Dfs__RecBucket *bucket,
                           const Dfs__ObjectLock *asked, bool imported,
                           dfs_error_t *err);
/* Gives the final version REC, in memory, the lock ASKED, or else the default retention
 * unless the version is IMPORTED. */
void object_lock_start (op_t *op, const Dfs__RecBucket *bucket,
                        const Dfs__ObjectLock *asked, bool imported, Dfs__RecInode *rec);
/* Checks that the version REC may be deleted. */
int object_lock_check_delete (op_t *op, const Dfs__RecInode *rec, bool bypass,
                              dfs_error_t *err);

#endif
