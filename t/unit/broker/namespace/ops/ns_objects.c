/* SPDX-License-Identifier: MPL-2.0 */
/* Tests S3 objects whose keys are prefixes of each other, with fixed cases and with
 * random operations that are compared with a list. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/state.h"
#include "common/rng.h"
#include "msgs/path.h"
#include "t/lib/seeds.h"
#include "t/unit/broker/namespace/ns_fixture.h"

#define BUCKET "/photos"

static void path_of (char out[128], const char *key)
{
    snprintf (out, 128, BUCKET "//%s", key);
}

static int store_as (ns_fixture_t *fx, const char *how, const char *key,
                     const char *tags)
{
    char path[128];
    path_of (path, key);
    Dfs__OpCommit *commit = ns_commit_op (fx, how, path, tags);
    set_field (commit, object, 1);
    return ns_code (ns_commit (fx, commit));
}

/* Stores an object as a gateway does, including a KEY that ends in a slash. */
static int store (ns_fixture_t *fx, const char *key, const char *tags)
{
    char whole[128] = "";
    bool folder = key[strlen (key) - 1] == '/';
    if (folder && *tags)
        return store_as (fx, "cr", strcat (strcat (whole, key), OBJECT_SLASH), tags);
    if (!folder)
        return store_as (fx, "cr", key, tags);
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpMkdir mkdir = DFS__OP_MKDIR__INIT;
    op.op_case = DFS__OP__OP_MKDIR;
    op.mkdir = &mkdir;
    path_of (whole, key);
    ns_text (&mkdir.path, whole);
    set_field (&mkdir, object, 1);
    return ns_code (ns_apply (fx, &op));
}

static int drop (ns_fixture_t *fx, const char *key)
{
    char path[128];
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpUnlink unlink = DFS__OP_UNLINK__INIT;
    Dfs__OpRmdir rmdir = DFS__OP_RMDIR__INIT;
    path_of (path, key);
    if (key[strlen (key) - 1] == '/') {
        op.op_case = DFS__OP__OP_RMDIR;
        op.rmdir = &rmdir;
        ns_text (&rmdir.path, path);
        set_field (&rmdir, object, 1);
    } else {
        op.op_case = DFS__OP__OP_UNLINK;
        op.unlink = &unlink;
        ns_text (&unlink.path, path);
        set_field (&unlink, object, 1);
    }
    return ns_code (ns_apply (fx, &op));
}

/* Returns the content of KEY, "" for a directory, or NULL if the key does not exist. */
static const char *look (ns_fixture_t *fx, const char *key)
{
    char path[128];
    bool folder = key[strlen (key) - 1] == '/';
    path_of (path, key);
    if (folder)
        strcat (path, OBJECT_SLASH);
    const Dfs__Attr *attr = ns_stat (fx, path);
    if (attr && attr->type == DFS__FILE_TYPE__FILE_DIRECTORY) {
        strcat (path, "/" OBJECT_PLAIN);
        attr = ns_stat (fx, path);
    }
    if (attr)
        return ns_content (fx, path);
    path_of (path, key);
    attr = folder ? ns_stat (fx, path) : NULL;
    return attr && attr->type == DFS__FILE_TYPE__FILE_DIRECTORY &&
                   !(attr->mode & DIR_IMPLICIT)
               ? ""
               : NULL;
}

static void a_file_in_the_way_moves_inside (void **state)
{
    ns_fixture_t *fx = *state;
    assert_ok (ns_mkdir (fx, BUCKET));
    assert_ok (store (fx, "a", "A"));
    const uint64_t inode = ns_stat (fx, BUCKET "/a")->inode;
    const uint64_t changed = ns_stat (fx, BUCKET "/a")->ctime_ns;
    assert_ok (store (fx, "a/b/c", "B"));
    assert_string_equal (look (fx, "a"), "A");
    assert_string_equal (look (fx, "a/b/c"), "B");
    assert_int_equal (ns_stat (fx, BUCKET "/a/%=")->inode, inode);
    assert_int_equal (ns_stat (fx, BUCKET "/a/%=")->ctime_ns, changed);
    assert_null (look (fx, "a/"));
    assert_null (look (fx, "a/b/"));
    assert_ok (store (fx, "a", "AA"));
    assert_int_equal (ns_stat (fx, BUCKET "/a/%=")->inode, inode);
    assert_code (store_as (fx, "c", "a", "C"), DFS_EEXIST);
    assert_ok (drop (fx, "a"));
    assert_code (drop (fx, "a"), DFS_ENOENT);
    assert_ok (drop (fx, "a/b/c"));
    assert_code (ns_stat_code (fx, BUCKET "/a"), DFS_ENOENT);
}

static void a_directory_is_a_key_until_that_goes (void **state)
{
    ns_fixture_t *fx = *state;
    assert_ok (ns_mkdir (fx, BUCKET));
    assert_ok (store (fx, "d", "D"));
    assert_ok (store (fx, "d/", ""));
    assert_ok (store (fx, "d/", ""));
    assert_string_equal (look (fx, "d/"), "");
    assert_string_equal (look (fx, "d"), "D");
    assert_ok (store (fx, "d/x", "X"));
    assert_ok (store (fx, "d/", "E"));
    assert_string_equal (look (fx, "d/"), "E");
    assert_ok (drop (fx, "d/"));
    assert_code (drop (fx, "d/"), DFS_ENOENT);
    assert_null (look (fx, "d/"));
    assert_string_equal (look (fx, "d/x"), "X");
    assert_ok (drop (fx, "d/x"));
    assert_string_equal (look (fx, "d"), "D");
    assert_ok (drop (fx, "d"));
    assert_code (ns_stat_code (fx, BUCKET "/d"), DFS_ENOENT);
    /* A directory that was created explicitly outlives its last object. */
    assert_ok (ns_mkdir (fx, BUCKET "/own"));
    assert_ok (store (fx, "own/x", "X"));
    assert_ok (drop (fx, "own/x"));
    assert_string_equal (look (fx, "own/"), "");
}

