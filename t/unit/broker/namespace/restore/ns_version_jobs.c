/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the jobs that visit a versioned bucket: labeling, restores and erasures. Each
 * test ends with fsck, which checks all labels and the version tree. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/tables.h"
#include "broker/namespace/fsck/dump.h"
#include "broker/namespace/fsck/fsck.h"
#include "msgs/check.h"
#include "t/unit/broker/namespace/ns_rollback.h"
#include "t/unit/broker/namespace/ns_users.h"
#include "t/unit/broker/namespace/ns_version_text.h"

#define ENABLED   DFS__VERSIONING__VERSIONING_ENABLED
#define SUSPENDED DFS__VERSIONING__VERSIONING_SUSPENDED

static void put_many (ns_fixture_t *fx, const char *dir, int n, const char *tags)
{
    char path[64];

    for (int i = 0; i < n; i++) {
        snprintf (path, sizeof path, "%s/%d/%d", dir, i % 5, i);
        assert_ok (ns_put (fx, "crp", path, tags));
        arena_reset (fx->arena);
    }
}

/* --- labeling --- */

static void labeling_survives_changes_and_restarts (void **state)
{
    ns_fixture_t *fx = *state;
    char from[32], to[32];
    int steps = 0;

    put_many (fx, "/b", 40, "A");
    assert_ok (ns_code (set_versioning (fx, "/b", ENABLED, false)));
    assert_true (ns_stat (fx, "/b")->tracked->labeling);
    assert_non_null (ns_stat (fx, "/b/4/9")->object);
    for (uint64_t job; (job = namespace_next_job (fx->ns, 0)); steps++) {
        assert_ok (ns_code (ns_step (fx, job, 16)));
        snprintf (from, sizeof from, "/b/4/%d", 4 + 5 * steps);
        snprintf (to, sizeof to, "/b/!%d", steps); /* the job has passed this name */
        if (steps < 8)
            assert_ok (ns_mv (fx, from, to));
        if (steps % 8 == 0) {
            assert_int_equal (ns_faults (fx), 0);
            ns_reopen (fx, false);
        }
    }
    assert_true (steps > 8);
    assert_false (ns_stat (fx, "/b")->tracked->labeling);
    assert_versions (fx, "4/4:-* 4/4:A ", .prefix = "4/4");
}

static void hard_links_are_split_only_on_request (void **state)
{
    ns_fixture_t *fx = *state;

    assert_ok (ns_put (fx, "crp", "/b/d/one", "AB"));
    assert_ok (ns_put (fx, "crp", "/plain/file", "C"));
    assert_ok (ns_link (fx, "/b/d/one", "/b/two"));
    assert_ok (ns_link (fx, "/b/d/one", "/outside"));
    const Dfs__OpResult *refused = set_versioning (fx, "/b", ENABLED, false);
    assert_code (ns_code (refused), DFS_EXDEV);
    assert_non_null (strstr (refused->text, "(d/one, two)"));
    assert_null (ns_stat (fx, "/b")->tracked);
    make_versioned (fx, "/plain");

    assert_ok (ns_code (set_versioning (fx, "/b", ENABLED, true)));
    finish_jobs (fx);
    assert_int_equal (ns_stat (fx, "/outside")->nlink, 1);
    assert_ok (ns_put (fx, "a", "/b/two", "D"));
    assert_string_equal (ns_content (fx, "/outside"), "AB");
    assert_versions (fx, "d/one:AB* two:ABD* two:AB ", .after = "d/");
}

static void hard_links_are_found_in_a_large_bucket (void **state)
{
    ns_fixture_t *fx = *state;

    put_many (fx, "/b", 10001, "");
    assert_ok (ns_put (fx, "cr", "/file", "A"));
    assert_ok (ns_link (fx, "/file", "/other"));
    assert_ok (ns_link (fx, "/file", "/b/last"));
    assert_code (ns_code (set_versioning (fx, "/b", ENABLED, false)), DFS_EXDEV);
    assert_ok (ns_rm (fx, "/b/last"));
    make_versioned (fx, "/b");
}

