/* SPDX-License-Identifier: MPL-2.0 */
/* Copies only the extended attributes of a path from another cluster. remote_copy.c
 * copies those of a file together with its content. Any thread may call this
 * function. */
#include "client/lib/internal.h"
#include "client/lib/remote/remote_version.h"
#include "client/lib/session/at.h"
#include "client/lib/util/attr.h"
#include "msgs/features.h"

typedef struct fetched {
    xattr_set_t xattrs;
    uint64_t file_key; /* the directory key of a regular file */
    uint32_t mode;
} fetched_t;

static int save_xattrs (void *arg, const Dfs__Attr *attr, dfs_error_t *err)
{
    dfs_stat_t st;

    (void)err;
    attr_to_stat (attr, &st);
    *(fetched_t *)arg = (fetched_t){
        xattr_set_from_attr (attr),
        attr->type == DFS__FILE_TYPE__FILE_REGULAR ? attr->key_id : 0, st.mode};
    return 0;
}

static int fetch_xattrs (dfs_t *dfs, const char *path, fetched_t *out, dfs_error_t *err)
{
    return at_lookup (dfs, (dfs_at_t){0, path}, false, true, save_xattrs, out, err);
}

int remote_xattrs_adapt (dfs_t *to, archive_support_t *support, xattr_set_t *changes,
                         dfs_error_t *err)
{
    bool acl = false, privileged = false;

    for (size_t i = 0; i < changes->n; i++) {
        acl |= xattr_is_acl (changes->list[i]) && changes->list[i]->has_value;
        privileged |= xattr_is_privileged (changes->list[i]);
    }
    if (!acl && !privileged)
        return 0;
    if (!client_has_level (to, FEATURE_POSIX_ACLS))
        return acl ? fail (
                         err, DFS_EVERSION,
                         "cannot keep the ACL, because the destination is below format "
                         "level 4: upgrade that cluster")
                   : 0;
    const int rc =
        privileged && !support->level ? archive_support (to, "/", support, err) : 0;
    if (rc < 0)
        support->level = 0;
    else if (!support->owners)
        xattr_set_drop (changes, xattr_is_privileged);
    return rc;
}

static int apply_difference (dfs_t *to, const char *path, const fetched_t *source,
                             const fetched_t *dest, const xattr_set_t *base,
                             dfs_error_t *err)
{
    const dfs_at_t at = {0, path};
    xattr_set_t changes = xattr_set_diff (&source->xattrs, &dest->xattrs, base);
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpSetattr body = DFS__OP_SETATTR__INIT;
    int rc = remote_xattrs_adapt (to, &(archive_support_t){0}, &changes, err);
    const Dfs__Xattr *acl = xattr_set_find (&changes, XATTR_ACL_ACCESS);

    /* The mask of a removed ACL must not remain as the group's permissions. */
    if (acl && !acl->has_value)
        attr_set (&(dfs_attr_t){.mode = (dest->mode & ~0777u) | (source->mode & 0777)},
                  DFS_ATTR_MODE, &body);
    if (rc == 0 && changes.n > 0) {
        AT_PUT (body, path, at);
        body.xattrs = changes.list;
        body.n_xattrs = changes.n;
        op.op_case = DFS__OP__OP_SETATTR;
        op.setattr = &body;
        rc = at_change (to, &op, at, NULL, err);
        /* The copy lacks the record of an import unless the user manages it. */
        if (rc == DFS_EPERM && xattr_set_find (&changes, IMPORT_XATTR)) {
            xattr_set_drop (&changes, xattr_is_import_record);
            body.n_xattrs = changes.n;
            rc = at_change (to, &op, at, NULL, err);
        }
    }
    xattr_set_clear (&changes);
    return rc;
}

int remote_copy_acls (dfs_t *from, const char *source, dfs_t *to, const char *dest,
                      dfs_error_t *err)
{
    fetched_t of_source = {0}, of_dest = {0};
    int rc = fetch_xattrs (from, source, &of_source, err);

    if (rc == 0)
        rc = fetch_xattrs (to, dest, &of_dest, err);
    xattr_set_keep_acls (&of_source.xattrs);
    xattr_set_keep_acls (&of_dest.xattrs);
    if (rc == 0)
        rc = apply_difference (to, dest, &of_source, &of_dest, NULL, err);
    xattr_set_clear (&of_source.xattrs);
    xattr_set_clear (&of_dest.xattrs);
    return rc;
}

int remote_copy_xattrs (dfs_t *from, const char *source, dfs_t *to, const char *dest,
                        dfs_t *base, const char *base_path, dfs_error_t *err)
{
    fetched_t of_source = {0}, of_dest = {0}, of_base = {0};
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
        rc = apply_difference (to, dest, &of_source, &of_dest,
                               base ? &of_base.xattrs : NULL, err);
    xattr_set_clear (&of_source.xattrs);
    xattr_set_clear (&of_dest.xattrs);
    xattr_set_clear (&of_base.xattrs);
    return rc;
}
