/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the owner, mode and quota of replaced files at format levels 2 and 3, and the
 * limit on recorded logouts. */
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/state.h"
#include "t/unit/broker/namespace/ns_rollback.h"
#include "t/unit/broker/namespace/ns_users.h"

static int put_with_mode (ns_fixture_t *fx, uint32_t user, const char *path,
                          const char *tags, uint32_t mode, bool keep)
{
    Dfs__Op op = DFS__OP__INIT;

    op.op_case = DFS__OP__OP_COMMIT;
    op.commit = ns_commit_op (fx, "crp", path, tags);
    set_field (op.commit, mode, mode);
    set_field (op.commit, keep_mode, keep);
    return apply_as (fx, user, &op);
}

static void a_replacement_keeps_the_owner_and_obeys_the_quota (void **state)
{
    ns_fixture_t *fx = *state;
    const uint32_t anna = add_user (fx, "anna");

    assert_ok (share (fx, 0, "/", "anna", WRITE));
    assert_ok (put_with_mode (fx, anna, "/day1/f", "A", 0600, true));
    assert_ok (ns_mkdir (fx, "/day2"));
    assert_ok (ns_link (fx, "/day1/f", "/day2/f"));
    assert_ok (set_quota (fx, "/day2", 1999));
    assert_code (put_with_mode (fx, 0, "/day2/f", "BC", 0644, true), DFS_EQUOTA);
    assert_ok (put_with_mode (fx, 0, "/day2/f", "B", 0644, true));
    assert_string_equal (ns_content (fx, "/day1/f"), "A");
    assert_string_equal (ns_stat (fx, "/day2/f")->owner, "anna");
    assert_int_equal (ns_stat (fx, "/day2/f")->mode, 0600);
    assert_ok (put_with_mode (fx, 0, "/day2/f", "B", 0640, false));
    assert_int_equal (ns_stat (fx, "/day2/f")->mode, 0640);
    assert_ok (ns_put (fx, "c", "/source", "C"));
    assert_ok (ns_cp (fx, "/source", "/day1/f"));
    assert_string_equal (ns_stat (fx, "/day1/f")->owner, "anna");
}

static void a_commit_can_ask_for_a_new_inode (void **state)
{
    ns_fixture_t *fx = *state;
    const uint32_t anna = add_user (fx, "anna");
    Dfs__Op op = DFS__OP__INIT;

    assert_ok (share (fx, 0, "/", "anna", WRITE));
    assert_ok (put_with_mode (fx, anna, "/f", "A", 0600, true));
    const uint64_t old = ns_stat (fx, "/f")->inode;
    op.op_case = DFS__OP__OP_COMMIT;
    op.commit = ns_commit_op (fx, "a", "/f", "B");
    set_field (op.commit, new_inode, true);
    assert_ok (apply_as (fx, 0, &op));
    assert_int_equal (ns_stat (fx, "/f")->inode, old);
    op.commit = ns_commit_op (fx, "r", "/f", "C");
    set_field (op.commit, new_inode, true);
    assert_ok (apply_as (fx, 0, &op));
    assert_int_not_equal (ns_stat (fx, "/f")->inode, old);
    assert_string_equal (ns_content (fx, "/f"), "C");
    assert_string_equal (ns_stat (fx, "/f")->owner, "anna");
    assert_int_equal (ns_stat (fx, "/f")->mode, 0600);
}

/* Brokers of release 2 may apply the same log. */
static void level_2_keeps_its_rules (void **state)
{
    ns_fixture_t fx = {0};

    (void)state;
    ns_make (&fx);
    fx.level = 2;
    ns_seed (&fx);
    assert_ok (put_with_mode (&fx, 0, "/a", "A", 0600, true));
    assert_ok (ns_link (&fx, "/a", "/b"));
    assert_ok (put_with_mode (&fx, 0, "/b", "B", 0640, true));
    assert_string_equal (ns_content (&fx, "/a"), "B");
    assert_int_equal (ns_stat (&fx, "/a")->mode, 0640);
    ns_unmake (&fx);
}

static void the_list_of_logouts_is_bounded (void **state)
{
    ns_fixture_t *fx = *state;
    const uint32_t anna = add_user (fx, "anna");
    const uint64_t first = fx->time / SECOND + 1000;
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpLogout logout = DFS__OP_LOGOUT__INIT;

    op.op_case = DFS__OP__OP_LOGOUT;
    op.logout = &logout;
    for (logout.id = 0; logout.id < 70; logout.id++) {
        logout.expires = first + logout.id;
        assert_ok (apply_as (fx, anna, &op));
    }
    const Dfs__User *user = catalog_user (&fx->ns->catalog, anna);
    assert_int_equal (user->n_logouts, 64);
    assert_int_equal (user->logged_out_until, first + 5);
    fx->time += 2000 * SECOND;
    assert_ok (apply_as (fx, anna, &op));
    assert_int_equal (catalog_user (&fx->ns->catalog, anna)->n_logouts, 1);
}

int main (void)
{
#define TEST(f) cmocka_unit_test_setup_teardown (f, ns_setup, ns_teardown)
    const struct CMUnitTest tests[] = {
        TEST (a_replacement_keeps_the_owner_and_obeys_the_quota),
        TEST (a_commit_can_ask_for_a_new_inode),
        cmocka_unit_test (level_2_keeps_its_rules),
        TEST (the_list_of_logouts_is_bounded),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("ns_inherit", tests, NULL, NULL);
}
