/* SPDX-License-Identifier: MPL-2.0 */
/* The table of S3 operations, which is constant. A route lists the query parameters and
 * headers that its operation understands. Any other is refused if it could select a
 * different operation, or ask for a protection. */
#ifndef CLIENT_GATEWAY_S3_ROUTES_H
#define CLIENT_GATEWAY_S3_ROUTES_H

#include "client/gateway/s3/request/context.h"

/* Sets s3->route. Returns NULL, or the refusal if no operation fits the request. */
const failure_t *route_find (s3_t *s3);
/* Returns NULL if the operation obeys or may ignore each parameter and header. */
const failure_t *route_check (s3_t *s3);
/* Refuses the header or query parameter NAME, and names the feature behind it. */
const failure_t *route_refuse (s3_t *s3, const char *name);

#endif
