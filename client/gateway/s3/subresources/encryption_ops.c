/* SPDX-License-Identifier: MPL-2.0 */
/* Implements GetBucketEncryption and PutBucketEncryption, on the request's thread. A
 * bucket is encrypted if its directory has a managed key. */
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/protocol/xml.h"
#include "client/gateway/s3/request/body.h"
#include "client/gateway/s3/request/path.h"
#include "client/gateway/s3/storage/encryption.h"
#include "client/gateway/s3/storage/object.h"
#include "client/gateway/s3/subresources/operations.h"
#include "client/lib/dfs_encryption.h"

#define BODY_MAX (16 * 1024)
#define ROOT     "ServerSideEncryptionConfiguration"
#define DEFAULT  "ApplyServerSideEncryptionByDefault"

/* Returns NULL if the bucket has a managed key. */
static const failure_t *check_encrypted (const s3_t *s3)
{
    const failure_t *failure = object_check_exists (s3);
    dfs_error_t err = {0};
    dfs_key_info_t key;

    if (failure)
        return failure;
    char *path = s3_path_join (s3, s3->bucket, NULL);
    const int rc = dfs_key_info (s3->dfs, (dfs_at_t){0, path}, &key, &err);
    free (path);
    if (rc < 0)
        return failure_from_error (&err, &FAILURE_NO_BUCKET);
    return key.kind == DFS_KEY_MANAGED ? NULL : &FAILURE_NO_ENCRYPTION;
}

const failure_t *s3_get_encryption (s3_t *s3)
{
    const failure_t *failure = check_encrypted (s3);

    if (failure)
        return failure;
    xml_t *xml = xml_new ();
    xml_open (xml, ROOT, XML_S3_NAMESPACE);
    XML_PUT (xml, "<Rule><" DEFAULT "><SSEAlgorithm>" ENCRYPTION_ALGORITHM
                  "</SSEAlgorithm></" DEFAULT "></Rule>");
    xml_reply (s3->request, 200, &xml);
    return NULL;
}

typedef struct reader {
    s3_t *s3;
    unsigned algorithms;
    const failure_t *failure;
} reader_t;

/* BucketKeyEnabled concerns only the cost of SSE-KMS. */
static int read_element (const char *path, const char *text, void *arg)
{
    reader_t *self = arg;

    if (!text || !*text || strcmp (path, ROOT "/Rule/BucketKeyEnabled") == 0)
        return 0;
    if (strcmp (path, ROOT "/Rule/" DEFAULT "/SSEAlgorithm") == 0 &&
        strcmp (text, ENCRYPTION_ALGORITHM) == 0)
        self->algorithms++;
    else
        self->failure = s3_refuse (
            self->s3, &FAILURE_NOT_IMPLEMENTED,
            "dfs implements only the SSEAlgorithm AES256, and not '%.64s' in %.200s.",
            text, path);
    return self->failure != NULL;
}

static const failure_t *encrypt_bucket (s3_t *s3)
{
    const dfs_encrypt_options_t options = {.kind = DFS_KEY_MANAGED, .mode = 0755};
    char *path = s3_path_join (s3, s3->bucket, NULL);
    dfs_error_t err = {0};
    const int rc = dfs_mkdir_encrypted (s3->dfs, path, &options, NULL, &err);

    free (path);
    if (rc == DFS_ENOTEMPTY)
        return s3_refuse (s3, &FAILURE_BUCKET_NOT_EMPTY,
                          "Only an empty bucket can be encrypted. Encrypt a new "
                          "bucket, and copy the objects into it.");
    if (rc == DFS_ENOKEY)
        return s3_refuse (s3, &FAILURE_INVALID_REQUEST,
                          "Encryption needs the cluster's master key. An administrator "
                          "can create one with 'dfs-client admin encryption init'.");
    return rc < 0 ? failure_from_error (&err, &FAILURE_NO_BUCKET)
                  : object_set_xattr (s3, ENCRYPTION_XATTR, ENCRYPTION_ALGORITHM, 200);
}

const failure_t *s3_put_encryption (s3_t *s3)
{
    reader_t reader = {.s3 = s3};
    const failure_t *failure;
    size_t len;
    char *text = body_read_all (s3, BODY_MAX, &len, &failure);

    if (!text)
        return failure;
    const int rc = xml_read (text, len, read_element, &reader);
    free (text);
    if (rc < 0 || reader.algorithms != 1)
        return reader.failure ? reader.failure : &FAILURE_MALFORMED_XML;
    if (!(failure = check_encrypted (s3)))
        reply_send (s3->request, 200, NULL, "", 0);
    return failure == &FAILURE_NO_ENCRYPTION ? encrypt_bucket (s3) : failure;
}
