/* SPDX-License-Identifier: MPL-2.0 */
#ifndef GATEWAY_SEND_H
#define GATEWAY_SEND_H

#include "client/gateway/cluster/backend.h"
#include "client/gateway/http/request.h"

/* Returns the request's Range header. It is NULL if there is none, or if If-Range
 * differs from the ETag or Last-Modified that the reply has by now. */
const char *send_range (const request_t *request);
/* Replies with FILE, which has SIZE bytes, or with the part of it that the request's
 * Range header asks for. The other fields are set already. A file that cannot be read
 * to its end breaks the reply; when not even its first bytes can be had the reply is
 * not begun, and the caller says why. For HEAD, FILE may be NULL. */
int send_file (request_t *request, dfs_file_t *file, uint64_t size, dfs_error_t *err);
/* The same with LENGTH bytes at OFFSET, whatever the Range header says. */
int send_part (request_t *request, dfs_file_t *file, uint64_t size, uint64_t offset,
               uint64_t length, dfs_error_t *err);

#endif
