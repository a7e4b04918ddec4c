/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the table `bucket`. */
#include "broker/namespace/versions/bucket.h"

#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/dirstat.h"
#include "msgs/transport/envelope.h"

int bucket_read (view_t *view, arena_t *arena, uint64_t dir, tracked_t *out,
                 dfs_error_t *err)
{
    uint8_t key[KEY_MAX];

    *out = (tracked_t){0};
    const int rc = table_read (view, T_BUCKET, key, key_id (key, dir),
                               &dfs__rec_bucket__descriptor, arena, &out->rec, err);
    out->dir = rc > 0 ? dir : 0;
    return rc;
}

/* Buckets do not nest, so the first ancestor that counts a bucket decides. */
int bucket_find (view_t *view, arena_t *arena, uint64_t dir, tracked_t *out,
                 dfs_error_t *err)
{
    *out = (tracked_t){0};
    if (table_size (view, T_BUCKET) == 0)
        return 0;
    while (dir > ROOT_INODE) {
        dirstat_t row;
        const int rc = dirstat_read_with_parent (view, arena, dir, &row, err);
        if (rc < 0)
            return rc;
        if (row.n[D_BUCKETS])
            return bucket_read (view, arena, dir, out, err);
        dir = row.n[D_PARENT];
    }
    return 0;
}

int bucket_write (op_t *op, const tracked_t *bucket, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];

    return table_write (op, T_BUCKET, key, key_id (key, bucket->dir),
                        &bucket->rec->base, PUT_ANY, err);
}

bool bucket_is_versioned (const tracked_t *bucket)
{
    return bucket->rec && bucket->rec->version_tree;
}

bool bucket_notifies (const tracked_t *bucket)
{
    return bucket->rec && bucket->rec->settings->notifications;
}

void bucket_label (const tracked_t *bucket, const place_t *at, Dfs__RecInode *rec)
{
    message_tell (rec, bucket, bucket->dir);
    rec->has_name = bucket->dir != 0;
    rec->name = (ProtobufCBinaryData){rec->has_name ? at->name_len : 0,
                                      (uint8_t *)(uintptr_t)at->name};
}

int bucket_label_at (op_t *op, const place_t *at, Dfs__RecInode *rec, dfs_error_t *err)
{
    tracked_t bucket;
    const int rc = bucket_find (op->view, op->scratch, at->parent, &bucket, err);

    bucket_label (&bucket, at, rec);
    return rc < 0 ? rc : 0;
}
