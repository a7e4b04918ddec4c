/* SPDX-License-Identifier: MPL-2.0 */
/* Names by inode. */
#include <string.h>

#include "client/lib/session/at.h"
#include "client/lib/session/lookup_batch.h"
#include "client/lib/util/attr.h"

ProtobufCBinaryData at_path (dfs_at_t at)
{
    const char *path = at.path ? at.path : "";

    return (ProtobufCBinaryData){.data = (uint8_t *)(uintptr_t)path,
                                 .len = strlen (path)};
}

int at_check (dfs_t *dfs, dfs_error_t *err)
{
    int rc = client_check (dfs, err);

    if (rc == 0 && client_facts (dfs).level_max < 2)
        rc = fail (err, DFS_EVERSION,
                   "the brokers run dfs 0.1, which does not support this operation: "
                   "upgrade the brokers");
    return rc;
}

int at_begin (call_t *call, dfs_t *dfs, dfs_error_t *err)
{
    int rc = at_check (dfs, err);

    return rc < 0 ? rc : call_begin (call, dfs, err);
}

/* --- questions --- */

int at_lookup (dfs_t *dfs, dfs_at_t at, bool follow, bool xattrs, at_lookup_f *use,
             void *arg, dfs_error_t *err)
{
    call_t call;
    int rc = at_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    rc = lookup_batch_stat (&call, at, follow, xattrs, use, arg, err);
    call_end (&call);
    return rc;
}

static int use_attr (void *arg, const Dfs__Attr *attr, dfs_error_t *err)
{
    (void)err;
    attr_take (attr, arg);
    return 0;
}

int dfs_at_stat (dfs_t *dfs, dfs_at_t at, bool follow, dfs_attr_t *attr,
                 dfs_error_t *err)
{
    return at_lookup (dfs, at, follow, false, use_attr, attr, err);
}

int dfs_at_stat_two (dfs_t *dfs, dfs_at_t at, dfs_attr_t *attr, dfs_at_t other,
                     uint64_t *other_inode, dfs_error_t *err)
{
    call_t call;
    int rc = at_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    rc = lookup_batch_stat_two (&call, at, use_attr, attr, other, other_inode, err);
    call_end (&call);
    return rc;
}

/* --- changes --- */

typedef struct after {
    dfs_attr_t attr;
    bool known;
} after_t;

static void take_after (void *arg, const Dfs__OpResult *result)
{
    after_t *after = arg;

    after->known = result->attr != NULL;
    if (after->known)
        attr_take (result->attr, &after->attr);
}

int at_change (dfs_t *dfs, const Dfs__Op *op, dfs_at_t at, dfs_attr_t *attr,
               dfs_error_t *err)
{
    after_t after = {.known = false};
    call_t call;
    int rc = at_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    rc = call_change (&call, op, attr ? take_after : NULL, &after, err);
    call_end (&call);
    if (rc < 0 || !attr)
        return rc;
    /* When the first answer got lost, the second does not have them. */
    if (!after.known)
        return dfs_at_stat (dfs, at, false, attr, err);
    *attr = after.attr;
    return 0;
}
