/* SPDX-License-Identifier: MPL-2.0 */
/* The log keeps the entries that a backup needs, within limits. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "broker/journal/engine/log_retention.h"
#include "t/unit/broker/journal/journal_dir.h"
#include "t/unit/broker/journal/journal_trio.h"

#include <cmocka.h> /* last: it has a macro fail */

static void the_slowest_backup_counts_until_it_expires (void **state)
{
    const uint64_t period = LOG_RETENTION_PERIOD_MS;
    log_retention_t retention = {0};

    (void)state;
    assert_int_equal (log_retention_oldest (&retention, 0), UINT64_MAX);
    log_retention_add (&retention, 50, 1);
    log_retention_add (&retention, 20, period - 1);
    log_retention_add (&retention, 60, period - 1);
    log_retention_add (&retention, 70, period);
    assert_int_equal (log_retention_oldest (&retention, 2 * period - 1), 20);
    log_retention_add (&retention, 90, 2 * period);
    assert_int_equal (log_retention_oldest (&retention, 2 * period), 70);
    assert_int_equal (log_retention_oldest (&retention, 3 * period), 90);
    assert_int_equal (log_retention_oldest (&retention, 4 * period), UINT64_MAX);
}

/* Commits entries, while only broker 0 has a backup, until BROKER trims its log. */
static void commit_until_trimmed (size_t broker)
{
    for (int i = 0; i < 1000 && trio_stats (broker).first_index < 200; i++) {
        journal_retain (trio.nodes[0].journal, 5);
        trio_commit (100);
        trio_same (1);
    }
    assert_true (trio_stats (broker).first_index >= 200);
}

static void a_backup_delays_trimming_but_cannot_prevent_it (void **state)
{
    (void)state;
    trio_new (2, false);
    trio.trailing = 100;
    trio_start_all ();
    commit_until_trimmed (1);
    assert_in_range (trio_stats (0).first_index, 1, 6);
    commit_until_trimmed (0);
    trio_destroy ();
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (the_slowest_backup_counts_until_it_expires),
        cmocka_unit_test (a_backup_delays_trimming_but_cannot_prevent_it),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("journal_retention", tests, NULL, NULL);
}
