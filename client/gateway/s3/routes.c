/* SPDX-License-Identifier: MPL-2.0 */
/* The route table, and the checks of a request's parameters and headers against it. */
#include "client/gateway/s3/routes.h"

#include <stdio.h>
#include <string.h>

#include "client/gateway/s3/buckets/operations.h"
#include "client/gateway/s3/events/events.h"
#include "client/gateway/s3/multipart/operations.h"
#include "client/gateway/s3/objects/operations.h"
#include "client/gateway/s3/storage/acl.h"
#include "client/gateway/s3/storage/metadata.h"
#include "client/gateway/s3/storage/versions.h"
#include "client/gateway/s3/subresources/operations.h"

#define COUNT(a) (sizeof (a) / sizeof (a)[0])

/* Every operation accepts these. They authenticate the request, describe its body, or
 * ask for nothing that a cluster could fail to do. route_check examines the values of
 * the last four. */
#define ANY_PARAMETER "AWSAccessKeyId Signature Expires content-type content-md5"
#define ANY_HEADER                                                                     \
    "x-amz-date x-amz-content-sha256 x-amz-security-token x-amz-user-agent "           \
    "x-amz-api-version x-amz-te x-amz-sdk- x-amz-decoded-content-length "              \
    "x-amz-trailer x-amz-checksum-crc32 x-amz-checksum-crc32c "                        \
    "x-amz-checksum-crc64nvme x-amz-checksum-sha1 x-amz-checksum-sha256 "              \
    "x-amz-checksum-mode x-amz-checksum-algorithm x-amz-checksum-type "                \
    "x-amz-request-payer x-amz-meta- x-amz-metadata-directive "                        \
    "x-amz-expected-bucket-owner x-amz-source-expected-bucket-owner "                  \
    "x-amz-storage-class x-amz-acl"

/* In any spelling, these select an operation on an object, a version or a part. */
#define SELECTORS                                                                      \
    " acl annotation attributes encryption lambdaArn legal-hold partNumber "           \
    "renameObject retention tagging torrent uploadId versionId "
#define LISTING                                                                        \
    "prefix delimiter encoding-type max- marker key-marker version-id-marker "         \
    "upload-id-marker continuation-token start-after fetch-owner bucket-region"
#define READING    "versionId partNumber response- download"
#define CONDITIONS "if-match if-none-match "
#define SOURCE                                                                         \
    "x-amz-copy-source-if-match x-amz-copy-source-if-none-match "                      \
    "x-amz-copy-source-if-modified-since x-amz-copy-source-if-unmodified-since "
#define STORING  LOCK_HEADERS "x-amz-tagging x-amz-server-side-encryption "
#define UNLOCKED "x-amz-mfa x-amz-bypass-governance-retention "
/* With these headers, MinIO does something else than the S3 operation. */
#define MINIO "x-minio- x-amz-meta-snowball-auto-extract"

#define SERVICE ROUTE_SERVICE
#define BUCKET  ROUTE_BUCKET
#define OBJECT  ROUTE_OBJECT

