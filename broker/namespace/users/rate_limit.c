/* SPDX-License-Identifier: MPL-2.0 */
/* Applies OpLimitSet, on the storage thread. The rate limit and the priority of a user,
 * group or program key are part of its catalog entry. The reactor enforces them. */
#include "broker/namespace/users/download_links.h"
#include "broker/namespace/users/users.h"
#include "broker/namespace/db/principal.h"
#include "msgs/rate_limit.h"

static int check_limit (const Dfs__RateLimit *limit, dfs_error_t *err)
{
    if ((limit->read_bytes > 0 && limit->read_bytes < RATE_BYTES_MIN) ||
        (limit->write_bytes > 0 && limit->write_bytes < RATE_BYTES_MIN))
        return fail_reason (err, DFS_EINVAL, REASON_RATE_TOO_LOW);
    if (limit->read_bytes > INT64_MAX || limit->write_bytes > INT64_MAX ||
        limit->ops > INT64_MAX)
        return fail_reason (err, DFS_EINVAL, REASON_RATE_TOO_HIGH);
    if ((uint32_t)limit->priority > DFS__PRIORITY__PRIORITY_HIGH)
        return fail_reason (err, DFS_EINVAL, REASON_PRIORITY_INVALID);
    return 0;
}

/* Copies FIELD from CHANGE to LIMIT if CHANGE has it. A value of 0 is not stored. */
#define merge_field(limit, change, field)                                              \
    ((limit)->field = (change)->has_##field ? (change)->field : (limit)->field,        \
     (limit)->has_##field = (limit)->field != 0)

int op_limit_set (op_t *op, const Dfs__OpLimitSet *request, dfs_error_t *err)
{
    const Dfs__User *old = principal_find (&op->ns->catalog, request->name);
    Dfs__RateLimit limit = DFS__RATE_LIMIT__INIT;

    if (request->links)
        return download_links_limit (op, request, err);
    if (!old)
        return fail_reason (err, DFS_ENOENT, REASON_NO_LIMIT_SUBJECT);
    if (old->gateway)
        return fail_reason (err, DFS_EINVAL, REASON_LIMIT_ON_GATEWAY);
    int rc = check_limit (request->limit, err);
    if (rc < 0)
        return rc;
    if (old->limit)
        limit = *old->limit;
    merge_field (&limit, request->limit, read_bytes);
    merge_field (&limit, request->limit, write_bytes);
    merge_field (&limit, request->limit, ops);
    merge_field (&limit, request->limit, priority);
    Dfs__User user = *old;
    user.limit = dfs__rate_limit__get_packed_size (&limit) > 0 ? &limit : NULL;
    return users_write (op, &user, err);
}
