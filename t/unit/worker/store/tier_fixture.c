/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the store that tier_fixture.h describes. A failed step fails the test. */
#include "t/unit/worker/store/tier_fixture.h"

#include "worker/store/disk/store_private.h"

static const uint8_t classes[] = {[HDD] = DISK_HDD, [SSD] = DISK_SSD};
uint64_t capacity[2];
atomic_uint day;

static uint16_t today (void)
{
    return (uint16_t)day;
}

void prepare (storetest_t *t, uint64_t ssd_bytes)
{
    storetest_init (t, 2);
    day = DAY_ONE;
    capacity[HDD] = 64 * MIB;
    capacity[SSD] = ssd_bytes + RESERVE;
    t->config.classes = classes;
    t->config.capacity = capacity;
    t->config.reserve = RESERVE;
    t->config.today = today;
    t->config.no_mover = true;
}

void resize_ssd (storetest_t *t, uint64_t bytes)
{
    storetest_close (t);
    capacity[SSD] = bytes + RESERVE;
    storetest_open (t);
}

copykey_t key_of (uint64_t seed, size_t len)
{
    copykey_t key;

    free (storetest_chunk (seed, len, &key, NULL));
    return key;
}

int holders_of (storetest_t *t, const copykey_t *key)
{
    entry_t entry;
    int bits = 0;

    for (size_t i = 0; i < t->store->n; i++)
        bits |= (disk_lookup (t->store->disks[i], key, &entry, NULL) == 1) << i;
    return bits;
}

int holders (storetest_t *t, uint64_t seed, size_t len)
{
    copykey_t key = key_of (seed, len);

    return holders_of (t, &key);
}

store_info_t info_of (storetest_t *t, uint64_t seed, size_t len)
{
    copykey_t key = key_of (seed, len);
    store_info_t info;

    assert_int_equal (store_find (t->store, &key, &info, NULL), 1);
    return info;
}

void put_range (storetest_t *t, uint64_t first, uint64_t last, size_t len)
{
    for (uint64_t seed = first; seed <= last; seed++)
        assert_int_equal (storetest_put_wait (t, seed, len, seed), 0);
}

copykey_t put_shard (storetest_t *t, uint64_t seed, size_t len)
{
    return put_shard_at (t, seed, len, 0);
}

copykey_t put_shard_at (storetest_t *t, uint64_t seed, size_t len, unsigned index)
{
    store_new_t what = {.true_len = len, .stored_len = len, .birth = seed};
    uint32_t *crcs;
    void *data = storetest_chunk (seed, len, &what.key, &crcs);
    int64_t cookie = storetest_cookie (t);

    what.key.part = (uint16_t)(1024 + index);
    assert_int_equal (store_put (t->store, &what, data, crcs, (uint64_t)cookie, NULL),
                      0);
    assert_int_equal (storetest_wait (t, cookie), 0);
    free (data);
    free (crcs);
    return what.key;
}

void read_daily (storetest_t *t, copykey_t key, int days)
{
    for (int i = 0; i < days; i++) {
        store_chunk_t *chunk = store_open_chunk (t->store, &key, NULL);

        assert_non_null (chunk);
        day++;
        store_mark_read (chunk);
        store_close_chunk (&chunk);
    }
}

void acknowledge (storetest_t *t)
{
    store_disk_t disks[3];

    store_disks (t->store, disks, 3);
    for (uint32_t i = 0; i < t->store->n; i++)
        store_acknowledge (t->store, i, disks[i].last_seq);
}

int settle (storetest_t *t)
{
    dfs_error_t err;
    int rc;

    for (int round = 0; (rc = store_move (t->store, &err)) > 0; round++) {
        assert_true (round < 100);
        acknowledge (t);
    }
    return rc;
}
