/* SPDX-License-Identifier: MPL-2.0 */
/* Cross-origin resource sharing (CORS). An extended attribute of the bucket stores its
 * rules, one query string on each line. The gateway reads them under its own identity,
 * because a preflight request has no signature. The functions run on the request's
 * thread. */
#ifndef CLIENT_GATEWAY_S3_SUBRESOURCES_CORS_H
#define CLIENT_GATEWAY_S3_SUBRESOURCES_CORS_H

#include "client/gateway/s3/request/context.h"

#define CORS_XATTR "setting.s3.cors"

/* Replies to an OPTIONS request, or returns its refusal. */
const failure_t *cors_preflight (s3_t *s3);
/* Adds the CORS headers to the reply, if a rule allows the request's origin. */
void cors_allow (s3_t *s3);
/* Converts a CORSConfiguration to the stored form, which the caller frees. Returns NULL
 * with *FAILURE if the document is invalid. */
char *cors_from_document (const char *text, size_t len, const failure_t **failure);

#endif
