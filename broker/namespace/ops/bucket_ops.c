/* SPDX-License-Identifier: MPL-2.0 */
/* Implements OpBucket. */
#include "broker/namespace/ops/version_ops.h"

int op_bucket (op_t *op, const Dfs__OpBucket *request, dfs_error_t *err)
{
    (void)op, (void)request;
    return refuse (err, DFS_EINVAL);
}

int op_version_delete (op_t *op, const Dfs__OpVersionDelete *request, dfs_error_t *err)
{
    (void)op, (void)request;
    return refuse (err, DFS_EINVAL);
}
