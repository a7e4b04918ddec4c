/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the erasure code: the layout of shards, parity against an independent
 * implementation and against golden checksums, and every pattern of losses. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "common/hash/digest.h"
#include "common/rng.h"
#include "common/units.h"
#include "msgs/frames/stripe.h"

typedef struct coded {
    stripe_t stripe;
    uint8_t *stored;
    uint8_t *shards[STRIPE_SHARDS_MAX]; /* each has its exact size */
} coded_t;

static coded_t encode (unsigned k, uint64_t length)
{
    coded_t self = {.stripe = {k, length}, .stored = malloc (length)};
    rng_t rng;

    assert_non_null (self.stored);
    rng_seed (&rng, 33);
    for (uint64_t i = 0; i < length; i++)
        self.stored[i] = (uint8_t)rng_next (&rng);
    for (unsigned i = 0; i < k + STRIPE_PARITY_MAX; i++) {
        uint64_t size = stripe_shard_length (&self.stripe, i);
        self.shards[i] = malloc (size);
        assert_non_null (self.shards[i]);
        if (i < k)
            memcpy (self.shards[i], self.stored + stripe_shard_offset (&self.stripe, i),
                    size);
    }
    stripe_encode (&self.stripe, self.stored, self.shards + k);
    return self;
}

static void release (coded_t *self)
{
    for (unsigned i = 0; i < STRIPE_SHARDS_MAX; i++)
        free (self->shards[i]);
    free (self->stored);
}

static void data_shards_are_aligned_and_never_empty (void **state)
{
    (void)state;
    for (unsigned k = STRIPE_DATA_MIN; k <= STRIPE_DATA_MAX; k++)
        for (uint64_t length = STRIPE_BYTES_MIN; length <= STRIPE_BYTES_MAX;
             length += 65537) {
            const stripe_t stripe = {k, length};
            uint64_t end = 0, parity = stripe_shard_length (&stripe, k);
            for (unsigned i = 0; i < k; i++) {
                assert_int_equal (stripe_shard_offset (&stripe, i), end);
                assert_int_equal (end % DIGEST_BLOCK, 0);
                assert_in_range (stripe_shard_length (&stripe, i), 1, parity);
                end += stripe_shard_length (&stripe, i);
            }
            assert_int_equal (end, length);
            assert_true (parity <= length / k + DIGEST_BLOCK);
        }
}

/* Multiplies in GF(2^8) with the polynomial 0x11d. */
static uint8_t gf_product (unsigned a, unsigned b)
{
    unsigned product = 0;

    for (; b; b >>= 1, a = a << 1 ^ (a & 0x80 ? 0x11d : 0))
        product ^= b & 1 ? a : 0;
    return (uint8_t)product;
}

static uint8_t gf_inverse (unsigned a)
{
    unsigned b = 1;

    while (gf_product (a, b) != 1)
        b++;
    return (uint8_t)b;
}

/* This is the formula in doc/format/chunks.md. It pins the format, whatever ISA-L does.
 */
static void parity_follows_the_documented_formula (void **state)
{
    (void)state;
    for (unsigned k = STRIPE_DATA_MIN; k <= STRIPE_DATA_MAX; k++) {
        coded_t coded = encode (k, MIB + 12345);
        for (unsigned i = k; i < k + STRIPE_PARITY_MAX; i++)
            for (uint64_t at = 0; at < stripe_shard_length (&coded.stripe, i);
                 at += 1021) {
                uint8_t sum = 0;
                for (unsigned j = 0; j < k; j++)
                    if (at < stripe_shard_length (&coded.stripe, j))
                        sum ^= gf_product (gf_inverse (i ^ j), coded.shards[j][at]);
                assert_int_equal (coded.shards[i][at], sum);
            }
        release (&coded);
    }
}

