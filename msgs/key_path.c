/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the escape prefixes that key_path.h describes. */
#include "msgs/key_path.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"

#define NAME_MAX_LEN 255
#define LONG_PART    (NAME_MAX_LEN - 2)

bool key_path_is_special (const char *part, size_t len)
{
    return len == 0 || (len == 1 && *part == '.') ||
           (len == 2 && !memcmp (part, "..", 2)) ||
           (len >= 2 && *part == '%' && strchr ("~+=", part[1]));
}

char *key_path_encode (const char *key, bool *directory)
{
    size_t len = strlen (key);
    /* A part grows by at most two bytes, plus a prefix and a slash for each 253 bytes
     * of a long part. */
    char *path = memory_alloc (3 * len + 8), *to = path;
    *to = 0;
    *directory = len > 0 && key[len - 1] == '/';
    if (len == 0)
        return path;
    if (*directory)
        len--;
    for (const char *p = key, *end = key + len; p <= end;) {
        const char *slash = memchr (p, '/', (size_t)(end - p));
        size_t n = (size_t)((slash ? slash : end) - p);
        bool special = key_path_is_special (p, n);
        while (n + (special ? 2 : 0) > NAME_MAX_LEN) {
            to = stpcpy (to, "%+");
            to = mempcpy (to, p, LONG_PART);
            *to++ = '/';
            p += LONG_PART;
            n -= LONG_PART;
            special = key_path_is_special (p, n);
        }
        if (special)
            to = stpcpy (to, "%~");
        to = mempcpy (to, p, n);
        p += n + 1;
        if (slash)
            *to++ = '/';
    }
    *to = 0;
    return path;
}

const char *key_path_decode_name (const char *name, bool *continues)
{
    size_t len = strlen (name);
    *continues = false;
    if (strncmp (name, "%+", 2) == 0) {
        *continues = true;
        return len == NAME_MAX_LEN ? name + 2 : NULL;
    }
    if (strncmp (name, "%=", 2) == 0)
        return NULL;
    if (strncmp (name, "%~", 2) == 0)
        return key_path_is_special (name + 2, len - 2) ? name + 2 : NULL;
    return name;
}

/* Returns true if the first LEN bytes of PATH are exactly what KEY maps to. */
static bool is_canonical (const char *path, size_t len, const char *key)
{
    bool folder;
    char *encoded = key_path_encode (key, &folder);
    char *file = key_path_concat (encoded, folder ? "/%~" : "", "");
    const bool same = strlen (file) == len && memcmp (file, path, len) == 0;

    free (file);
    free (encoded);
    return same;
}

char *key_path_decode (const char *path)
{
    char *names = key_path_concat (path, "", ""), *key = key_path_concat (path, "", "");
    char *rest = names, *to = key, *last = strrchr (names, '/');
    const char *part = "";
    bool continues = false;

    if (last && strcmp (last, "/%=") == 0)
        *last = 0;
    const size_t len = strlen (names);
    while (rest && part) {
        part = key_path_decode_name (strsep (&rest, "/"), &continues);
        to = stpcpy (to, part ? part : "");
        if (rest && !continues)
            *to++ = '/';
    }
    free (names);
    if (part && !continues && to > key && to - key <= OBJECT_KEY_MAX &&
        (!memchr (path, '%', len) || is_canonical (path, len, key)))
        return key;
    free (key);
    return NULL;
}

char *key_path_concat (const char *a, const char *b, const char *c)
{
    size_t n = strlen (a), m = strlen (b);
    char *text = memory_alloc (n + m + strlen (c) + 1);
    memcpy (text, a, n);
    memcpy (text + n, b, m);
    strcpy (text + n + m, c);
    return text;
}
