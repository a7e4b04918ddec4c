/* SPDX-License-Identifier: MPL-2.0 */
/* The fake libdfs has no owners, extended attributes or hard links.
 * t/1083-sync-archive.t tests those with a real cluster. */
#include "client/lib/internal.h"
#include "common/error.h"

int list_with_xattrs (dfs_t *dfs, const char *path, const dfs_list_options_t *options,
                      const char *name, list_with_extra_f *each, void *arg,
                      dfs_error_t *err)
{
    (void)name;
    return list_with_extra (dfs, path, options, each, arg, err);
}

int archive_support (dfs_t *dfs, const char *path, archive_support_t *out,
                     dfs_error_t *err)
{
    (void)dfs;
    (void)path;
    (void)err;
    *out = (archive_support_t){.level = 1};
    return 0;
}

int archive_read_xattrs (dfs_t *dfs, const char *path, bool follow, xattr_set_t *out,
                         dfs_error_t *err)
{
    (void)dfs;
    (void)path;
    (void)follow;
    (void)err;
    *out = (xattr_set_t){0};
    return 0;
}

int archive_set (dfs_t *dfs, const char *path, const archive_attributes_t *change,
                 dfs_error_t *err)
{
    (void)dfs;
    (void)path;
    (void)change;
    return fail (err, DFS_EVERSION, "the fake has format level 1");
}

int archive_make_special (dfs_t *dfs, const char *path, uint32_t mode, uint64_t rdev,
                          dfs_error_t *err)
{
    (void)dfs;
    (void)path;
    (void)mode;
    (void)rdev;
    return fail (err, DFS_EVERSION, "the fake has format level 1");
}

int archive_link (dfs_t *dfs, const char *from, const char *to, dfs_error_t *err)
{
    (void)dfs;
    (void)from;
    (void)to;
    return fail (err, DFS_EVERSION, "the fake has format level 1");
}

int archive_put (dfs_t *dfs, dfs_put_item_t *items, size_t n,
                 const dfs_put_options_t *options, const archive_put_hooks_t *hooks,
                 dfs_error_t *err)
{
    (void)hooks;
    return dfs_put (dfs, items, n, options, err);
}

int archive_get (dfs_t *dfs, dfs_get_item_t *items, size_t n,
                 const dfs_get_options_t *options, const archive_get_hooks_t *hooks,
                 dfs_error_t *err)
{
    (void)hooks;
    return dfs_get (dfs, items, n, options, err);
}
