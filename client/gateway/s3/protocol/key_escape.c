/* SPDX-License-Identifier: MPL-2.0 */
/* A text is unescaped only if escaping the result yields the same text, which keeps the
 * mapping one-to-one. */
#include "client/gateway/s3/protocol/key_escape.h"

#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/protocol/xml.h"
#include "common/memory.h"

/* Returns the byte that the character at P stands for, or 0 if it is no escape. */
static unsigned char escaped_byte (const char *p)
{
    const unsigned char *u = (const unsigned char *)p;

    if (u[0] != 0xee || u[1] >> 2 != 0x2f || u[2] >> 6 != 2)
        return 0;
    const unsigned char byte = (unsigned char)(u[1] << 6 | (u[2] & 0x3f));
    return byte < 0x20 || byte >= 0x80 ? byte : 0;
}

/* Returns the length of the character at P, or 0 if the text cannot hold it. */
static size_t character (const char *p, bool for_xml)
{
    const int len = xml_char_length (p);

    if (len > 0 || for_xml)
        return (size_t)len;
    if ((unsigned char)*p < 0x20)
        return 1;
    return strncmp (p, "\xef\xbf\xbe", 3) == 0 || strncmp (p, "\xef\xbf\xbf", 3) == 0
               ? 3
               : 0;
}

static bool is_representable (const char *name, bool for_xml)
{
    for (size_t len; *name; name += len)
        if ((len = character (name, for_xml)) == 0)
            return false;
    return true;
}

static char *escape (const char *name, bool for_xml)
{
    char *text = memory_alloc (3 * strlen (name) + 1), *to = text;

    while (*name) {
        const size_t len = escaped_byte (name) ? 0 : character (name, for_xml);
        const unsigned char byte = (unsigned char)*name;
        const unsigned char escaped[] = {0xee, (unsigned char)(0xbc | byte >> 6),
                                         (unsigned char)(0x80 | (byte & 0x3f))};
        to = len ? mempcpy (to, name, len) : mempcpy (to, escaped, sizeof escaped);
        name += len ? len : 1;
    }
    *to = 0;
    return text;
}

static bool escapes_to (const char *name, bool for_xml, const char *text)
{
    char *escaped = escape (name, for_xml);
    const bool same = strcmp (escaped, text) == 0;

    free (escaped);
    return same;
}

/* Returns the name that TEXT stands for, which is owned, or NULL if that is TEXT
 * itself. Each level of the recursion removes escapes, so it ends. */
static char *unescape (const char *text)
{
    char *name = memory_alloc (strlen (text) + 1), *to = name, *deeper = NULL;

    for (const char *p = text; *p; p += escaped_byte (p) ? 3 : 1)
        *to++ = escaped_byte (p) ? (char)escaped_byte (p) : *p;
    *to = 0;
    bool found = false;
    for (int for_xml = 0; for_xml < 2 && !found && strcmp (name, text) != 0; for_xml++)
        found = escapes_to (name, for_xml, text) &&
                (!is_representable (name, for_xml) || (deeper = unescape (name)));
    free (deeper);
    if (found)
        return name;
    free (name);
    return NULL;
}

static bool is_ascii (const char *text)
{
    while (*text >= 0x20 && *text < 0x7f)
        text++;
    return !*text;
}

/* Each part between slashes is converted alone, so that prefixes stay prefixes. */
char *key_escape_encode (const char *key, bool for_xml)
{
    if (is_ascii (key))
        return NULL;
    char *copy = memory_strdup (key), *text = memory_alloc (3 * strlen (key) + 1),
         *to = text;
    for (char *rest = copy, *part; (part = strsep (&rest, "/"));) {
        char *other = unescape (part);
        char *escaped =
            other || !is_representable (part, for_xml) ? escape (part, for_xml) : NULL;
        to = stpcpy (stpcpy (to, escaped ? escaped : part), rest ? "/" : "");
        free (escaped);
        free (other);
    }
    free (copy);
    return text;
}

void key_escape_decode (char *text)
{
    if (!text || !strchr (text, '\xee'))
        return;
    char *copy = memory_strdup (text);
    for (char *rest = copy, *part; (part = strsep (&rest, "/"));) {
        char *name = unescape (part);
        text = stpcpy (stpcpy (text, name ? name : part), rest ? "/" : "");
        free (name);
    }
    free (copy);
}