/* --- restores --- */

static rollback_t restore (ns_fixture_t *fx, const char *path, const char *to,
                           uint64_t at)
{
    rollback_t self = {.path = path, .to = to, .at = at};

    assert_ok (rollback_run (fx, &self));
    return self;
}

static void restore_only_adds_versions (void **state)
{
    ns_fixture_t *fx = *state;

    make_versioned (fx, "/b");
    put_key (fx, "changed", "A");
    put_key (fx, "d/deleted", "B");
    put_key (fx, "moved", "C");
    put_key (fx, "same", "D");
    const uint64_t at = namespace_applied (fx->ns);
    put_key (fx, "changed", "E");
    delete_key (fx, "d/deleted");
    assert_ok (ns_mv (fx, "/b/moved", "/b/renamed"));
    put_key (fx, "new/k", "F");
    restore (fx, "/", NULL, at);
    assert_versions (fx,
                     "changed:A* changed:E changed:A d/deleted:B* d/deleted:- "
                     "d/deleted:B moved:C* moved:- moved:C new/k:-* new/k:F renamed:-* "
                     "renamed:C same:D* ",
                     .limit = 0);
}

static void restore_keeps_the_null_version_of_a_suspended_bucket (void **state)
{
    ns_fixture_t *fx = *state;

    make_versioned (fx, "/b");
    put_key (fx, "k", "A");
    const uint64_t at = namespace_applied (fx->ns);
    assert_ok (ns_code (set_versioning (fx, "/b", SUSPENDED, false)));
    put_key (fx, "k", "B");
    put_key (fx, "new", "C");
    restore (fx, "/b", NULL, at);
    assert_versions (fx, "k:A* k:B k:A new:-* new:C ", .limit = 0);
    assert_int_equal (ns_stat (fx, "/b")->tracked->settings->versioning, SUSPENDED);
}

static void restore_skips_newer_buckets_and_private_directories (void **state)
{
    ns_fixture_t *fx = *state;

    make_versioned (fx, "/b");
    const uint64_t at = namespace_applied (fx->ns);
    make_versioned (fx, "/newer");
    assert_ok (ns_put (fx, "cr", "/newer/k", "A"));
    assert_ok (ns_put (fx, "crp", "/b/p/k", "B"));
    assert_ok (make_private (fx, "/b/p", true));
    assert_string_equal (restore (fx, "/", NULL, at).notes,
                         "b/p:DFS_ENOTEMPTY newer:DFS_ENOTEMPTY ");
    assert_versions (fx, "k:A* ", .path = "/newer");
    assert_versions (fx, "p/k:B* ", .prefix = "p/k");
}

static void restore_to_another_path_copies_plain_files (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__OpBucket settings = DFS__OP_BUCKET__INIT;
    Dfs__DefaultRetention retention = DFS__DEFAULT_RETENTION__INIT;
    Dfs__Op op = DFS__OP__INIT;

    make_versioned (fx, "/b");
    ns_text (&settings.path, "/b");
    set (&settings, object_lock, true);
    retention.mode = DFS__RETENTION_MODE__RETENTION_COMPLIANCE;
    set (&retention, days, 1);
    settings.retention = &retention;
    op.op_case = DFS__OP__OP_BUCKET;
    op.bucket = &settings;
    assert_ok (apply_as (fx, 0, &op));
    const char *locked = put_key (fx, "d/k", "A");
    const uint64_t at = namespace_applied (fx->ns);
    put_key (fx, "d/k", "B");

    restore (fx, "/b", "/copy", at);
    assert_null (ns_stat (fx, "/copy")->tracked);
    assert_null (ns_stat (fx, "/copy/d/k")->object);
    assert_versions (fx, "d/k:A* ", .path = "/copy");
    restore (fx, "/b", NULL, at);
    assert_versions (fx, "d/k:A* d/k:B d/k:A ", .limit = 0);
    assert_code (delete_version (fx, 0, "/b//d/k", locked), DFS_EPERM);
}

