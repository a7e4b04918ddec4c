/* SPDX-License-Identifier: MPL-2.0 */
/* Tests what the namespace can tell a client that returns after a long absence: whether
 * a log entry was committed, and whether a request was applied. */
#include "broker/namespace/db/tables.h"
#include "broker/namespace/ops/requests.h"
#include "t/unit/broker/namespace/ns_fixture.h"

#define JUMP (1ULL << 40) /* of the log index in a restore */

typedef struct position {
    uint32_t tag;
    uint64_t index;
} position_t;

/* Applies an empty entry of TERM. */
static position_t append (ns_fixture_t *fx, uint64_t term)
{
    const uint64_t index = namespace_applied (fx->ns) + 1;
    Dfs__OpResult *result;

    assert_ok (namespace_apply (fx->ns, index, term, "", 0, fx->arena, &result, NULL));
    return (position_t){namespace_epoch_tag (fx->ns), index};
}

static int has (ns_fixture_t *fx, position_t at)
{
    return namespace_has_entry (fx->ns, at.tag, at.index, NULL);
}

static void only_committed_positions_are_confirmed (void **state)
{
    ns_fixture_t *fx = *state;
    position_t kept[12], lost[12];

    for (size_t i = 0; i < 12; i++) {
        kept[i] = append (fx, 2 + i / 3);
        assert_int_equal (has (fx, kept[i]), 1);
        if (i % 3 < 2)
            continue;
        assert_ok (namespace_commit (fx->ns, NULL));
        for (size_t k = i - 2; k <= i; k++)
            lost[k] = append (fx, 2 + i / 3);
        ns_reopen (fx, true);
        assert_int_equal (has (fx, lost[i]), 0);
    }
    for (size_t i = 0; i < 12; i++) {
        assert_int_equal (has (fx, kept[i]), 1);
        assert_int_equal (has (fx, lost[i]), 0);
    }
    assert_int_equal (table_size (&fx->ns->view, T_TERM), 4);
}

/* Both restores of one backup continue with the same terms and indexes. */
static void a_restore_confirms_only_what_the_backup_has (void **state)
{
    position_t saved, after_backup, restored[2];

    (void)state;
    for (uint32_t i = 0; i < 2; i++) {
        ns_fixture_t fx = {0};
        ns_make (&fx);
        ns_seed (&fx);
        saved = append (&fx, 2);
        after_backup = (position_t){saved.tag, saved.index + 1};
        assert_ok (namespace_renew (fx.ns, saved.index + JUMP, 1800000000 + i, NULL));
        restored[i] = append (&fx, 2);
        for (uint64_t term = 2; term < 4; term++) {
            append (&fx, term);
            assert_int_equal (has (&fx, saved), 1);
            assert_int_equal (has (&fx, after_backup), 0);
            assert_int_equal (has (&fx, restored[i]), 1);
            assert_int_equal (has (&fx, restored[0]), i == 0);
        }
        assert_int_equal (ns_faults (&fx), 0);
        ns_unmake (&fx);
    }
    assert_int_equal (restored[0].index, restored[1].index);
}

static void as_mount (Dfs__Entry *entry)
{
    set_field (entry, mount, true);
}

/* Lets TIME pass, and expires SESSION. Returns true if the leader would have done so.
 */
static bool expire_after (ns_fixture_t *fx, uint64_t time, uint64_t session)
{
    Dfs__OpSessionExpire expire = DFS__OP_SESSION_EXPIRE__INIT;
    Dfs__Op op = DFS__OP__INIT;
    uint64_t from = 0, idle;

    fx->time += time;
    const size_t n = namespace_idle_sessions (fx->ns, fx->time, &from, &idle, 1);
    op.op_case = DFS__OP__OP_SESSION_EXPIRE;
    op.session_expire = &expire;
    expire.n_sessions = 1;
    expire.sessions = &session;
    assert_ok (ns_code (ns_apply (fx, &op)));
    return n > 0;
}

static int forgot (ns_fixture_t *fx, uint64_t session)
{
    return namespace_forgot_session (fx->ns, session, fx->time, NULL);
}

