/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the locks of object versions. */
#include "broker/namespace/history/object_lock.h"

int object_lock_check_new (op_t *op, const Dfs__RecBucket *bucket,
                           const Dfs__ObjectLock *asked, bool imported, dfs_error_t *err)
{
    (void)op, (void)bucket, (void)imported;
    return asked ? refuse (err, DFS_EINVAL) : 0;
}

void object_lock_start (op_t *op, const Dfs__RecBucket *bucket,
                        const Dfs__ObjectLock *asked, bool imported, Dfs__RecInode *rec)
{
    (void)op, (void)bucket, (void)asked, (void)imported, (void)rec;
}

int object_lock_check_delete (op_t *op, const Dfs__RecInode *rec, bool bypass,
                              dfs_error_t *err)
{
    (void)op, (void)bypass;
    return rec->lock ? refuse (err, DFS_EPERM) : 0;
}