static void restore_brings_no_hard_link_into_a_bucket (void **state)
{
    ns_fixture_t *fx = *state;

    assert_ok (ns_put (fx, "crp", "/b/one", "A"));
    assert_ok (ns_link (fx, "/b/one", "/b/two"));
    assert_ok (ns_link (fx, "/b/one", "/outside"));
    assert_ok (ns_put (fx, "cr", "/b/%=no key", "B"));
    const uint64_t at = namespace_applied (fx->ns);
    assert_ok (ns_rm (fx, "/b/two"));
    assert_ok (ns_rm (fx, "/outside"));
    assert_ok (ns_rm (fx, "/b/%=no key"));
    make_versioned (fx, "/b");
    restore (fx, "/", NULL, at);
    assert_int_equal (ns_stat (fx, "/b/one")->nlink, 1);
    assert_string_equal (ns_content (fx, "/outside"), "A");
    assert_string_equal (ns_content (fx, "/b/%=no key"), "B");
    assert_versions (fx, "one:A* two:A* ", .limit = 0);
}

static void large_restore_counts_versions_and_blocks_settings (void **state)
{
    ns_fixture_t *fx = *state;

    make_versioned (fx, "/b");
    put_many (fx, "/b/d", 200, "A");
    rollback_t run = {.path = "/b/d", .at = namespace_applied (fx->ns)};
    put_many (fx, "/b/d", 250, "B");
    assert_ok (set_quota (fx, "/b", 649 * 1000));
    assert_code (rollback_run (fx, &run), DFS_EQUOTA);
    assert_ok (set_quota (fx, "/b", 650 * 1000));
    while (!(run.goes_on & RESTORE_DECIDED))
        assert_ok (rollback_step (fx, &run));
    assert_code (ns_code (set_versioning (fx, "/b", SUSPENDED, false)), DFS_EAGAIN);
    assert_int_equal (ns_faults (fx), 0);
    ns_reopen (fx, false);
    finish_jobs (fx);
    assert_versions (fx, "d/4/199:A* d/4/199:B d/4/199:A ", .prefix = "d/4/199");
    assert_versions (fx, "d/4/249:-* d/4/249:B ", .prefix = "d/4/249");
}

/* --- erasures --- */

static void erase (ns_fixture_t *fx, const char *path)
{
    Dfs__OpErase body = DFS__OP_ERASE__INIT;
    Dfs__Op op = DFS__OP__INIT;
    int steps = 0;

    ns_text (&body.path, path);
    op.op_case = DFS__OP__OP_ERASE;
    op.erase = &body;
    assert_ok (apply_as (fx, 0, &op));
    for (uint64_t job; (job = namespace_next_job (fx->ns, 0));) {
        assert_true (steps++ < 1000);
        assert_ok (ns_code (ns_step (fx, job, 16)));
    }
    assert_ok (ns_code (ns_prune (fx, 0, 1000))); /* frees the pages */
}

/* Leaves the content TAGS only in the history of KEY and of its versions. */
static void put_and_purge (ns_fixture_t *fx, const char *key, const char *tags)
{
    const char *id = put_key (fx, key, tags), *marker = delete_key (fx, key);
    char path[64];

    snprintf (path, sizeof path, "/b//%s", key);
    assert_ok (delete_version (fx, 0, path, id));
    assert_ok (delete_version (fx, 0, path, marker));
    assert_true (ns_refs (fx, *tags) > 0);
}

