/* SPDX-License-Identifier: MPL-2.0 */
/* Maintains the total size and number of each user's files, and stores the user's
 * quota. Regular and special files count. Symbolic links, directories and files that
 * were created before format level 2 do not. Changes run on the storage thread, and
 * lookups on the thread that owns the view. */
#ifndef BROKER_NAMESPACE_RECORDS_USAGE_H
#define BROKER_NAMESPACE_RECORDS_USAGE_H

#include "broker/namespace/records/dirstat.h"

typedef struct usage {
    uint64_t bytes, files;
    uint64_t quota_bytes, quota_files; /* 0: no quota */
} usage_t;

/* Returns the user toward whose usage REC counts, or 0 if it counts for no user. */
uint32_t usage_owner (const Dfs__RecInode *rec);
/* Reads the usage of USER. A user without a row gets zeros. */
int usage_read (view_t *view, uint32_t user, usage_t *out, dfs_error_t *err);
/* Accounts for the replacement of the inode record OLD by NEW. OLD is NULL for a new
 * inode, and NEW is NULL for a deleted one. */
int usage_change (op_t *op, const Dfs__RecInode *old, const Dfs__RecInode *new,
                  dfs_error_t *err);
/* Sets the quotas that REQUEST contains for the user request->who. */
int usage_set_quota (op_t *op, const Dfs__OpQuotaSet *request, dfs_error_t *err);
/* Converts USAGE into the message for clients, allocated from ARENA. */
int usage_describe (const usage_t *usage, arena_t *arena, Dfs__Below **out,
                    dfs_error_t *err);

#endif
