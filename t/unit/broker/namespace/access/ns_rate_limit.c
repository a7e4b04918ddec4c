/* SPDX-License-Identifier: MPL-2.0 */
/* Tests how the namespace stores and validates rate limits. */
#include "broker/namespace/db/catalog.h"
#include "t/unit/broker/namespace/ns_users.h"

static int set_limit (ns_fixture_t *fx, const char *name, Dfs__RateLimit *limit)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpLimitSet body = DFS__OP_LIMIT_SET__INIT;

    op.op_case = DFS__OP__OP_LIMIT_SET;
    op.limit_set = &body;
    body.name = (char *)(uintptr_t)name;
    body.limit = limit;
    return apply_as (fx, 0, &op);
}

static void absent_fields_stay_and_zero_removes (void **state)
{
    ns_fixture_t *fx = *state;
    const uint32_t anna = add_user (fx, "anna");
    Dfs__RateLimit first = DFS__RATE_LIMIT__INIT, second = DFS__RATE_LIMIT__INIT;

    set (&first, read_bytes, 4096);
    set (&first, priority, DFS__PRIORITY__PRIORITY_LOW);
    assert_ok (set_limit (fx, "anna", &first));
    set (&second, read_bytes, 0);
    set (&second, ops, 7);
    assert_ok (set_limit (fx, "anna", &second));
    const Dfs__RateLimit *stored = catalog_user (&fx->ns->catalog, anna)->limit;
    assert_false (stored->has_read_bytes || stored->has_write_bytes);
    assert_int_equal (stored->ops, 7);
    assert_int_equal (stored->priority, DFS__PRIORITY__PRIORITY_LOW);
    second.ops = 0;
    set (&second, priority, DFS__PRIORITY__PRIORITY_UNSET);
    assert_ok (set_limit (fx, "anna", &second));
    assert_null (catalog_user (&fx->ns->catalog, anna)->limit);
}

static void invalid_names_and_values_are_refused (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__RateLimit limit = DFS__RATE_LIMIT__INIT;

    add_user (fx, "anna");
    add_gateway (fx, "g1");
    set (&limit, write_bytes, 1024);
    assert_ok (set_limit (fx, "anna", &limit));
    assert_int_equal (set_limit (fx, "nobody", &limit), DFS_ENOENT);
    assert_int_equal (set_limit (fx, "g1", &limit), DFS_EINVAL);
    limit.write_bytes = 1023;
    assert_int_equal (set_limit (fx, "anna", &limit), DFS_EINVAL);
    limit.write_bytes = UINT64_MAX;
    assert_int_equal (set_limit (fx, "anna", &limit), DFS_EINVAL);
    limit.write_bytes = 0;
    set (&limit, priority, DFS__PRIORITY__PRIORITY_HIGH + 1);
    assert_int_equal (set_limit (fx, "anna", &limit), DFS_EINVAL);
}

int main (void)
{
#define TEST(f) cmocka_unit_test_setup_teardown (f, ns_setup, ns_teardown)
    const struct CMUnitTest tests[] = {
        TEST (absent_fields_stay_and_zero_removes),
        TEST (invalid_names_and_values_are_refused),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("rate limits", tests, NULL, NULL);
}
