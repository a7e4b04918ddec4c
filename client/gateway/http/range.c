/* SPDX-License-Identifier: MPL-2.0 */
/* The parser accepts the forms "bytes=FIRST-LAST", "bytes=FIRST-" and
 * "bytes=-SUFFIX". */
#include "client/gateway/http/range.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

/* Parses the decimal number at *TEXT and advances past it. Returns false if there are
 * no digits or the number overflows. */
static bool parse_number (const char **text, uint64_t *number)
{
    char *end;
    if (**text < '0' || **text > '9')
        return false;
    errno = 0;
    *number = strtoull (*text, &end, 10);
    *text = end;
    return errno == 0;
}

enum range range_parse (const char *text, uint64_t size, uint64_t *offset,
                        uint64_t *length)
{
    uint64_t first, last = UINT64_MAX;
    *offset = 0;
    *length = size;
    if (!text || strncmp (text, "bytes=", 6) != 0)
        return RANGE_ALL;
    text += 6;
    if (*text == '-') {
        text++;
        if (!parse_number (&text, &last) || *text)
            return RANGE_ALL;
        if (last == 0 || size == 0)
            return RANGE_UNSATISFIABLE;
        *length = last < size ? last : size;
        *offset = size - *length;
        return RANGE_PART;
    }
    if (!parse_number (&text, &first) || *text++ != '-')
        return RANGE_ALL;
    if (*text && (!parse_number (&text, &last) || *text || last < first))
        return RANGE_ALL;
    if (first >= size)
        return RANGE_UNSATISFIABLE;
    *offset = first;
    *length = (last < size ? last + 1 : size) - first;
    return RANGE_PART;
}
