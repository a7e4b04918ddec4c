/* SPDX-License-Identifier: MPL-2.0 */
/* Recognizes the characters that are safe to print. Any thread may call it. */
#ifndef COMMON_UTF8_H
#define COMMON_UTF8_H

#include <stddef.h>

/* Returns the length of the character at P, which has LEFT bytes. Returns 0 for a
 * control character and for invalid UTF-8. */
static inline size_t utf8_printable (const unsigned char *p, size_t left)
{
    if (p[0] < 0x80)
        return p[0] >= ' ' && p[0] != 0x7f ? 1 : 0;
    size_t n = p[0] >= 0xf5   ? 0
               : p[0] >= 0xf0 ? 4
               : p[0] >= 0xe0 ? 3
               : p[0] >= 0xc2 ? 2
                              : 0;
    if (n == 0 || n > left)
        return 0;
    for (size_t i = 1; i < n; i++)
        if ((p[i] & 0xc0) != 0x80)
            return 0;
    if ((p[0] == 0xe0 && p[1] < 0xa0) || (p[0] == 0xf0 && p[1] < 0x90) ||
        (p[0] == 0xed && p[1] > 0x9f) || (p[0] == 0xf4 && p[1] > 0x8f))
        return 0; /* overlong, surrogate, past U+10FFFF */
    if (p[0] == 0xc2 && p[1] < 0xa0)
        return 0; /* C1 controls move terminals too */
    return n;
}

#endif
