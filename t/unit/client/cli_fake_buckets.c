/* SPDX-License-Identifier: MPL-2.0 */
/* Provides the fake libdfs with the calls for buckets. No directory of the fake has
 * settings, and every call that needs them fails. */
#include "client/lib/internal.h"
#include "t/unit/client/cli_fake_private.h"

#pragma GCC diagnostic ignored "-Wunused-parameter"

static int no_buckets (dfs_error_t *err)
{
    return fail (err, DFS_EVERSION, "the fake has no buckets");
}

int dfs_bucket_get (dfs_t *dfs, dfs_at_t at, dfs_bucket_t *bucket, dfs_error_t *err)
{
    *bucket = (dfs_bucket_t){0};
    return 0;
}

void dfs_bucket_clear (dfs_bucket_t *bucket)
{
    *bucket = (dfs_bucket_t){0};
}

int dfs_bucket_set (dfs_t *dfs, const char *path, const dfs_bucket_t *bucket,
                    int fields, dfs_error_t *err)
{
    return no_buckets (err);
}

int dfs_bucket_links (dfs_t *dfs, const char *path,
                      int (*each) (const char *path, void *arg), void *arg,
                      dfs_error_t *err)
{
    return no_buckets (err);
}

int dfs_version_stat (dfs_t *dfs, const char *path, const char *id, dfs_xattr_t *xattrs,
                      size_t n, dfs_attr_t *attr, dfs_version_info_t *info,
                      dfs_error_t *err)
{
    return no_buckets (err);
}

int dfs_at_version (dfs_t *dfs, dfs_at_t at, dfs_xattr_t *xattrs, size_t n,
                    dfs_attr_t *attr, dfs_version_info_t *info, dfs_error_t *err)
{
    return no_buckets (err);
}

dfs_file_t *dfs_version_open (dfs_t *dfs, const char *path, const char *id,
                              dfs_error_t *err)
{
    no_buckets (err);
    return NULL;
}

dfs_dir_t *dfs_versions_open (dfs_t *dfs, const char *bucket,
                              const dfs_objects_options_t *options,
                              const char *after_id, dfs_error_t *err)
{
    no_buckets (err);
    return NULL;
}

void dfs_dir_version (const dfs_dir_t *dir, dfs_version_info_t *info)
{
    *info = (dfs_version_info_t){0};
}

int dfs_versions_remove (dfs_t *dfs, dfs_removal_t *removals, size_t n,
                         dfs_error_t *err)
{
    return no_buckets (err);
}

int dfs_version_set_lock (dfs_t *dfs, const char *path, const char *id,
                          const dfs_object_lock_t *lock, int fields, dfs_error_t *err)
{
    return no_buckets (err);
}

int locate_version (dfs_t *dfs, const char *path, const char *id, bool verify,
                    dfs_layout_f *each, void *arg, dfs_error_t *err)
{
    return id ? no_buckets (err) : dfs_layout (dfs, path, verify, each, arg, err);
}

int dfs_object_clone (dfs_t *dfs, dfs_at_t from, uint64_t if_version, const char *path,
                      dfs_attr_t *after, dfs_error_t *err)
{
    return no_buckets (err);
}

int remote_copy_xattrs (dfs_t *from, const char *source, dfs_t *to, const char *dest,
                        dfs_t *base, const char *base_path, dfs_error_t *err)
{
    return no_buckets (err);
}
