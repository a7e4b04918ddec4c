/* SPDX-License-Identifier: MPL-2.0 */
/* As in GNU chmod, a directory keeps its set-user-ID and set-group-ID bits unless the
 * mode names them, or is a number of at least five digits. */
#include "client/cli/owners/mode.h"

#include <stdlib.h>
#include <string.h>

enum { SET_ID = 06000, ALL_BITS = 07777 };

/* Reads the LETTERS at *TEXT, and returns the union of their BITS. */
static uint32_t scan_bits (const char **text, const char *letters, const uint32_t *bits)
{
    uint32_t sum = 0;

    for (const char *found; **text && (found = strchr (letters, **text)); ++*text)
        sum |= bits[found - letters];
    return sum;
}

static uint32_t scan_permissions (const char **text, bool is_directory, uint32_t mode)
{
    const uint32_t bits[] = {0444,
                             0222,
                             0111,
                             is_directory || mode & 0111 ? 0111 : 0,
                             SET_ID,
                             01000,
                             (mode >> 6 & 7) * 0111,
                             (mode >> 3 & 7) * 0111,
                             (mode & 7) * 0111};

    return scan_bits (text, "rwxXstugo", bits);
}

static bool apply_clause (const char **text, bool is_directory, uint32_t mask,
                          uint32_t *mode)
{
    uint32_t classes =
        scan_bits (text, "ugoa", (const uint32_t[]){04700, 02070, 01007, ALL_BITS});
    const char *start = *text;

    while (**text && strchr ("+-=", **text)) {
        char sign = *(*text)++;
        uint32_t bits =
            scan_permissions (text, is_directory, *mode) & (classes ? classes : ~mask);
        if (sign == '=')
            *mode &= (classes ? ~classes : 0) | (is_directory ? SET_ID : 0);
        *mode = sign == '-' ? *mode & ~bits : *mode | bits;
    }
    return *text > start;
}

bool mode_apply (const char *text, bool is_directory, uint32_t mask, uint32_t *mode)
{
    size_t digits = strspn (text, "01234567");

    if (digits > 0) {
        unsigned long number = strtoul (text, NULL, 8);
        *mode = (uint32_t)number | (is_directory && digits < 5 ? *mode & SET_ID : 0);
        return !text[digits] && number <= ALL_BITS;
    }
    for (; apply_clause (&text, is_directory, mask, mode); text++)
        if (*text != ',')
            return !*text;
    return false;
}
