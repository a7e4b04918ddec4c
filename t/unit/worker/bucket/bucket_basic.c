/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the operations of a bucket store against a server that works. The cases use
 * only store.h, so t/3515-bucket-servers.t also runs them against real S3 servers. */
#include "t/unit/worker/bucket/bucket_fixture.h"

#include <sys/param.h>

#include "common/memory.h"
#include "msgs/frames/cells.h"
#include "t/lib/skip.h"

static void chunks_survive_a_restart (void **state)
{
    static const size_t sizes[] = {1, SMALL, BLOCK, BLOCK + 1, LARGE, 4 * MIB + 17};
    fixture_t *f = *state;
    uint64_t total = 0, bytes;

    for (size_t i = 0; i < 6; total += sizes[i++])
        fixture_put (f, i, sizes[i]);
    assert_int_equal (storetest_count (&f->t, STORED), 6);
    assert_int_equal (f->t.changes[0].upload, 5);
    store_disk_t before = fixture_disk (f);
    fixture_reopen (f);
    for (size_t i = 0; i < 6; i++) {
        copykey_t key = fixture_key (i, sizes[i]);

        assert_int_equal (storetest_check (&f->t, i, sizes[i]), DFS_OK);
        assert_int_equal (store_verify (f->t.store, &key, &bytes, NULL), DFS_OK);
        assert_int_equal (bytes, sizes[i]);
    }
    store_disk_t disk = fixture_disk (f);
    assert_int_equal (disk.incarnation, before.incarnation);
    assert_int_equal (disk.last_seq, 6);
    assert_int_equal (disk.chunks, 6);
    assert_int_equal (disk.disk_class, DISK_BUCKET);
    assert_int_equal (disk.usage[FORM_PLAIN].stored_bytes, total);
    assert_int_equal (storetest_check (&f->t, 99, SMALL), DFS_ENOENT);
}

static void ranges_are_read_and_prefetched (void **state)
{
    static const size_t ranges[][2] = {
        {0, BLOCK}, {2 * BLOCK, 2 * BLOCK}, {4 * BLOCK, LARGE - 4 * BLOCK}};
    static uint8_t got[2 * BLOCK];
    fixture_t *f = *state;
    uint32_t *crcs, got_crcs[2];
    store_info_t info;
    copykey_t key = fixture_put (f, 1, LARGE);
    uint8_t *data = storetest_chunk (1, LARGE, &key, &crcs);
    store_chunk_t *chunk = store_open_chunk (f->t.store, &key, NULL);

    for (size_t i = 0; i < 6; i++) {
        size_t offset = ranges[i % 3][0], len = ranges[i % 3][1];

        WAIT_UNTIL (i < 3 || store_prefetch (chunk, offset, len));
        assert_int_equal (store_read (chunk, offset, got, len, got_crcs, true, NULL),
                          0);
        assert_memory_equal (got, data + offset, len);
        assert_int_equal (got_crcs[0], crcs[offset / BLOCK]);
    }
    assert_int_equal (store_read (chunk, 5 * BLOCK, got, 1, NULL, true, NULL),
                      DFS_EINVAL);
    if (f->server) /* the table has 20 bytes */
        assert_int_equal (fixture_requests (f->server_dir, "bytes=131092-262163"), 2);
    store_mark_read (chunk);
    store_close_chunk (&chunk);
    WAIT_UNTIL (store_find (f->t.store, &key, &info, NULL) == 1 && info.read_days == 1);
    assert_int_equal (info.read_day, fixture_day);
    free (data);
    free (crcs);
}

static int put_form (fixture_t *f, const store_new_t *what, const void *data)
{
    uint32_t crcs[16];
    int64_t cookie = storetest_cookie (&f->t);

    digest_blocks (data, what->stored_len, crcs);
    int rc = store_put (f->t.store, what, data, crcs, (uint64_t)cookie, NULL);
    return rc < 0 ? (int)storetest_void (&f->t, (uint64_t)cookie, rc)
                  : storetest_wait (&f->t, cookie);
}

