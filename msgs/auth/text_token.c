/* SPDX-License-Identifier: MPL-2.0 */
/* Encodes and decodes text tokens. Temporary copies are cleared, because tokens carry
 * secrets. */
#include "msgs/auth/text_token.h"

#include <assert.h>
#include <ctype.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>

#include "common/bytes.h"
#include "common/hash/digest.h"

#define BOM "\xef\xbb\xbf"

enum { TEXT_MAX = 8192, CRC_LEN = 4 };

char *text_token_encode (const char *prefix, const ProtobufCMessage *message)
{
    size_t len = protobuf_c_message_get_packed_size (message);
    uint8_t *packed = malloc (len + CRC_LEN);
    char *text = malloc (strlen (prefix) + (len + CRC_LEN + 2) / 3 * 4 + 1);

    assert (packed && text);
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

/* Copies the characters after the prefix to OUT as standard base64. Returns their
 * number, or 0 if TEXT is not a token. */
static size_t extract_base64 (const char *prefix, const char *text,
                              char out[TEXT_MAX + 4])
{
    size_t n = 0;

    if (strncmp (text, BOM, strlen (BOM)) == 0)
        text += strlen (BOM);
    for (; *text; text++) {
        unsigned char c = (unsigned char)*text;
        if (isspace (c) || strchr ("'\"`<>", c))
            continue;
        if (n == TEXT_MAX || (!isalnum (c) && c != '-' && c != '_'))
            return 0;
        out[n++] = (char)c;
    }
    if (n <= strlen (prefix) || memcmp (out, prefix, strlen (prefix)) != 0)
        return 0;
    n -= strlen (prefix);
    memmove (out, out + strlen (prefix), n);
    for (size_t i = 0; i < n; i++)
        out[i] = (char)(out[i] == '-' ? '+' : out[i] == '_' ? '/' : out[i]);
    return n;
}

/* Decodes TEXT into OUT and verifies the checksum. Returns the length of the message,
 * or 0 on failure. */
static size_t decode (const char *prefix, const char *text, uint8_t out[TEXT_MAX])
{
    char base64[TEXT_MAX + 4];
    size_t n = extract_base64 (prefix, text, base64), padding = (4 - n % 4) % 4;

    if (n == 0 || padding == 3)
        return 0;
    memset (base64 + n, '=', padding);
    int len = EVP_DecodeBlock (out, (const unsigned char *)base64, (int)(n + padding));
    OPENSSL_cleanse (base64, sizeof base64);
    if (len <= CRC_LEN + (int)padding)
        return 0;
    size_t size = (size_t)len - padding - CRC_LEN;
    return get_le32 (out + size) == digest_crc32c (0, out, size) ? size : 0;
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
