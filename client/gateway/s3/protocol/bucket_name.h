/* SPDX-License-Identifier: MPL-2.0 */
/* The rule for the names of buckets. The module has no state. */
#ifndef CLIENT_GATEWAY_S3_PROTOCOL_BUCKET_NAME_H
#define CLIENT_GATEWAY_S3_PROTOCOL_BUCKET_NAME_H

#include <stdbool.h>

bool s3_is_bucket_name (const char *name);

#endif
