/* SPDX-License-Identifier: MPL-2.0 */
/* Implements OpObjectLock, on the storage thread. The history keeps no old locks, so
 * the record is changed in place. */
#include "broker/namespace/access/access.h"
#include "broker/namespace/access/mirror.h"
#include "broker/namespace/access/version_path.h"
#include "broker/namespace/history/object_lock.h"
#include "broker/namespace/ops/ops.h"
#include "broker/namespace/ops/version_ops.h"
#include "broker/namespace/records/open_files.h"
#include "broker/namespace/versions/version_event.h"
#include "msgs/retention.h"

/* The key's directory cannot decide alone. A user who may write in the bucket can
 * replace it with a directory that the user manages. */
int version_may_manage (op_t *op, const version_key_t *key, dfs_error_t *err)
{
    place_t at;
    int rc = version_key_place (op->view, op->scratch, key, &at, err);

    if (rc >= 0)
        rc = access_decide (op->view, op->scratch, SUBJECT_OF (op), &at,
                            ACCESS_MANAGE_IN, NULL, err);
    return rc <= 0
               ? rc
               : access_decide (op->view, op->scratch, SUBJECT_OF (op),
                                INSIDE (key->bucket.dir), ACCESS_MANAGE_IN, NULL, err);
}

/* A mirror may receive a lock after its date. */
static int check_date (op_t *op, const version_key_t *key,
                       const Dfs__OpObjectLock *request, dfs_error_t *err)
{
    const Dfs__ObjectLock asked = retention_requested (request);
    const int rc = mirror_contains (op->view, op->scratch, key->bucket.dir, err);

    return rc < 0 ? rc
                  : object_lock_check_new (op, key->bucket.rec, &asked, rc > 0, err);
}

static int find_version (op_t *op, const Dfs__OpObjectLock *request, version_key_t *key,
                         version_t *version, dfs_error_t *err)
{
    int rc = version_path_resolve (op->view, op->scratch, WHERE (request), key, err);

    if (rc < 0)
        return rc;
    if (rc == 0 || !key->bucket.rec->settings->object_lock)
        return fail_reason (err, DFS_EINVAL, REASON_OBJECT_LOCK_DISABLED);
    if ((rc = version_path_check_open (op->view, op->scratch, key, err)) < 0)
        return rc;
    rc = request->has_version_id
             ? version_find (op->view, op->scratch, key, request->version_id.data,
                             request->version_id.len, version, err)
             : version_current (op->view, op->scratch, key, version, err);
    if (rc == 0)
        return request->has_version_id
                   ? fail_reason (err, DFS_ENOENT, REASON_NO_VERSION)
                   : refuse (err, DFS_ENOENT);
    /* A file without a key has no versions, so the next write would discard its lock.
     */
    if (rc > 0 && !version_key_text (op->scratch, key))
        return fail_reason (err, DFS_EINVAL, REASON_NAME_WITHOUT_KEY);
    /* A file without a label may still have other names. */
    if (rc > 0 && !version->rec->bucket)
        return fail_reason (err, DFS_EAGAIN, REASON_BUCKET_LABELING);
    return rc < 0 ? rc : 0;
}

int op_object_lock (op_t *op, const Dfs__OpObjectLock *request, dfs_error_t *err)
{
    version_key_t key;
    version_t version = {0};
    int rc = find_version (op, request, &key, &version, err);

    if (rc == 0)
        rc = check_overtaken (op, version.rec, err);
    if (rc == 0)
        rc = check_date (op, &key, request, err);
    if (rc == 0)
        rc = version_may_manage (op, &key, err);
    if (rc < 0)
        return rc;
    const Dfs__RecInode before = *version.rec;
    const uint64_t draft = version.rec->draft;

    version_end_draft (op, &key.bucket, version.rec);
    rc = object_lock_change (op, request, rc > 0, version.rec, err);
    if (rc == 0 && draft)
        rc = version_event_draft (op, version.inode, &before, err);
    if (rc == 0 && draft)
        rc = open_files_end_draft (op, draft, version.inode, err);
    if (rc < 0)
        return rc;
    if (op->view->level >= FEATURE_LOCK_FENCING)
        inode_stamp (op, version.rec, false);
    answer (op, version.inode, version.rec);
    op->result->object = version_describe (op->scratch, version.rec);
    return inode_amend (op, version.inode, version.rec, err);
}