static void a_mount_learns_its_results_for_a_month (void **state)
{
    ns_fixture_t *fx = *state;

    fx->date = as_mount;
    assert_ok (ns_code (ns_mkdir_as (fx, 4, 1, 1, 7, "/a")));
    assert_ok (ns_code (ns_mkdir_as (fx, 4, 3, 2, 7, "/c")));
    assert_true (expire_after (fx, 700 * SECOND, 4));
    assert_false (expire_after (fx, 29 * TOMBSTONE_NS, 4));
    assert_int_equal (forgot (fx, 4), 0);
    assert_ok (ns_code (ns_mkdir_as (fx, 4, 3, 2, 7, "/c")));
    assert_int_equal (ns_mkdir_as (fx, 4, 2, 2, 7, "/b")->reason->number,
                      REASON_EXPIRED_BEFORE);
    assert_code (ns_stat_code (fx, "/b"), DFS_ENOENT);
    assert_code (ns_code (ns_mkdir_as (fx, 4, 1, 2, 7, "/a")), DFS_ESTALE);
    assert_int_equal (ns_mkdir_as (fx, 4, 3, 2, 8, "/c")->reason->number,
                      REASON_SESSION_OF_OTHER);
    assert_false (expire_after (fx, TOMBSTONE_NS - 1800 * SECOND, 4));
    assert_int_equal (forgot (fx, 4), 1);
    assert_true (expire_after (fx, 1800 * SECOND, 4));
    assert_int_equal (forgot (fx, 4), 1);
    assert_int_equal (table_size (&fx->ns->view, T_SESSION), 0);
    assert_int_equal (table_size (&fx->ns->view, T_REQUEST), 0);
}

static void an_expired_session_knows_which_requests_are_new (void **state)
{
    ns_fixture_t *fx = *state;

    assert_ok (ns_code (ns_mkdir_as (fx, 4, 2, 1, 7, "/b")));
    assert_true (expire_after (fx, 700 * SECOND, 4));
    for (uint64_t request = 1; request <= 3; request++)
        assert_int_equal (ns_mkdir_as (fx, 4, request, 1, 7, "/c")->reason->number,
                          request > 2 ? REASON_EXPIRED_BEFORE : REASON_SESSION_EXPIRED);
    assert_code (ns_stat_code (fx, "/c"), DFS_ENOENT);
}

/* Brokers of release 5 must compute the same state. */
static void level_5_stores_neither_terms_nor_expired_results (void **state)
{
    ns_fixture_t fx = {0};

    (void)state;
    ns_make (&fx);
    fx.level = 5;
    fx.date = as_mount;
    ns_seed (&fx);
    assert_ok (ns_code (ns_mkdir_as (&fx, 4, 1, 1, 7, "/a")));
    assert_true (expire_after (&fx, 700 * SECOND, 4));
    assert_int_equal (ns_mkdir_as (&fx, 4, 1, 1, 7, "/a")->reason->number,
                      REASON_SESSION_EXPIRED);
    assert_int_equal (ns_mkdir_as (&fx, 4, 2, 1, 7, "/b")->reason->number,
                      REASON_SESSION_EXPIRED);
    assert_int_equal (append (&fx, 2).tag, 0);
    assert_int_equal (table_size (&fx.ns->view, T_TERM), 0);
    assert_int_equal (table_size (&fx.ns->view, T_REQUEST), 0);
    ns_unmake (&fx);
}

int main (void)
{
#define TEST(f) cmocka_unit_test_setup_teardown (f, ns_setup, ns_teardown)
    const struct CMUnitTest tests[] = {
        TEST (only_committed_positions_are_confirmed),
        cmocka_unit_test (a_restore_confirms_only_what_the_backup_has),
        TEST (a_mount_learns_its_results_for_a_month),
        TEST (an_expired_session_knows_which_requests_are_new),
        cmocka_unit_test (level_5_stores_neither_terms_nor_expired_results),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("namespace terms", tests, NULL, NULL);
}
