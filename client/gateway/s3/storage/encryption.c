/* SPDX-License-Identifier: MPL-2.0 */
/* Looks up the key of a request's object, and handles the encryption header. */
#include "client/gateway/s3/storage/encryption.h"

#include <string.h>

#include "client/gateway/s3/storage/object.h"
#include "client/lib/dfs_encryption.h"

void encryption_add_header (const s3_t *s3, bool encrypted)
{
    /* A slow operation has already sent its headers. */
    if (encrypted && !reply_status (s3->request))
        reply_field (s3->request, ENCRYPTION_HEADER, ENCRYPTION_ALGORITHM);
}

const failure_t *encryption_of_target (const s3_t *s3, bool *encrypted)
{
    dfs_key_info_t key;
    dfs_error_t err = {0};
    object_t object;

    object_init (s3, s3->bucket, s3->key, &object);
    const int rc = dfs_object_key_info (s3->dfs, object.data_path, &key, &err);
    object_clear (&object);
    *encrypted = key.kind == DFS_KEY_MANAGED;
    return rc < 0 ? failure_from_error (&err, &FAILURE_NO_BUCKET)
           : key.kind == DFS_KEY_END_TO_END ? &FAILURE_VAULT
           : *encrypted && !key.available   ? &FAILURE_KEY_UNAVAILABLE
                                            : NULL;
}

const failure_t *encryption_require (const s3_t *s3)
{
    bool encrypted;
    const failure_t *failure = encryption_of_target (s3, &encrypted);

    return failure || encrypted ? failure : &FAILURE_NOT_ENCRYPTED;
}

const failure_t *encryption_check_request (const s3_t *s3)
{
    const char *algorithm = head_field (s3->head, ENCRYPTION_HEADER);

    if (!algorithm)
        return NULL;
    return s3->key && strcmp (algorithm, ENCRYPTION_ALGORITHM) == 0
               ? encryption_require (s3)
               : &FAILURE_NOT_ENCRYPTED;
}
