/* SPDX-License-Identifier: MPL-2.0 */
/* Serves AssumeRole of the STS API, which shares the S3 port. It runs on the request's
 * thread, and stores nothing. */
#ifndef CLIENT_GATEWAY_S3_STS_H
#define CLIENT_GATEWAY_S3_STS_H

#include "client/gateway/s3/request/context.h"

enum { STS_BODY_MAX = 32 * 1024 };

bool sts_is_request (const head_t *head);
/* Always replies and returns NULL, because STS has its own error document. */
const failure_t *sts_serve (s3_t *s3);

#endif