static void shards_match_their_golden_checksums (void **state)
{
    static const struct {
        unsigned k;
        uint32_t crc;
    } golden[] = {{2, 0x2eea2c4a}, {4, 0xaa6774fb}, {8, 0xc6671d7f}, {12, 0x7ccdeb5f}};

    (void)state;
    for (size_t n = 0; n < sizeof golden / sizeof *golden; n++) {
        coded_t coded = encode (golden[n].k, MIB + 12345);
        uint32_t crc = 0;
        for (unsigned i = 0; i < golden[n].k + STRIPE_PARITY_MAX; i++)
            crc = digest_crc32c (crc, coded.shards[i],
                                 stripe_shard_length (&coded.stripe, i));
        assert_int_equal (crc, golden[n].crc);
        release (&coded);
    }
}

/* Decodes after each loss of up to M + 1 shards. */
static void try_all_losses (unsigned k, unsigned m, uint64_t length)
{
    coded_t coded = encode (k, length);
    uint8_t *out = malloc (length);

    assert_non_null (out);
    for (unsigned lost = 0; lost < 1u << (k + m); lost++) {
        const uint8_t *shards[STRIPE_SHARDS_MAX] = {0};
        unsigned n_lost = (unsigned)__builtin_popcount (lost);
        if (n_lost > m + 1)
            continue;
        for (unsigned i = 0; i < k + m; i++)
            shards[i] = lost >> i & 1 ? NULL : coded.shards[i];
        if (n_lost <= m)
            memset (out, 0xa5, length);
        int rc = stripe_decode (&coded.stripe, shards, out, NULL);
        assert_int_equal (rc, n_lost <= m ? DFS_OK : DFS_EUNAVAIL);
        assert_true (rc < 0 || memcmp (out, coded.stored, length) == 0);
    }
    free (out);
    release (&coded);
}

static void any_k_shards_restore_the_chunk (void **state)
{
    (void)state;
    try_all_losses (2, 1, MIB);
    try_all_losses (2, 4, MIB + 1);
    try_all_losses (4, 2, 4 * MIB);
    try_all_losses (5, 3, MIB + 3 * DIGEST_BLOCK - 1);
    try_all_losses (8, 4, MIB + 77);
    try_all_losses (12, 4, MIB + 1);
}

static void data_shards_may_already_be_in_place (void **state)
{
    coded_t coded = encode (4, 2 * MIB + 5);
    uint8_t *out = calloc (1, coded.stripe.length);
    const uint8_t *shards[STRIPE_SHARDS_MAX] = {
        [4] = coded.shards[4], [7] = coded.shards[7]};

    (void)state;
    assert_non_null (out);
    for (unsigned i = 0; i < 4; i += 2)
        shards[i] = memcpy (out + stripe_shard_offset (&coded.stripe, i),
                            coded.shards[i], stripe_shard_length (&coded.stripe, i));
    assert_int_equal (stripe_decode (&coded.stripe, shards, out, NULL), DFS_OK);
    assert_memory_equal (out, coded.stored, coded.stripe.length);
    free (out);
    release (&coded);
}

static void only_valid_codes_and_parts_are_accepted (void **state)
{
    static const char *const invalid[] = {"",     "4",    "4+",          "+2",  "1+1",
                                          "13+2", "4+0",  "4+5",         "4-2", "4+2+1",
                                          "4+2x", "-4+2", "4294967300+2"};
    unsigned k, m, index;

    (void)state;
    assert_int_equal (stripe_parse_code (" 12 + 4\r\n", &k, &m, NULL), DFS_OK);
    assert_true (k == 12 && m == 4);
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++)
        assert_int_equal (stripe_parse_code (invalid[i], &k, &m, NULL), DFS_EINVAL);
    assert_true (stripe_split_part (stripe_part (8, 11), &k, &index));
    assert_true (k == 8 && index == 11);
    assert_false (stripe_split_part (0, &k, &index));
    assert_false (stripe_split_part (stripe_part (8, 12), &k, &index));
    assert_false (stripe_split_part (stripe_part (13, 0), &k, &index));
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (data_shards_are_aligned_and_never_empty),
        cmocka_unit_test (parity_follows_the_documented_formula),
        cmocka_unit_test (shards_match_their_golden_checksums),
        cmocka_unit_test (any_k_shards_restore_the_chunk),
        cmocka_unit_test (data_shards_may_already_be_in_place),
        cmocka_unit_test (only_valid_codes_and_parts_are_accepted),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("stripe", tests, NULL, NULL);
}
