/* SPDX-License-Identifier: MPL-2.0 */
/* Keys of access on the page: what `dfs-client key` does. */
#ifndef CLIENT_GATEWAY_WEB_KEYS_H
#define CLIENT_GATEWAY_WEB_KEYS_H

#include "client/gateway/gateway.h"
#include "client/gateway/http/request.h"

/* All of them, and where the S3 door is. */
void keys_list (const gateway_t *gateway, request_t *request);
/* Makes the key that the query describes; the answer alone has its secret. */
void keys_add (const gateway_t *gateway, request_t *request);
void keys_remove (const gateway_t *gateway, request_t *request);

#endif
