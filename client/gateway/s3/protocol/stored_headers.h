/* SPDX-License-Identifier: MPL-2.0 */
/* The HTTP headers that are stored with an object: its content type, cache headers and
 * x-amz-meta-*. An extended attribute holds them as a query string. The module has no
 * state. */
#ifndef CLIENT_GATEWAY_S3_PROTOCOL_STORED_HEADERS_H
#define CLIENT_GATEWAY_S3_PROTOCOL_STORED_HEADERS_H

#include <stdint.h>

#include "client/gateway/http/url.h"
#include "msgs/path.h"

#define STORED_MTIME      "x-amz-meta-mtime" /* also stored as the file's mtime */
#define STORED_FIELDS_MAX 40
#define STORED_HEADERS    6

/* A storage class is only a label, because the policy decides the redundancy. */
#define CLASS_HEADER   "x-amz-storage-class"
#define CLASS_STANDARD "STANDARD"
#define CLASS_REDUCED  "REDUCED_REDUNDANCY"
#define CLASS_XATTR    "content.s3.class" /* listings return it with CONTENT_XATTR */

/* The standard headers that are stored. Each row has the name in a request, the name in
 * a reply, and the query parameter that overrides the stored value. */
extern const char *const stored_headers[STORED_HEADERS][3];

/* Returns the stored form of FIELDS, whose names are in lower case, for the object KEY.
 * The caller frees it. Returns NULL if the metadata is too large. With DECODE, the
 * encoded words of RFC 2047 are stored as text, so they can return in another form. */
char *stored_headers_encode (const field_t *fields, size_t n_fields, const char *key,
                             bool decode);
/* Returns the content type of the object KEY if it has no stored one. */
const char *stored_headers_type (const char *key);
/* Adds that type to the allocated stored form *TEXT, unless it has one or is full. The
 * object then keeps its type under another key. */
void stored_headers_add_type (char **text, const char *key);
/* Returns true if NAME is that of user metadata. */
bool stored_headers_is_user (const char *name);
/* Parses seconds since 1970 with an optional fraction, the form in which rclone and
 * s3fs store an mtime. Returns UINT64_MAX if TEXT is invalid. */
uint64_t stored_headers_mtime (const char *text);

#endif
