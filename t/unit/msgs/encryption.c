/* SPDX-License-Identifier: MPL-2.0 */
/* The formats of encryption at rest. The fixed vectors were computed from
 * doc/format/encryption.md with Python's hmac, cryptography and PyNaCl modules. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "common/hash/digest.h"
#include "common/memory.h"
#include "msgs/crypto/chunk_crypto.h"
#include "msgs/crypto/keywrap.h"

static uint8_t secret[SECRET_LEN], other[SECRET_LEN]; /* the bytes 0 to 31, 32 to 63 */
static content_keys_t keys;

typedef struct sample {
    uint8_t *plain, *ciphertext;
    size_t len;
    chunk_cipher_t cipher;
} sample_t;

static sample_t sample_new (size_t len)
{
    sample_t self = {.plain = memory_zalloc (len),
                     .ciphertext = memory_zalloc (segments_length (len)),
                     .len = len};

    for (size_t i = 0; i < len; i++)
        self.plain[i] = (uint8_t)(i % 251);
    chunk_crypto_encrypt (&keys, 1, self.plain, len, &self.cipher, self.ciphertext);
    return self;
}

static void sample_clear (sample_t *self)
{
    free (self->plain);
    free (self->ciphertext);
}

/* Decrypts [LO, HI) from two buffers that are split at an odd offset. */
static int decrypt (const sample_t *self, uint64_t lo, uint64_t hi)
{
    uint8_t *out = memory_zalloc (hi - lo);
    uint64_t begin, end;

    chunk_cipher_range (&self->cipher, lo, hi, &begin, &end);
    const size_t first = (end - begin) / 3;
    const struct iovec in[] = {{self->ciphertext + begin, first},
                               {self->ciphertext + begin + first, end - begin - first}};
    int rc = chunk_crypto_decrypt (&self->cipher, &keys, lo, hi, in, 2, out, NULL);
    if (rc == 0)
        assert_memory_equal (out, self->plain + lo, hi - lo);
    free (out);
    return rc;
}

static void assert_hex (const uint8_t *data, const char *expected)
{
    char hex[2 * BOXED_LEN + 1];

    digest_hex (data, strlen (expected) / 2, hex);
    assert_string_equal (hex, expected);
}

static void chunks_match_the_vectors (void **state)
{
    static const struct {
        size_t len;
        const char *salt, *id;
    } vectors[] = {
        {1, "cb36681738318208904d5ffbed8c7e5c8c8840f57fdce2f2be2ca0dbf4891cb4",
         "c4c87c6de89cc07ea790f38d54e7442fdb3e38b241dd1a80c460812af8547536"},
        {65520, "1db22e64c430ee97befd7d02aa64c51f905709afdb91d57e07b9efa3061864e3",
         "3bc2c2139a46fcdaeb0a878bdfa0684cf1d1a8bcb47183d11ad040a94e6b5ed1"},
        {65521, "18dcc65c6906b612ada8addffc2e891e2eaf1ecbfd233212c4aee031cf79abb4",
         "b1cac9c69b8274562d83c8c6a6a70ca0e41c082f584ad842b625e59e12be4a07"},
        {200000, "5a9594d8d771dd934d6e61d055053e0a93edc53ce7d75f6c68f3a6dcfb23d05d",
         "2d33b8e72b296736c4673ccacc5b10a84ace74149957ca5514f7584232fe006b"},
    };
    uint8_t id[DIGEST_LEN];

    (void)state;
    for (size_t i = 0; i < sizeof vectors / sizeof *vectors; i++) {
        sample_t sample = sample_new (vectors[i].len);
        assert_hex (sample.cipher.salt, vectors[i].salt);
        digest_sha256 (sample.ciphertext, segments_length (sample.len), id);
        assert_hex (id, vectors[i].id);
        assert_int_equal (decrypt (&sample, 0, sample.len), 0);
        sample_clear (&sample);
    }
}