static void a_compressed_chunk_keeps_its_form (void **state)
{
    static uint8_t text[LARGE] = "compressible";
    fixture_t *f = *state;
    store_info_t info;
    size_t len;
    uint8_t *cells = cells_compress (&(struct iovec){text, sizeof text}, 1, &len);
    store_new_t what = {
        .true_len = LARGE, .stored_len = len, .encoding = ENCODING_CELLS, .birth = 4};

    assert_int_equal (put_form (f, &what, cells), DFS_EDAMAGED); /* the key is wrong */
    digest_sha256 (text, sizeof text, what.key.digest);
    assert_int_equal (put_form (f, &what, cells), DFS_OK);
    fixture_lose_directory (f);
    fixture_reopen (f);
    assert_int_equal (store_find (f->t.store, &what.key, &info, NULL), 1);
    assert_int_equal (info.encoding, ENCODING_CELLS);
    assert_int_equal (info.true_len, LARGE);
    assert_int_equal (info.stored_len, len);
    assert_int_equal (store_verify (f->t.store, &what.key, NULL, NULL), DFS_OK);
    assert_int_equal (fixture_disk (f).chunks, 1);
    assert_int_equal (fixture_disk (f).usage[FORM_COMPRESSED].true_bytes, LARGE);
    free (cells);
}

static void unsuitable_chunks_are_refused (void **state)
{
    static const uint64_t capacity = LARGE;
    fixture_t *f = *state;
    store_new_t shard = {.key.part = 1025, .true_len = 1, .stored_len = 1, .birth = 1};

    assert_int_equal (put_form (f, &shard, "x"), DFS_EINVAL);
    fixture_level = 2;
    assert_int_equal (storetest_put_wait (&f->t, 1, SMALL, 1), DFS_EVERSION);
    assert_int_equal (storetest_put_wait (&f->t, 1, LARGE, 1), DFS_EVERSION);
    if (f->server)
        assert_int_equal (fixture_requests (f->server_dir, "PUT"), 0);
    fixture_level = 3;
    f->t.config.capacity = &capacity;
    fixture_reopen (f);
    fixture_put (f, 1, SMALL);
    assert_int_equal (storetest_put_wait (&f->t, 2, LARGE, 1), DFS_ENOSPC);
}

static void a_renewal_writes_a_new_object (void **state)
{
    fixture_t *f = *state;
    copykey_t key = fixture_put (f, 1, LARGE);
    uint64_t size = fixture_disk (f).used;
    store_info_t info;

    assert_int_equal (storetest_put_wait (&f->t, 1, LARGE, 10), DFS_EEXIST);
    assert_int_equal (storetest_put_wait (&f->t, 1, LARGE, 20), DFS_OK);
    assert_int_equal (storetest_count (&f->t, RENEWED), 1);
    assert_int_equal (store_drop (f->t.store, &key, 20, NULL), DFS_ECONFLICT);
    assert_int_equal (fixture_disk (f).used, 2 * size);
    assert_int_equal (store_reclaim (f->t.store, UINT64_MAX, NULL), DFS_OK);
    fixture_lose_directory (f);
    fixture_reopen (f);
    assert_int_equal (fixture_disk (f).used, size);
    assert_int_equal (store_find (f->t.store, &key, &info, NULL), 1);
    assert_int_equal (info.birth, 20);
    assert_int_equal (storetest_check (&f->t, 1, LARGE), DFS_OK);
}

