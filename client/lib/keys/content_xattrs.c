/* SPDX-License-Identifier: MPL-2.0 */
/* Stores the value of a "content." attribute as a small encrypted chunk. */
#include "client/lib/keys/content_xattrs.h"

#include <stdlib.h>
#include <string.h>

#include "common/bytes.h"
#include "common/memory.h"
#include "msgs/path.h"

enum { SALT_AT = 4, HEADER_LEN = SALT_AT + 32 };

static bool is_encrypted (uint64_t key_id, const Dfs__Xattr *xattr)
{
    return key_id && path_xattr_of_content (xattr->name.data, xattr->name.len);
}

static ProtobufCBinaryData copy_value (const uint8_t *data, size_t len)
{
    const ProtobufCBinaryData copy = {len, memory_zalloc (len + 1)};

    if (len > 0)
        memcpy (copy.data, data, len);
    return copy;
}

ProtobufCBinaryData content_xattr_encrypt (const write_key_t *key,
                                           const Dfs__Xattr *plain)
{
    if (!is_encrypted (key->id, plain))
        return copy_value (plain->value.data, plain->value.len);
    const size_t len = plain->name.len + plain->value.len;
    ProtobufCBinaryData stored = {.len = HEADER_LEN + segments_length (len)};
    uint8_t *text = memcpy (memory_zalloc (len), plain->name.data, plain->name.len);
    chunk_cipher_t cipher;

    if (plain->value.len > 0)
        memcpy (text + plain->name.len, plain->value.data, plain->value.len);
    stored.data = memory_zalloc (stored.len);
    chunk_crypto_encrypt (&key->keys, key->generation, text, len, &cipher,
                          stored.data + HEADER_LEN);
    put_le32 (stored.data, key->generation);
    memcpy (stored.data + SALT_AT, cipher.salt, sizeof cipher.salt);
    free (text);
    return stored;
}

int content_xattr_decrypt (dirkeys_t *keys, uint64_t key_id, const Dfs__Xattr *stored,
                           ProtobufCBinaryData *out, dfs_error_t *err)
{
    const ProtobufCBinaryData *name = &stored->name, *value = &stored->value;
    content_keys_t content_keys;

    if (!is_encrypted (key_id, stored)) {
        *out = copy_value (value->data, value->len);
        return 0;
    }
    if (value->len < HEADER_LEN + name->len + SEGMENT_TAG)
        return fail (err, DFS_EDAMAGED, "an encrypted extended attribute is too short");
    const struct iovec in = {value->data + HEADER_LEN, value->len - HEADER_LEN};
    const size_t len = segments_capacity (in.iov_len);
    chunk_cipher_t cipher = {.generation = get_le32 (value->data),
                             .plain_length = (uint32_t)len};
    int rc = dirkeys_get (keys, key_id, cipher.generation, &content_keys, err);

    if (rc < 0)
        return rc;
    uint8_t *text = memory_zalloc (len);
    memcpy (cipher.salt, value->data + SALT_AT, sizeof cipher.salt);
    if (chunk_crypto_decrypt (&cipher, &content_keys, 0, len, &in, 1, text, NULL) < 0 ||
        memcmp (text, name->data, name->len) != 0)
        rc = fail (err, DFS_EDAMAGED,
                   "an encrypted extended attribute failed authentication");
    else
        *out = copy_value (text + name->len, len - name->len);
    explicit_bzero (&content_keys, sizeof content_keys);
    free (text);
    return rc;
}
