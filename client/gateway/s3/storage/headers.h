/* SPDX-License-Identifier: MPL-2.0 */
/* Handles the HTTP headers that describe an object or put conditions on it. The
 * functions run on the request's thread. An OBJECT argument must have been loaded with
 * object_load, unless a function says otherwise. */
#ifndef CLIENT_GATEWAY_S3_STORAGE_HEADERS_H
#define CLIENT_GATEWAY_S3_STORAGE_HEADERS_H

#include "client/gateway/cluster/backend.h"
#include "client/gateway/s3/storage/object.h"

/* Sets options->mtime_ns from x-amz-meta-mtime, or to UINT64_MAX without a valid
 * header. */
void headers_read_mtime (const head_t *head, backend_put_options_t *options);
/* Adds the ETag, the times and the metadata of OBJECT to the reply. */
void headers_describe_object (s3_t *s3, const object_t *object);
/* Describes the delete marker that has caused FAILURE, or says that there is none.
 * OBJECT is that of a failed object_read. */
void headers_describe_missing (s3_t *s3, const object_t *object,
                               const failure_t *failure);
/* Adds the part count and the checksum to the reply, if the request asks for them. PART
 * is the requested part number, or 0. */
void headers_describe_content (s3_t *s3, const object_t *object, unsigned part);

/* Returns true if LIST is "*" or contains ETAG. The entries of LIST may lack quotes. */
bool headers_etag_matches (const char *list, const char *etag);
/* Evaluates the conditional headers in HEAD for OBJECT, which is NULL if it does not
 * exist. PREFIX is "" or "x-amz-copy-source-". Returns the failure if a precondition
 * fails. Sets *UNCHANGED if a read should get status 304. */
const failure_t *headers_check_conditions (const head_t *head, const char *prefix,
                                           const object_t *object, bool *unchanged);
/* Evaluates the conditions of a write that replaces OBJECT, which is NULL if it does
 * not exist, and is loaded here if necessary. On success, sets OPTIONS so that the
 * commit fails if the conditions no longer hold. */
const failure_t *headers_check_write (const s3_t *s3, dfs_t *dfs, object_t *object,
                                      backend_put_options_t *options);
/* Looks up the request's object, which need not exist, and calls
 * headers_check_write. */
const failure_t *headers_find_target (const s3_t *s3, dfs_t *dfs, object_t *object,
                                      backend_put_options_t *options);
/* Parses an HTTP date. Returns false if TEXT is invalid. */
bool headers_parse_time (const char *text, uint64_t *ns);
/* Formats NS as an HTTP date. */
void headers_format_time (uint64_t ns, char out[40]);

#endif
