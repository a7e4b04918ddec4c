/* SPDX-License-Identifier: MPL-2.0 */
/* Query parsing and JSON replies for all handlers of the web API. The functions run on
 * the request's thread. */
#ifndef CLIENT_GATEWAY_WEB_API_H
#define CLIENT_GATEWAY_WEB_API_H

#include <jansson.h>

#include "client/gateway/gateway.h"
#include "client/gateway/http/request.h"
#include "client/lib/dfs.h"
#include "common/error.h"

/* Returns the query parameter NAME as a normalized path, which the caller frees. If the
 * path is missing or invalid, replies with an error and returns NULL. */
char *api_path (request_t *request, const char *name);
/* Returns the query parameter NAME, or "" if it is missing. The caller frees the
 * result. */
char *api_query (request_t *request, const char *name);
/* Parses TEXT, the value of the query parameter NAME, as a decimal number. */
int api_number (const char *text, const char *name, uint64_t *value, dfs_error_t *err);
/* Reads the query parameter "version", which limits a change to the item that the user
 * has seen. *VERSION is 0 without it. */
int api_version (request_t *request, uint64_t *version, dfs_error_t *err);
/* Reads the query parameter NAME, in milliseconds since 1970, as a time of
 * common/filetime.h. *NS is unchanged without the parameter. */
int api_time (request_t *request, const char *name, uint64_t *ns, dfs_error_t *err);
/* Returns PATH percent-encoded, because JSON cannot hold arbitrary bytes. */
json_t *api_ref (const char *path);
/* Replies with VALUE, and takes over the reference to it. */
void api_reply_json (request_t *request, unsigned status, json_t *value);
/* Replies with ERR as JSON. */
void api_reply_error (request_t *request, const dfs_error_t *err);
/* Replies with ERR if RC is negative, and with status 204 otherwise. */
void api_reply_result (request_t *request, int rc, const dfs_error_t *err);
/* Adds the warnings of this thread's libdfs calls to the reply. Pass NULL before the
 * calls, to drop those of earlier requests. */
void api_pass_warnings (request_t *request);

/* One call of an action. The action adds its results to the object REPLY, or fills ERR
 * and returns a negative code. */
typedef struct api_call {
    const gateway_t *gateway;
    request_t *request;
    dfs_t *dfs;
    field_t *query;
    size_t n_query;
    json_t *reply;
    dfs_error_t err;
} api_call_t;
typedef int (api_action_f) (api_call_t *call);

/* Runs ACTION with the backend of GATEWAY, and replies. */
void api_run (const gateway_t *gateway, request_t *request, api_action_f *action);
/* Returns the borrowed query parameter NAME, or "" if it is missing. */
const char *api_param (const api_call_t *call, const char *name);
/* Normalizes the query parameter NAME into PATH, which has PATH_MAX_LEN + 1 bytes. */
int api_param_path (api_call_t *call, const char *name, char *path);

#endif
