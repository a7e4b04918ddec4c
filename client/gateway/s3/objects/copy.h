/* SPDX-License-Identifier: MPL-2.0 */
#ifndef CLIENT_GATEWAY_S3_OBJECTS_COPY_H
#define CLIENT_GATEWAY_S3_OBJECTS_COPY_H

#include "client/gateway/s3/storage/object.h"

#define COPY_TRIES 5 /* for a source that is replaced again and again */

/* Finds the object that x-amz-copy-source names, if its conditions hold, and looks at
 * it. */
const failure_t *copy_find_source (s3_t *s3, dfs_t *dfs, object_t *from);
/* The version of FROM, when only that may be copied: the conditions of the request held
 * for it. 0: any. */
uint64_t copy_required_version (const s3_t *s3, const object_t *from);
/* Answers that PLACE, which was looked at, is the copy; ELEMENT is the name of the
 * answer. */
void copy_reply (s3_t *s3, const char *element, const object_t *object);

#endif
