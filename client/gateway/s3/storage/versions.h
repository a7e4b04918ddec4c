/* SPDX-License-Identifier: MPL-2.0 */
/* Translates between the headers and parameters of S3 and the version, lock and expiry
 * of an object. The functions run on the request's thread. */
#ifndef CLIENT_GATEWAY_S3_STORAGE_VERSIONS_H
#define CLIENT_GATEWAY_S3_STORAGE_VERSIONS_H

#include "client/gateway/s3/request/context.h"
#include "client/lib/dfs_bucket.h"

#define VERSION_NULL                                                                   \
    "null" /* the ID of an object that was stored without versioning                   \
            */
#define LOCK_HEADERS                                                                   \
    "x-amz-object-lock-mode x-amz-object-lock-retain-until-date "                      \
    "x-amz-object-lock-legal-hold "

/* Returns the query parameter versionId, or NULL if it is missing or empty. */
const char *versions_requested (const s3_t *s3);
/* Returns true if the request names VERSION, or names no version. */
bool versions_is_requested (const s3_t *s3, const dfs_version_info_t *version);
bool versions_is_null (const char *id);
/* Returns true if the request asks to bypass the governance retention of KEY, and its
 * policy allows that. */
bool versions_bypass (const s3_t *s3, const char *key);
/* Reads the lock of a new object from the request. */
const failure_t *versions_read_lock (s3_t *s3, dfs_object_lock_t *lock);
bool versions_is_locked (const dfs_object_lock_t *lock);
/* Works like failure_from_error for a request that sets LOCK, and explains why the
 * brokers have refused that lock. */
const failure_t *versions_lock_failure (s3_t *s3, const dfs_object_lock_t *lock,
                                        const dfs_error_t *err,
                                        const failure_t *not_found);

/* Adds the ID of VERSION to the reply, and whether it is a delete marker. */
void versions_add_id (const s3_t *s3, const dfs_version_info_t *version);
/* Adds the ID and the expiry of a version that the request has created. */
void versions_add_created (const s3_t *s3, const dfs_version_info_t *version);
/* Adds the ID, the expiry and the lock of a version that the request reads. */
void versions_describe (const s3_t *s3, const dfs_version_info_t *version);

#endif
