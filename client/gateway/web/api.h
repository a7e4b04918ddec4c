/* SPDX-License-Identifier: MPL-2.0 */
/* Query parsing and JSON replies for all handlers of the web API. The functions run on
 * the request's thread. */
#ifndef CLIENT_GATEWAY_WEB_API_H
#define CLIENT_GATEWAY_WEB_API_H

#include <jansson.h>

#include "client/gateway/http/request.h"
#include "common/error.h"

/* Returns the query parameter NAME as a normalized path, which the caller frees. If the
 * path is missing or invalid, replies with an error and returns NULL. */
char *api_path (request_t *request, const char *name);
/* Returns the query parameter NAME, or "" if it is missing. The caller frees the
 * result. */
char *api_query (request_t *request, const char *name);
/* Replies with VALUE, and takes over the reference to it. */
void api_reply_json (request_t *request, unsigned status, json_t *value);
/* Replies with ERR as JSON. */
void api_reply_error (request_t *request, const dfs_error_t *err);
/* Replies with ERR if RC is negative, and with status 204 otherwise. */
void api_reply_result (request_t *request, int rc, const dfs_error_t *err);

#endif
