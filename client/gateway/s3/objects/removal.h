/* SPDX-License-Identifier: MPL-2.0 */
/* Deletes keys and versions in the request's bucket, for DeleteObject and
 * DeleteObjects. The function runs on the request's thread. */
#ifndef CLIENT_GATEWAY_S3_OBJECTS_REMOVAL_H
#define CLIENT_GATEWAY_S3_OBJECTS_REMOVAL_H

#include "client/gateway/s3/storage/versions.h"

typedef struct removal {
    char *key;
    char *id; /* the version to delete permanently, or NULL */
    /* The conditions. */
    char *etag; /* NULL: any */
    bool has_size, has_time;
    uint64_t size, time_ns; /* the time is compared in whole seconds */
    /* The results. */
    const failure_t *failure;
    bool missing;               /* the key or the version did not exist */
    dfs_version_info_t version; /* the deleted version, or the new delete marker */
} removal_t;

/* Performs the N removals. Deleting something that does not exist succeeds. Returns a
 * failure if the bucket is missing. */
const failure_t *removal_run (s3_t *s3, removal_t *items, size_t n);

#endif
