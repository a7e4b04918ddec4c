/* SPDX-License-Identifier: MPL-2.0 */
/* The entry points of the web interface, which main.c passes to the HTTP server. */
#ifndef CLIENT_GATEWAY_WEB_ROUTER_H
#define CLIENT_GATEWAY_WEB_ROUTER_H

#include "client/gateway/http/request.h"

/* Serves the static files, the API, /metrics and /health on the request's thread. ARG
 * is a gateway_t. */
void web_serve (void *arg, request_t *request);
/* Implements the `prefetch` callback of server_options_t. */
size_t web_prefetch (const head_t *head);
/* Returns true if OPERATION, a label of the metrics, reads or changes one path. */
bool web_is_file_operation (const char *operation);

#endif
