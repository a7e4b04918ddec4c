/* SPDX-License-Identifier: MPL-2.0 */
/* Streams a file of the cluster as an HTTP reply, with support for ranges. The
 * functions run on the request's thread. */
#ifndef CLIENT_GATEWAY_HTTP_SEND_H
#define CLIENT_GATEWAY_HTTP_SEND_H

#include "client/gateway/http/request.h"
#include "client/lib/dfs.h"

/* Returns the request's Range header. Returns NULL if there is none, or if If-Range
 * differs from the ETag or Last-Modified field that the reply already has. */
const char *send_range (const request_t *request);
/* Replies with FILE, which has SIZE bytes, or with the range that the request selects.
 * The caller has set the other reply fields. FILE may be NULL for a HEAD request.
 *
 * If the first read fails, the function returns the error without beginning the reply,
 * and the caller reports it. A later read error aborts the reply. */
int send_file (request_t *request, dfs_file_t *file, uint64_t size, dfs_error_t *err);
/* Like send_file, but sends LENGTH bytes at OFFSET and ignores the Range header. */
int send_part (request_t *request, dfs_file_t *file, uint64_t size, uint64_t offset,
               uint64_t length, dfs_error_t *err);

#endif