static void what_is_above_the_key_must_be_there (void **state)
{
    ns_fixture_t *fx = *state;
    assert_code (store (fx, "a", "A"), DFS_ENOENT);
    assert_code (store (fx, "a/", ""), DFS_ENOENT);
    assert_ok (ns_put (fx, "c", BUCKET, "A"));
    assert_code (store (fx, "a", "A"), DFS_ENOENT);
    assert_code (drop (fx, "a"), DFS_ENOENT);
    Dfs__OpCommit *commit = ns_commit_op (fx, "cr", "/a", "A");
    set_field (commit, object, 1);
    assert_code (ns_code (ns_commit (fx, commit)), DFS_EINVAL);
}

static void copies_make_their_way (void **state)
{
    ns_fixture_t *fx = *state;
    assert_ok (ns_mkdir (fx, BUCKET));
    assert_ok (store (fx, "a", "A"));
    assert_ok (store (fx, "b", "B"));
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpClone clone = DFS__OP_CLONE__INIT;
    op.op_case = DFS__OP__OP_CLONE;
    op.clone = &clone;
    ns_text (&clone.from, BUCKET "/a");
    ns_text (&clone.to, BUCKET "//b/c/d");
    set_field (&clone, object, 1);
    assert_ok (ns_code (ns_apply (fx, &op)));
    assert_string_equal (look (fx, "b/c/d"), "A");
    assert_string_equal (look (fx, "b"), "B");
    ns_text (&clone.to, BUCKET "//b");
    assert_ok (ns_code (ns_apply (fx, &op)));
    assert_string_equal (look (fx, "b"), "A");
    assert_string_equal (look (fx, "b/c/d"), "A");
}

static void a_file_comes_back_when_the_other_keys_go (void **state)
{
    ns_fixture_t *fx = *state;
    assert_ok (ns_mkdir (fx, BUCKET));
    assert_ok (store (fx, "d/report", "A"));
    const uint64_t inode = ns_stat (fx, BUCKET "/d/report")->inode;
    static const char *const others[] = {"d/report/x/y", "d/report/"};
    for (size_t i = 0; i < 2; i++) {
        assert_ok (store (fx, others[i], ""));
        assert_non_null (ns_stat (fx, BUCKET "/d/report/%="));
        assert_ok (drop (fx, others[i]));
        assert_int_equal (ns_stat (fx, BUCKET "/d/report")->inode, inode);
    }
}

static void an_empty_directory_is_a_key (void **state)
{
    ns_fixture_t *fx = *state;
    assert_ok (ns_mkdir (fx, BUCKET));
    assert_ok (store (fx, "a/b/c", "A"));
    assert_ok (ns_rm (fx, BUCKET "/a/b/c"));
    assert_code (drop (fx, "a/"), DFS_ENOENT);
    assert_ok (drop (fx, "a/b/"));
    assert_ok (ns_rmdir (fx, BUCKET));
}

static void at_random_as_a_list_says (void **state)
{
    static const char *const keys[] = {"a", "a/",    "a/a",    "a/a/",  "a/b", "a/b/c",
                                       "b", "b/c/d", "a/%~/x", "a/%~/", "b/"};
    enum { N = sizeof keys / sizeof *keys };
    ns_fixture_t *fx = *state;
    rng_t rng;
    char have[N][4] = {{0}};
    bool there[N] = {false};
    rng_seed (&rng, seeds_single (5));
    assert_ok (ns_mkdir (fx, BUCKET));
    for (int step = 0; step < 3000; step++) {
        arena_reset (fx->arena);
        size_t i = rng_below (&rng, N);
        if (rng_below (&rng, 2)) {
            snprintf (have[i], sizeof have[i], "%.*s", (int)rng_below (&rng, 3),
                      (const char *[]){"AB", "CD", "EF"}[rng_below (&rng, 3)]);
            /* Delete first: an empty folder object would not replace existing
             * content. */
            if (!*have[i] && there[i])
                assert_true (drop (fx, keys[i]) == 0);
            assert_ok (store (fx, keys[i], have[i]));
            there[i] = true;
        } else {
            assert_code (drop (fx, keys[i]), there[i] ? DFS_OK : DFS_ENOENT);
            there[i] = false;
        }
        for (size_t k = 0; k < N; k++) {
            const char *found = look (fx, keys[k]);
            if (!found != !there[k] || (found && strcmp (found, have[k]) != 0))
                fail_msg ("step %d, after %s: %s is %s, not %s", step, keys[i], keys[k],
                          found ? found : "missing", there[k] ? have[k] : "missing");
        }
    }
    for (size_t k = 0; k < N; k++)
        if (there[k])
            assert_ok (drop (fx, keys[k]));
    assert_ok (ns_rmdir (fx, BUCKET)); /* nothing is left */
}

#define TEST(name) cmocka_unit_test_setup_teardown (name, ns_setup, ns_teardown)

int main (void)
{
    const struct CMUnitTest tests[] = {
        TEST (a_file_in_the_way_moves_inside),
        TEST (a_directory_is_a_key_until_that_goes),
        TEST (what_is_above_the_key_must_be_there),
        TEST (copies_make_their_way),
        TEST (a_file_comes_back_when_the_other_keys_go),
        TEST (an_empty_directory_is_a_key),
        TEST (at_random_as_a_list_says),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("namespace objects", tests, NULL, NULL);
}
