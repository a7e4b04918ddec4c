/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the percent-encoding of RFC 3986. */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/http/url.h"
#include "common/memory.h"

static int digit (char c)
{
    if (c >= '0' && c <= '9')
        return c - '0';
    c = (char)(c | 0x20);
    return c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

char *url_decode (const char *text, size_t len, bool plus)
{
    char *out = memory_alloc (len + 1), *to = out;
    for (size_t i = 0; i < len; i++) {
        char c = text[i];
        if (c == '%') {
            int high = i + 2 < len ? digit (text[i + 1]) : -1;
            int low = i + 2 < len ? digit (text[i + 2]) : -1;
            if (high < 0 || low < 0 || (high == 0 && low == 0)) {
                free (out);
                return NULL;
            }
            c = (char)(high << 4 | low);
            i += 2;
        } else if (c == '+' && plus)
            c = ' ';
        *to++ = c;
    }
    *to = 0;
    return out;
}

char *url_encode (const char *text, bool slash)
{
    static const char hex[] = "0123456789ABCDEF";
    char *out = memory_alloc (3 * strlen (text) + 1), *to = out;
    for (const char *p = text; *p; p++) {
        unsigned char c = (unsigned char)*p;
        if ((c < 128 && isalnum (c)) || strchr ("-_.~", c) || (slash && c == '/')) {
            *to++ = (char)c;
            continue;
        }
        *to++ = '%';
        *to++ = hex[c >> 4];
        *to++ = hex[c & 15];
    }
    *to = 0;
    return out;
}

int url_parse_query (const char *query, size_t max, bool plus, field_t **fields)
{
    size_t n = 0;
    *fields = memory_calloc (max ? max : 1, sizeof **fields);
    for (const char *p = query; *p;) {
        size_t len = strcspn (p, "&");
        const char *equals = memchr (p, '=', len);
        size_t name = equals ? (size_t)(equals - p) : len;
        if (len > 0) {
            if (n == max)
                goto bad;
            field_t *field = &(*fields)[n++];
            field->name = url_decode (p, name, plus);
            field->value =
                equals ? url_decode (equals + 1, len - name - 1, plus) : strdup ("");
            if (!field->name || !field->value)
                goto bad;
        }
        p += len + (p[len] == '&');
    }
    return (int)n;
bad:
    fields_free (*fields, n);
    *fields = NULL;
    return -1;
}

void fields_free (field_t *fields, size_t n)
{
    for (size_t i = 0; fields && i < n; i++) {
        free (fields[i].name);
        free (fields[i].value);
    }
    free (fields);
}

const char *field_find (const field_t *fields, size_t n, const char *name)
{
    for (size_t i = 0; i < n; i++)
        if (strcmp (fields[i].name, name) == 0)
            return fields[i].value;
    return NULL;
}
