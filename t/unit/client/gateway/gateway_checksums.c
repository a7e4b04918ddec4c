/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the gateway's checksums of request bodies against known values and OpenSSL. */
#include <openssl/evp.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/protocol/checksum.h"
#include "client/gateway/s3/protocol/md5.h"
#include "common/rng.h"
#include "t/lib/seeds.h"

#include <cmocka.h>

static void checksums_are_those_that_all_compute (void **state)
{
    static const struct {
        enum checksum_kind kind;
        const char *text;
    } cases[] = {
        {CHECKSUM_CRC32, "y/Q5Jg=="},
        {CHECKSUM_CRC32C, "4waSgw=="},
        {CHECKSUM_CRC64NVME, "rosUhgp5mIg="},
        {CHECKSUM_MD5, "JfnnlDI7RTiF9RgfG2JNCw=="},
        {CHECKSUM_SHA1, "98O8HYCOBHMq32eZZczDTKeuNEE="},
        {CHECKSUM_SHA256, "FeKw08M4keuw8e9gnsQZQgwg4yDOlMZfvIwzEkSOsiU="},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
        for (size_t cut = 0; cut <= 9; cut++) {
            uint8_t raw[CHECKSUM_MAX];
            char text[CHECKSUM_TEXT];
            checksum_t *checksum = checksum_new (cases[i].kind);
            checksum_update (checksum, "123456789", cut);
            checksum_update (checksum, "123456789" + cut, 9 - cut);
            size_t len = checksum_finish (checksum, raw);
            checksum_to_base64 (raw, len, text);
            assert_string_equal (text, cases[i].text);
            checksum_destroy (&checksum);
        }
}

#define BODY ((size_t)300 * 1000)

typedef struct body {
    uint64_t seed;
    bool right; /* all sums equal those of OpenSSL */
} body_t;

/* Hashes the body_t at ARG in pieces of random length. */
static void *hash_body (void *arg)
{
    static const enum checksum_kind kinds[] = {CHECKSUM_MD5, CHECKSUM_SHA256};
    body_t *body = arg;
    bool *right = &body->right;
    uint8_t *data = malloc (BODY), raw[CHECKSUM_MAX], due[EVP_MAX_MD_SIZE];
    rng_t rng;
    rng_seed (&rng, body->seed);
    *right = data != NULL;
    for (size_t i = 0; i < BODY && data; i++)
        data[i] = (uint8_t)rng_next (&rng);
    for (int round = 0; round < 20 && *right; round++) {
        enum checksum_kind kind = kinds[round % 2];
        checksum_t *checksum = checksum_new (kind);
        for (size_t at = 0, n; at < BODY; at += n) {
            n = rng_below (&rng, round < 10 ? 100000 : 10000);
            n = n < BODY - at ? n : BODY - at;
            checksum_update (checksum, data + at, n);
        }
        size_t len = checksum_finish (checksum, raw);
        EVP_Digest (data, BODY, due, NULL,
                    kind == CHECKSUM_MD5 ? EVP_md5 () : EVP_sha256 (), NULL);
        *right = memcmp (raw, due, len) == 0;
        checksum_destroy (&checksum);
    }
    free (data);
    return NULL;
}

static void bodies_that_come_at_once_have_their_own_sums (void **state)
{
    pthread_t threads[5];
    const uint64_t seed = seeds_single (1);
    body_t bodies[5];
    (void)state;
    for (int i = 0; i < 5; i++) {
        bodies[i].seed = 5 * seed + (uint64_t)i;
        assert_int_equal (pthread_create (&threads[i], NULL, hash_body, &bodies[i]), 0);
    }
    for (int i = 0; i < 5; i++)
        pthread_join (threads[i], NULL);
    for (int i = 0; i < 5; i++)
        assert_true (bodies[i].right);
}

/* Hashes N messages in a batch, with random lengths before, in and after the batch, and
 * compares each MD5 with OpenSSL's. */
static void md5_of_so_many (size_t n, rng_t *rng)
{
    static uint8_t data[MD5_LANES][64 * MD5_BLOCK];
    md5_t *md5[MD5_LANES];
    const uint8_t *next[MD5_LANES];
    uint8_t sum[MD5_BYTES], due[MD5_BYTES];
    for (size_t i = 0; i < n; i++) {
        size_t before = rng_below (rng, 20) * MD5_BLOCK;
        for (size_t k = 0; k < sizeof data[i]; k++)
            data[i][k] = (uint8_t)rng_next (rng);
        md5[i] = md5_new ();
        md5_update (md5[i], data[i], before);
        next[i] = data[i] + before;
    }
    for (uint64_t steps = rng_below (rng, 4); steps > 0; steps--) {
        size_t len = rng_below (rng, 14) * MD5_BLOCK;
        md5_update_batch (md5, next, n, len);
        for (size_t i = 0; i < n; i++)
            next[i] += len;
    }
    for (size_t i = 0; i < n; i++) {
        size_t rest = rng_below (rng, 2 * MD5_BLOCK);
        md5_update (md5[i], next[i], rest);
        md5_finish (md5[i], sum);
        EVP_Digest (data[i], (size_t)(next[i] - data[i]) + rest, due, NULL, EVP_md5 (),
                    NULL);
        assert_memory_equal (sum, due, sizeof due);
        md5_destroy (&md5[i]);
    }
}

static void md5_of_several_at_once_is_that_of_each (void **state)
{
    rng_t rng;
    (void)state;
    rng_seed (&rng, seeds_single (1321));
    for (size_t round = 0; round < 500; round++)
        md5_of_so_many (1 + round % MD5_LANES, &rng);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (checksums_are_those_that_all_compute),
        cmocka_unit_test (bodies_that_come_at_once_have_their_own_sums),
        cmocka_unit_test (md5_of_several_at_once_is_that_of_each),
    };
    return cmocka_run_group_tests_name ("gateway_checksums", tests, NULL, NULL);
}
