/* SPDX-License-Identifier: MPL-2.0 */
/* Parses the ISO 8601 times of S3 documents and headers. The module has no state. */
#ifndef CLIENT_GATEWAY_S3_PROTOCOL_ISO_TIME_H
#define CLIENT_GATEWAY_S3_PROTOCOL_ISO_TIME_H

#include <stdbool.h>
#include <stdint.h>

#define ISO_TIME_FORM "a time between 1970 and 2262, such as 2030-01-31T00:00:00Z"

/* Parses a time such as 2030-01-31T12:00:00.5Z or 2030-01-31T13:00:00+01:00 into
 * nanoseconds since 1970. Returns false unless the result is a positive int64_t. */
bool iso_time_parse (const char *text, uint64_t *ns);

#endif
