/* SPDX-License-Identifier: MPL-2.0 */
/* Parses the tags of objects and buckets. An extended attribute stores them as a query
 * string that is sorted by key. All returned texts have that form, and the caller frees
 * them. The module has no state. */
#ifndef CLIENT_GATEWAY_S3_PROTOCOL_TAGS_H
#define CLIENT_GATEWAY_S3_PROTOCOL_TAGS_H

#include "client/gateway/s3/protocol/failure.h"
#include "msgs/path.h"

enum { TAGS_MAX_OBJECT = 10, TAGS_MAX_BUCKET = 50 }; /* the limits of S3 */

/* Reads the value of x-amz-tagging. Returns NULL with *FAILURE for invalid tags. */
char *tags_from_header (const char *value, const failure_t **failure);
/* Reads at most MAX elements with the path TAG, such as "Tagging/TagSet/Tag". */
char *tags_from_document (const char *text, size_t len, const char *tag, size_t max,
                          const failure_t **failure);
bool tags_is_valid (const char *key, const char *value);
size_t tags_count (const char *tags);

#endif
