/* SPDX-License-Identifier: MPL-2.0 */
/* Implements OpObjectLock and OpExpire. */
#include "broker/namespace/ops/version_ops.h"

int op_object_lock (op_t *op, const Dfs__OpObjectLock *request, dfs_error_t *err)
{
    (void)op, (void)request;
    return refuse (err, DFS_EINVAL);
}

int op_expire (op_t *op, const Dfs__OpExpire *request, dfs_error_t *err)
{
    (void)op, (void)request;
    return refuse (err, DFS_EINVAL);
}
