/* SPDX-License-Identifier: MPL-2.0 */
/* Tests a bucket store against a server that fails, hangs, loses objects or returns
 * wrong bytes, and tests the scrub that finds such faults. Each case has a private
 * server. */
#include "common/kv_private.h"
#include "t/unit/worker/bucket/bucket_fixture.h"

#include <arpa/inet.h>
#include <fcntl.h>

#include "common/io.h"
#include "msgs/node.h"

static bool is_healthy (fixture_t *f)
{
    store_disk_t disk = fixture_disk (f);

    return disk.condition == CONDITION_OK && !*disk.trouble;
}

static void flip_bit (const char *path, off_t offset)
{
    int fd = open (path, O_RDWR);
    uint8_t byte;

    assert_int_equal (pread (fd, &byte, 1, offset), 1);
    byte ^= 1;
    assert_int_equal (pwrite (fd, &byte, 1, offset), 1);
    close (fd);
}

static int read_block (fixture_t *f, const copykey_t *key, size_t block,
                       dfs_error_t *err)
{
    static uint8_t data[BLOCK];
    store_chunk_t *chunk = store_open_chunk (f->t.store, key, err);
    int rc = chunk ? store_read (chunk, block * BLOCK, data, BLOCK, NULL, true, err)
                   : err->code;

    store_close_chunk (&chunk);
    return rc;
}

/* The store has one chunk, KEY, and the bucket fails in a way that TEXT describes. */
static void expect_outage (fixture_t *f, const copykey_t *key, const char *text)
{
    dfs_error_t err;

    assert_int_equal (read_block (f, key, 1, &err), DFS_EUNAVAIL);
    assert_non_null (strstr (err.text, text));
    assert_true (fixture_trouble_has (f, text));
    assert_int_equal (fixture_disk (f).condition, CONDITION_READ_ONLY);
    assert_int_equal (store_verify (f->t.store, key, NULL, NULL), DFS_EUNAVAIL);
}

static void expect_recovery (fixture_t *f)
{
    WAIT_UNTIL (is_healthy (f));
    assert_int_equal (storetest_check (&f->t, 1, LARGE), DFS_OK);
    assert_int_equal (fixture_disk (f).last_seq, 1); /* nothing was marked */
}

static void a_failing_bucket_marks_nothing_and_recovers (void **state)
{
    static const char *const modes[][2] = {{"fail", "503 SlowDown"},
                                           {"deny", "403 AccessDenied"},
                                           {"redirect", "redirects are not followed"},
                                           {"garbage", "wrong bytes"}};
    fixture_t *f = *state;
    copykey_t key = fixture_put (f, 1, LARGE);

    for (size_t i = 0; i < sizeof modes / sizeof *modes; i++) {
        fixture_mode (f, modes[i][0]);
        expect_outage (f, &key, modes[i][1]);
        assert_int_equal (storetest_put_wait (&f->t, 2, SMALL, 1), DFS_EUNAVAIL);
        fixture_mode (f, "ok");
        expect_recovery (f);
    }
    assert_int_equal (fixture_requests (f->server_dir, "redirected"), 0);
    fixture_put (f, 2, SMALL);
}

static void an_archived_object_is_found_and_stays_reported (void **state)
{
    fixture_t *f = *state;

    fixture_put (f, 1, LARGE);
    fixture_mode (f, "archived");
    f->t.config.probe_every = 3600 * SEC; /* only one probe, at the start */
    fixture_reopen (f);
    WAIT_UNTIL (fixture_trouble_has (f, "remove the lifecycle rule"));
    const size_t labels = fixture_requests (f->server_dir, "dfs-label");
    WAIT_UNTIL (fixture_requests (f->server_dir, "dfs-label") >= labels + 2);
    assert_int_equal (fixture_disk (f).fault, STORE_FAULT_BUCKET_READ);
    fixture_mode (f, "ok");
    expect_recovery (f);
}

static void broken_transfers_are_not_damage (void **state)
{
    fixture_t *f = *state;
    copykey_t key = fixture_put (f, 1, LARGE);
    dfs_error_t err;

    fixture_mode (f, "cut");
    assert_int_equal (read_block (f, &key, 0, &err), DFS_EUNAVAIL);
    fixture_mode (f, "norange");
    assert_int_equal (read_block (f, &key, 1, &err), DFS_EUNAVAIL);
    assert_non_null (strstr (err.text, "does not support ranges"));
    fixture_mode (f, "ok");
    expect_recovery (f);
}

