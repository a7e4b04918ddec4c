/* SPDX-License-Identifier: MPL-2.0 */
/* The error replies of the S3 API. Their codes and HTTP statuses follow Amazon S3,
 * because clients act on them. Each failure is a constant, so callers compare failures
 * by address. By convention, a NULL failure means success. */
#ifndef CLIENT_GATEWAY_S3_PROTOCOL_FAILURE_H
#define CLIENT_GATEWAY_S3_PROTOCOL_FAILURE_H

#include "client/gateway/http/request.h"
#include "dfs_error.h"

/* X (name, code, HTTP status, text) */
#define S3_FAILURES(X)                                                                 \
    X (ACCESS_DENIED, "AccessDenied", 403, "Access Denied")                            \
    X (EXPIRED, "AccessDenied", 403, "Request has expired")                            \
    X (ACL, "AccessControlListNotSupported", 400, "The bucket does not allow ACLs")    \
    X (BAD_AUTH, "AuthorizationHeaderMalformed", 400,                                  \
       "The authorization header that you provided is not valid.")                     \
    X (BAD_AUTH_QUERY, "AuthorizationQueryParametersError", 400,                       \
       "The authorization parameters of the URL are not valid.")                       \
    X (BAD_PREFLIGHT, "BadRequest", 400,                                               \
       "A preflight request needs the headers Origin and "                             \
       "Access-Control-Request-Method.")                                               \
    X (BAD_DIGEST, "BadDigest", 400,                                                   \
       "The checksum you specified did not match what we received.")                   \
    X (BUCKET_HAS_OTHERS, "BucketNotEmpty", 409,                                       \
       "The bucket has no objects, but it contains symbolic links or other entries "   \
       "that S3 cannot list. Remove them with dfs-client or on a mount.")              \
    X (HAS_SETTINGS, "InvalidRequest", 409,                                            \
       "This would remove a directory with settings that S3 cannot create again, "     \
       "such as "                                                                      \
       "an encryption key, permissions or an access key. Use 'dfs-client rm -r'.")     \
    X (BUCKET_IS_FILE, "BucketAlreadyExists", 409,                                     \
       "The bucket name is not available, because a file with that name exists.")      \
    X (BUCKET_NOT_EMPTY, "BucketNotEmpty", 409,                                        \
       "The bucket you tried to delete is not empty")                                  \
    X (BUCKET_OWNED, "BucketAlreadyOwnedByYou", 409,                                   \
       "The bucket already exists without object lock. Enable versioning, and then "   \
       "use PutObjectLockConfiguration.")                                              \
    X (BUCKET_STATE, "InvalidBucketState", 409,                                        \
       "The request is not valid with the current state of the bucket.")               \
    X (CHANGED, "ServiceUnavailable", 503,                                             \
       "The object or its storage policy changed during the request. Please try "      \
       "again.")                                                                       \
    X (CHECKSUM_KIND, "NotImplemented", 501,                                           \
       "This checksum algorithm is not implemented. Use CRC32, CRC32C, CRC64NVME, "    \
       "SHA1 or SHA256.")                                                              \
    X (CHECKSUM_UNKNOWN, "InvalidRequest", 400,                                        \
       "The object's checksum cannot be verified, because not all parts were "         \
       "uploaded with a checksum of that algorithm.")                                  \
    X (CORS_DENIED, "AccessForbidden", 403,                                            \
       "No CORS rule of the bucket allows this origin, method and headers.")           \
    X (DATE_PASSED, "InvalidArgument", 400,                                            \
       "The retain-until date must be in the future.")                                 \
    X (DAMAGED_TAGS, "InternalError", 500,                                             \
       "The extended attribute user.s3.tags is malformed. Set or delete the tags.")    \
    X (COPY_OF_MARKER, "InvalidRequest", 400,                                          \
       "The source of a copy cannot be a delete marker.")                              \
    X (COPY_TO_ITSELF, "InvalidRequest", 400,                                          \
       "This copy request is illegal because it is trying to copy an object to "       \
       "itself "                                                                       \
       "without changing the object's metadata, storage class, website redirect "      \
       "location or encryption attributes.")                                           \
    X (ELSEWHERE, "AccessDenied", 403,                                                 \
       "This path belongs to another cluster: it is a read-only mirror or a remote "   \
       "link. Send the request to a gateway of that cluster.")                         \
    X (ENTITY_TOO_LARGE, "EntityTooLarge", 400,                                        \
       "Your proposed upload exceeds the maximum allowed size")                        \
    X (ENTITY_TOO_SMALL, "EntityTooSmall", 400,                                        \
       "Your proposed upload is smaller than the minimum allowed size")                \
    X (FEW_WORKERS, "ServiceUnavailable", 503,                                         \
       "Too few workers are available to store the required number of replicas. "      \
       "Please try again.")                                                            \
    X (FORM_AUTH, "InvalidArgument", 400,                                              \
       "A signed POST form must include a policy, a signature and the credential "     \
       "fields.")                                                                      \
    X (FORM_FILES, "InvalidArgument", 400,                                             \
       "POST requires exactly one file upload per request.")                           \
    X (FORM_KEY, "InvalidArgument", 400,                                               \
       "A form must have the field 'key' before its file.")                            \
    X (FORM_TOO_LONG, "MaxPostPreDataLengthExceededError", 400,                        \
       "The form has more than 64 fields or 32 KiB before its file.")                  \
    X (INCOMPLETE_BODY, "IncompleteBody", 400,                                         \
       "The request body terminated unexpectedly")                                     \
    X (INTERNAL, "InternalError", 500,                                                 \
       "We encountered an internal error. Please try again.")                          \
    X (METADATA_TOO_LARGE, "MetadataTooLarge", 400,                                    \
       "Your metadata headers exceed the maximum allowed metadata size.")              \
    X (INVALID_KEY_ID, "InvalidAccessKeyId", 403,                                      \
       "The AWS Access Key Id you provided does not exist in our records.")            \
    X (INVALID_ARGUMENT, "InvalidArgument", 400, "Invalid Argument")                   \
    X (INVALID_BUCKET, "InvalidBucketName", 400, "The specified bucket is not valid.") \
    X (INVALID_CORS, "InvalidRequest", 400,                                            \
       "A bucket can have at most 100 CORS rules. Each rule needs an origin and one "  \
       "of the methods GET, HEAD, PUT, POST and DELETE. An origin or header may "      \
       "contain one wildcard.")                                                        \
    X (INVALID_TAG, "InvalidTag", 400,                                                 \
       "An object can have at most 10 tags, and a bucket at most 50. Tag keys must "   \
       "be unique and have 1 to 128 characters. Values can have at most 256 "          \
       "characters.")                                                                  \
    X (INVALID_DIGEST, "InvalidDigest", 400,                                           \
       "The Content-MD5 or checksum value that you specified is not valid.")           \
    X (INVALID_PART, "InvalidPart", 400,                                               \
       "One or more of the specified parts could not be found. The part may not have " \
       "been uploaded, or the specified entity tag may not match the part's entity "   \
       "tag.")                                                                         \
    X (INVALID_PART_ORDER, "InvalidPartOrder", 400,                                    \
       "The list of parts was not in ascending order. Parts must be ordered by part "  \
       "number.")                                                                      \
    X (INVALID_RANGE, "InvalidRange", 416, "The requested range is not satisfiable")   \
    X (INVALID_REQUEST, "InvalidRequest", 400, "Invalid Request")                      \
    X (KEY_UNAVAILABLE, "InternalError", 500,                                          \
       "The object is encrypted, and the cluster cannot supply its key. The "          \
       "administrator can find the reason with 'dfs-client status'.")                  \
    X (KEY_TOO_LONG, "KeyTooLongError", 400, "Your key is too long")                   \
    X (LOCK_DISABLED, "InvalidRequest", 400,                                           \
       "Bucket is missing Object Lock Configuration")                                  \
    X (LOCK_HELD, "AccessDenied", 403,                                                 \
       "Access Denied because the version is under a legal hold of object lock.")      \
    X (LOCK_NEEDS_MANAGE, "AccessDenied", 403,                                         \
       "Bypassing governance retention and releasing a legal hold need the manage "    \
       "permission. Use a key from 'dfs-client key add --s3 --manage'.")               \
    X (LOCK_RETAINED, "AccessDenied", 403,                                             \
       "Access Denied because the version is protected by the retention of object "    \
       "lock.")                                                                        \
    X (LOST, "InternalError", 500,                                                     \
       "No intact replica of the object's data is available. Contact the cluster "     \
       "administrator.")                                                               \
    X (MALFORMED_FORM, "MalformedPOSTRequest", 400,                                    \
       "The body of your POST request is not well-formed multipart/form-data, or it "  \
       "repeats a field.")                                                             \
    X (MALFORMED_POLICY, "MalformedPolicy", 400, "The bucket policy is not valid.")    \
    X (MALFORMED_XML, "MalformedXML", 400,                                             \
       "The XML you provided was not well-formed or did not validate against our "     \
       "published schema")                                                             \
    X (METHOD_NOT_ALLOWED, "MethodNotAllowed", 405,                                    \
       "The specified method is not allowed against this resource.")                   \
    X (MISSING_LENGTH, "MissingContentLength", 411,                                    \
       "You must provide the Content-Length HTTP header.")                             \
    X (NO_ACCESS_BLOCK, "NoSuchPublicAccessBlockConfiguration", 404,                   \
       "The public access block configuration was not found")                          \
    X (NO_BUCKET, "NoSuchBucket", 404, "The specified bucket does not exist")          \
    X (NO_CONTENT_HASH, "InvalidRequest", 400,                                         \
       "Missing required header for this request: x-amz-content-sha256 (as in curl "   \
       "-H 'x-amz-content-sha256: UNSIGNED-PAYLOAD')")                                 \
    X (NO_CORS, "NoSuchCORSConfiguration", 404,                                        \
       "The CORS configuration does not exist")                                        \
    X (NO_ENCRYPTION, "ServerSideEncryptionConfigurationNotFoundError", 404,           \
       "The server side encryption configuration was not found")                       \
    X (NOT_ENCRYPTED, "NotImplemented", 501,                                           \
       "Server-side encryption is available only with AES256, and only in a "          \
       "directory with a managed key. Use PutBucketEncryption, or 'dfs-client mkdir "  \
       "--encrypt managed'.")                                                          \
    X (NO_KEY, "NoSuchKey", 404, "The specified key does not exist.")                  \
    X (NO_LIFECYCLE, "NoSuchLifecycleConfiguration", 404,                              \
       "The lifecycle configuration does not exist")                                   \
    X (NO_LOCK, "ObjectLockConfigurationNotFoundError", 404,                           \
       "Object Lock configuration does not exist for this bucket")                     \
    X (NO_OBJECT_LOCK, "NoSuchObjectLockConfiguration", 404,                           \
       "The specified object does not have a ObjectLock configuration")                \
    X (NO_POLICY, "NoSuchBucketPolicy", 404, "The bucket policy does not exist")       \
    X (NO_REPLICATION, "ReplicationConfigurationNotFoundError", 404,                   \
       "The replication configuration was not found")                                  \
    X (NO_TAGS, "NoSuchTagSet", 404, "The TagSet does not exist")                      \
    X (NO_UPLOAD, "NoSuchUpload", 404,                                                 \
       "The specified multipart upload does not exist. The upload ID might be "        \
       "invalid, "                                                                     \
       "or the multipart upload might have been aborted or completed.")                \
    X (NO_VERSION, "NoSuchVersion", 404, "The specified version does not exist.")      \
    X (NO_WEBSITE, "NoSuchWebsiteConfiguration", 404,                                  \
       "The specified bucket does not have a website configuration")                   \
    X (NOT_IMPLEMENTED, "NotImplemented", 501,                                         \
       "A header or query you provided implies functionality that is not "             \
       "implemented.")                                                                 \
    X (NOT_PUBLIC, "AccessControlListNotSupported", 400,                               \
       "Public ACLs are disabled on this gateway. An administrator can enable them "   \
       "with 's3-public = yes' in cluster.cfg.")                                       \
    X (NOT_SIGNED, "AccessDenied", 403,                                                \
       "There were headers present in the request which were not signed")              \
    X (OLD_FORMAT, "NotImplemented", 501,                                              \
       "This request needs a higher format level than the cluster uses. Upgrade all "  \
       "brokers and workers, then run: dfs-client admin upgrade")                      \
    X (OTHER_OWNER, "AccessDenied", 403,                                               \
       "The expected bucket owner does not match: the owner of every bucket is "       \
       "'dfs'.")                                                                       \
    X (PART_NUMBER, "InvalidArgument", 400,                                            \
       "Part number must be an integer between 1 and 10000, inclusive")                \
    X (POLICY_EXPIRED, "AccessDenied", 403,                                            \
       "Invalid according to Policy: Policy expired.")                                 \
    X (POLICY_EXTRA, "AccessDenied", 403,                                              \
       "Invalid according to Policy: the form has a field without a condition.")       \
    X (POLICY_INVALID, "InvalidPolicyDocument", 400,                                   \
       "The form's policy must be JSON with a valid expiration and conditions.")       \
    X (POLICY_VIOLATED, "AccessDenied", 403,                                           \
       "Invalid according to Policy: a condition failed, or no condition names the "   \
       "bucket.")                                                                      \
    X (PRECONDITION, "PreconditionFailed", 412,                                        \
       "At least one of the pre-conditions you specified did not hold")                \
    X (QUOTA, "QuotaExceeded", 403,                                                    \
       "The request would exceed a quota on the bucket, on a directory in the "        \
       "bucket, or on a parent directory.")                                            \
    X (RANGE_OF_PART, "InvalidRequest", 400,                                           \
       "Cannot specify both Range header and partNumber query parameter")              \
    X (RETENTION_PERIOD, "InvalidRetentionPeriod", 400,                                \
       "The default retention period is not valid.")                                   \
    X (SIGNATURE, "SignatureDoesNotMatch", 403,                                        \
       "The request signature we calculated does not match the signature you "         \
       "provided. Check your key and signing method.")                                 \
    X (SHA256_MISMATCH, "XAmzContentSHA256Mismatch", 400,                              \
       "The provided 'x-amz-content-sha256' header does not match what was computed.") \
    X (SKEWED, "RequestTimeTooSkewed", 403,                                            \
       "The difference between the request time and the server's time is too large.")  \
    X (SLOW_DOWN, "SlowDown", 503, "Please reduce your request rate.")                 \
    X (STORAGE_CLASS, "InvalidStorageClass", 400,                                      \
       "The storage class you specified is not valid")                                 \
    X (STORAGE_FULL, "InsufficientCapacity", 507, "The cluster is full.")              \
    X (TOKEN, "InvalidArgument", 400, "The continuation token provided is incorrect")  \
    X (TOKEN_EXPIRED, "ExpiredToken", 400, "The provided token has expired.")          \
    X (TOKEN_INVALID, "InvalidToken", 400,                                             \
       "The provided token is malformed or otherwise invalid.")                        \
    X (UNAVAILABLE, "ServiceUnavailable", 503,                                         \
       "The cluster, or a node that this request needs, is not responding. Please "    \
       "try again.")                                                                   \
    X (VAULT, "AccessDenied", 403,                                                     \
       "The directory is end-to-end encrypted, so a gateway cannot read or write its " \
       "content. Use dfs-client or a mount on a machine that has the key.")            \
    X (VERSION_BLOCKED, "InvalidRequest", 409,                                         \
       "The previous version cannot become current, because a symbolic link or "       \
       "special file occupies its path. Remove that file with dfs-client.")            \
    X (UNSURE, "ServiceUnavailable", 503,                                              \
       "The outcome of the request is unknown: it may or may not have taken effect. "  \
       "Please try again.")

typedef struct failure {
    const char *code;
    unsigned status;
    const char *text;
} failure_t;

#define S3_DECLARE(name, code, status, text) extern const failure_t FAILURE_##name;
S3_FAILURES (S3_DECLARE)
#undef S3_DECLARE

/* Replies with FAILURE as an XML error document. */
void failure_reply (request_t *request, const failure_t *failure);
/* Maps an error of libdfs to an S3 failure. Returns NOT_FOUND for a missing path. */
const failure_t *failure_from_error (const dfs_error_t *err,
                                     const failure_t *not_found);

#endif
