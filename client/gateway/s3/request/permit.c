/* SPDX-License-Identifier: MPL-2.0 */
/* An operation that the table lacks needs the action of its own name. If IAM has no
 * such action, only a wildcard allows the operation. */
#include "client/gateway/s3/request/permit.h"

#include <stdlib.h>
#include <string.h>

#include "common/memory.h"

static const struct {
    const char *operation, *action;
    const char *version;  /* also needed with a version ID */
    const char *includes; /* an operation that must be allowed too */
} needs[] = {
    {"GetObject", "GetObject", .version = "GetObjectVersion"},
    {"HeadObject", "GetObject", .version = "GetObjectVersion"},
    {"DeleteObject", "DeleteObject", .version = "DeleteObjectVersion"},
    {"GetObjectAttributes", "GetObjectAttributes", "GetObjectVersionAttributes",
     "GetObject"},
    {"GetObjectTagging", "GetObjectTagging", .version = "GetObjectVersionTagging"},
    {"PutObjectTagging", "PutObjectTagging", .version = "PutObjectVersionTagging"},
    {"DeleteObjectTagging", "DeleteObjectTagging",
     .version = "DeleteObjectVersionTagging"},
    {"PostObject", .action = "PutObject"},
    {"CopyObject", .action = "PutObject"},
    {"CreateMultipartUpload", .action = "PutObject"},
    {"UploadPart", .action = "PutObject"},
    {"UploadPartCopy", .action = "PutObject"},
    {"CompleteMultipartUpload", .action = "PutObject"},
    {"ListParts", .action = "ListMultipartUploadParts"},
    {"ListMultipartUploads", .action = "ListBucketMultipartUploads"},
    {"ListObjects", .action = "ListBucket"},
    {"ListObjectsV2", .action = "ListBucket"},
    {"ListObjectVersions", .action = "ListBucketVersions"},
    {"GetObjectAcl", .action = "GetBucketPolicy"},
    {"GetBucketAcl", .action = "GetBucketPolicy"},
    {"PutObjectAcl", .action = "PutBucketPolicy"},
    {"PutBucketAcl", .action = "PutBucketPolicy"},
    {"DeleteBucketTagging", .action = "PutBucketTagging"},
    {"GetBucketEncryption", .action = "GetEncryptionConfiguration"},
    {"PutBucketEncryption", .action = "PutEncryptionConfiguration"},
    {"DeleteBucketEncryption", .action = "PutEncryptionConfiguration"},
    {"GetBucketLifecycleConfiguration", .action = "GetLifecycleConfiguration"},
    {"PutBucketLifecycleConfiguration", .action = "PutLifecycleConfiguration"},
    {"DeleteBucketLifecycle", .action = "PutLifecycleConfiguration"},
    {"GetObjectLockConfiguration", .action = "GetBucketObjectLockConfiguration"},
    {"PutObjectLockConfiguration", .action = "PutBucketObjectLockConfiguration"},
    {"GetBucketNotificationConfiguration", .action = "GetBucketNotification"},
    {"PutBucketNotificationConfiguration", .action = "PutBucketNotification"},
    {"GetBucketReplication", .action = "GetReplicationConfiguration"},
};

const failure_t *permit_action (const s3_t *s3, const char *action, const char *bucket,
                                const char *key)
{
    if (!s3->access.has_policy)
        return NULL;
    dfs_error_t err = {0};
    dfs_t *dfs = backend_dfs (s3->gateway->backend, &err);
    /* MinIO checks each bucket in ListBuckets like a listing of its top level. */
    const bool listing = s3->bucket ? strncmp (action, "ListBucket", 10) == 0
                                    : !strstr (action, "AllMy");
    const char *delimiter = s3->bucket ? s3_query (s3, "delimiter") : "/";
    char *full =
        !listing || (delimiter && strchr (delimiter, ':'))
            ? NULL
            : memory_printf ("%s,%s%s%s", action, key || !s3->bucket ? "prefix," : "",
                             delimiter ? "delimiter=" : "", delimiter ? delimiter : "");
    const int rc =
        dfs ? dfs_s3_may (dfs, full ? full : action, bucket, key ? key : "", &err) : -1;

    free (full);
    return rc == 0 ? NULL : failure_from_error (&err, &FAILURE_ACCESS_DENIED);
}

const failure_t *permit_operation (const s3_t *s3, const char *operation,
                                   const char *bucket, const char *key,
                                   const char *version)
{
    for (size_t i = 0; s3->access.has_policy && i < sizeof needs / sizeof *needs; i++) {
        if (strcmp (needs[i].operation, operation) != 0)
            continue;
        const failure_t *failure = permit_action (s3, needs[i].action, bucket, key);
        if (!failure && version && *version && needs[i].version)
            failure = permit_action (s3, needs[i].version, bucket, key);
        return failure || !needs[i].includes
                   ? failure
                   : permit_operation (s3, needs[i].includes, bucket, key, version);
    }
    return permit_action (s3, operation, bucket, key);
}

const failure_t *permit_request (const s3_t *s3)
{
    static const char *const headers[][2] = {
        {"x-amz-object-lock-mode", "PutObjectRetention"},
        {"x-amz-object-lock-legal-hold", "PutObjectLegalHold"},
        {"x-amz-bucket-object-lock-enabled", "PutBucketObjectLockConfiguration"},
        {"x-amz-bucket-object-lock-enabled", "PutBucketVersioning"},
    };
    /* Grants have the other actions on a bucket for all prefixes, or for none. */
    const char *key = s3->key ? s3->key : s3_query (s3, "prefix");
    const failure_t *failure = permit_operation (s3, s3->route->operation, s3->bucket,
                                                 key, s3_query (s3, "versionId"));

    for (size_t i = 0; !failure && i < sizeof headers / sizeof *headers; i++) {
        const char *value = head_field (s3->head, headers[i][0]);

        if (value && strcasecmp (value, "false") != 0)
            failure = permit_action (s3, headers[i][1], s3->bucket, key);
    }
    return failure;
}
