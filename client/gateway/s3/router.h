/* SPDX-License-Identifier: MPL-2.0 */
/* The entry points of the S3 API, which main.c passes to the HTTP server. */
#ifndef CLIENT_GATEWAY_S3_ROUTER_H
#define CLIENT_GATEWAY_S3_ROUTER_H

#include "client/gateway/http/request.h"

/* Serves an S3 request on the request's thread. ARG is a gateway_t. */
void s3_serve (void *arg, request_t *request);
/* Implements the `prefetch` callback of server_options_t. */
size_t s3_prefetch (const head_t *head);

#endif