/* The first route that fits is taken. doc/reference/s3.md lists the operations. */
/* clang-format off */
static const route_t routes[] = {
    {"GetObjectAcl", "GET", OBJECT, s3_get_acl, .query = "acl", .parameters = "versionId"},
    {"GetObjectAttributes", "GET", OBJECT, s3_get_attributes, .query = "attributes", .parameters = "versionId"},
    {"GetObjectLegalHold", "GET", OBJECT, s3_get_lock, .query = "legal-hold", .parameters = "versionId"},
    {"GetObjectRetention", "GET", OBJECT, s3_get_lock, .query = "retention", .parameters = "versionId"},
    {"GetObjectTagging", "GET", OBJECT, s3_get_tags, .query = "tagging", .parameters = "versionId"},
    {"ListParts", "GET", OBJECT, s3_list_parts, .query = "uploadId",
     .parameters = "max-parts part-number-marker encoding-type", .action = DFS_PUBLIC_LIST_PARTS},
    {"GetObject", "GET", OBJECT, s3_get, .parameters = READING, .by_acl = true, .action = DFS_PUBLIC_GET},
    {"HeadObject", "HEAD", OBJECT, s3_get, .parameters = READING, .by_acl = true, .action = DFS_PUBLIC_GET},

    {"PutObjectAcl", "PUT", OBJECT, s3_put_acl, .query = "acl", .parameters = "versionId"},
    {"PutObjectLegalHold", "PUT", OBJECT, s3_put_lock, .query = "legal-hold", .parameters = "versionId"},
    {"PutObjectRetention", "PUT", OBJECT, s3_put_lock, .query = "retention", .parameters = "versionId",
     .headers = UNLOCKED},
    {"PutObjectTagging", "PUT", OBJECT, s3_put_tags, .query = "tagging", .parameters = "versionId"},
    {"UploadPartCopy", "PUT", OBJECT, s3_copy_part, .query = "partNumber", .header = "x-amz-copy-source",
     .parameters = "uploadId", .headers = SOURCE "x-amz-copy-source-range"},
    {"UploadPart", "PUT", OBJECT, s3_put_part, .query = "partNumber", .parameters = "uploadId",
     .action = DFS_PUBLIC_PUT},
    {"CopyObject", "PUT", OBJECT, s3_copy, .header = "x-amz-copy-source",
     .headers = CONDITIONS SOURCE STORING "x-amz-tagging-directive x-amz-object-annotation-directive"},
    {"PutObject", "PUT", OBJECT, s3_put, .headers = CONDITIONS STORING, .by_acl = true,
     .action = DFS_PUBLIC_PUT},
    {"CreateMultipartUpload", "POST", OBJECT, s3_create_multipart, .query = "uploads", .headers = STORING,
     .action = DFS_PUBLIC_PUT},
    {"CompleteMultipartUpload", "POST", OBJECT, s3_complete_multipart, .query = "uploadId",
     .headers = CONDITIONS "x-amz-mp-object-size", .action = DFS_PUBLIC_PUT},
    {"DeleteObjectTagging", "DELETE", OBJECT, s3_delete_tags, .query = "tagging", .parameters = "versionId"},
    {"AbortMultipartUpload", "DELETE", OBJECT, s3_abort_multipart, .query = "uploadId",
     .action = DFS_PUBLIC_ABORT},
    {"DeleteObject", "DELETE", OBJECT, s3_delete, .parameters = "versionId",
     .headers = UNLOCKED "if-match x-amz-if-match-size x-amz-if-match-last-modified-time",
     .by_acl = true, .action = DFS_PUBLIC_DELETE},

    {"ListObjectsV2", "GET", BUCKET, s3_list_objects_v2, .query = "list-type", .parameters = LISTING,
     .by_acl = true, .action = DFS_PUBLIC_LIST},
    {"ListObjectVersions", "GET", BUCKET, s3_list_versions, .query = "versions", .parameters = LISTING},
    {"ListMultipartUploads", "GET", BUCKET, s3_list_uploads, .query = "uploads", .parameters = LISTING,
     .action = DFS_PUBLIC_LIST_UPLOADS},
    {"ListenBucketNotification", "GET", BUCKET, s3_watch, .query = "events", .parameters = "prefix suffix ping"},
    {"GetBucketAcl", "GET", BUCKET, s3_get_acl, .query = "acl"},
    {"GetBucketCors", "GET", BUCKET, s3_get_cors, .query = "cors"},
    {"GetBucketTagging", "GET", BUCKET, s3_get_tags, .query = "tagging"},
    {"GetBucketAccelerateConfiguration", "GET", BUCKET, s3_get_setting, .query = "accelerate"},
    {"GetBucketEncryption", "GET", BUCKET, s3_get_encryption, .query = "encryption"},
    {"GetBucketLifecycleConfiguration", "GET", BUCKET, s3_get_document, .query = "lifecycle"},
    {"GetBucketLocation", "GET", BUCKET, s3_get_setting, .query = "location", .action = DFS_PUBLIC_LOCATE},
    {"GetBucketLogging", "GET", BUCKET, s3_get_setting, .query = "logging"},
    {"GetBucketNotificationConfiguration", "GET", BUCKET, s3_get_document, .query = "notification"},
    {"GetBucketOwnershipControls", "GET", BUCKET, s3_get_setting, .query = "ownershipControls"},
    {"GetBucketPolicy", "GET", BUCKET, s3_get_policy, .query = "policy"},
    {"GetBucketPolicyStatus", "GET", BUCKET, s3_get_policy_status, .query = "policyStatus"},
    {"GetBucketReplication", "GET", BUCKET, s3_get_setting, .query = "replication"},
    {"GetBucketRequestPayment", "GET", BUCKET, s3_get_setting, .query = "requestPayment"},
    {"GetBucketVersioning", "GET", BUCKET, s3_get_document, .query = "versioning"},
    {"GetBucketWebsite", "GET", BUCKET, s3_get_setting, .query = "website"},
    {"GetObjectLockConfiguration", "GET", BUCKET, s3_get_document, .query = "object-lock"},
    {"GetPublicAccessBlock", "GET", BUCKET, s3_get_setting, .query = "publicAccessBlock"},
    {"ListObjects", "GET", BUCKET, s3_list_objects, .parameters = LISTING, .by_acl = true, .action = DFS_PUBLIC_LIST},
    {"HeadBucket", "HEAD", BUCKET, s3_head_bucket, .by_acl = true, .action = DFS_PUBLIC_LIST},

    {"PutBucketAcl", "PUT", BUCKET, s3_put_acl, .query = "acl"},
    {"PutBucketCors", "PUT", BUCKET, s3_put_cors, .query = "cors"},
    {"PutBucketEncryption", "PUT", BUCKET, s3_put_encryption, .query = "encryption"},
    {"PutBucketLifecycleConfiguration", "PUT", BUCKET, s3_put_document, .query = "lifecycle",
     .headers = "x-amz-transition-default-minimum-object-size"},
    {"PutBucketNotificationConfiguration", "PUT", BUCKET, s3_put_document, .query = "notification"},
    {"PutBucketPolicy", "PUT", BUCKET, s3_put_policy, .query = "policy"},
    {"PutBucketTagging", "PUT", BUCKET, s3_put_tags, .query = "tagging"},
    {"PutBucketVersioning", "PUT", BUCKET, s3_put_document, .query = "versioning"},
    {"PutObjectLockConfiguration", "PUT", BUCKET, s3_put_document, .query = "object-lock"},
    {"CreateBucket", "PUT", BUCKET, s3_create_bucket,
     .headers = "x-amz-object-ownership x-amz-bucket-object-lock-enabled"},
    {"DeleteObjects", "POST", BUCKET, s3_delete_many, .query = "delete", .headers = UNLOCKED,
     .action = DFS_PUBLIC_DELETE},
    {"DeleteBucketCors", "DELETE", BUCKET, s3_delete_cors, .query = "cors"},
    {"DeleteBucketTagging", "DELETE", BUCKET, s3_delete_tags, .query = "tagging"},
    {"DeleteBucketEncryption", "DELETE", BUCKET, s3_delete_setting, .query = "encryption"},
    {"DeleteBucketLifecycle", "DELETE", BUCKET, s3_delete_lifecycle, .query = "lifecycle"},
    {"DeleteBucketPolicy", "DELETE", BUCKET, s3_delete_policy, .query = "policy"},
    {"DeleteBucketReplication", "DELETE", BUCKET, s3_delete_setting, .query = "replication"},
    {"DeleteBucketWebsite", "DELETE", BUCKET, s3_delete_setting, .query = "website"},
    {"DeletePublicAccessBlock", "DELETE", BUCKET, s3_delete_setting, .query = "publicAccessBlock"},
    {"DeleteBucket", "DELETE", BUCKET, s3_delete_bucket, .query = NULL},

    {"ListBuckets", "GET", SERVICE, s3_list_buckets, .parameters = LISTING},
};
/* A form names its key in the body, and its fields count as headers. */
static const route_t form_route =
    {"PostObject", "POST", OBJECT, s3_post, .headers = STORING, .by_acl = true,
     .action = DFS_PUBLIC_PUT};