static void erasure_reaches_deleted_versions_of_its_path_only (void **state)
{
    ns_fixture_t *fx = *state;

    make_versioned (fx, "/b");
    assert_ok (ns_mkdir (fx, "/b/d"));
    put_and_purge (fx, "d/k", "A");
    put_and_purge (fx, "d/k", "B"); /* in a second hidden directory d */
    put_and_purge (fx, "d/other", "C");
    put_key (fx, "d/k", "D");
    put_key (fx, "d/k", "E");
    erase (fx, "/b/d/k");
    assert_int_equal (ns_refs (fx, 'A') + ns_refs (fx, 'B'), 0);
    assert_true (ns_refs (fx, 'C') > 0);
    erase (fx, "/");
    assert_int_equal (ns_refs (fx, 'C'), 0);
    assert_versions (fx, "d/:dir* d/k:E* d/k:D ", .limit = 0);
}

static void erasure_reaches_the_versions_of_a_removed_bucket (void **state)
{
    ns_fixture_t *fx = *state;

    make_versioned (fx, "/b");
    put_and_purge (fx, "d/k", "A");
    assert_ok (ns_rmdir (fx, "/b"));
    erase (fx, "/b");
    assert_int_equal (ns_refs (fx, 'A'), 0);
}

/* --- fsck --- */

static void collect (const char *text, void *out)
{
    fprintf (out, "%s\n", text);
}

/* Deletes the last row of TABLE, and checks that fsck reports WANT. */
static void assert_detected (enum table table, const char *want)
{
    ns_fixture_t *fx;
    char path[128], *text;
    size_t size;
    MDB_val k, v;
    void *state;

    ns_setup (&state);
    fx = state;
    assert_ok (ns_put (fx, "crp", "/b/k", "A"));
    make_versioned (fx, "/b");
    delete_key (fx, "k");
    assert_int_equal (ns_faults (fx), 0);
    namespace_close (&fx->ns);
    snprintf (path, sizeof path, "%s/namespace", fx->dir);
    view_t view = {.kv = kv_open (path, table_names, T_COUNT, KV_MAP_DISK, 0, NULL)};
    view.txn = kv_begin (view.kv, true, NULL);
    kv_cursor_t *cursor = table_cursor (&view, table, NULL);
    assert_int_equal (kv_cursor_get (cursor, &k, &v, MDB_LAST), 0);
    assert_int_equal (kv_cursor_del (cursor), 0);
    assert_ok (kv_commit (view.kv, &view.txn, NULL));
    kv_close (&view.kv);
    FILE *out = open_memstream (&text, &size);
    assert_true (namespace_fsck (fx->dir, collect, out, NULL) > 0);
    assert_ok (namespace_dump (fx->dir, out, NULL));
    fclose (out);
    assert_non_null (strstr (text, want));
    assert_true (table == T_ALIAS || strstr (text, "/\"null\": "));
    free (text);
    ns_unmake (fx);
    free (fx);
}

static void fsck_finds_missing_records (void **state)
{
    (void)state;
    assert_detected (T_ALIAS, "lacks the ID of this version");
    assert_detected (T_BUCKET, "not reachable from the root");
    assert_detected (T_DENTRY, "alias: 1 IDs recorded, but 0 found");
}

int main (void)
{
#define TEST(name) cmocka_unit_test_setup_teardown (name, ns_setup, ns_teardown)
    const struct CMUnitTest tests[] = {
        TEST (labeling_survives_changes_and_restarts),
        TEST (hard_links_are_split_only_on_request),
        TEST (hard_links_are_found_in_a_large_bucket),
        TEST (restore_only_adds_versions),
        TEST (restore_keeps_the_null_version_of_a_suspended_bucket),
        TEST (restore_skips_newer_buckets_and_private_directories),
        TEST (restore_to_another_path_copies_plain_files),
        TEST (restore_brings_no_hard_link_into_a_bucket),
        TEST (large_restore_counts_versions_and_blocks_settings),
        TEST (erasure_reaches_deleted_versions_of_its_path_only),
        TEST (erasure_reaches_the_versions_of_a_removed_bucket),
        cmocka_unit_test (fsck_finds_missing_records),
    };
    return cmocka_run_group_tests (tests, NULL, NULL);
}
