/* SPDX-License-Identifier: MPL-2.0 */
/* Tests what an ordinary user can find and restore below a directory that was deleted
 * or moved. In each case, anna may write everywhere except in the private directory
 * /hr. */
#include <linux/posix_acl.h>
#include <stdlib.h>
#include <string.h>

#include "msgs/posix_acl.h"
#include "t/lib/seeds.h"
#include "t/unit/broker/namespace/ns_rollback.h"
#include "t/unit/broker/namespace/ns_users.h"

#define restore(fx, ...) rollback_run (fx, &(rollback_t){.user = anna, __VA_ARGS__})

static uint32_t anna;

/* Returns the log index at which the tree is complete. */
static uint64_t make_tree (ns_fixture_t *fx)
{
    anna = add_user (fx, "anna");
    assert_ok (share (fx, 0, "/", "anna", WRITE));
    assert_ok (ns_put (fx, "cp", "/srv/projects/plan", "P"));
    assert_ok (ns_put (fx, "cp", "/hr/staff/salaries", "S"));
    assert_ok (ns_put (fx, "cp", "/hr/staff/forms/leave", "L"));
    assert_ok (make_private (fx, "/hr", true));
    return namespace_applied (fx->ns);
}

/* Returns the number of rows that anna gets, or the negative code. */
static int history (ns_fixture_t *fx, const char *path)
{
    Dfs__History asked = DFS__HISTORY__INIT;
    Dfs__HistoryReply *reply;
    dfs_error_t err;

    assert_ok (namespace_commit (fx->ns, NULL));
    namespace_reader_t *reader = namespace_reader_new (fx->ns, NULL);
    namespace_reader_ask_as (reader, anna);
    ns_text (&asked.path, path);
    const int rc = namespace_history (reader, &asked, fx->arena, &reply, &err);
    namespace_reader_destroy (&reader);
    return rc < 0 ? rc : (int)reply->n_rows;
}

static void a_file_comes_back_with_its_parents (void **state)
{
    ns_fixture_t *fx = *state;
    const uint64_t at = make_tree (fx);

    assert_ok (ns_code (ns_rm_tree (fx, "/srv")));
    assert_int_equal (history (fx, "/srv/projects/plan"), 2);
    assert_ok (restore (fx, .path = "/srv/projects", .to = "/copy", .at = at));
    assert_string_equal (ns_content (fx, "/copy/plan"), "P");
    assert_ok (restore (fx, .path = "/srv/projects/plan"));
    assert_string_equal (ns_content (fx, "/srv/projects/plan"), "P");
}

static void a_new_parent_hides_nothing (void **state)
{
    ns_fixture_t *fx = *state;

    make_tree (fx);
    assert_ok (ns_mv (fx, "/srv", "/x"));
    assert_ok (ns_mkdir (fx, "/srv"));
    assert_int_equal (history (fx, "/srv/projects/plan"), 2);
    assert_ok (restore (fx, .path = "/srv/projects"));
    assert_string_equal (ns_content (fx, "/srv/projects/plan"), "P");
}

static void private_names_look_like_missing_names (void **state)
{
    static const char *const paths[] = {"/hr/staff", "/hr/staff/salaries"};
    ns_fixture_t *fx = *state;
    const uint64_t at = make_tree (fx);

    assert_ok (ns_code (ns_rm_tree (fx, "/hr")));
    for (int recreated = 0; recreated < 2; recreated++) {
        for (int i = 0; i < 2; i++) {
            const char *missing = i ? "/hr/staff/missing" : "/hr/missing";
            assert_true (history (fx, missing) < 0);
            assert_code (history (fx, paths[i]), history (fx, missing));
            assert_code (restore (fx, .path = paths[i]), DFS_ENOENT);
            assert_code (restore (fx, .path = missing), DFS_ENOENT);
            assert_code (restore (fx, .path = paths[i], .at = at), DFS_EPERM);
            assert_code (restore (fx, .path = missing, .at = at), DFS_EPERM);
        }
        if (!recreated)
            assert_ok (ns_mkdir (fx, "/hr"));
    }
}

static void a_parent_that_became_private_stays_away (void **state)
{
    ns_fixture_t *fx = *state;
    const uint64_t at = make_tree (fx);

    assert_ok (share (fx, 0, "/srv/projects", "anna", WRITE));
    assert_ok (ns_mv (fx, "/srv", "/hr/srv"));
    assert_ok (ns_code (ns_rm_tree (fx, "/hr/srv")));
    assert_code (restore (fx, .path = "/srv/projects", .at = at), DFS_EPERM);
    assert_code (restore (fx, .path = "/srv/projects"), DFS_ENOENT);
    assert_code (stat_as (fx, anna, "/srv"), DFS_ENOENT);
    assert_ok (restore (fx, .path = "/srv/projects", .to = "/copy", .at = at));
}

static void a_directory_that_only_leads_to_a_share_is_not_restored (void **state)
{
    ns_fixture_t *fx = *state;
    const uint64_t at = make_tree (fx);

    assert_ok (share (fx, 0, "/hr/staff/forms", "anna", READ));
    assert_ok (ns_mv (fx, "/hr", "/hr.old"));
    assert_ok (ns_mkdir (fx, "/hr"));
    assert_code (restore (fx, .path = "/hr/staff", .to = "/copy", .at = at), DFS_EPERM);
    assert_code (restore (fx, .path = "/hr/staff", .at = at), DFS_EPERM);
}

