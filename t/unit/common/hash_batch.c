/* SPDX-License-Identifier: MPL-2.0 */
/* Tests batched hashing by several threads. Each thread must get the sum of its own
 * data, and inputs must be paired when there are more threads than processors. */
#include <pthread.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/hash/hash_batch.h"
#include "common/rng.h"
#include "t/lib/seeds.h"

#include <cmocka.h>

#define LEN ((size_t)300 * 1024)

typedef struct worker {
    pthread_t thread;
    hash_batch_t *beside;
    unsigned number;
    bool right;
} worker_t;

static void run_all (void *(*main_of) (void *), size_t n)
{
    hash_batch_t *beside = hash_batch_new ();
    worker_t *workers = calloc (n, sizeof *workers);
    assert_non_null (workers);
    for (unsigned i = 0; i < n; i++) {
        workers[i] = (worker_t){.beside = beside, .number = i};
        assert_int_equal (
            pthread_create (&workers[i].thread, NULL, main_of, &workers[i]), 0);
    }
    for (size_t i = 0; i < n; i++)
        pthread_join (workers[i].thread, NULL);
    for (size_t i = 0; i < n; i++)
        assert_true (workers[i].right);
    free (workers);
    hash_batch_destroy (&beside);
    assert_null (beside);
}

/* --- SHA-256 --- */

static uint64_t first_seed;

/* Repeatedly hashes data in pieces of random length, and checks the sum. */
static void *hash_much (void *arg)
{
    worker_t *self = arg;
    uint8_t *data = malloc (LEN), sum[DIGEST_LEN], due[DIGEST_LEN];
    digest_t *digest = digest_new ();
    rng_t rng;
    rng_seed (&rng, first_seed + self->number);
    self->right = data != NULL;
    for (int round = 0; round < 20 && self->right; round++) {
        for (size_t i = 0; i < LEN; i++)
            data[i] = (uint8_t)(rng.state >> i % 57);
        digest_start (digest);
        for (size_t at = 0, n; at < LEN; at += n) {
            n = 64 * rng_below (&rng, 4000) + rng_below (&rng, 2);
            n = n < LEN - at ? n : LEN - at;
            hash_batch_digest (self->beside, digest, data + at, n);
        }
        digest_finish (digest, sum);
        digest_sha256 (data, LEN, due);
        self->right = memcmp (sum, due, sizeof sum) == 0;
    }
    digest_destroy (&digest);
    free (data);
    return NULL;
}

static void each_has_its_own_sum (void **state)
{
    (void)state;
    first_seed = seeds_single (0);
    run_all (hash_much, 1);
    run_all (hash_much, 7);
}

/* --- a fake hash that counts its batches --- */

static atomic_uint pairs;

static void add (void *state, const uint8_t *data, size_t len)
{
    uint64_t *sum = state;
    for (size_t i = 0; i < len; i++)
        *sum = *sum * 31 + data[i];
}

static void add_all (void *const states[], const uint8_t *const data[], size_t n,
                     size_t len)
{
    if (n == 1)
        sched_yield (); /* lets other threads queue up */
    pairs += n == 2;
    for (size_t i = 0; i < n; i++)
        add (states[i], data[i], len);
}

static void *add_until_two (void *arg)
{
    static const hash_batch_kind_t kind = {2, add_all};
    worker_t *self = arg;
    uint8_t *data = malloc (LEN);
    uint64_t sum = 0, due = 0;
    self->right = data != NULL;
    if (data)
        memset (data, (int)self->number, LEN);
    hash_batch_enter (self->beside);
    while (self->right && pairs == 0) {
        size_t len = LEN - self->number;
        hash_batch_update (self->beside, &kind, &sum, data, len);
        add (&due, data, len);
        self->right = sum == due;
    }
    hash_batch_leave (self->beside);
    free (data);
    return NULL;
}

static void two_are_done_together (void **state)
{
    (void)state;
    long cpus = sysconf (_SC_NPROCESSORS_ONLN);
    run_all (add_until_two, 2 * (size_t)(cpus > 0 ? cpus : 1) + 2);
    assert_true (pairs > 0);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (each_has_its_own_sum),
        cmocka_unit_test (two_are_done_together),
    };
    return cmocka_run_group_tests_name ("contents hashed side by side", tests, NULL,
                                        NULL);
}
