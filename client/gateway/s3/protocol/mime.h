/* SPDX-License-Identifier: MPL-2.0 */
/* Converts non-ASCII header values to and from the encoded words of RFC 2047, such as
 * "=?UTF-8?B?w7w=?=". The module has no state. */
#ifndef CLIENT_GATEWAY_S3_PROTOCOL_MIME_H
#define CLIENT_GATEWAY_S3_PROTOCOL_MIME_H

/* Returns TEXT with its encoded words decoded. The caller frees the result. */
char *mime_decode (const char *text);
/* Returns a copy of TEXT if it is printable ASCII, and an encoded word otherwise. The
 * caller frees the result. */
char *mime_encode (const char *text);

#endif
