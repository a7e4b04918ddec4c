/* SPDX-License-Identifier: MPL-2.0 */
/* Cross-origin resource sharing (CORS). The gateway reads the rules of a bucket under
 * its own identity, because a preflight request has no signature. The functions run on
 * the request's thread. */
#ifndef CLIENT_GATEWAY_S3_SUBRESOURCES_CORS_H
#define CLIENT_GATEWAY_S3_SUBRESOURCES_CORS_H

#include "client/gateway/s3/protocol/cors_rules.h"
#include "client/gateway/s3/request/context.h"

/* Replies to an OPTIONS request, or returns its refusal. */
const failure_t *cors_preflight (s3_t *s3);
/* Adds the CORS headers to the reply, if a rule allows the request's origin. */
void cors_allow (s3_t *s3);

#endif
