/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the operations on the retention and the legal hold of a version. They run
 * on the request's thread. */
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/protocol/bucket_documents.h"
#include "client/gateway/s3/protocol/bucket_replies.h"
#include "client/gateway/s3/request/body.h"
#include "client/gateway/s3/storage/object.h"
#include "client/gateway/s3/storage/settings.h"
#include "client/gateway/s3/storage/versions.h"
#include "client/gateway/s3/subresources/operations.h"
#include "common/units.h"

#define BODY_MAX (16 * 1024)

const failure_t *s3_get_lock (s3_t *s3)
{
    const bool retention = strcmp (s3->route->query, "retention") == 0;
    object_t object = {0};
    const dfs_object_lock_t *lock = &object.version.lock;
    const failure_t *failure = object_read_subject (s3, &object);

    if (!failure && !versions_is_locked (lock))
        failure = settings_require_lock (s3);
    if (!failure && retention && lock->mode == DFS_RETENTION_NONE)
        failure = &FAILURE_NO_OBJECT_LOCK;
    if (!failure) {
        xml_t *xml = retention ? replies_retention (lock) : replies_legal_hold (lock);
        xml_reply (s3->request, 200, &xml);
    }
    object_clear (&object);
    return failure;
}

/* The lookup selects the version, so that a concurrent upload does not get the lock. */
static const failure_t *set_lock (s3_t *s3, dfs_object_lock_t *lock, int fields)
{
    object_t object = {0};
    dfs_error_t err = {0};
    const failure_t *failure = object_read_subject (s3, &object);

    if (!failure && !*object.version.id && !(failure = settings_require_lock (s3)))
        failure = s3_refuse (s3, &FAILURE_INVALID_REQUEST,
                             "The key is a directory, which cannot be locked. Upload "
                             "the key to make it a version.");
    /* Replies omit fractions of a millisecond, so this date is the present one. */
    if (lock->until_ns / MS == object.version.lock.until_ns / MS)
        lock->until_ns = object.version.lock.until_ns;
    if (!failure && dfs_version_set_lock (s3->dfs, object.data_path, object.version.id,
                                          lock, fields, &err) < 0)
        failure = versions_lock_failure (s3, lock, &err, &FAILURE_NO_VERSION);
    if (!failure) {
        versions_add_id (s3, &object.version);
        reply_send (s3->request, 200, NULL, "", 0);
    }
    object_clear (&object);
    return failure;
}

const failure_t *s3_put_lock (s3_t *s3)
{
    const bool retention = strcmp (s3->route->query, "retention") == 0;
    const int field = retention ? DFS_OBJECT_RETENTION : DFS_OBJECT_LEGAL_HOLD;
    const failure_t *failure;
    dfs_object_lock_t lock = {0};
    dfs_error_t err = {0};
    size_t len;
    char *text = body_read_all (s3, BODY_MAX, &len, &failure);

    if (!text)
        return failure;
    failure = retention ? documents_read_retention (text, len, &lock, &err)
                        : documents_read_legal_hold (text, len, &lock, &err);
    free (text);
    if (failure)
        return s3_refuse (s3, failure, "%s", err.text);
    const int bypass = versions_bypass (s3, s3->key) ? DFS_OBJECT_BYPASS : 0;
    return set_lock (s3, &lock, field | bypass);
}
