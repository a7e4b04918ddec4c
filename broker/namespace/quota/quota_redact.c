/* SPDX-License-Identifier: MPL-2.0 */
/* Hides the usage of directories that a user may not read. It changes only the reply,
 * on the thread that owns the view. */
#include "broker/namespace/access/permissions.h"
#include "broker/namespace/quota/quota.h"

enum { READ = DFS__RIGHT__RIGHT_READ };

int quota_redact (view_t *view, arena_t *arena, uint32_t user, Dfs__Attr *attr,
                  dfs_error_t *err)
{
    int right = 0, rc = 0;

    if ((!attr->below && !attr->n_quotas) ||
        permissions_everywhere (view, arena, user, READ))
        return 0;
    if (attr->below)
        rc = permissions_at (view, arena, user, attr->inode, &right, err);
    if (right < READ)
        attr->below = NULL;
    for (size_t i = 0; rc == 0 && i < attr->n_quotas; i++) {
        Dfs__Below *b = attr->quotas[i]->below;
        rc = permissions_at (view, arena, user, attr->quotas[i]->inode, &right, err);
        if (rc < 0 || right >= READ)
            continue;
        uint64_t files = b->files + b->directories + b->others;
        uint64_t bytes_left = quota_left (b->quota_bytes, b->bytes);
        uint64_t files_left = quota_left (b->quota_files, files);
        /* A limit of 0 means no quota, so an exhausted quota is shown as 1 of 1. */
        b->bytes = b->has_quota_bytes && bytes_left == 0;
        b->quota_bytes = b->bytes ? 1 : bytes_left;
        b->files = b->has_quota_files && files_left == 0;
        b->quota_files = b->files ? 1 : files_left;
        b->chunks = b->directories = b->others = 0;
        b->has_versions = b->has_version_bytes = b->has_markers = b->has_buckets =
            false;
    }
    return rc;
}
