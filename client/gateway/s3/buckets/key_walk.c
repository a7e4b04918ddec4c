/* SPDX-License-Identifier: MPL-2.0 */
/* The broker sorts and groups the keys, so a page normally takes one request. */
#include "client/gateway/s3/buckets/key_walk.h"

#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/protocol/content.h"
#include "client/gateway/s3/request/path.h"
#include "client/gateway/s3/storage/metadata.h"
#include "client/lib/dfs_fs.h"

static void report (const key_walk_query_t *query, const dfs_dir_t *list,
                    const dfs_entry_t *entry)
{
    char etag[ETAG_SIZE];
    dfs_version_info_t version;
    size_t len = 0;
    const char *text = dfs_dir_xattr (list, CONTENT_XATTR, &len);
    key_walk_item_t item = {.key = entry->path,
                            .common = entry->attr.inode == 0,
                            .size = entry->attr.size,
                            .written_ns = entry->attr.written_ns,
                            .etag = etag};

    dfs_dir_version (list, &version);
    content_etag (text, len, item.size, entry->attr.version, version.serial, etag);
    item.reduced = dfs_dir_xattr (list, CLASS_XATTR, &len) != NULL;
    if (query->versions && !item.common)
        item.version = &version;
    query->each (&item, query->arg);
}

static int list_keys (dfs_t *dfs, const char *bucket, const key_walk_query_t *query,
                      bool *more, dfs_error_t *err)
{
    const dfs_objects_options_t options = {.prefix = query->prefix,
                                           .delimiter = query->delimiter,
                                           .after = query->after,
                                           .xattrs = CONTENT_XATTR,
                                           .page = query->max + 1};
    dfs_dir_t *list = query->versions ? dfs_versions_open (dfs, bucket, &options,
                                                           query->after_id, err)
                                      : dfs_objects_open (dfs, bucket, &options, err);
    const dfs_entry_t *entry;
    size_t n = 0;
    int rc = list ? 1 : err->code;

    for (; rc > 0 && (rc = dfs_dir_read (list, &entry, err)) > 0 && n < query->max; n++)
        report (query, list, entry);
    dfs_dir_close (&list);
    *more = rc > 0;
    if (rc == DFS_EVERSION && n > 0)
        return fail (err, DFS_EAGAIN, "the leader changed during the listing");
    return rc < 0 ? rc : 0;
}

int key_walk (const s3_t *s3, dfs_t *dfs, const key_walk_query_t *query, bool *more,
              dfs_error_t *err)
{
    char *bucket = s3_path_join (s3, query->bucket, NULL);
    dfs_attr_t attr;

    *more = false;
    int rc = query->max > 0 ? list_keys (dfs, bucket, query, more, err) : DFS_ENOENT;
    if (rc == DFS_EVERSION && query->versions) { /* the cluster has no versions yet */
        key_walk_query_t current = *query;
        current.versions = false;
        rc = list_keys (dfs, bucket, &current, more, err);
    }
    if (rc == DFS_EVERSION)
        rc = dir_walk (s3, dfs, query, more, err);
    if (rc == DFS_ENOENT || rc == DFS_ENOTDIR)
        rc = dfs_at_stat (dfs, (dfs_at_t){0, bucket}, true, &attr, err);
    free (bucket);
    return rc;
}
