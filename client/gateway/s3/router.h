/* SPDX-License-Identifier: MPL-2.0 */
#ifndef CLIENT_GATEWAY_S3_ROUTER_H
#define CLIENT_GATEWAY_S3_ROUTER_H

#include "client/gateway/http/request.h"

/* Answers REQUEST as Amazon S3 does; ARG is a gateway_t. */
void s3_serve (void *arg, request_t *request);
/* The `prefetch` of server_options_t. */
size_t s3_prefetch (const head_t *head);

#endif
