/* SPDX-License-Identifier: MPL-2.0 */
/* Sets and lists rate limits and priorities. Any thread may call these functions, and
 * the callbacks run in that thread. */
#include "client/lib/access/users.h"
#include "client/lib/dfs_people.h"
#include "client/lib/session/client.h"

int dfs_rate_limit_set (dfs_t *dfs, const char *name, const dfs_rate_limit_t *limit,
                        dfs_error_t *err)
{
    static const dfs_rate_limit_t none = {0};
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpLimitSet body = DFS__OP_LIMIT_SET__INIT;
    Dfs__RateLimit wire = DFS__RATE_LIMIT__INIT;
    call_t call;

    if (!name)
        return fail (err, DFS_EINVAL, "cannot set a rate limit: the name is NULL");
    int rc = call_begin (&call, dfs, err);
    if (rc < 0)
        return rc;
    if (!limit)
        limit = &none;
    wire.has_read_bytes = limit->read_bytes != DFS_RATE_KEEP;
    wire.read_bytes = limit->read_bytes;
    wire.has_write_bytes = limit->write_bytes != DFS_RATE_KEEP;
    wire.write_bytes = limit->write_bytes;
    wire.has_ops = limit->ops != DFS_RATE_KEEP;
    wire.ops = limit->ops;
    wire.has_priority = limit->priority != DFS_PRIORITY_KEEP;
    wire.priority = (Dfs__Priority)limit->priority;
    body.name = (char *)(uintptr_t)name;
    body.limit = &wire;
    op.op_case = DFS__OP__OP_LIMIT_SET;
    op.limit_set = &body;
    rc = call_change (&call, &op, NULL, NULL, err);
    call_end (&call);
    return rc;
}

typedef struct listener {
    int (*each) (const dfs_limited_t *limited, void *arg);
    void *arg;
} listener_t;

static int report_page (const Dfs__UsersReply *page, void *arg)
{
    const listener_t *to = arg;
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < page->n_users; i++) {
        const Dfs__User *user = page->users[i];
        if (!user->limit || user->removed)
            continue;
        const dfs_limited_t limited = {
            .name = user->name,
            .group = user->group,
            .program = user->owner != 0,
            .limit = {.read_bytes = user->limit->read_bytes,
                      .write_bytes = user->limit->write_bytes,
                      .ops = user->limit->ops,
                      .priority = (enum dfs_priority)user->limit->priority}};
        rc = to->each (&limited, to->arg);
    }
    return rc;
}

int dfs_rate_limits (dfs_t *dfs, int (*each) (const dfs_limited_t *limited, void *arg),
                     void *arg, dfs_error_t *err)
{
    listener_t to = {each, arg};

    return users_list_pages (dfs, false, report_page, &to, err);
}
