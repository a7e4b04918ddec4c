/* SPDX-License-Identifier: MPL-2.0 */
/* What an object has besides its bytes, and what requests ask of it. */
#ifndef CLIENT_GATEWAY_S3_STORAGE_HEADERS_H
#define CLIENT_GATEWAY_S3_STORAGE_HEADERS_H

#include "client/gateway/cluster/backend.h"
#include "client/gateway/s3/storage/object.h"

/* Takes what HEAD says of the new object into OPTIONS. */
void headers_read_mtime (const head_t *head, backend_put_options_t *options);
/* The fields of a reply about the object PLACE, which was looked at. */
void headers_describe_object (s3_t *s3, const object_t *object);
/* Those about the bytes that come with it: of PART, or 0 and what a range says. */
void headers_describe_content (s3_t *s3, const object_t *object, unsigned part);

/* Whether LIST ("\"a\", \"b\"" or "*") names ETAG; quotes may be missing. */
bool headers_etag_matches (const char *list, const char *etag);
/* Whether the conditions of HEAD hold for the object PLACE, which was looked at (NULL:
 * there is none): NULL, or why not. PREFIX is "" or "x-amz-copy-source-". *UNCHANGED:
 * the client has it (304). */
const failure_t *headers_check_conditions (const head_t *head, const char *prefix,
                                           const object_t *object, bool *unchanged);
/* Whether a new object may come where PLACE is (NULL: there is none): NULL, and what
 * OPTIONS need so that it holds when the object comes; or why not. */
const failure_t *headers_check_write (const s3_t *s3, dfs_t *dfs, object_t *object,
                                      backend_put_options_t *options);
/* Looks up the request's object as PLACE, which need not exist, and calls
 * headers_check_write.
 */
const failure_t *headers_find_target (const s3_t *s3, dfs_t *dfs, object_t *object,
                                      backend_put_options_t *options);
/* As HTTP shows times. */
void headers_format_time (uint64_t ns, char out[40]);

#endif
