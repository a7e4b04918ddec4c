/* SPDX-License-Identifier: MPL-2.0 */
/* Asks the brokers what a local user of a file system may do. Any thread may call these
 * functions. */
#include "client/lib/session/at.h"
#include "client/lib/util/xattr_cache.h"

static int use_numbers (void *arg, const Dfs__Attr *attr, dfs_error_t *err)
{
    Dfs__Attr *out = arg;

    (void)err;
    out->access_class = attr->access_class;
    out->caller_access = attr->caller_access;
    return 0;
}

int64_t dfs_access_class (dfs_t *dfs, uint64_t dir, dfs_error_t *err)
{
    Dfs__Attr attr = DFS__ATTR__INIT;
    int rc = client_check (dfs, err);

    if (rc == 0 && !xattr_cache_class (dfs->xattrs, dfs->at, dir, &attr.access_class))
        rc =
            at_lookup (dfs, (dfs_at_t){dir, ""}, false, false, use_numbers, &attr, err);
    return rc < 0 ? rc : (int64_t)(attr.access_class & INT64_MAX);
}

int dfs_caller_access (dfs_t *dfs, dfs_at_t at, const dfs_caller_t *caller,
                       int64_t *access_class, dfs_error_t *err)
{
    Dfs__Attr attr = DFS__ATTR__INIT;
    Dfs__Caller body = DFS__CALLER__INIT;

    body.uid = caller->uid;
    body.gids = (uint32_t *)(uintptr_t)caller->gids;
    body.n_gids = caller->n_gids;
    body.has_top = body.top = caller->top;
    const int rc = at_lookup_with (dfs, at, (stat_options_t){.caller = &body},
                                   use_numbers, &attr, err);
    *access_class = (int64_t)(attr.access_class & INT64_MAX);
    return rc < 0 ? rc : (int)(attr.caller_access & INT32_MAX);
}
