/* SPDX-License-Identifier: MPL-2.0 */
/* Parses the CORS rules of a bucket. An extended attribute of the bucket stores them,
 * one query string on each line. The module has no state. */
#ifndef CLIENT_GATEWAY_S3_PROTOCOL_CORS_RULES_H
#define CLIENT_GATEWAY_S3_PROTOCOL_CORS_RULES_H

#include "client/gateway/s3/protocol/failure.h"

#define CORS_XATTR      "setting.s3.cors"
#define CORS_FIELDS_MAX 512 /* in one rule */

/* The elements of a rule. They are also the names of its stored fields. */
enum {
    CORS_ID,
    CORS_HEADER,
    CORS_METHOD,
    CORS_ORIGIN,
    CORS_EXPOSE,
    CORS_MAX_AGE,
    CORS_ELEMENTS
};
extern const char *const cors_elements[CORS_ELEMENTS];

/* Converts a CORSConfiguration to the stored form, which the caller frees. Returns NULL
 * with *FAILURE if the document is invalid. */
char *cors_from_document (const char *text, size_t len, const failure_t **failure);

#endif
