/* SPDX-License-Identifier: MPL-2.0 */
/* Tests a bucket store against the variants of the S3 API that providers have. Each
 * case has a private server. */
#include "t/unit/worker/bucket/bucket_fixture.h"

#include <fcntl.h>
#include <sys/stat.h>

static int reclaim (fixture_t *f)
{
    return store_reclaim (f->t.store, UINT64_MAX, NULL);
}

/* The chunks fill more than one page of the server's listings. */
static void expect_listing (fixture_t *f)
{
    for (uint64_t i = 0; i < 9; i++)
        fixture_put (f, i, SMALL);
    fixture_lose_directory (f);
    fixture_reopen (f);
    assert_int_equal (fixture_disk (f).chunks, 9);
}

static void listings_avoid_continuation_tokens (void **state)
{
    fixture_mode (*state, "noplus");
    expect_listing (*state);
}

static void a_page_of_foreign_names_is_passed (void **state)
{
    fixture_t *f = *state;
    copykey_t key = fixture_put (f, 1, SMALL);
    char path[1024];

    fixture_objects (f, &key, path);
    for (int i = 0; i < 16; i++) {
        sprintf (strrchr (path, '+'), "+(copy %d)", i);
        close (creat (path, 0644));
    }
    fixture_lose_directory (f);
    fixture_reopen (f);
    assert_int_equal (fixture_disk (f).chunks, 1);
}

static void the_host_may_name_the_bucket (void **state)
{
    fixture_t *f = *state;

    for (int i = 0; i < 2; i++) {
        fixture_lose_directory (f);
        fixture_mode (f, "hosted");
        snprintf (f->url, sizeof f->url, "http://127.0.0.1:%u%s",
                  s3_server_port (f->server), i ? "/a/b" : "");
        fixture_reopen (f);
        expect_listing (f);
    }
}

static void a_request_timeout_is_retried (void **state)
{
    fixture_mode (*state, "idle");
    fixture_put (*state, 1, SMALL);
}

static void a_wrong_region_is_explained (void **state)
{
    fixture_mode (*state, "region");
    fixture_reopen (*state);
    WAIT_UNTIL (fixture_trouble_has (
        *state, "'bucket-region' for eu-west-1; the server says: No."));
}

static void a_session_token_is_sent (void **state)
{
    fixture_t *f = *state;

    fixture_mode (f, "token");
    fixture_reopen (f);
    WAIT_UNTIL (fixture_trouble_has (f, "renew the session token"));
    FILE *file = fopen (f->credentials, "ae");
    fprintf (file, "session-token = %04000d/end+=\r\n", 0);
    fclose (file);
    WAIT_UNTIL (!fixture_trouble_has (f, "bucket"));
    fixture_put (f, 1, SMALL);
}

static void an_error_with_status_200_is_no_deletion (void **state)
{
    fixture_t *f = *state;
    copykey_t key = fixture_put (f, 1, SMALL);

    storetest_drop (&f->t, 1, SMALL);
    fixture_mode (f, "hollow");
    assert_int_equal (reclaim (f), DFS_EUNAVAIL);
    assert_true (fixture_trouble_has (f, "200 InternalError"));
    fixture_mode (f, "ok");
    assert_int_equal (reclaim (f), DFS_OK);
    assert_int_equal (fixture_objects (f, &key, NULL), 0);
}

static void a_refused_deletion_blocks_no_other (void **state)
{
    fixture_t *f = *state;
    copykey_t stuck = fixture_put (f, 1, SMALL), later = fixture_put (f, 2, SMALL);
    char path[1024];

    fixture_objects (f, &stuck, path);
    chmod (path, 0400);
    storetest_drop (&f->t, 1, SMALL);
    storetest_drop (&f->t, 2, SMALL);
    assert_int_equal (reclaim (f), DFS_EUNAVAIL);
    assert_int_equal (fixture_objects (f, &later, NULL), 0);
    assert_true (fixture_trouble_has (f, "DELETE failed"));
    chmod (path, 0600);
    assert_int_equal (reclaim (f), DFS_OK);
    assert_int_equal (fixture_objects (f, &stuck, NULL), 0);
    assert_false (fixture_trouble_has (f, "bucket"));
}

/* Stores and deletes a chunk in MODE. */
static bool leaves_a_version (fixture_t *f, const char *mode)
{
    char path[400];

    fixture_mode (f, mode);
    copykey_t key = fixture_put (f, 1, LARGE);
    storetest_drop (&f->t, 1, LARGE);
    assert_int_equal (reclaim (f), DFS_OK);
    assert_int_equal (fixture_objects (f, &key, NULL), 0);
    snprintf (path, sizeof path, "%s/noncurrent", f->server_dir);
    return access (path, F_OK) == 0;
}

static void versions_are_deleted_unless_they_are_locked (void **state)
{
    assert_false (leaves_a_version (*state, "versions"));
    assert_true (leaves_a_version (*state, "locked"));
}

static void read_ahead_leaves_space_for_readers (void **state)
{
    enum { CHUNKS = 200 };
    fixture_t *f = *state;
    copykey_t key = fixture_put (f, 1, SMALL);
    store_chunk_t *chunks[CHUNKS];

    for (size_t i = 0; i < CHUNKS; i++) {
        chunks[i] = store_open_chunk (f->t.store, &key, NULL);
        store_read_ahead (chunks[i], 0, SMALL);
    }
    WAIT_UNTIL (store_prefetch (chunks[CHUNKS - 1], 0, SMALL));
    for (size_t i = 0; i < CHUNKS; i++)
        store_close_chunk (&chunks[i]);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        FIXTURE_TEST (listings_avoid_continuation_tokens),
        FIXTURE_TEST (a_page_of_foreign_names_is_passed),
        FIXTURE_TEST (the_host_may_name_the_bucket),
        FIXTURE_TEST (a_request_timeout_is_retried),
        FIXTURE_TEST (a_wrong_region_is_explained),
        FIXTURE_TEST (a_session_token_is_sent),
        FIXTURE_TEST (an_error_with_status_200_is_no_deletion),
        FIXTURE_TEST (a_refused_deletion_blocks_no_other),
        FIXTURE_TEST (versions_are_deleted_unless_they_are_locked),
        FIXTURE_TEST (read_ahead_leaves_space_for_readers),
    };

    fixture_main ();
    return cmocka_run_group_tests_name ("bucket_api", tests, NULL, NULL);
}
