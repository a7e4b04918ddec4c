/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the access key of an S3 request, and switches the request to that key's store.
 */
#ifndef S3_AUTH_H
#define S3_AUTH_H

#include "client/gateway/s3/request/context.h"

/* Checks the signature in the headers or in the query. A request without one is marked
 * as anonymous. BY_HOST: the host names the bucket. */
const failure_t *auth_request (s3_t *s3, bool by_host);
/* The same for the signature over the policy of a form. */
const failure_t *auth_form (s3_t *s3);
/* Admits an anonymous request if a public grant covers its route. */
const failure_t *auth_anonymous (s3_t *s3);

#endif
