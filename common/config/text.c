/* SPDX-License-Identifier: MPL-2.0 */
/* Converts UTF-16 with iconv, and looks up typographic characters in a table. */
#include "common/config/text.h"

#include <iconv.h>
#include <stdlib.h>
#include <string.h>

#include "common/io.h"
#include "common/memory.h"

/* Detects the encoding from the first bytes, and stores the length of the byte-order
 * mark in *MARK. Without a mark, a first character with one zero byte indicates
 * UTF-16. */
static const char *encoding_of (const unsigned char *data, size_t len, size_t *mark)
{
    *mark = 0;
    if (len >= 3 && memcmp (data, "\xef\xbb\xbf", 3) == 0)
        return *mark = 3, "UTF-8";
    if (len < 2)
        return "UTF-8";
    *mark = 2;
    if (data[0] == 0xff && data[1] == 0xfe)
        return "UTF-16LE";
    if (data[0] == 0xfe && data[1] == 0xff)
        return "UTF-16BE";
    *mark = 0;
    return data[0] && !data[1]   ? "UTF-16LE"
           : !data[0] && data[1] ? "UTF-16BE"
                                 : "UTF-8";
}

/* Converts DATA to UTF-8. Returns a NUL-terminated string that the caller frees, or
 * NULL if DATA is not valid in ENCODING. */
static char *convert (char *data, size_t len, const char *encoding, size_t *out_len)
{
    size_t left = 2 * len; /* 2 bytes become at most 3 */
    char *text = memory_alloc (left + 1), *to = text;
    iconv_t state = iconv_open ("UTF-8", encoding);
    bool done = state != (iconv_t)-1 &&
                iconv (state, &data, &len, &to, &left) != (size_t)-1 && len == 0;
    if (state != (iconv_t)-1)
        iconv_close (state);
    *to = 0;
    *out_len = (size_t)(to - text);
    if (!done) {
        free (text);
        return NULL;
    }
    return text;
}

/* Replaces CR LF and a lone CR with LF. */
static void normalize_newlines (char *text)
{
    char *to = text;
    for (const char *from = text; *from; from++)
        if (*from != '\r')
            *to++ = *from;
        else if (from[1] != '\n')
            *to++ = '\n';
    *to = 0;
}

char *text_load (const char *path, size_t max, dfs_error_t *err)
{
    void *data = NULL;
    size_t len = 0;
    int rc = io_slurp (path, max, &data, &len, err);
    if (rc == DFS_EISDIR)
        fail (err, DFS_ECONFIG, "%s: is a directory", path);
    return rc < 0 ? NULL : text_decode (path, data, len, err);
}

char *text_decode (const char *path, void *data, size_t len, dfs_error_t *err)
{
    size_t mark;
    const char *encoding = encoding_of (data, len, &mark);
    char *text = data;
    if (strcmp (encoding, "UTF-8")) {
        text = convert ((char *)data + mark, len - mark, encoding, &len);
        free (data);
    } else {
        len -= mark;
        memmove (text, text + mark, len + 1);
    }
    if (!text || memchr (text, 0, len)) {
        fail (err, DFS_ECONFIG, "%s: not a text file", path);
        free (text);
        return NULL;
    }
    normalize_newlines (text);
    return text;
}

static const text_typo_t typos[] = {
    {0x00a0, TYPO_SPACE, "no-break space", "replace it with a plain space"},
    {0x2002, TYPO_SPACE, "wide space", "replace it with a plain space"},
    {0x2003, TYPO_SPACE, "wide space", "replace it with a plain space"},
    {0x2007, TYPO_SPACE, "figure space", "replace it with a plain space"},
    {0x2009, TYPO_SPACE, "thin space", "replace it with a plain space"},
    {0x200b, TYPO_SPACE, "invisible space", "delete it"},
    {0x202f, TYPO_SPACE, "narrow no-break space", "replace it with a plain space"},
    {0x3000, TYPO_SPACE, "wide space", "replace it with a plain space"},
    {0xfeff, TYPO_SPACE, "byte-order mark inside the text", "delete it"},
    {0x2018, TYPO_QUOTE, "typographic quote", "replace it with a plain '"},
    {0x2019, TYPO_QUOTE, "typographic quote", "replace it with a plain '"},
    {0x201a, TYPO_QUOTE, "typographic quote", "replace it with a plain '"},
    {0x201c, TYPO_QUOTE, "typographic quote", "replace it with a plain \""},
    {0x201d, TYPO_QUOTE, "typographic quote", "replace it with a plain \""},
    {0x201e, TYPO_QUOTE, "typographic quote", "replace it with a plain \""},
    {0x00ab, TYPO_QUOTE, "typographic quote", "replace it with a plain \""},
    {0x00bb, TYPO_QUOTE, "typographic quote", "replace it with a plain \""},
    {0x2010, TYPO_DASH, "typographic hyphen", "replace it with a plain -"},
    {0x2011, TYPO_DASH, "typographic hyphen", "replace it with a plain -"},
    {0x2013, TYPO_DASH, "dash", "replace it with a plain -"},
    {0x2014, TYPO_DASH, "dash", "replace it with a plain -"},
    {0x2212, TYPO_DASH, "minus sign", "replace it with a plain -"},
};

/* Returns the code point at P. A byte that is not valid UTF-8 is read as Windows-1252,
 * of which only the characters in `typos` are mapped. */
static unsigned code_at (const unsigned char *p)
{
    static const unsigned short windows[] = {
        0x201a, 0, 0x201e, 0, 0,      0,      0,      0,      0, 0,      0,
        0,      0, 0,      0, 0x2018, 0x2019, 0x201c, 0x201d, 0, 0x2013, 0x2014};
    if ((p[0] & 0xe0) == 0xc0 && (p[1] & 0xc0) == 0x80)
        return (p[0] & 0x1fu) << 6 | (p[1] & 0x3fu);
    if ((p[0] & 0xf0) == 0xe0 && (p[1] & 0xc0) == 0x80 && (p[2] & 0xc0) == 0x80)
        return (p[0] & 0x0fu) << 12 | (p[1] & 0x3fu) << 6 | (p[2] & 0x3fu);
    if (p[0] >= 0x82 && p[0] < 0x82 + sizeof windows / sizeof *windows)
        return windows[p[0] - 0x82];
    return p[0] >= 0xa0 && p[0] < 0xc0 ? p[0] : 0;
}

const text_typo_t *text_typo (const char *p)
{
    if (!(*p & 0x80))
        return NULL;
    unsigned code = code_at ((const unsigned char *)p);
    for (size_t i = 0; i < sizeof typos / sizeof *typos; i++)
        if (typos[i].code == code)
            return &typos[i];
    return NULL;
}
