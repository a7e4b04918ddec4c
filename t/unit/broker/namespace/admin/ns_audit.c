/* SPDX-License-Identifier: MPL-2.0 */
/* The audit records of policy assignments. */
#include <stdio.h>
#include <string.h>

#include "broker/namespace/db/state.h"
#include "t/unit/broker/namespace/ns_fixture.h"

enum { ADA = 7 }; /* the user of the seed */

static int assign (ns_fixture_t *fx, uint32_t user, const char *path, uint32_t policy)
{
    Dfs__OpSetattr set = DFS__OP_SETATTR__INIT;
    Dfs__Op op = DFS__OP__INIT;
    Dfs__Entry entry = DFS__ENTRY__INIT;

    ns_text (&set.path, path);
    set_field (&set, policy, policy);
    op.op_case = DFS__OP__OP_SETATTR;
    op.setattr = &set;
    entry.version = 1;
    entry.time_ns = fx->time += SECOND / 100;
    entry.op = &op;
    set_field (&entry, user, user);
    return ns_code (ns_apply_entry (fx, &entry));
}

static int put (ns_fixture_t *fx, const char *path, uint32_t policy)
{
    Dfs__OpCommit *commit = ns_commit_op (fx, "cr", path, "");

    set_field (commit, policy, policy);
    return ns_code (ns_commit (fx, commit));
}

static void assert_audit (ns_fixture_t *fx, const char *expected)
{
    const Dfs__Audit request = DFS__AUDIT__INIT;
    Dfs__AuditReply reply;
    char text[1000] = "";

    assert_ok (namespace_audit (fx->ns, &request, ADA, fx->arena, &reply, NULL));
    for (size_t i = 0; i < reply.n_rows; i++)
        snprintf (text + strlen (text), sizeof text - strlen (text), "%s: %s\n",
                  reply.rows[i]->user ? reply.rows[i]->user : "-", reply.rows[i]->what);
    assert_string_equal (text, expected);
}

static void a_run_has_one_record_for_each_user_policy_and_minute (void **state)
{
    ns_fixture_t *fx = *state;

    assert_ok (ns_mkdir (fx, "/a"));
    assert_ok (ns_mkdir (fx, "/b"));
    assert_code (assign (fx, ADA, "/none", 2), DFS_ENOENT);
    for (int i = 0; i < 500; i++) {
        assert_ok (assign (fx, ADA, i ? "/b" : "/a", 2));
        assert_ok (assign (fx, ADA, "/a", 1));
        assert_ok (assign (fx, 0, "/b", 2));
    }
    fx->time += 60 * SECOND;
    assert_ok (assign (fx, ADA, "/b", 2));
    assert_audit (fx, "ada: policy 2 assigned to /a and 499 more, ending with /b\n"
                      "ada: policy 1 assigned to /a and 499 more, ending with /a\n"
                      "-: policy 2 assigned to /b and 499 more, ending with /b\n"
                      "ada: policy 2 assigned to /b\n");
}

static void a_commit_is_audited_if_it_changes_the_policy_of_a_file (void **state)
{
    ns_fixture_t *fx = *state;

    assert_ok (put (fx, "/f", 2));
    assert_ok (put (fx, "/f", 2));
    assert_ok (put (fx, "/f", 0));
    assert_audit (fx, "");
    assert_ok (put (fx, "/f", 1));
    assert_audit (fx, "-: policy 1 assigned to /f\n");
}

static void skipped_records_take_no_memory (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__Audit request = DFS__AUDIT__INIT;
    Dfs__AuditReply reply;
    arena_t *arena = arena_new (64 * 1024);

    assert_ok (ns_mkdir (fx, "/a"));
    for (int i = 0; i < 1000; i++) {
        fx->time += 60 * SECOND;
        assert_ok (assign (fx, ADA, "/a", 2));
    }
    set_field (&request, since_ns, fx->time);
    assert_ok (namespace_audit (fx->ns, &request, ADA, arena, &reply, NULL));
    assert_int_equal (reply.n_rows, 1);
    arena_destroy (&arena);
}

static void level_3_audits_no_assignment (void **state)
{
    ns_fixture_t *fx = *state;

    assert_ok (put (fx, "/f", 2));
    assert_ok (put (fx, "/f", 1));
    assert_ok (assign (fx, ADA, "/f", 2));
    assert_audit (fx, "");
}

int main (void)
{
#define TEST(f, setup) cmocka_unit_test_setup_teardown (f, setup, ns_teardown)
    const struct CMUnitTest tests[] = {
        TEST (a_run_has_one_record_for_each_user_policy_and_minute, ns_setup),
        TEST (a_commit_is_audited_if_it_changes_the_policy_of_a_file, ns_setup),
        TEST (skipped_records_take_no_memory, ns_setup),
        TEST (level_3_audits_no_assignment, ns_setup_level_3),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("audit", tests, NULL, NULL);
}