static void a_drop_deletes_only_after_the_grace_period (void **state)
{
    fixture_t *f = *state;
    copykey_t key = fixture_put (f, 1, SMALL);

    assert_int_equal (store_drop (f->t.store, &key, 11, NULL), DFS_OK);
    assert_int_equal (storetest_count (&f->t, GONE), 1);
    assert_int_equal (storetest_check (&f->t, 1, SMALL), DFS_ENOENT);
    assert_int_equal (store_drop (f->t.store, &key, 11, NULL), DFS_ENOENT);
    fixture_reopen (f);
    fixture_scrub (f); /* the keeper has now had a turn */
    assert_int_equal (store_restore (f->t.store, &key, NULL), DFS_OK);
    assert_int_equal (storetest_check (&f->t, 1, SMALL), DFS_OK);

    f->t.config.grace = 1;
    fixture_reopen (f);
    assert_int_equal (store_drop (f->t.store, &key, 11, NULL), DFS_OK);
    WAIT_UNTIL (fixture_disk (f).used == 0);
    assert_int_equal (store_restore (f->t.store, &key, NULL), DFS_ENOENT);
    fixture_lose_directory (f);
    fixture_reopen (f);
    assert_int_equal (fixture_disk (f).used, 0);
}

static void changes_and_inventories_are_durable (void **state)
{
    fixture_t *f = *state;
    store_change_t changes[8];
    store_info_t infos[8];
    uint64_t seq;

    for (uint64_t i = 0; i < 5; i++)
        fixture_put (f, i, SMALL);
    storetest_drop (&f->t, 2, SMALL);
    fixture_reopen (f);
    assert_int_equal (store_changes (f->t.store, 0, 1, changes, 8, NULL), 6);
    for (size_t i = 0; i < 6; i++) {
        assert_int_equal (changes[i].seq, i + 1);
        assert_int_equal (changes[i].kind, i < 5 ? STORED : GONE);
        assert_int_equal (copykey_cmp (&changes[i].key, &f->t.changes[i].key), 0);
    }
    assert_int_equal (store_inventory (f->t.store, 0, NULL, infos, 3, &seq, NULL), 3);
    assert_int_equal (seq, 6);
    assert_int_equal (
        store_inventory (f->t.store, 0, &infos[2].key, infos + 3, 5, &seq, NULL), 1);
    for (size_t i = 0; i < 3; i++)
        assert_true (copykey_cmp (&infos[i].key, &infos[i + 1].key) < 0);
    /* The store keeps as many changes as it has replicas. */
    storetest_close (&f->t);
    f->t.config.changes_min = 1;
    fixture_reopen (f);
    storetest_drop (&f->t, 3, SMALL);
    assert_int_equal (store_changes (f->t.store, 0, 4, changes, 8, NULL), DFS_ESTALE);
    assert_int_equal (store_changes (f->t.store, 0, 5, changes, 8, NULL), 3);
}

/* DFS_TEST_OBJECTS raises the count above the page size of a real server. */
static void the_index_is_rebuilt_from_a_listing (void **state)
{
    const char *objects = getenv ("DFS_TEST_OBJECTS");
    uint64_t n = objects ? strtoull (objects, NULL, 10) : 20;
    fixture_t *f = *state;
    store_info_t info;
    copykey_t key = fixture_key (0, SMALL);

    for (uint64_t i = 0; i < n; i++)
        fixture_put (f, i, SMALL);
    assert_int_equal (storetest_put_wait (&f->t, 0, SMALL, 100), DFS_OK);
    store_disk_t before = fixture_disk (f);
    storetest_close (&f->t);
    assert_int_equal (bucket_rebuild_index (f->t.dirs[0], &f->bucket, NULL), DFS_OK);
    fixture_reopen (f);
    assert_int_equal (fixture_disk (f).chunks, n);
    assert_int_not_equal (fixture_disk (f).incarnation, before.incarnation);
    assert_int_equal (store_find (f->t.store, &key, &info, NULL), 1);
    assert_int_equal (info.birth, 100);
    assert_int_equal (info.verified_at, 0);
    assert_int_equal (store_reclaim (f->t.store, UINT64_MAX, NULL), DFS_OK);
    assert_int_equal (fixture_disk (f).used, before.used); /* no drop, so no deletion */
    for (uint64_t i = 0; i < 20; i++)
        assert_int_equal (storetest_check (&f->t, i, SMALL), DFS_OK);
}

