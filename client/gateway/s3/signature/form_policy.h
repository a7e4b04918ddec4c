/* SPDX-License-Identifier: MPL-2.0 */
/* Enforces the signed policy of a POST form, which limits the fields and the file size
 * of the upload. The module has no state, and does not check the signature itself. */
#ifndef CLIENT_GATEWAY_S3_SIGNATURE_FORM_POLICY_H
#define CLIENT_GATEWAY_S3_SIGNATURE_FORM_POLICY_H

#include "client/gateway/s3/protocol/form.h"

/* Checks the fields of FORM, which was sent to BUCKET, against POLICY (JSON in base64),
 * and sets its size limits. NOW is in seconds since 1970. */
const failure_t *form_policy_check (form_t *form, const char *policy,
                                    const char *bucket, uint64_t now);

#endif
