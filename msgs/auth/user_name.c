/* SPDX-License-Identifier: MPL-2.0 */
/* Implements user_name.h with fixed tables of code points. */
#include "msgs/auth/user_name.h"

#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "msgs/auth/keys.h"
#include "msgs/config/cluster.h"
#include "msgs/reason.h"

#define COUNT(array) (sizeof (array) / sizeof *(array))

enum { FORMER_PREFIX_MAX = 52 };

/* Returns the code point at *TEXT and advances, or returns 0 for invalid UTF-8. */
static uint32_t next_character (const char **text)
{
    static const uint32_t least[] = {0, 0x80, 0x800, 0x10000};
    const uint8_t first = (uint8_t) * (*text)++;
    const unsigned more = (first >= 0xc0) + (first >= 0xe0) + (first >= 0xf0);
    uint32_t c = more ? first & (0x3fU >> more) : first;

    if (first >= 0xf8 || (!more && first >= 0x80))
        return 0;
    for (unsigned i = 0; i < more; i++, ++*text) {
        if ((**text & 0xc0) != 0x80)
            return 0;
        c = c << 6 | (**text & 0x3f);
    }
    return c < least[more] ? 0 : c;
}

/* The gaps are symbols, combining accents, and characters that are invisible or that
 * change the direction of text. */
static bool is_alphanumeric (uint32_t c)
{
    static const uint32_t ranges[][2] = {
        {'0', '9'},       {'A', 'Z'},        {'a', 'z'},       {0xc0, 0xd6},
        {0xd8, 0xf6},     {0xf8, 0x2af},     {0x386, 0x5f2},   {0x620, 0x115e},
        {0x1161, 0x167f}, {0x1780, 0x17b3},  {0x17b6, 0x17e9}, {0x1e00, 0x1ffc},
        {0x3005, 0x3007}, {0x3041, 0x3096},  {0x309d, 0x312f}, {0x3400, 0xd7a3},
        {0xf900, 0xfaff}, {0x20000, 0x323af}};

    for (size_t i = 0; i < COUNT (ranges); i++)
        if (c >= ranges[i][0] && c <= ranges[i][1])
            return true;
    return false;
}

static bool is_valid (const char *name, const char *punctuation)
{
    const size_t len = strlen (name), tail = strlen ("_secret");
    const char *at = strrchr (name, '@');

    /* A key file with this suffix would be taken for the secret key of another user. */
    if (len == 0 || len >= USER_NAME_SIZE || name[len - 1] == ' ' ||
        strstr (name, "  ") ||
        (len >= tail && strcmp (name + len - tail, "_secret") == 0) ||
        strcmp (name, KEYS_EVERYONE) == 0 || (at && !strchr (at, '.')))
        return false;
    for (const char *p = name; *p;) {
        const bool first = p == name;
        const uint32_t c = next_character (&p);

        if (!is_alphanumeric (c) &&
            (first || c == 0 || c >= 0x80 || !strchr (punctuation, (int)c)))
            return false;
    }
    return true;
}

int user_name_check (const char *name, enum user_name_kind kind, dfs_error_t *err)
{
    const char *punctuation = kind == USER_NAME_LOCAL ? " ._-@'&()+" : " ._-@'&()+~";
    const char *at = strrchr (name, '@');
    char user[USER_NAME_SIZE];

    if (kind != USER_NAME_REMOTE)
        return is_valid (name, punctuation)
                   ? 0
                   : fail_reason (err, DFS_EINVAL, REASON_NAME_RULES, name,
                                  USER_NAME_SIZE - 1);
    if (!at || strlen (name) >= USER_NAME_SIZE || cluster_check_name (at + 1, NULL) < 0)
        return fail_reason (err, DFS_EINVAL, REASON_REMOTE_NAME_INVALID, name,
                            USER_NAME_SIZE - 1);
    snprintf (user, sizeof user, "%.*s", (int)(at - name), name);
    return user_name_check (user, USER_NAME_EXTERNAL, err);
}

/* The result has as many bytes in UTF-8 as C. */
static uint32_t lower_case (uint32_t c)
{
    /* Every STEP-th code point from FIRST to LAST is a capital letter. */
    static const struct {
        uint16_t first, last, step;
        int16_t offset;
    } capitals[] = {
        {'A', 'Z', 1, 32},      {0xc0, 0xd6, 1, 32},     {0xd8, 0xde, 1, 32},
        {0x100, 0x12e, 2, 1},   {0x132, 0x136, 2, 1},    {0x139, 0x147, 2, 1},
        {0x14a, 0x176, 2, 1},   {0x178, 0x178, 1, -121}, {0x179, 0x17d, 2, 1},
        {0x1a0, 0x1a0, 1, 1},   {0x1af, 0x1af, 1, 1},    {0x218, 0x21a, 2, 1},
        {0x386, 0x386, 1, 38},  {0x388, 0x38a, 1, 37},   {0x38c, 0x38c, 1, 64},
        {0x38e, 0x38f, 1, 63},  {0x391, 0x3ab, 1, 32},   {0x3c2, 0x3c2, 1, 1},
        {0x400, 0x40f, 1, 80},  {0x410, 0x42f, 1, 32},   {0x48a, 0x4be, 2, 1},
        {0x1e00, 0x1e94, 2, 1}, {0x1ea0, 0x1efe, 2, 1}};

    for (size_t i = 0; i < COUNT (capitals) && c >= capitals[i].first; i++)
        if (c <= capitals[i].last && (c - capitals[i].first) % capitals[i].step == 0)
            return (uint32_t)((int)c + capitals[i].offset);
    return c;
}

void user_name_fold (const char *name, char out[USER_NAME_SIZE])
{
    snprintf (out, USER_NAME_SIZE, "%s", name);
    for (const char *p = out; *p;) {
        char *first = out + (p - out);
        const uint32_t c = next_character (&p);
        uint32_t lower = lower_case (c);

        if (lower == c)
            continue;
        for (char *last = out + (p - out) - 1; last > first; last--, lower >>= 6)
            *last = (char)(0x80 | (lower & 0x3f));
        *first = (char)(lower | (c < 0x80 ? 0 : c < 0x800 ? 0xc0 : 0xe0));
    }
}

bool user_name_equal (const char *a, const char *b)
{
    while (*a && *b) {
        const uint32_t c = next_character (&a);

        if (!c || lower_case (c) != lower_case (next_character (&b)))
            return false;
    }
    return !*a && !*b;
}

void user_name_former (const char *name, unsigned id, char out[USER_NAME_SIZE])
{
    size_t len = strnlen (name, FORMER_PREFIX_MAX);

    while (len > 0 && (name[len] & 0xc0) == 0x80)
        len--;
    /* A name in which no dot follows the last '@' is invalid. */
    for (size_t i = len; name[len] && i > 0 && name[i - 1] != '.'; i--)
        if (name[i - 1] == '@')
            len = i - 1;
    snprintf (out, USER_NAME_SIZE, "%.*s~%u", (int)len, name, id);
}