/* clang-format on */

static bool begins (const char *text, const char *prefix)
{
    return strncasecmp (text, prefix, strlen (prefix)) == 0;
}

static bool is_listed (const char *list, const char *name)
{
    for (const char *p = list; p && *p; p += strspn (p, " ")) {
        const size_t len = strcspn (p, " ");
        if (strncmp (p, name, len) == 0 && (p[len - 1] == '-' || !name[len]))
            return true;
        p += len;
    }
    return false;
}

const failure_t *route_refuse (s3_t *s3, const char *name)
{
    static const char *const features[][2] = {
        {"events", "watching all buckets at once"},
        {"replication", "bucket replication"},
        {"website x-amz-website-", "static websites"},
        {"logging", "access logging"},
        {"select select-type", "S3 Select"},
        {"x-amz-server-side-encryption- x-amz-copy-source-server-side-encryption-",
         "SSE-C or SSE-KMS"},
        {MINIO, "MinIO's extensions"},
    };
    const char *feature = "this header or query parameter for this operation";

    for (size_t i = 0; i < COUNT (features); i++)
        if (is_listed (features[i][0], name))
            feature = features[i][1];
    return s3_refuse (s3, &FAILURE_NOT_IMPLEMENTED,
                      "dfs does not implement %s ('%.100s').", feature, name);
}

