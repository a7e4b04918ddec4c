/* SPDX-License-Identifier: MPL-2.0 */
#ifndef WEB_DOOR_H
#define WEB_DOOR_H

#include "client/gateway/http/request.h"

/* Answers REQUEST for the web page, its API, /metrics and /health; ARG is a gateway_t.
 */
void web_serve (void *arg, request_t *request);
/* The `prefetch` of server_options_t. */
size_t web_prefetch (const head_t *head);

#endif
