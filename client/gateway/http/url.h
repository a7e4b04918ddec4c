/* SPDX-License-Identifier: MPL-2.0 */
/* Percent-encoding and queries, byte for byte as they were sent: '+' is a space only in
 * a query, "//", ".." and %2F stay what they are. Plain functions. */
#ifndef GATEWAY_URL_H
#define GATEWAY_URL_H

#include <stdbool.h>
#include <stddef.h>

/* A name and its value: of a header or a query. */
typedef struct field {
    char *name, *value;
} field_t;

/* Decodes LEN bytes of TEXT; returns owned, NULL when a %XX is none or is %00: a path
 * could not hold it. PLUS: '+' is a space. */
char *url_decode (const char *text, size_t len, bool plus);
/* All but letters, digits and "-_.~" as %XX; SLASH: '/' stays as well. Returns owned.
 */
char *url_encode (const char *text, bool slash);

/* The parts of QUERY ("a=1&b"), decoded, in order; a part without '=' has the value "".
 * At most MAX of them: more, or a bad %XX, is -1. Returns their number. *FIELDS is
 * owned (fields_free). */
int url_parse_query (const char *query, size_t max, bool plus, field_t **fields);
void fields_free (field_t *fields, size_t n);
/* Value of the first field called NAME, case counts; NULL when there is none. */
const char *field_find (const field_t *fields, size_t n, const char *name);

#endif
