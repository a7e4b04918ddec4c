/* SPDX-License-Identifier: MPL-2.0 */
/* Names the IAM actions of a request, and lets the brokers decide them. A key without a
 * policy passes at no cost. The functions run on the request's thread. */
#ifndef CLIENT_GATEWAY_S3_REQUEST_PERMIT_H
#define CLIENT_GATEWAY_S3_REQUEST_PERMIT_H

#include "client/gateway/s3/request/context.h"

/* KEY is as in dfs_s3_may. */
const failure_t *permit_action (const s3_t *s3, const char *action, const char *bucket,
                                const char *key);
/* Checks the S3 OPERATION. KEY and the VERSION ID may be NULL. */
const failure_t *permit_operation (const s3_t *s3, const char *operation,
                                   const char *bucket, const char *key,
                                   const char *version);
/* Checks the route and the headers of a request for a bucket or an object. */
const failure_t *permit_request (const s3_t *s3);

#endif
