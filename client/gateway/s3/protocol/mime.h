/* SPDX-License-Identifier: MPL-2.0 */
/* Header fields with other characters than those of ASCII, as RFC 2047 writes them:
 * "=?UTF-8?B?w7w=?=". Plain functions. */
#ifndef CLIENT_GATEWAY_S3_PROTOCOL_MIME_H
#define CLIENT_GATEWAY_S3_PROTOCOL_MIME_H

/* TEXT with what it has of encoded words as bytes. Returns owned. */
char *mime_decode (const char *text);
/* TEXT as it is when all of it can be in a header, else as an encoded word. Returns
 * owned. */
char *mime_encode (const char *text);

#endif