static void keys_match_the_vectors (void **state)
{
    uint8_t out[BOXED_LEN], key[SECRET_LEN];
    ProtobufCBinaryData data = {WRAPPED_LEN, out};

    (void)state;
    keywrap_fingerprint (secret, out);
    assert_hex (out, "de6580de5cbc910f5e4956cfb869d36f");
    keywrap_wrap (secret, other, out);
    assert_hex (out, "f44c4863b0ff5e3e862688f4c4ce9238e6c2552bd1e5d24dd1e3cd36eb5c6099"
                     "fa3cd936e362955d");
    assert_false (keywrap_unwrap (other, &data, key));
    assert_true (keywrap_unwrap (secret, &data, key));
    assert_memory_equal (key, other, sizeof key);
    keywrap_public_key (secret, out);
    assert_hex (out,
                "8f40c5adb68f25624ae5b214ea767a6ec94d829d3d7b5e1ad1ba6f3e2138285f");
    digest_unhex ("6341ce371100e4a60353fb8939f278c8c616f047820496aa36360919d4be9c28"
                  "409be74d0819be61610c964c58fc12f6ebb6344e04309b9e49860c67ac89fff8"
                  "54bb3e403c2249895d4c71480d6c6cc1",
                  out, BOXED_LEN);
    data.len = BOXED_LEN;
    assert_false (keywrap_unbox (other, &data, key));
    assert_true (keywrap_unbox (secret, &data, key));
    assert_memory_equal (key, other, sizeof key);
}

static void every_range_around_a_boundary_decrypts (void **state)
{
    static const uint64_t points[] = {0,     1,      65519,  65520, 65521,
                                      65536, 131040, 199999, 200000};
    const size_t n = sizeof points / sizeof *points;
    sample_t sample = sample_new (200000);

    (void)state;
    for (size_t i = 0; i < n; i++)
        for (size_t k = i + 1; k < n; k++)
            assert_int_equal (decrypt (&sample, points[i], points[k]), 0);
    sample_clear (&sample);
}

static void altered_swapped_and_cut_segments_are_damaged (void **state)
{
    sample_t sample = sample_new (3 * SEGMENT_PLAIN);

    (void)state;
    sample.ciphertext[SEGMENT_SIZE + 5] ^= 1;
    assert_int_equal (decrypt (&sample, 0, SEGMENT_PLAIN), 0);
    assert_int_equal (decrypt (&sample, 0, SEGMENT_PLAIN + 1), DFS_EDAMAGED);
    memcpy (sample.ciphertext + SEGMENT_SIZE, sample.ciphertext, SEGMENT_SIZE);
    assert_int_equal (decrypt (&sample, SEGMENT_PLAIN, SEGMENT_PLAIN + 1),
                      DFS_EDAMAGED);
    sample.cipher.plain_length = 2 * SEGMENT_PLAIN;
    assert_int_equal (decrypt (&sample, 0, 1), DFS_EDAMAGED);
    sample.cipher.plain_length = 3 * SEGMENT_PLAIN;
    sample.cipher.salt[0] ^= 1;
    assert_int_equal (decrypt (&sample, 0, 1), DFS_EDAMAGED);
    sample_clear (&sample);
}

static void a_full_chunk_has_the_size_of_its_policy (void **state)
{
    (void)state;
    for (uint64_t size = SEGMENT_SIZE; size <= 1024 * SEGMENT_SIZE; size *= 2)
        assert_int_equal (segments_length (segments_capacity (size)), size);
    assert_int_equal (segments_length (segments_capacity (100000)), 100000);
    assert_int_equal (segments_capacity (SEGMENT_SIZE + SEGMENT_TAG), SEGMENT_PLAIN);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (chunks_match_the_vectors),
        cmocka_unit_test (keys_match_the_vectors),
        cmocka_unit_test (every_range_around_a_boundary_decrypts),
        cmocka_unit_test (altered_swapped_and_cut_segments_are_damaged),
        cmocka_unit_test (a_full_chunk_has_the_size_of_its_policy),
    };

    for (int i = 0; i < SECRET_LEN; i++) {
        secret[i] = (uint8_t)i;
        other[i] = (uint8_t)(SECRET_LEN + i);
    }
    content_keys_derive (secret, &keys);
    return cmocka_run_group_tests (tests, NULL, NULL);
}