/* Returns a socket that refuses connections, and keeps other programs off PORT. */
static int hold_port (uint16_t port)
{
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons (port),
                                  .sin_addr.s_addr = htonl (INADDR_LOOPBACK)};
    int fd = socket (AF_INET, SOCK_STREAM, 0), on = 1;

    setsockopt (fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    assert_int_equal (bind (fd, (struct sockaddr *)&address, sizeof address), 0);
    return fd;
}

static void a_stopped_server_is_unavailable (void **state)
{
    fixture_t *f = *state;
    copykey_t key = fixture_put (f, 1, LARGE);
    uint16_t port = s3_server_port (f->server);
    dfs_error_t err;

    fixture_mode (f, "fail");
    storetest_close (&f->t);
    assert_int_equal (bucket_rebuild_index (f->t.dirs[0], &f->bucket, &err),
                      DFS_EUNAVAIL);
    fixture_reopen (f);
    assert_int_equal (fixture_disk (f).chunks, 1);
    fixture_mode (f, "ok");
    WAIT_UNTIL (storetest_check (&f->t, 1, LARGE) == DFS_OK);

    storetest_close (&f->t);
    s3_server_stop (&f->server);
    int holder = hold_port (port);
    fixture_reopen (f);
    expect_outage (f, &key, "GET failed");
    fixture_lose_directory (f);
    assert_null (
        bucket_open (&f->t.config, &err)); /* it must not report an empty disk */
    assert_non_null (strstr (err.text, "cannot build the index"));
    close (holder);
    assert_non_null (f->server = s3_server_start (f->server_dir, port));
    fixture_reopen (f);
    expect_recovery (f);
}

static void a_hanging_bucket_blocks_only_its_requests (void **state)
{
    fixture_t *f = *state;
    copykey_t key = fixture_put (f, 1, LARGE), other = fixture_put (f, 2, SMALL);
    store_chunk_t *ready = store_open_chunk (f->t.store, &other, NULL);
    store_chunk_t *waiting = store_open_chunk (f->t.store, &key, NULL);
    uint8_t data[SMALL];
    store_info_t info;

    WAIT_UNTIL (store_prefetch (ready, 0, SMALL));
    fixture_mode (f, "stall");
    size_t puts = fixture_requests (f->server_dir, "PUT");
    int64_t cookie = storetest_put (&f->t, 3, SMALL, 1);
    WAIT_UNTIL (fixture_requests (f->server_dir, "PUT") > puts);
    fixture_mode (f, "hang");
    assert_false (store_prefetch (waiting, 0, LARGE));
    assert_int_equal (store_read (ready, 0, data, SMALL, NULL, true, NULL), DFS_OK);
    assert_int_equal (store_find (f->t.store, &key, &info, NULL), 1);
    assert_int_equal (store_drop (f->t.store, &other, 11, NULL), DFS_OK);
    assert_true (is_healthy (f)); /* none of these calls waited for the timeout */
    assert_false (store_prefetch (waiting, 0, LARGE));
    store_close_chunk (&ready);
    store_close_chunk (&waiting);
    storetest_close (&f->t);
    assert_int_equal (storetest_wait (&f->t, cookie), DFS_EUNAVAIL);
}

static void a_hanging_bucket_times_out (void **state)
{
    fixture_t *f = *state;
    copykey_t key = fixture_put (f, 1, LARGE);
    dfs_error_t err;
    store_chunk_t *chunk;

    storetest_close (&f->t);
    f->bucket.timeout_ns = 2 * SEC;
    fixture_mode (f, "hang");
    fixture_reopen (f);
    expect_outage (f, &key, "timed out");
    /* After a failed probe, readers get the error without a request. */
    WAIT_UNTIL (!(chunk = store_open_chunk (f->t.store, &key, &err)) ||
                (store_close_chunk (&chunk), false));
    assert_int_equal (err.code, DFS_EUNAVAIL);
    fixture_mode (f, "ok");
    WAIT_UNTIL (storetest_check (&f->t, 1, LARGE) == DFS_OK);
    assert_int_equal (fixture_disk (f).last_seq, 1);
}

static void a_wrong_prefix_marks_nothing (void **state)
{
    fixture_t *f = *state;
    copykey_t key = fixture_put (f, 1, LARGE);

    storetest_close (&f->t);
    f->url[strlen (f->url) - 1] = 'c';
    fixture_reopen (f);
    expect_outage (f, &key, "dfs-label is missing");
    storetest_close (&f->t);
    f->url[strlen (f->url) - 1] = 'b';
    fixture_reopen (f);
    expect_recovery (f);
}

