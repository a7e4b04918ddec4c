/* SPDX-License-Identifier: MPL-2.0 */
/* A text token is a message that users copy and paste. After its prefix, it has the
 * packed message and its CRC32C in unpadded, URL-safe base64. The functions keep no
 * state. */
#ifndef MSGS_AUTH_TEXT_TOKEN_H
#define MSGS_AUTH_TEXT_TOKEN_H

#include <protobuf-c/protobuf-c.h>

/* Returns an owned string. PREFIX consists of letters, digits and '_'. */
char *text_token_encode (const char *prefix, const ProtobufCMessage *message);
/* Returns an owned message of TYPE, or NULL if TEXT is not a complete token with
 * PREFIX. White space, quotes and a byte order mark are ignored. */
void *text_token_decode (const char *prefix, const ProtobufCMessageDescriptor *type,
                         const char *text);

#endif
