/* SPDX-License-Identifier: MPL-2.0 */
/* Applies lifecycle rules to multipart uploads. An upload is a directory in PATH_PARTS.
 * The text of its symbolic link `to` is a query string that begins with "bucket=". Its
 * fields `dir`, `key` and `id` are the path of the bucket, the object key and the name
 * of the upload's directory. The row of the link stands for the whole upload. */
#include <string.h>

#include "broker/namespace/access/mirror.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/lifecycle/expiry.h"
#include "broker/namespace/records/inode.h"
#include "msgs/path.h"

#define LINK_NAME "to"

/* Returns the field NAME of LINK, or an empty text. */
static const char *field (arena_t *arena, const Dfs__RecInode *link, const char *name)
{
    char *text = arena_need (arena, link->target.len + 1);
    const int len =
        rules_query_field (&link->target, name, strlen (name), text, link->target.len);

    text[len < 0 ? 0 : len] = 0;
    return text;
}

int expiry_upload_link (view_t *view, arena_t *arena, uint64_t dir, uint64_t *link,
                        dfs_error_t *err)
{
    Dfs__RecDentry *dentry;
    const int rc =
        dentry_read (view, arena, dir, LINK_NAME, strlen (LINK_NAME), &dentry, err);

    *link = rc > 0 ? dentry->inode : 0;
    return rc;
}

/* Sets plan->upload. Returns 1 if the link really lies in the directory that it names,
 * else 0 or a negative code. */
static int find_upload (view_t *view, arena_t *arena, expiry_plan_t *plan,
                        dfs_error_t *err)
{
    const char *id = field (arena, plan->version.rec, "id");
    Dfs__RecDentry *dentry;
    uint64_t root, link = 0;

    if (path_check_name (id, strlen (id), NULL) < 0)
        return 0;
    int rc = walk_to_uploads (view, arena, &root, err);
    if (rc <= 0)
        return rc;
    plan->upload = (where_t){root, id, strlen (id)};
    rc = dentry_read (view, arena, root, id, strlen (id), &dentry, err);
    if (rc > 0)
        rc = expiry_upload_link (view, arena, dentry->inode, &link, err);
    return rc <= 0 ? rc : link == plan->version.inode;
}

/* Returns 1 if the link names a tracked bucket, else 0 or a negative code. */
static int find_bucket (view_t *view, arena_t *arena, expiry_plan_t *plan,
                        dfs_error_t *err)
{
    const char *path = field (arena, plan->version.rec, "dir");
    view_t all = *view;
    place_t at;

    all.asker = 0; /* this lookup needs no permission */
    const int rc = walk_existing (&all, arena, &(where_t){0, path, strlen (path)},
                                  WALK_FOLLOW, &at, err);
    view->broken |= all.broken;
    if (rc < 0)
        return view->broken || rc == DFS_EAGAIN ? rc : 0;
    return bucket_read (view, arena, at.inode, &plan->key.bucket, err);
}

int expiry_plan_upload (view_t *view, arena_t *arena, expiry_plan_t *plan,
                        dfs_error_t *err)
{
    const Dfs__RecInode *link = plan->version.rec;
    const tracked_t *bucket = &plan->key.bucket;
    int rc = find_upload (view, arena, plan, err);

    if (rc > 0)
        rc = find_bucket (view, arena, plan, err);
    if (rc <= 0 || !bucket->rec->settings->lifecycle)
        return rc < 0 ? rc : 0;
    rc = mirror_contains (view, arena, bucket->dir, err);
    if (rc != 0)
        return rc < 0 ? rc : 0;
    const rule_subject_t subject =
        expiry_subject (TARGET_UPLOAD, field (arena, link, "key"), link);

    plan->target = TARGET_UPLOAD;
    plan->due = rules_due (bucket->rec->settings->lifecycle, &subject, NULL);
    return 0;
}
