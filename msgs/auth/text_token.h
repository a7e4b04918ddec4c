/* SPDX-License-Identifier: MPL-2.0 */
/* A text token is a message that users copy and paste. After its prefix, it has the
 * packed message and its CRC32C in unpadded, URL-safe base64. The functions keep no
 * state. */
#ifndef MSGS_AUTH_TEXT_TOKEN_H
#define MSGS_AUTH_TEXT_TOKEN_H

#include <protobuf-c/protobuf-c.h>

/* Returns an owned string. PREFIX consists of letters, digits and '_'. */
char *text_token_encode (const char *prefix, const ProtobufCMessage *message);
/* Returns the start of the first token with PREFIX in TEXT, or NULL. */
const char *text_token_find (const char *prefix, const char *text);
/* Returns the first token with PREFIX in TEXT as an owned message of TYPE, or NULL if
 * it is missing or incomplete. Surrounding text, line breaks and quotes are ignored. */
void *text_token_decode (const char *prefix, const ProtobufCMessageDescriptor *type,
                         const char *text);

#endif