/* The restore would create a plain directory in the place of the symbolic link. */
static void a_deleted_symlink_does_not_return_as_an_open_directory (void **state)
{
    ns_fixture_t *fx = *state;

    make_tree (fx);
    add_user (fx, "ben");
    assert_ok (share (fx, 0, "/srv", "ben", READ));
    assert_ok (share (fx, 0, "/hr", "anna", WRITE));
    assert_ok (ns_symlink (fx, "/hr/staff", "/srv/staff"));
    const uint64_t at = namespace_applied (fx->ns);
    assert_ok (ns_rm (fx, "/srv/staff"));
    assert_code (restore (fx, .path = "/srv/staff/salaries", .at = at), DFS_EPERM);
    assert_code (ns_stat_code (fx, "/srv/staff"), DFS_ENOENT);
    assert_ok (share (fx, 0, "/hr", "ben", READ));
    assert_ok (restore (fx, .path = "/srv/staff/salaries", .at = at));
}

static void an_inode_number_leads_to_the_last_of_many_heirs (void **state)
{
    ns_fixture_t *fx = *state;
    const uint64_t at = make_tree (fx);
    const char *path = "/srv/projects/plan";
    Dfs__Attr *attr;
    dfs_error_t err;

    assert_ok (namespace_stat (fx->ns, &(where_t){0, path, strlen (path)}, 0, fx->arena,
                               &attr, &err));
    const where_t number = {attr->inode, "", 0};
    for (int i = 0; i < 300; i++) {
        assert_ok (ns_put (fx, "cp", "/srv/saved", "Q"));
        assert_ok (ns_mv (fx, "/srv/saved", path));
    }
    namespace_ask_as (fx->ns, anna);
    assert_ok (
        namespace_stat_at (fx->ns, at, &number, STAT_OPEN, fx->arena, &attr, &err));
    assert_ok (ns_mv (fx, path, "/hr/plan"));
    assert_code (
        namespace_stat_at (fx->ns, at, &number, STAT_OPEN, fx->arena, &attr, &err),
        DFS_EPERM);
    namespace_ask_as (fx->ns, 0);
}

static void a_listing_hides_the_hash_of_a_closed_file (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__List asked = DFS__LIST__INIT;
    Dfs__Listing *page;

    asked.at = make_tree (fx);
    ns_text (&asked.path, "/srv/projects");
    for (int closed = 0; closed < 2; closed++) {
        if (closed)
            assert_ok (ns_mv (fx, "/srv/projects/plan", "/hr/plan"));
        assert_ok (namespace_commit (fx->ns, NULL));
        namespace_reader_t *reader = namespace_reader_new (fx->ns, NULL);
        namespace_reader_ask_as (reader, anna);
        assert_ok (namespace_list (reader, &asked, fx->arena, &page, NULL));
        namespace_reader_destroy (&reader);
        assert_int_equal (page->entries[0]->attr->has_sha256_tree, !closed);
    }
}

/* Draws a file whose IDs are below 3. DATA receives its ACL, if it has one. */
static posix_file_t random_file (unsigned *seed, uint8_t data[52])
{
    static const uint8_t tags[] = {ACL_USER_OBJ, ACL_USER, ACL_GROUP_OBJ,
                                   ACL_GROUP,    ACL_MASK, ACL_OTHER};
    const unsigned bits = (unsigned)rand_r (seed);

    memset (data, 0, 52);
    data[0] = 2;
    for (size_t i = 0; i < sizeof tags; i++) {
        data[4 + 8 * i] = tags[i];
        data[6 + 8 * i] = rand_r (seed) & 7;
        data[8 + 8 * i] = (uint8_t)(rand_r (seed) % 3);
    }
    return (posix_file_t){bits % 3,
                          bits / 3 % 3,
                          posix_acl_mode ((posix_acl_t){data, 52}),
                          {data, bits / 9 % 2 ? 52 : 0}};
}

static int in_groups (const void *groups, uint32_t gid)
{
    return (*(const unsigned *)groups >> gid & 1) != 0;
}

static bool reads (posix_file_t file, uint32_t uid, unsigned groups)
{
    return uid == file.uid ||
           posix_acl_allows (file.acl, file.mode, file.gid,
                             &(posix_user_t){uid, in_groups, &groups}, ACL_READ);
}

static void an_intersection_of_acls_has_no_new_reader (void **state)
{
    unsigned seed = (unsigned)seeds_single (1);

    (void)state;
    for (int i = 0; i < 20000; i++) {
        uint8_t a[52], b[52], c[52];
        const posix_file_t file = random_file (&seed, a),
                           limit = random_file (&seed, b);
        posix_file_t both = file;

        both.acl.data = memcpy (c, a, sizeof c);
        both.mode = posix_acl_intersect (both, c, limit);
        for (unsigned who = 0; who < 4 * 8; who++)
            if (who / 8 != file.uid && reads (both, who / 8, who % 8))
                assert_true (reads (file, who / 8, who % 8) &&
                             reads (limit, who / 8, who % 8));
    }
}

#define TEST(f) cmocka_unit_test_setup_teardown (f, ns_setup, ns_teardown)

int main (void)
{
    const struct CMUnitTest tests[] = {
        TEST (a_file_comes_back_with_its_parents),
        TEST (a_new_parent_hides_nothing),
        TEST (private_names_look_like_missing_names),
        TEST (a_parent_that_became_private_stays_away),
        TEST (a_directory_that_only_leads_to_a_share_is_not_restored),
        TEST (a_deleted_symlink_does_not_return_as_an_open_directory),
        TEST (an_inode_number_leads_to_the_last_of_many_heirs),
        TEST (a_listing_hides_the_hash_of_a_closed_file),
        cmocka_unit_test (an_intersection_of_acls_has_no_new_reader),
    };

    return cmocka_run_group_tests (tests, NULL, NULL);
}
