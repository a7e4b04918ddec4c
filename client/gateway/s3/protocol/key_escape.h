/* SPDX-License-Identifier: MPL-2.0 */
/* Escapes file names that are not valid in an S3 key. The module has no state.
 *
 * File names are bytes, but S3 clients need keys in UTF-8, and XML cannot hold most
 * control characters. In the text of a key, such a byte B appears as the private-use
 * character U+EF00 + B. A name that already looks like such a text is escaped the same
 * way, so each text stands for one name. All other names are their own text. */
#ifndef CLIENT_GATEWAY_S3_PROTOCOL_KEY_ESCAPE_H
#define CLIENT_GATEWAY_S3_PROTOCOL_KEY_ESCAPE_H

#include <stdbool.h>

/* Returns the text of KEY, which the caller frees, or NULL if KEY is printable ASCII.
 * FOR_XML is true if the text goes into XML without URL encoding. */
char *key_escape_encode (const char *key, bool for_xml);
/* Replaces TEXT, in place, by the key that it stands for. TEXT may be NULL. */
void key_escape_decode (char *text);

#endif
