/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the hash map, with both arbitrary keys and integer keys. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include "common/map.h"
#include "common/rng.h"
#include "t/lib/seeds.h"

#include <cmocka.h> /* last, because its fail () macro conflicts with ours */

#define KEYS 3000

static bool match_number (const void *entry, const void *key)
{
    return *(const uint64_t *)entry == *(const uint64_t *)key;
}

/* Compares the map with an array. The poor hash makes probe sequences long enough to
 * wrap around. */
static void test_keys (void **state)
{
    static uint64_t numbers[KEYS];
    static bool there[KEYS];
    map_t *map = map_new_keyed (match_number);
    rng_t rng;
    size_t count = 0, cursor = 0, seen = 0;

    (void)state;
    memset (there, 0, sizeof there);
    rng_seed (&rng, seeds_single (5));
    for (uint64_t i = 0; i < KEYS; i++)
        numbers[i] = i;
    for (int round = 0; round < 60000; round++) {
        uint64_t i = rng_below (&rng, round < 40000 ? KEYS : 100);
        uint64_t hash = (numbers[i] % 97) * 7 - 3;

        assert_ptr_equal (map_find (map, hash, &i), there[i] ? &numbers[i] : NULL);
        if (there[i]) {
            assert_ptr_equal (map_take (map, hash, &i), &numbers[i]);
            count--;
        } else {
            map_add (map, hash, &numbers[i]);
            count++;
        }
        there[i] = !there[i];
        assert_int_equal (map_count (map), count);
    }
    for (uint64_t *entry; (entry = map_next (map, &cursor)); seen++)
        assert_true (there[*entry]);
    assert_int_equal (seen, count);
    map_destroy (&map, NULL);
    assert_null (map);
    map_destroy (&map, NULL);
}

static void test_shrinking (void **state)
{
    static uint64_t numbers[10000];
    map_t *map = map_new_keyed (match_number);

    (void)state;
    for (uint64_t i = 0; i < 10000; i++) {
        numbers[i] = i;
        map_add (map, map_hash (i), &numbers[i]);
    }
    for (uint64_t i = 0; i < 9990; i++)
        assert_non_null (map_take (map, map_hash (i), &i));
    for (uint64_t i = 9990; i < 10000; i++)
        assert_ptr_equal (map_find (map, map_hash (i), &i), &numbers[i]);
    assert_int_equal (map_count (map), 10);
    map_destroy (&map, NULL);
}

/* Compares the map with an array, while the same keys are inserted and removed many
 * times. */
static void test_numbers (void **state)
{
    static int items[512];
    bool there[512] = {false};
    const uint64_t seed = seeds_single (1);
    map_t *map = map_new (seed);
    rng_t rng;
    size_t count = 0;

    (void)state;
    rng_seed (&rng, seed);
    for (int i = 0; i < 200000; i++) {
        uint64_t id = rng_below (&rng, 512);
        if (rng_below (&rng, 2)) {
            map_put (map, id * 0x100000001ULL, &items[id]);
            count += !there[id];
            there[id] = true;
        } else {
            void *was = map_remove (map, id * 0x100000001ULL);
            assert_ptr_equal (was, there[id] ? &items[id] : NULL);
            count -= there[id];
            there[id] = false;
        }
        uint64_t look = rng_below (&rng, 512);
        assert_ptr_equal (map_get (map, look * 0x100000001ULL),
                          there[look] ? &items[look] : NULL);
        assert_int_equal (map_count (map), count);
    }
    size_t pos = 0, seen = 0;
    for (int *item; (item = map_next (map, &pos)); seen++)
        assert_true (there[item - items]);
    assert_int_equal (seen, count);
    map_destroy (&map, NULL);
}

static size_t dropped;

static void drop (void *entry)
{
    dropped += *(size_t *)entry;
}

/* A put replaces an entry, and map_destroy passes the remaining entries to its
 * callback. */
static void test_left_over (void **state)
{
    static size_t items[3] = {1, 10, 100};
    map_t *map = map_new (7);

    (void)state;
    map_put (map, 5, &items[0]);
    map_put (map, 5, &items[1]);
    map_put (map, 6, &items[2]);
    assert_int_equal (map_count (map), 2);
    assert_ptr_equal (map_get (map, 5), &items[1]);
    map_destroy (&map, drop);
    assert_int_equal (dropped, 110);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (test_keys),
        cmocka_unit_test (test_shrinking),
        cmocka_unit_test (test_numbers),
        cmocka_unit_test (test_left_over),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("map", tests, NULL, NULL);
}
