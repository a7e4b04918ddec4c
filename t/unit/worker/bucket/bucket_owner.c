/* SPDX-License-Identifier: MPL-2.0 */
/* Tests that only the owner of a folder changes it, and that an outdated index catches
 * up. Each case has a private server. */
#include "t/unit/worker/bucket/bucket_fixture.h"

#include "common/io.h"

static atomic_uint incarnation;

static uint32_t current_incarnation (void *arg)
{
    (void)arg;
    return incarnation;
}

static void take_over (fixture_t *f, const char *dir)
{
    FILE *out = tmpfile ();
    dfs_error_t err;

    assert_int_equal (bucket_take_over (dir, &f->bucket, false, out, &err), DFS_OK);
    fclose (out);
}

static void take_over_elsewhere (fixture_t *f)
{
    char dir[400];

    snprintf (dir, sizeof dir, "%s/other", f->t.root);
    assert_int_equal (store_format (dir, f->t.config.cluster_id, "w1", false, NULL), 0);
    take_over (f, dir);
}

static const char *claim_path (fixture_t *f)
{
    static char path[400];

    snprintf (path, sizeof path, "%s/bucket-claim", f->t.dirs[0]);
    return path;
}

/* Stores chunk 1, and returns the server's file for the object dfs-owner. */
static const char *fill (fixture_t *f)
{
    static char path[1024];
    copykey_t key = fixture_put (f, 1, SMALL);

    fixture_objects (f, &key, path);
    strcpy (strrchr (path, '+'), "+dfs-owner");
    return path;
}

/* The store reads chunk 1, but changes nothing. A takeover ends that state, and cancels
 * the earlier drop. */
static void expect_fenced (fixture_t *f, const char *reason)
{
    size_t puts = fixture_requests (f->server_dir, "PUT");

    assert_int_equal (storetest_check (&f->t, 1, SMALL), DFS_OK);
    storetest_drop (&f->t, 1, SMALL);
    assert_true (store_reclaim (f->t.store, UINT64_MAX, NULL) < 0);
    assert_int_equal (storetest_put_wait (&f->t, 9, SMALL, 1), DFS_EUNAVAIL);
    assert_true (fixture_trouble_has (f, reason));
    assert_int_equal (fixture_requests (f->server_dir, "PUT"), puts);
    storetest_close (&f->t);
    take_over (f, f->t.dirs[0]);
    fixture_reopen (f);
    assert_int_equal (store_reclaim (f->t.store, UINT64_MAX, NULL), DFS_OK);
    assert_int_equal (fixture_requests (f->server_dir, "DELETE"), 0);
    fixture_put (f, 9, SMALL);
    storetest_drop (&f->t, 1, SMALL);
    assert_int_equal (store_reclaim (f->t.store, UINT64_MAX, NULL), DFS_OK);
    assert_int_equal (fixture_requests (f->server_dir, "DELETE"), 1);
}

static void a_new_directory_only_reads (void **state)
{
    fill (*state);
    fixture_lose_directory (*state);
    fixture_reopen (*state);
    expect_fenced (*state, "another data directory");
}

static void a_folder_without_an_owner_is_not_free (void **state)
{
    const char *owner = fill (*state);

    fixture_lose_directory (*state);
    unlink (owner);
    fixture_reopen (*state);
    fixture_reopen (*state); /* the index now exists, but is not that of release 3 */
    expect_fenced (*state, "names no owner");
}

static void the_previous_owner_notices_a_takeover (void **state)
{
    fill (*state);
    take_over_elsewhere (*state);
    expect_fenced (*state, "another data directory");
}

static void a_takeover_fails_the_uploads_in_flight (void **state)
{
    fixture_t *f = *state;

    fill (f);
    fixture_mode (f, "stall");
    size_t before = fixture_requests (f->server_dir, ".v1");
    int64_t cookie = storetest_put (&f->t, 2, SMALL, 1);
    WAIT_UNTIL (fixture_requests (f->server_dir, ".v1") > before);
    take_over_elsewhere (f);
    fixture_mode (f, "ok");
    assert_int_equal (storetest_wait (&f->t, cookie), DFS_EUNAVAIL);
}

static void an_unreadable_owner_stops_all_changes (void **state)
{
    assert_int_equal (truncate (fill (*state), 0), 0);
    expect_fenced (*state, "wrong bytes for the object dfs-owner");
}

static void a_damaged_claim_grants_nothing (void **state)
{
    fill (*state);
    assert_int_equal (truncate (claim_path (*state), 40), 0);
    fixture_reopen (*state);
    expect_fenced (*state, "not the owner");
}

/* The saved claim stands for the clone of a virtual machine. */
static void only_one_exact_clone_stays_the_owner (void **state)
{
    fixture_t *f = *state;
    void *claim;
    size_t len;

    fill (f);
    assert_int_equal (io_slurp (claim_path (f), 100, &claim, &len, NULL), 0);
    fixture_reopen (f);
    fixture_put (f, 2, SMALL);
    assert_int_equal (io_replace (claim_path (f), claim, len, 0600, NULL), 0);
    free (claim);
    fixture_reopen (f);
    expect_fenced (f, "another data directory");
}

static void restored_metadata_needs_a_takeover (void **state)
{
    fixture_t *f = *state;

    incarnation = 1;
    f->t.config.incarnation = current_incarnation;
    fixture_reopen (f);
    fill (f);
    incarnation = 2;
    WAIT_UNTIL (fixture_trouble_has (f, "not the owner"));
    expect_fenced (f, "restored from a backup");
}

static void a_lost_reply_or_a_rebuild_keeps_the_owner (void **state)
{
    fixture_t *f = *state;

    fill (f);
    fixture_reopen (f);
    fixture_mode (f, "mute");
    assert_int_equal (storetest_put_wait (&f->t, 2, SMALL, 1), DFS_EUNAVAIL);
    storetest_close (&f->t);
    fixture_mode (f, "ok");
    assert_int_equal (bucket_rebuild_index (f->t.dirs[0], &f->bucket, NULL), DFS_OK);
    fixture_reopen (f);
    fixture_put (f, 2, SMALL);
}

static void a_corrected_url_is_listed (void **state)
{
    fixture_t *f = *state;

    fill (f);
    size_t before = fixture_requests (f->server_dir, ".v1");
    fixture_lose_directory (f);
    f->url[strlen (f->url) - 1] = 'c';
    fixture_reopen (f);
    storetest_close (&f->t);
    f->url[strlen (f->url) - 1] = 'b';
    fixture_reopen (f);
    WAIT_UNTIL (fixture_disk (f).chunks == 1);
    assert_int_equal (fixture_requests (f->server_dir, ".v1"), before);
    expect_fenced (f, "another data directory");
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        FIXTURE_TEST (a_new_directory_only_reads),
        FIXTURE_TEST (a_folder_without_an_owner_is_not_free),
        FIXTURE_TEST (the_previous_owner_notices_a_takeover),
        FIXTURE_TEST (a_takeover_fails_the_uploads_in_flight),
        FIXTURE_TEST (an_unreadable_owner_stops_all_changes),
        FIXTURE_TEST (a_damaged_claim_grants_nothing),
        FIXTURE_TEST (only_one_exact_clone_stays_the_owner),
        FIXTURE_TEST (restored_metadata_needs_a_takeover),
        FIXTURE_TEST (a_lost_reply_or_a_rebuild_keeps_the_owner),
        FIXTURE_TEST (a_corrected_url_is_listed),
    };

    fixture_main ();
    return cmocka_run_group_tests_name ("bucket_owner", tests, NULL, NULL);
}
