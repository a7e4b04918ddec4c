/* SPDX-License-Identifier: MPL-2.0 */
/* Compiles a bucket policy into public grants. It accepts only the statements that the
 * brokers can enforce exactly. The module has no state. */
#ifndef CLIENT_GATEWAY_S3_PROTOCOL_BUCKET_POLICY_H
#define CLIENT_GATEWAY_S3_PROTOCOL_BUCKET_POLICY_H

#include "client/lib/dfs_people.h"

/* Compiles the LEN bytes of TEXT for BUCKET. The text of an error names the element.
 * The caller clears *OUT, also after an error. */
int bucket_policy_compile (const char *text, size_t len, const char *bucket,
                           dfs_public_t *out, dfs_error_t *err);

#endif