static void an_upload_counts_only_after_it_was_read_back (void **state)
{
    fixture_t *f = *state;

    fixture_put (f, 1, LARGE);
    fixture_mode (f, "corrupt");
    assert_int_equal (storetest_put_wait (&f->t, 2, LARGE, 1), DFS_EUNAVAIL);
    assert_int_equal (storetest_check (&f->t, 2, LARGE), DFS_ENOENT);
    fixture_mode (f, "readonly");
    assert_int_equal (storetest_put_wait (&f->t, 3, LARGE, 1), DFS_EUNAVAIL);
    assert_int_equal (storetest_check (&f->t, 1, LARGE), DFS_OK);
    fixture_mode (f, "ok");
    expect_recovery (f);
    fixture_mode (f, "mute");
    assert_int_equal (storetest_put_wait (&f->t, 4, LARGE, 1), DFS_EUNAVAIL);
    fixture_mode (f, "ok");
    expect_recovery (f);
    fixture_mode (f, "throttle");
    assert_int_equal (storetest_put_wait (&f->t, 5, LARGE, 1), DFS_EUNAVAIL);
    fixture_mode (f, "ok");
    expect_recovery (f);
    fixture_mode (f, "throttle");
    assert_int_equal (storetest_put_wait (&f->t, 5, LARGE, 2), DFS_EUNAVAIL);
    fixture_mode (f, "ok");
    expect_recovery (f);

    /* Another data directory may have reported a correct object, so one is kept. */
    assert_int_equal (store_reclaim (f->t.store, UINT64_MAX, NULL), DFS_OK);
    fixture_scrub (f);
    assert_int_equal (storetest_check (&f->t, 4, LARGE), DFS_OK);
    assert_int_equal (storetest_check (&f->t, 5, LARGE), DFS_OK);
    assert_int_equal (store_reclaim (f->t.store, UINT64_MAX, NULL), DFS_OK);
    for (uint64_t seed = 1; seed <= 5; seed++) {
        const copykey_t key = fixture_key (seed, LARGE);

        assert_int_equal (fixture_objects (f, &key, NULL), seed == 1 || seed >= 4);
    }
}

static void a_page_of_a_proxy_is_neither_damage_nor_a_deletion (void **state)
{
    fixture_t *f = *state;
    copykey_t key = fixture_put (f, 1, LARGE), dropped = fixture_put (f, 2, SMALL);

    storetest_drop (&f->t, 2, SMALL);
    for (int i = 0; i < 2; i++) {
        fixture_mode (f, i ? "page404" : "page");
        assert_int_equal (store_verify (f->t.store, &key, NULL, NULL), DFS_EUNAVAIL);
        assert_int_equal (store_reclaim (f->t.store, UINT64_MAX, NULL), DFS_EUNAVAIL);
    }
    fixture_mode (f, "ok");
    WAIT_UNTIL (fixture_objects (f, &dropped, NULL) == 0);
    assert_int_equal (storetest_count (&f->t, DAMAGED), 0);
}

static void wrong_bytes_are_damage (void **state)
{
    fixture_t *f = *state;
    char paths[6][1024];
    copykey_t keys[6];
    dfs_error_t err;

    for (size_t i = 0; i < 6; i++) {
        keys[i] = fixture_put (f, i, LARGE);
        assert_int_equal (fixture_objects (f, &keys[i], paths[i]), 1);
    }
    flip_bit (paths[0], 20 + 2 * BLOCK);
    assert_int_equal (read_block (f, &keys[0], 1, &err), DFS_OK);
    flip_bit (paths[1], 0); /* in the table */
    assert_int_equal (truncate (paths[2], BLOCK), 0);
    assert_int_equal (rename (paths[4], paths[3]),
                      0); /* intact, but of another chunk */
    for (size_t i = 0; i < 5; i++) {
        assert_int_equal (read_block (f, &keys[i], 2, &err), DFS_EDAMAGED);
        assert_int_equal (storetest_count (&f->t, DAMAGED), i + 1);
    }
    assert_int_equal (truncate (paths[5], 2 * LARGE), 0);
    assert_int_equal (store_verify (f->t.store, &keys[5], NULL, NULL), DFS_EDAMAGED);
    assert_int_equal (fixture_disk (f).chunks, 0);

    /* A damaged object stays until a drop or a replacement, and may recover. */
    assert_int_equal (store_reclaim (f->t.store, UINT64_MAX, NULL), DFS_OK);
    assert_int_equal (fixture_requests (f->server_dir, "DELETE"), 0);
    flip_bit (paths[0], 20 + 2 * BLOCK);
    WAIT_UNTIL (fixture_disk (f).chunks == 1);
    assert_int_equal (storetest_check (&f->t, 0, LARGE), DFS_OK);
    fixture_put (f, 1, LARGE);
    assert_int_equal (store_drop (f->t.store, &keys[2], 11, NULL), DFS_ENOENT);
    assert_int_equal (store_reclaim (f->t.store, UINT64_MAX, NULL), DFS_OK);
    assert_int_equal (fixture_objects (f, &keys[1], NULL), 1);
    assert_int_equal (fixture_objects (f, &keys[2], NULL), 0);
    assert_int_equal (storetest_check (&f->t, 1, LARGE), DFS_OK);
}

