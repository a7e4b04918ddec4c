/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the operations on the versioning, object lock configuration, lifecycle
 * rules and notification rules of a bucket. They run on the request's thread. */
#include <stdlib.h>

#include "client/gateway/s3/protocol/bucket_documents.h"
#include "client/gateway/s3/protocol/bucket_replies.h"
#include "client/gateway/s3/protocol/notification.h"
#include "client/gateway/s3/request/body.h"
#include "client/gateway/s3/storage/object.h"
#include "client/gateway/s3/storage/settings.h"
#include "client/gateway/s3/subresources/operations.h"

#define BODY_MAX (1024 * 1024)

static const failure_t *get (s3_t *s3, enum dfs_bucket_fields field)
{
    dfs_bucket_t bucket;
    const failure_t *failure = settings_load (s3, &bucket);

    if (!failure && field == DFS_BUCKET_OBJECT_LOCK && !bucket.object_lock)
        failure = &FAILURE_NO_LOCK;
    if (!failure && field == DFS_BUCKET_RULES && bucket.n_rules == 0)
        failure = &FAILURE_NO_LIFECYCLE;
    if (!failure) {
        xml_t *xml = field == DFS_BUCKET_VERSIONING ? replies_versioning (&bucket)
                     : field == DFS_BUCKET_RULES    ? replies_lifecycle (&bucket)
                     : field == DFS_BUCKET_NOTIFICATIONS
                         ? replies_notification (&bucket)
                         : replies_object_lock (&bucket);
        xml_reply (s3->request, 200, &xml);
    }
    dfs_bucket_clear (&bucket);
    return failure;
}

static const failure_t *put (s3_t *s3, enum dfs_bucket_fields field,
                             const failure_t *(*read) (const char *, size_t,
                                                       dfs_bucket_t *, dfs_error_t *))
{
    const failure_t *failure;
    dfs_bucket_t bucket = {0};
    dfs_error_t err = {0};
    size_t len;
    char *text = body_read_all (s3, BODY_MAX, &len, &failure);

    if (!text)
        return failure;
    if ((failure = read (text, len, &bucket, &err)))
        failure = s3_refuse (s3, failure, "%s", err.text);
    else if (field == DFS_BUCKET_VERSIONING && bucket.versioning == DFS_VERSIONING_OFF)
        failure = object_check_exists (s3); /* the document asks for no change */
    else
        failure = settings_store (s3, &bucket, field);
    if (!failure)
        reply_send (s3->request, 200, NULL, "", 0);
    dfs_bucket_clear (&bucket);
    free (text);
    return failure;
}

const failure_t *s3_get_versioning (s3_t *s3)
{
    return get (s3, DFS_BUCKET_VERSIONING);
}

const failure_t *s3_put_versioning (s3_t *s3)
{
    return put (s3, DFS_BUCKET_VERSIONING, documents_read_versioning);
}

const failure_t *s3_get_object_lock (s3_t *s3)
{
    return get (s3, DFS_BUCKET_OBJECT_LOCK);
}

const failure_t *s3_put_object_lock (s3_t *s3)
{
    return put (s3, DFS_BUCKET_OBJECT_LOCK, documents_read_object_lock);
}

const failure_t *s3_get_notification (s3_t *s3)
{
    return get (s3, DFS_BUCKET_NOTIFICATIONS);
}

const failure_t *s3_put_notification (s3_t *s3)
{
    return put (s3, DFS_BUCKET_NOTIFICATIONS, notification_read);
}

const failure_t *s3_get_lifecycle (s3_t *s3)
{
    return get (s3, DFS_BUCKET_RULES);
}

const failure_t *s3_put_lifecycle (s3_t *s3)
{
    return put (s3, DFS_BUCKET_RULES, documents_read_lifecycle);
}

/* Deleting missing rules needs neither the manage permission nor format level 4. */
const failure_t *s3_delete_lifecycle (s3_t *s3)
{
    dfs_bucket_t bucket;
    const failure_t *failure = settings_load (s3, &bucket);

    if (!failure && bucket.n_rules > 0)
        failure = settings_store (s3, &(dfs_bucket_t){0}, DFS_BUCKET_RULES);
    if (!failure)
        reply_send (s3->request, 204, NULL, "", 0);
    dfs_bucket_clear (&bucket);
    return failure;
}
