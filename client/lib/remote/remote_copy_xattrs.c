/* SPDX-License-Identifier: MPL-2.0 */
/* Copies only the extended attributes of a path from another cluster. remote_copy.c
 * copies those of a file together with its content. Any thread may call this
 * function. */
#include "client/lib/internal.h"
#include "client/lib/remote/xattr_set.h"
#include "client/lib/session/at.h"

typedef struct fetched {
    xattr_set_t xattrs;
    uint64_t file_key; /* the directory key of a regular file */
} fetched_t;

static int save_xattrs (void *arg, const Dfs__Attr *attr, dfs_error_t *err)
{
    (void)err;
    *(fetched_t *)arg =
        (fetched_t){xattr_set_from_attr (attr),
                    attr->type == DFS__FILE_TYPE__FILE_REGULAR ? attr->key_id : 0};
    return 0;
}

static int fetch_xattrs (dfs_t *dfs, const char *path, fetched_t *out, dfs_error_t *err)
{
    return at_lookup (dfs, (dfs_at_t){0, path}, false, true, save_xattrs, out, err);
}

int remote_copy_xattrs (dfs_t *from, const char *source, dfs_t *to, const char *dest,
                        dfs_t *base, const char *base_path, dfs_error_t *err)
{
    const dfs_at_t at = {0, dest};
    fetched_t of_source = {0}, of_dest = {0}, of_base = {0};
    xattr_set_t changes = {0};
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpSetattr body = DFS__OP_SETATTR__INIT;
    int rc = fetch_xattrs (from, source, &of_source, err);

    if (rc == 0)
        rc = fetch_xattrs (to, dest, &of_dest, err);
    if (rc == 0 && base) {
        rc = fetch_xattrs (base, base_path, &of_base, err);
        /* A path that did not exist had no attributes. */
        if (rc == DFS_ENOENT || rc == DFS_ENOTDIR)
            rc = 0;
    }
    if (of_source.file_key != of_dest.file_key) { /* they are under different keys */
        xattr_set_drop_content_attrs (&of_source.xattrs);
        xattr_set_drop_content_attrs (&of_dest.xattrs);
    }
    if (rc == 0)
        changes = xattr_set_diff (&of_source.xattrs, &of_dest.xattrs,
                                  base ? &of_base.xattrs : NULL);
    if (changes.n > 0) {
        AT_PUT (body, path, at);
        body.xattrs = changes.list;
        body.n_xattrs = changes.n;
        op.op_case = DFS__OP__OP_SETATTR;
        op.setattr = &body;
        rc = at_change (to, &op, at, NULL, err);
    }
    xattr_set_clear (&changes);
    xattr_set_clear (&of_source.xattrs);
    xattr_set_clear (&of_dest.xattrs);
    xattr_set_clear (&of_base.xattrs);
    return rc;
}