/* Release 0.3.0 has no table of the standby rows. */
static void a_standby_object_of_an_older_index_recovers (void **state)
{
    static const char *const tables[] = {"standby"};
    fixture_t *f = *state;
    copykey_t key = fixture_put (f, 1, LARGE);
    char object[1024], index[400];
    dfs_error_t err;

    fixture_objects (f, &key, object);
    flip_bit (object, 20 + 2 * BLOCK);
    assert_int_equal (read_block (f, &key, 2, &err), DFS_EDAMAGED);
    storetest_close (&f->t);
    snprintf (index, sizeof index, "%s/bucket-index", f->t.dirs[0]);
    kv_t *kv = kv_open (index, tables, 1, GIB, 0, &err);
    kv_txn_t *txn = kv_begin (kv, true, &err);
    txn->written++;
    assert_int_equal (mdb_drop (txn->mdb, kv_dbi (kv, 0), 1), 0);
    assert_int_equal (kv_commit (kv, &txn, &err), DFS_OK);
    kv_close (&kv);
    flip_bit (object, 20 + 2 * BLOCK);
    fixture_reopen (f);
    WAIT_UNTIL (fixture_disk (f).chunks == 1);
}

static void a_deletion_with_a_lost_reply_is_final (void **state)
{
    fixture_t *f = *state;
    copykey_t key = fixture_put (f, 1, SMALL);

    storetest_drop (&f->t, 1, SMALL);
    fixture_mode (f, "mute");
    assert_int_equal (store_reclaim (f->t.store, UINT64_MAX, NULL), DFS_EUNAVAIL);
    assert_true (fixture_trouble_has (f, "DELETE failed"));
    assert_int_equal (store_restore (f->t.store, &key, NULL), DFS_ENOENT);
    fixture_mode (f, "ok");
    WAIT_UNTIL (fixture_disk (f).used == 0 && is_healthy (f));
}

static uint64_t scrubbed (fixture_t *f)
{
    store_scrub_t scrub;

    store_scrub_state (f->t.store, &scrub);
    return scrub.chunks;
}

static void scrub_compares_weekly_and_reads_a_sample (void **state)
{
    fixture_t *f = *state;
    char path[1024];

    for (uint64_t i = 0; i < 149; i++)
        fixture_put (f, i, 6000);
    copykey_t lost = fixture_put (f, 200, 6000);
    store_tune (f->t.store, GIB, 0);
    fixture_day += 30;
    WAIT_UNTIL (scrubbed (f) >= 2); /* 1 % of 150 objects, rounded up */
    fixture_objects (f, &lost, path);
    unlink (path);
    fixture_day += 7;
    storetest_wait_changes (&f->t, DAMAGED, 1);
    WAIT_UNTIL (scrubbed (f) >= 3);
    assert_int_equal (fixture_disk (f).chunks, 149);
    assert_true (scrubbed (f) < 10);
}

static void a_wrong_listing_marks_and_deletes_nothing (void **state)
{
    fixture_t *f = *state;
    copykey_t key = fixture_put (f, 1, LARGE);
    char path[1024];

    fixture_mode (f, "unlisted");
    store_tune (f->t.store, GIB, 0);
    fixture_day += 7;
    WAIT_UNTIL (scrubbed (f) >= 1);
    fixture_mode (f, "ok");
    fixture_objects (f, &key, path);
    strcpy (strrchr (path, '+'), "+notes.txt");
    close (creat (path, 0644));
    fixture_scrub (f);
    assert_int_equal (store_reclaim (f->t.store, UINT64_MAX, NULL), DFS_OK);
    assert_int_equal (fixture_requests (f->server_dir, "DELETE"), 0);
    expect_recovery (f);
}

