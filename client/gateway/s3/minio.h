/* SPDX-License-Identifier: MPL-2.0 */
/* Serves the health probes that MinIO's clients and deployments use, and refuses its
 * other endpoints. A bucket may still be called "minio". The functions run on the
 * request's thread. */
#ifndef CLIENT_GATEWAY_S3_MINIO_H
#define CLIENT_GATEWAY_S3_MINIO_H

#include "client/gateway/s3/request/context.h"

/* Returns true for an unsigned request for a probe. */
bool minio_is_probe (const s3_t *s3);
/* Replies from the cached status, so a probe never waits for a broker. */
s3_operation_f minio_probe;
/* Returns FAILURE, or a clearer one if the request was for another MinIO endpoint. */
const failure_t *minio_explain (s3_t *s3, const failure_t *failure);

#endif
