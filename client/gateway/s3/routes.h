/* SPDX-License-Identifier: MPL-2.0 */
/* The table of S3 operations, which is constant. A route lists the query parameters and
 * headers that its operation understands, and a request with any other is refused: S3
 * selects many operations by one such word, so ignoring it would run a different
 * operation. */
#ifndef CLIENT_GATEWAY_S3_ROUTES_H
#define CLIENT_GATEWAY_S3_ROUTES_H

#include "client/gateway/s3/request/context.h"

/* Sets s3->route. Returns NULL, or the refusal if no operation fits the request. */
const failure_t *route_find (s3_t *s3);
/* Returns NULL if the operation will obey every parameter and header of the request. */
const failure_t *route_check (s3_t *s3);
/* Refuses the header or query parameter NAME, and names the feature behind it. */
const failure_t *route_refuse (s3_t *s3, const char *name);

#endif
