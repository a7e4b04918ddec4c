/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the operations on the versioning, object lock configuration, lifecycle
 * rules and notification rules of a bucket. They run on the request's thread. */
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/protocol/bucket_documents.h"
#include "client/gateway/s3/protocol/bucket_replies.h"
#include "client/gateway/s3/protocol/notification.h"
#include "client/gateway/s3/request/body.h"
#include "client/gateway/s3/storage/object.h"
#include "client/gateway/s3/storage/settings.h"
#include "client/gateway/s3/subresources/operations.h"

#define BODY_MAX (1024 * 1024)

typedef struct document {
    const char *query; /* of its routes */
    enum dfs_bucket_fields field;
    const failure_t *(*read) (const char *, size_t, dfs_bucket_t *, dfs_error_t *);
    xml_t *(*write) (const dfs_bucket_t *);
} document_t;

/* clang-format off */
static const document_t documents[] = {
    {"versioning", DFS_BUCKET_VERSIONING, documents_read_versioning, replies_versioning},
    {"object-lock", DFS_BUCKET_OBJECT_LOCK, documents_read_object_lock, replies_object_lock},
    {"lifecycle", DFS_BUCKET_RULES, documents_read_lifecycle, replies_lifecycle},
    {"notification", DFS_BUCKET_NOTIFICATIONS, notification_read, replies_notification},
};
/* clang-format on */

static const document_t *document_of (const s3_t *s3)
{
    const document_t *document = documents;

    while (strcmp (document->query, s3->route->query) != 0)
        document++;
    return document;
}

const failure_t *s3_get_document (s3_t *s3)
{
    const enum dfs_bucket_fields field = document_of (s3)->field;
    dfs_bucket_t bucket;
    const failure_t *failure = settings_load (s3, &bucket);

    if (!failure && field == DFS_BUCKET_OBJECT_LOCK && !bucket.object_lock)
        failure = &FAILURE_NO_LOCK;
    if (!failure && field == DFS_BUCKET_RULES && bucket.n_rules == 0)
        failure = &FAILURE_NO_LIFECYCLE;
    if (!failure) {
        xml_t *xml = document_of (s3)->write (&bucket);
        xml_reply (s3->request, 200, &xml);
    }
    dfs_bucket_clear (&bucket);
    return failure;
}

const failure_t *s3_put_document (s3_t *s3)
{
    const enum dfs_bucket_fields field = document_of (s3)->field;
    const failure_t *failure;
    dfs_bucket_t bucket = {0};
    dfs_error_t err = {0};
    size_t len;
    char *text = body_read_all (s3, BODY_MAX, &len, &failure);

    if (!text)
        return failure;
    if ((failure = document_of (s3)->read (text, len, &bucket, &err)))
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
