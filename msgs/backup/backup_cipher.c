/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the encryption of backup pieces (doc/format/backup.md). */
#include "msgs/backup/backup_cipher.h"

#include <string.h>

#include "common/bytes.h"
#include "common/hash/digest.h"

size_t backup_cipher_length (size_t len)
{
    return SECRET_LEN + len + (len + SEGMENT_PLAIN - 1) / SEGMENT_PLAIN * SEGMENT_TAG;
}

size_t backup_cipher_plain_length (size_t len)
{
    if (len <= SECRET_LEN + SEGMENT_TAG)
        return 0;
    const size_t body = len - SECRET_LEN;
    const size_t plain = body - (body + SEGMENT_SIZE - 1) / SEGMENT_SIZE * SEGMENT_TAG;
    return backup_cipher_length (plain) == len ? plain : 0;
}

static segments_t *start (const uint8_t key[SECRET_LEN], const backup_place_t *place,
                          const uint8_t salt[SECRET_LEN])
{
    enum { LABEL = 10 };
    uint8_t context[LABEL + 32] = "dfs backup";

    memcpy (context + LABEL, place->cluster_id, 16);
    put_le64 (context + LABEL + 16, place->index);
    put_le64 (context + LABEL + 24, place->offset);
    return segments_new (key, salt, context, sizeof context);
}

void backup_cipher_encrypt (const uint8_t key[SECRET_LEN], const backup_place_t *place,
                            const uint8_t *data, size_t len, uint8_t *out)
{
    static const char context[] = "dfs backup salt";
    uint8_t salt_key[SECRET_LEN];

    segments_derive (key, NULL, context, strlen (context), salt_key);
    digest_hmac (salt_key, sizeof salt_key, data, len, out);
    explicit_bzero (salt_key, sizeof salt_key);
    segments_t *segments = start (key, place, out);
    for (size_t i = 0; i * SEGMENT_PLAIN < len; i++) {
        const size_t left = len - i * SEGMENT_PLAIN;
        const struct iovec in = {(void *)(uintptr_t)(data + i * SEGMENT_PLAIN),
                                 left < SEGMENT_PLAIN ? left : SEGMENT_PLAIN};
        segments_encrypt (segments, i, left <= SEGMENT_PLAIN, &in, 1,
                          out + SECRET_LEN + i * SEGMENT_SIZE);
    }
    segments_destroy (&segments);
}

bool backup_cipher_decrypt (const uint8_t key[SECRET_LEN], const backup_place_t *place,
                            const uint8_t *data, size_t len, uint8_t *out)
{
    if (backup_cipher_plain_length (len) == 0)
        return false;
    segments_t *segments = start (key, place, data);
    bool authentic = true;

    for (size_t i = 0; authentic && SECRET_LEN + i * SEGMENT_SIZE < len; i++) {
        const size_t at = SECRET_LEN + i * SEGMENT_SIZE, left = len - at;
        authentic = segments_decrypt (segments, i, left <= SEGMENT_SIZE, data + at,
                                      left < SEGMENT_SIZE ? left : SEGMENT_SIZE,
                                      out + i * SEGMENT_PLAIN);
    }
    segments_destroy (&segments);
    return authentic;
}
