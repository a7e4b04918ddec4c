/* SPDX-License-Identifier: MPL-2.0 */
/* Tests two containers of the core: the tree of failure domains and the action list. */
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <setjmp.h>
#include <string.h>

#include <cmocka.h>

#include "broker/core/cluster/domains.h"
#include "broker/core/core.h"

static void test_domains (void **state)
{
    domains_t domains = {0};
    domain_path_t a = domains_path ("dc1/rack1/host1");
    domain_path_t b = domains_path ("/dc1//rack1/host2/");
    domain_path_t c = domains_path ("dc2/rack1/host1");
    domain_path_t none = domains_path ("");

    (void)state;
    assert_int_equal (a.depth, 3);
    assert_int_equal (b.depth, 3);
    assert_int_equal (none.depth, 0);
    assert_int_equal (domains_common (&a, &a), 3);
    assert_int_equal (domains_common (&a, &b), 2);
    /* The same rack name in another data center is another rack. */
    assert_int_equal (domains_common (&a, &c), 0);
    assert_int_equal (domains_common (&a, &none), 0);
    c = domains_path ("dc1/rack7/host1");
    assert_int_equal (domains_common (&a, &c), 1);
    c = domains_path ("dc1/rack1/host1");
    assert_int_equal (domains_common (&a, &c), 3);
    assert_int_equal (domains_path ("a/b/c/d/e/f/g/h/i/j").depth, DOMAIN_DEPTH);

    domains_count (&domains, &a, 1);
    domains_count (&domains, &b, 1);
    assert_int_equal (domains_size (&domains, a.nodes[1]), 2);
    assert_int_equal (domains_size (&domains, a.nodes[2]), 1);
    assert_int_equal (domains.levels[1], 1);
    assert_int_equal (domains.levels[2], 2);
    domains_count (&domains, &b, -1);
    assert_int_equal (domains_size (&domains, a.nodes[0]), 1);
    assert_int_equal (domains_size (&domains, b.nodes[2]), 0);
    assert_int_equal (domains.levels[2], 1);
    domains_clear (&domains);
    domains_clear (&domains);
    assert_int_equal (domains_size (&domains, a.nodes[0]), 0);
}

static void test_actions (void **state)
{
    actions_t *actions = actions_new ();

    (void)state;
    for (int round = 0; round < 3; round++) {
        char *texts[200];

        for (size_t i = 0; i < 200; i++) {
            actions_add (actions, ACTION_LOG)->u.log.level = (int)i;
            texts[i] = actions_alloc (actions, 1 + i * 997);
            assert_int_equal ((uintptr_t)texts[i] % 16, 0);
            assert_int_equal (texts[i][i * 997], 0);
            memset (texts[i], (int)i, 1 + i * 997);
        }
        for (size_t i = 0; i < 200; i++) {
            assert_int_equal (actions_at (actions, i)->u.log.level, (int)i);
            assert_int_equal ((uint8_t)texts[i][i * 997], i);
        }
        assert_int_equal (actions_count (actions), 200);
        actions_reset (actions);
        assert_int_equal (actions_count (actions), 0);
    }
    actions_destroy (&actions);
    actions_destroy (&actions);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (test_domains),
        cmocka_unit_test (test_actions),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("core_parts", tests, NULL, NULL);
}
