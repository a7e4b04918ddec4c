/* SPDX-License-Identifier: MPL-2.0 */
/* Percent-encoding and query strings. The functions do not normalize paths, so "//" and
 * ".." are preserved, and '+' means a space only if the caller asks for that. The
 * module has no state. */
#ifndef CLIENT_GATEWAY_HTTP_URL_H
#define CLIENT_GATEWAY_HTTP_URL_H

#include <stdbool.h>
#include <stddef.h>

/* A header field or a query parameter. */
typedef struct field {
    char *name, *value;
} field_t;

/* Decodes LEN bytes of TEXT. If PLUS is true, '+' becomes a space. The caller frees the
 * result. Returns NULL for a malformed escape, and for %00, which a path cannot
 * contain. */
char *url_decode (const char *text, size_t len, bool plus);
/* Percent-encodes all bytes except letters, digits, "-_.~" and, if SLASH is true, '/'.
 * The caller frees the result. */
char *url_encode (const char *text, bool slash);

/* Decodes the parameters of QUERY ("a=1&b") in order. A parameter without '=' has the
 * value "". Returns their number, or -1 for a malformed escape or more than MAX
 * parameters. The caller frees *FIELDS with fields_free. */
int url_parse_query (const char *query, size_t max, bool plus, field_t **fields);
void fields_free (field_t *fields, size_t n);
/* Returns the value of the first field called NAME (case-sensitive), or NULL. */
const char *field_find (const field_t *fields, size_t n, const char *name);

#endif
