/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the text form of version IDs. */
#include "msgs/version_id.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

char *version_id_format (const Dfs__ObjectVersion *version,
                         char out[VERSION_ID_MAX + 1])
{
    const ProtobufCBinaryData *alias = &version->alias;

    if (version_id_is_valid (alias->data, alias->len))
        *(char *)mempcpy (out, alias->data, alias->len) = 0;
    else
        snprintf (out, VERSION_ID_MAX + 1, "%016" PRIx64, version->number);
    return out;
}

bool version_id_parse (const void *id, size_t len, uint64_t *number)
{
    static const char digits[16] = {'0', '1', '2', '3', '4', '5', '6', '7',
                                    '8', '9', 'a', 'b', 'c', 'd', 'e', 'f'};
    const char *text = id;

    *number = 0;
    if (len != VERSION_DIGITS)
        return false;
    for (size_t i = 0; i < len; i++) {
        const char *digit = memchr (digits, text[i], sizeof digits);
        if (!digit)
            return false;
        *number = *number << 4 | (uint64_t)(digit - digits);
    }
    return true;
}

bool version_id_is_null (const void *id, size_t len)
{
    return len == strlen (VERSION_NULL) && memcmp (id, VERSION_NULL, len) == 0;
}

bool version_id_is_valid (const void *id, size_t len)
{
    const uint8_t *text = id;

    if (len == 0 || len > VERSION_ID_MAX)
        return false;
    for (size_t i = 0; i < len; i++)
        if (text[i] <= ' ' || text[i] > '~')
            return false;
    return true;
}
