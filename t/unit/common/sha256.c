/* SPDX-License-Identifier: MPL-2.0 */
/* Compares each multi-buffer SHA-256 implementation that this CPU supports with
 * OpenSSL. */
#define OPENSSL_SUPPRESS_DEPRECATED
#include <openssl/sha.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#include "common/hash/digest.h"
#include "common/hash/sha256_lanes.h"
#include "common/rng.h"
#include "t/lib/seeds.h"
#include "t/lib/skip.h"

/* Returns exactly LEN + 1 random bytes, so that a message can start at an odd address
 * and end with its allocation. */
static uint8_t *message (size_t len, rng_t *rng)
{
    uint8_t *data = malloc (len + 1);

    for (size_t i = 0; i <= len; i++)
        data[i] = (uint8_t)rng_next (rng);
    return data;
}

static void agrees (enum sha256_instructions instructions)
{
    const sha256_impl_t *way = sha256_impl_for (instructions);
    SHA256_CTX got[DIGEST_LANES], due[DIGEST_LANES];
    uint32_t *states[DIGEST_LANES];
    rng_t rng;

    if (!way) {
        skip_because ("this CPU lacks the instructions of a SHA-256 variant");
        return;
    }
    assert_in_range (way->lanes, way->min_lanes, DIGEST_LANES);
    rng_seed (&rng, seeds_single (256));
    for (size_t i = 0; i < way->lanes; i++) {
        SHA256_Init (&got[i]);
        SHA256_Init (&due[i]);
        states[i] = got[i].h;
    }
    for (size_t blocks = 0; blocks < 20; blocks++) {
        size_t len = blocks * SHA256_CBLOCK;
        uint8_t *memory[DIGEST_LANES] = {0};
        const uint8_t *data[DIGEST_LANES] = {0};

        for (size_t i = 0; i < way->lanes; i++) {
            memory[i] = message (len, &rng);
            data[i] = memory[i] + 1;
            SHA256_Update (&due[i], data[i], len);
        }
        way->step (states, data, blocks);
        for (size_t i = 0; i < DIGEST_LANES; i++)
            free (memory[i]);
        for (size_t i = 0; i < way->lanes; i++)
            assert_memory_equal (got[i].h, due[i].h, sizeof due[i].h);
    }
}

/* Any number of digests can be updated together, by any lengths, even from the middle
 * of a block. */
static void each_has_its_own_sum (void **state)
{
    enum { MOST = DIGEST_LANES + 3, LEN = 40000 };
    uint8_t *data[MOST], sum[DIGEST_LEN], due[DIGEST_LEN];
    rng_t rng;

    (void)state;
    rng_seed (&rng, seeds_single (8));
    for (size_t i = 0; i < MOST; i++)
        data[i] = message (LEN, &rng);
    for (size_t n = 0; n <= MOST; n++) {
        digest_t *digests[MOST];
        digest_input_t inputs[MOST];
        size_t at[MOST] = {0};

        for (size_t i = 0; i < n; i++)
            digests[i] = digest_new ();
        for (int round = 0; round < 30; round++) {
            for (size_t i = 0; i < n; i++) {
                size_t len = SHA256_CBLOCK * rng_below (&rng, 20);

                len += rng_below (&rng, 10) == 0 ? SHA256_CBLOCK / 2 : 0;
                inputs[i] = (digest_input_t){digests[i], data[i] + at[i], len};
                at[i] += len;
            }
            digest_update_all (inputs, n);
        }
        for (size_t i = 0; i < n; i++) {
            digest_finish (digests[i], sum);
            digest_destroy (&digests[i]);
            digest_sha256 (data[i], at[i], due);
            assert_memory_equal (sum, due, DIGEST_LEN);
        }
    }
    for (size_t i = 0; i < MOST; i++)
        free (data[i]);
}

static void by_sha_instructions (void **state)
{
    (void)state;
    agrees (SHA256_SHA_NI);
}

static void by_avx512 (void **state)
{
    (void)state;
    agrees (SHA256_AVX512);
}

static void by_avx2 (void **state)
{
    (void)state;
    agrees (SHA256_AVX2);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (by_sha_instructions), cmocka_unit_test (by_avx512),
        cmocka_unit_test (by_avx2), cmocka_unit_test (each_has_its_own_sum)};

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("sha256", tests, NULL, NULL);
}
