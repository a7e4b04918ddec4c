/* SPDX-License-Identifier: MPL-2.0 */
/* Decodes the B and Q encodings, and always encodes with B. Character sets are not
 * converted. */
#include "client/gateway/s3/protocol/mime.h"

#include <openssl/evp.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"

#define LATIN "ISO-8859-1" /* the label for text that is not UTF-8 */

static bool is_utf8 (const char *text)
{
    for (const unsigned char *p = (const unsigned char *)text; *p;) {
        size_t more = *p < 0x80                 ? 0
                      : *p >= 0xc2 && *p < 0xe0 ? 1
                      : *p >= 0xe0 && *p < 0xf0 ? 2
                      : *p >= 0xf0 && *p < 0xf5 ? 3
                                                : SIZE_MAX;
        if (more == SIZE_MAX)
            return false;
        for (p++; more > 0; more--, p++)
            if ((*p & 0xc0) != 0x80)
                return false;
    }
    return true;
}

/* Decodes base64. Returns false if TEXT is invalid, or encodes a NUL byte. */
static bool decode_b (const char *text, size_t len, char *out)
{
    size_t padding = len > 1 && text[len - 1] == '=' ? 1 + (text[len - 2] == '=') : 0;
    int n = len % 4 == 0 ? EVP_DecodeBlock ((unsigned char *)out,
                                            (const unsigned char *)text, (int)len)
                         : -1;
    if (n >= (int)padding)
        out[(size_t)n - padding] = 0;
    return n >= (int)padding && strlen (out) == (size_t)n - padding;
}

/* Decodes the Q encoding, which writes a byte as "=C3" and a space as '_'. */
static bool decode_q (const char *text, size_t len, char *out)
{
    for (size_t i = 0; i < len; i++) {
        char hex[3] = "";
        if (text[i] == '=') {
            memcpy (hex, text + i + 1, 2); /* safe, because "?=" follows the text */
            if (strspn (hex, "0123456789abcdefABCDEF") != 2 || i + 2 >= len ||
                strcmp (hex, "00") == 0)
                return false;
            i += 2;
        }
        *out++ = *hex ? (char)strtoul (hex, NULL, 16) : text[i] == '_' ? ' ' : text[i];
    }
    *out = 0;
    return true;
}

/* Decodes the encoded word at TEXT, and points *END past it. Returns NULL if TEXT does
 * not begin with a valid word. The caller frees the result. */
static char *decode_word (const char *text, const char **end)
{
    static const char *const charsets[] = {"=?UTF-8?", "=?US-ASCII?", "=?" LATIN "?"};
    size_t prefix_len = 0;
    for (size_t i = 0; i < sizeof charsets / sizeof *charsets; i++)
        if (strncasecmp (text, charsets[i], strlen (charsets[i])) == 0)
            prefix_len = strlen (charsets[i]);
    if (!prefix_len || !text[prefix_len] || !strchr ("BbQq", text[prefix_len]) ||
        text[prefix_len + 1] != '?')
        return NULL;
    const char *body = text + prefix_len + 2;
    if (!(*end = strstr (body, "?=")))
        return NULL;
    size_t len = (size_t)(*end - body);
    char *out = memory_alloc (len + 4);
    bool good = strchr ("Bb", text[prefix_len]) ? decode_b (body, len, out)
                                                : decode_q (body, len, out);
    *end += 2;
    if (good)
        return out;
    free (out);
    return NULL;
}

char *mime_decode (const char *text)
{
    char *decoded = memory_alloc (strlen (text) + 1), *out = decoded;
    /* end of the last word, if only whitespace has followed it */
    char *word_end = NULL;
    while (*text) {
        const char *end;
        char *word = decode_word (text, &end);
        if (word) { /* whitespace between two encoded words is dropped */
            out = word_end = stpcpy (word_end ? word_end : out, word);
            text = end;
        } else {
            word_end = *text == ' ' || *text == '\t' ? word_end : NULL;
            *out++ = *text++;
        }
        free (word);
    }
    *out = 0;
    return decoded;
}

char *mime_encode (const char *text)
{
    size_t len = strlen (text), plain = 0;
    while (text[plain] >= ' ' && text[plain] <= '~')
        plain++;
    char *out = memory_alloc (4 * (len / 3 + 1) + 32);
    if (plain == len)
        return strcpy (out, text);
    int start = sprintf (out, "=?%s?B?", is_utf8 (text) ? "UTF-8" : LATIN);
    int n = EVP_EncodeBlock ((unsigned char *)out + start, (const unsigned char *)text,
                             (int)len);
    strcpy (out + start + n, "?=");
    return out;
}
