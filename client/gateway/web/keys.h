/* SPDX-License-Identifier: MPL-2.0 */
/* The web API for access keys, which corresponds to `dfs-client key`. The handlers run
 * on the request's thread, with the permissions of the logged-in user. */
#ifndef CLIENT_GATEWAY_WEB_KEYS_H
#define CLIENT_GATEWAY_WEB_KEYS_H

#include "client/gateway/gateway.h"
#include "client/gateway/http/request.h"

/* Replies with the access keys and the port of the S3 API. */
void keys_list (const gateway_t *gateway, request_t *request);
/* Creates the key that the query describes. Only this reply contains its secret. */
void keys_add (const gateway_t *gateway, request_t *request);
void keys_remove (const gateway_t *gateway, request_t *request);

#endif
