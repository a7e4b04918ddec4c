/* SPDX-License-Identifier: MPL-2.0 */
/* Encodes and decodes text tokens. Temporary copies are cleared, because tokens carry
 * secrets. */
#include "msgs/auth/text_token.h"

#include <ctype.h>
#include <openssl/evp.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "common/bytes.h"
#include "common/hash/digest.h"
#include "common/memory.h"

enum { TEXT_MAX = 8192, CRC_LEN = 4 };

char *text_token_encode (const char *prefix, const ProtobufCMessage *message)
{
    size_t len = protobuf_c_message_get_packed_size (message);
    uint8_t *packed = memory_alloc (len + CRC_LEN);
    char *text = memory_alloc (strlen (prefix) + (len + CRC_LEN + 2) / 3 * 4 + 1);

    protobuf_c_message_pack (message, packed);
    put_le32 (packed + len, digest_crc32c (0, packed, len));
    strcpy (text, prefix);
    EVP_EncodeBlock ((unsigned char *)text + strlen (prefix), packed,
                     (int)len + CRC_LEN);
    for (char *p = text + strlen (prefix); *p; p++)
        *p = (char)(*p == '+' ? '-' : *p == '/' ? '_' : *p == '=' ? 0 : *p);
    OPENSSL_cleanse (packed, len);
    free (packed);
    return text;
}

/* Mail programs and editors insert these characters when they wrap or quote a line. */
static bool is_filler (char c)
{
    return (unsigned char)c >= 0x80 || (c && strchr (" \t\n\v\f\r'\"`<>", c));
}

static bool is_digit (char c)
{
    return (unsigned char)c < 0x80 &&
           (isalnum ((unsigned char)c) || c == '-' || c == '_');
}

/* Returns the text after PREFIX, or NULL if TEXT does not start with PREFIX. */
static const char *skip_prefix (const char *prefix, const char *text)
{
    for (; *prefix; prefix++) {
        if (*text++ != *prefix)
            return NULL;
        while (is_filler (*text))
            text++;
    }
    return text;
}

const char *text_token_find (const char *prefix, const char *text)
{
    while (*text && !skip_prefix (prefix, text))
        text++;
    return *text ? text : NULL;
}

/* Decodes N digits into OUT and verifies the checksum. Returns the length of the
 * message, or 0 on failure. */
static size_t decode_digits (char base64[TEXT_MAX + 4], size_t n, uint8_t out[TEXT_MAX])
{
    const size_t padding = (4 - n % 4) % 4;

    if (padding == 3)
        return 0;
    memset (base64 + n, '=', padding);
    int len = EVP_DecodeBlock (out, (const unsigned char *)base64, (int)(n + padding));
    if (len <= CRC_LEN + (int)padding)
        return 0;
    size_t size = (size_t)len - padding - CRC_LEN;
    return get_le32 (out + size) == digest_crc32c (0, out, size) ? size : 0;
}

/* A token may be wrapped, and other words may follow it. It therefore ends with the
 * first word after which the checksum matches. */
static size_t decode (const char *prefix, const char *text, uint8_t out[TEXT_MAX])
{
    char base64[TEXT_MAX + 4];
    size_t n = 0, size = 0;

    if (!(text = text_token_find (prefix, text)))
        return 0;
    for (text = skip_prefix (prefix, text); text && size == 0 && n < TEXT_MAX; text++) {
        if (is_filler (*text))
            continue;
        if (!is_digit (*text))
            break;
        base64[n++] = (char)(*text == '-' ? '+' : *text == '_' ? '/' : *text);
        if (!is_digit (text[1]))
            size = decode_digits (base64, n, out);
    }
    OPENSSL_cleanse (base64, sizeof base64);
    return size;
}

void *text_token_decode (const char *prefix, const ProtobufCMessageDescriptor *type,
                         const char *text)
{
    uint8_t packed[TEXT_MAX];
    size_t len = decode (prefix, text, packed);
    void *message = len ? protobuf_c_message_unpack (type, NULL, len, packed) : NULL;

    OPENSSL_cleanse (packed, sizeof packed);
    return message;
}