const failure_t *route_find (s3_t *s3)
{
    const enum route_subject subject = s3->key ? OBJECT : s3->bucket ? BUCKET : SERVICE;

    s3->route = s3->form ? &form_route : NULL;
    for (const route_t *r = routes; r < routes + COUNT (routes) && !s3->route; r++)
        if (r->subject == subject && strcmp (r->method, s3->head->method) == 0 &&
            (!r->query || s3_query (s3, r->query)) &&
            (!r->header || head_field (s3->head, r->header)))
            s3->route = r;
    if (s3->route)
        return NULL;
    return strcmp (s3->head->method, "POST") == 0 && s3->n_query > 0
               ? route_refuse (s3, s3->query[0].name)
               : &FAILURE_METHOD_NOT_ALLOWED;
}

/* S3 ignores parameters that begin with "x-", and those with "x-amz-" count as headers.
 * Another word may select a future operation, unless a read gives it a value. The link
 * to an object carries words such as "filename=x", so it needs only one of the two. */
static bool knows_parameter (const s3_t *s3, const field_t *field)
{
    const route_t *route = s3->route;
    const char *name = field->name;
    char word[32];

    if (is_listed (route->query, name) || is_listed (route->parameters, name) ||
        is_listed (ANY_PARAMETER, name) || begins (name, "x-"))
        return true;
    snprintf (word, sizeof word, " %.29s ", name);
    if (s3->key && (strcasestr (SELECTORS, word) || begins (name, "if-")))
        return false;
    return s3->key && !head_field (s3->head, "authorization")
               ? s3_is_read (s3) || *field->value
               : s3_is_read (s3) && *field->value;
}

/* A write must also obey, or refuse, the conditions and ranges of HTTP. */
static bool knows_header (const s3_t *s3, const field_t *field)
{
    const route_t *route = s3->route;
    const char *name = field->name;
    if (is_listed (MINIO, name))
        return strcasecmp (field->value, "false") == 0;
    const bool matters = s3_is_read (s3) ? begins (name, "x-amz-server-side-encryption")
                                         : is_listed ("x-amz- if- content-range", name);
    return !matters || is_listed (route->header, name) ||
           is_listed (route->headers, name) || is_listed (ANY_HEADER, name) ||
           strcasecmp (field->value, "false") == 0; /* it turns a feature off */
}

static const failure_t *check_value (const field_t *field)
{
    if (begins (field->name, "x-amz-grant-"))
        return &FAILURE_ACL;
    if (strcmp (field->name, CLASS_HEADER) == 0 &&
        strcmp (field->value, CLASS_STANDARD) != 0 &&
        strcmp (field->value, CLASS_REDUCED) != 0)
        return &FAILURE_STORAGE_CLASS;
    if (begins (field->name, "x-amz-checksum-") && !is_listed (ANY_HEADER, field->name))
        return &FAILURE_CHECKSUM_KIND;
    return is_listed ("x-amz-expected-bucket-owner x-amz-source-expected-bucket-owner",
                      field->name) &&
                   strcmp (field->value, ACL_OWNER) != 0
               ? &FAILURE_OTHER_OWNER
               : NULL;
}

/* The holder of a URL could add or remove a selector that its signature does not cover.
 * Both kinds of listing reveal the same keys. */
static bool is_operation_signed (const s3_t *s3)
{
    return !s3->is_v2_url || !s3->route->query ||
           s3->route->run == s3_list_objects_v2 ||
           signature_v2_covers (s3->route->query);
}

const failure_t *route_check (s3_t *s3)
{
    if (!is_operation_signed (s3))
        return s3_refuse (s3, &FAILURE_ACCESS_DENIED,
                          "A presigned URL for %s needs signature version 4.",
                          s3->route->operation);
    for (size_t i = 0; i < s3->n_query; i++)
        if (!knows_parameter (s3, &s3->query[i]))
            return route_refuse (s3, s3->query[i].name);
    for (size_t i = 0; i < s3->head->n_fields; i++) {
        const failure_t *failure = check_value (&s3->head->fields[i]);
        if (failure || !knows_header (s3, &s3->head->fields[i]))
            return failure ? failure : route_refuse (s3, s3->head->fields[i].name);
    }
    return acl_check (s3);
}