static void a_stopped_worker_restores_from_quarantine (void **state)
{
    fixture_t *f = *state;
    copykey_t key = fixture_put (f, 1, SMALL);
    const char *dir = f->t.dirs[0];
    char chunk[COPYKEY_TEXT], text[1024] = "";
    uint64_t count;

    fixture_put (f, 2, SMALL);
    storetest_drop (&f->t, 1, SMALL);
    storetest_drop (&f->t, 2, SMALL);
    assert_int_equal (bucket_take_back (dir, &f->bucket, NULL, &count, NULL),
                      DFS_EINUSE);
    storetest_close (&f->t);
    FILE *out = fmemopen (text, sizeof text, "w");
    assert_int_equal (bucket_quarantine (dir, &f->bucket, out, NULL), DFS_OK);
    fclose (out);
    assert_non_null (strstr (text, copykey_text (&key, chunk)));
    chunk[8] = 0;
    assert_int_equal (bucket_take_back (dir, &f->bucket, chunk, &count, NULL), DFS_OK);
    assert_int_equal (count, 1);
    fixture_reopen (f);
    assert_int_equal (storetest_check (&f->t, 1, SMALL), DFS_OK);
    assert_int_equal (storetest_check (&f->t, 2, SMALL), DFS_ENOENT);
}

static void large_chunks_need_little_memory (void **state)
{
    fixture_t *f = *state;
    store_new_t what = {.true_len = 64 * MIB, .stored_len = 64 * MIB};
    static uint8_t zeros[MIB];
    uint32_t crcs[MIB / BLOCK];
    uint64_t before = memory_resident (), peak = before;
    digest_t *digest = digest_new ();

    if (f->server) {
        digest_destroy (&digest);
        skip_because (
            "the private server keeps whole objects in this process's memory");
    }
    digest_blocks (zeros, MIB, crcs);
    digest_start (digest);
    for (size_t i = 0; i < 64; i++)
        digest_update (digest, zeros, MIB);
    digest_finish (digest, what.key.digest);
    digest_destroy (&digest);
    store_append_t *append =
        store_begin (f->t.store, &what, (uint64_t)storetest_cookie (&f->t), NULL);
    for (uint64_t at = 0; at < what.stored_len; at += MIB)
        assert_int_equal (store_write (append, at, zeros, MIB, crcs, NULL), DFS_OK);
    store_seal (&append);
    WAIT_UNTIL ((peak = MAX (peak, memory_resident ()), fixture_disk (f).chunks == 1));
    store_chunk_t *chunk = store_open_chunk (f->t.store, &what.key, NULL);
    WAIT_UNTIL (
        (peak = MAX (peak, memory_resident ()), store_prefetch (chunk, 0, 64 * MIB)));
    assert_int_equal (store_read (chunk, 63 * MIB, zeros, MIB, NULL, true, NULL),
                      DFS_OK);
    store_close_chunk (&chunk);
    assert_true (peak - before < 32 * MIB);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        FIXTURE_TEST (chunks_survive_a_restart),
        FIXTURE_TEST (ranges_are_read_and_prefetched),
        FIXTURE_TEST (a_compressed_chunk_keeps_its_form),
        FIXTURE_TEST (unsuitable_chunks_are_refused),
        FIXTURE_TEST (a_renewal_writes_a_new_object),
        FIXTURE_TEST (a_drop_deletes_only_after_the_grace_period),
        FIXTURE_TEST (changes_and_inventories_are_durable),
        FIXTURE_TEST (the_index_is_rebuilt_from_a_listing),
        FIXTURE_TEST (a_stopped_worker_restores_from_quarantine),
        FIXTURE_TEST (large_chunks_need_little_memory),
    };

    fixture_main ();
    return cmocka_run_group_tests_name ("bucket_basic", tests, NULL, NULL);
}
