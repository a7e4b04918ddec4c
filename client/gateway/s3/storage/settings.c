/* SPDX-License-Identifier: MPL-2.0 */
/* The brokers decide which changes are valid, so their refusals are passed on. */
#include "client/gateway/s3/storage/settings.h"

#include <stdlib.h>

#include "client/gateway/s3/request/path.h"
#include "client/gateway/s3/storage/object.h"
#include "msgs/reason.h"

const failure_t *settings_load (const s3_t *s3, dfs_bucket_t *bucket)
{
    dfs_error_t err = {0};
    bool tracked = false;
    const failure_t *failure = s3_bucket_is_visible (s3, s3->bucket)
                                   ? object_find_bucket (s3, s3->dfs, &tracked)
                                   : &FAILURE_ACCESS_DENIED;

    *bucket = (dfs_bucket_t){0};
    if (failure || !tracked)
        return failure;
    char *path = s3_path_join (s3, s3->bucket, NULL);
    const int rc = dfs_bucket_get (s3->dfs, (dfs_at_t){0, path}, bucket, &err);
    free (path);
    return rc < 0 ? failure_from_error (&err, &FAILURE_NO_BUCKET) : NULL;
}

const failure_t *settings_store (s3_t *s3, const dfs_bucket_t *bucket, int fields)
{
    char *path = s3_path_join (s3, s3->bucket, NULL);
    dfs_error_t err = {0};
    const int rc = dfs_bucket_set (s3->dfs, path, bucket, fields, &err);

    free (path);
    switch (rc) {
    case 0:
        return NULL;
    case DFS_EPERM:
        if (error_reason (&err) == REASON_RULES_PRIVATE ||
            error_reason (&err) == REASON_RULES_MODES)
            return s3_refuse (s3, &FAILURE_ACCESS_DENIED, "%s", err.text);
        return s3_refuse (s3, &FAILURE_ACCESS_DENIED,
                          "Changing versioning, object lock or rules needs "
                          "the manage permission. Use a key from 'dfs-client key add "
                          "--s3 --manage'.");
    case DFS_ENOTDIR:
        return &FAILURE_NO_BUCKET;
    case DFS_EINVAL:
    case DFS_ETOOBIG:
        return s3_refuse (s3, &FAILURE_INVALID_ARGUMENT, "%s", err.text);
    case DFS_ECONFLICT:
    case DFS_EXDEV: /* hard links */
        return s3_refuse (s3, &FAILURE_BUCKET_STATE, "%s", err.text);
    default:
        return failure_from_error (&err, &FAILURE_NO_BUCKET);
    }
}

const failure_t *settings_require_lock (const s3_t *s3)
{
    dfs_bucket_t bucket;
    const failure_t *failure = settings_load (s3, &bucket);

    if (!failure && !bucket.object_lock)
        failure = &FAILURE_LOCK_DISABLED;
    dfs_bucket_clear (&bucket);
    return failure;
}
