/* SPDX-License-Identifier: MPL-2.0 */
#ifndef CLIENT_GATEWAY_WEB_ROUTER_H
#define CLIENT_GATEWAY_WEB_ROUTER_H

#include "client/gateway/http/request.h"

/* Answers REQUEST for the web page, its API, /metrics and /health; ARG is a gateway_t.
 */
void web_serve (void *arg, request_t *request);
/* The `prefetch` of server_options_t. */
size_t web_prefetch (const head_t *head);

#endif