/* The proxy is a second private server on loopback. */
static void the_environment_has_no_effect (void **state)
{
    fixture_t *f = *state;
    char dir[400], proxy_url[64], moved[600];
    dfs_error_t err;

    storetest_close (&f->t);
    snprintf (dir, sizeof dir, "%s/proxy", f->t.root);
    s3_server_t *proxy = s3_server_start (dir, 0);
    snprintf (proxy_url, sizeof proxy_url, "http://127.0.0.1:%u",
              s3_server_port (proxy));
    unsetenv ("no_proxy");
    unsetenv ("NO_PROXY");
    setenv ("http_proxy", proxy_url, 1);
    setenv ("ALL_PROXY", proxy_url, 1);
    setenv ("AWS_ACCESS_KEY_ID", "TESTKEY", 1);
    setenv ("AWS_SECRET_ACCESS_KEY", "test-secret", 1);
    fixture_reopen (f);
    copykey_t key = fixture_put (f, 1, LARGE);
    s3_server_stop (&proxy);
    assert_int_equal (fixture_requests (dir, " "), 0);

    snprintf (moved, sizeof moved, "%s.moved", f->credentials);
    assert_int_equal (rename (f->credentials, moved), 0);
    assert_int_equal (bucket_check (&f->bucket, &err), DFS_ECONFIG);
    expect_outage (f, &key, "credentials file");
    assert_int_equal (rename (moved, f->credentials), 0);
    expect_recovery (f);
}

static void a_block_with_a_wrong_crc_is_refused (void **state)
{
    fixture_t *f = *state;
    store_new_t what = {.true_len = LARGE, .stored_len = LARGE, .birth = 1};
    dfs_error_t err;
    uint32_t *crcs;
    uint8_t *data = storetest_chunk (1, LARGE, &what.key, &crcs);
    store_append_t *append = store_begin (f->t.store, &what, 0, &err);

    assert_non_null (append);
    data[BLOCK] ^= 1;
    const int rc = store_write (append, 0, data, LARGE, crcs, &err);
    store_abort (&append);
    free (data);
    free (crcs);
    assert_int_equal (rc, DFS_EDAMAGED);
}

static void the_index_of_an_earlier_label_is_rebuilt (void **state)
{
    fixture_t *f = *state;
    char index[400];
    dfs_error_t err;
    void *old;
    size_t len;

    snprintf (index, sizeof index, "%s/bucket-index/data.mdb", f->t.dirs[0]);
    fixture_put (f, 1, SMALL);
    storetest_close (&f->t);
    assert_int_equal (io_slurp (index, 64 * MIB, &old, &len, &err), DFS_OK);
    fixture_reopen (f);
    fixture_put (f, 2, SMALL);
    fixture_lose_directory (f);
    fixture_reopen (f);
    storetest_close (&f->t);
    assert_int_equal (io_replace (index, old, len, 0600, &err), DFS_OK);
    free (old);
    fixture_reopen (f);
    assert_int_equal (fixture_disk (f).chunks, 2);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        FIXTURE_TEST (a_failing_bucket_marks_nothing_and_recovers),
        FIXTURE_TEST (an_archived_object_is_found_and_stays_reported),
        FIXTURE_TEST (broken_transfers_are_not_damage),
        FIXTURE_TEST (a_stopped_server_is_unavailable),
        FIXTURE_TEST (a_hanging_bucket_blocks_only_its_requests),
        FIXTURE_TEST (a_hanging_bucket_times_out),
        FIXTURE_TEST (a_wrong_prefix_marks_nothing),
        FIXTURE_TEST (an_upload_counts_only_after_it_was_read_back),
        FIXTURE_TEST (a_page_of_a_proxy_is_neither_damage_nor_a_deletion),
        FIXTURE_TEST (wrong_bytes_are_damage),
        FIXTURE_TEST (a_standby_object_of_an_older_index_recovers),
        FIXTURE_TEST (a_deletion_with_a_lost_reply_is_final),
        FIXTURE_TEST (scrub_compares_weekly_and_reads_a_sample),
        FIXTURE_TEST (a_wrong_listing_marks_and_deletes_nothing),
        FIXTURE_TEST (the_environment_has_no_effect),
        FIXTURE_TEST (a_block_with_a_wrong_crc_is_refused),
        FIXTURE_TEST (the_index_of_an_earlier_label_is_rebuilt),
    };

    fixture_main ();
    return cmocka_run_group_tests_name ("bucket_faults", tests, NULL, NULL);
}
