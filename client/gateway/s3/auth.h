/* SPDX-License-Identifier: MPL-2.0 */
/* Authenticates an S3 request, and switches the request to the backend of its access
 * key. The functions run on the request's thread, and return NULL on success. */
#ifndef CLIENT_GATEWAY_S3_AUTH_H
#define CLIENT_GATEWAY_S3_AUTH_H

#include "client/gateway/s3/request/context.h"

/* Checks the signature in the headers or in the query. A request without a signature is
 * marked as anonymous. BY_HOST is true if the host name contains the bucket. */
const failure_t *auth_request (s3_t *s3, bool by_host);
/* Like auth_request, but checks the signature over the policy of a POST form. */
const failure_t *auth_form (s3_t *s3);
/* Checks the signature of an STS request with BODY, but keeps the current backend. */
const failure_t *auth_sts (s3_t *s3, const char *body);
/* Returns true if the request's access key still exists with the same secret. A request
 * without an end must repeat this check. It also notes a policy that the key has
 * gained. */
bool auth_is_current (s3_t *s3);
/* Returns the number of the request's access key, or 0 if the brokers state none. */
uint32_t auth_key_number (const s3_t *s3);
/* Admits the request if a bucket policy or a public ACL covers it. A signed request
 * gives up its access key for that. */
const failure_t *auth_anonymous (s3_t *s3);
/* Asks the brokers whether a policy or an ACL allows the request's action on KEY, or
 * on any key if KEY is NULL. */
const failure_t *auth_by_policy (s3_t *s3, const char *key);

#endif
