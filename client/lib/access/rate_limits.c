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

    if (!name)
        return fail (err, DFS_EINVAL, "cannot set a rate limit: the name is NULL");
    if (!limit)
        limit = &none;
    Dfs__RateLimit *wire = MESSAGE (
        RateLimit, rate_limit, UNLESS (DFS_RATE_KEEP, read_bytes, limit->read_bytes),
        UNLESS (DFS_RATE_KEEP, write_bytes, limit->write_bytes),
        UNLESS (DFS_RATE_KEEP, ops, limit->ops),
        .has_priority = limit->priority != DFS_PRIORITY_KEEP,
        .priority = (Dfs__Priority)limit->priority);
    return client_change (
        dfs, OP (limit_set, .name = message_text (name), .limit = wire), err);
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
