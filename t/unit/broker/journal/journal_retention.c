/* SPDX-License-Identifier: MPL-2.0 */
/* The log keeps the entries that backups and other brokers need, within limits. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "broker/journal/engine/log_retention.h"
#include "common/units.h"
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

#define TRAILING 20

static void start (size_t n, uint64_t log_bytes)
{
    trio_new (n, false);
    trio.trailing = TRAILING;
    trio.log_bytes = log_bytes;
    trio.election_ms = 1000; /* another leader would make another copy */
    trio_start_all ();
}

/* Commits N entries, which are far more than TRAILING, until BROKER has a later point.
 */
static void commit (size_t broker, uint64_t n)
{
    const uint64_t goal = trio_stats (broker).last_index + n;

    while (trio_stats (broker).point < goal)
        trio_commit (100);
}

static void await_trimming (uint64_t index)
{
    trio_commit (1); /* reports the applied index to every journal */
    for (size_t i = 0; i < trio.n; i++)
        TRIO_UNTIL (trio_stats (i).first_index > index);
}

static void a_backup_delays_trimming_up_to_the_size_limit (void **state)
{
    (void)state;
    start (1, MIB);
    journal_retain (trio.nodes[0].journal, 5);
    commit (0, 100 * TRAILING);
    assert_int_equal (trio_stats (0).first_index, 1);
    commit (0, 4000);
    TRIO_UNTIL (trio_stats (0).first_index > 100);
    trio_destroy ();
}

static void the_limit_grows_with_the_state_and_a_released_log_shrinks (void **state)
{
    (void)state;
    start (1, 128 * KIB);
    journal_t *journal = trio.nodes[0].journal;
    journal_measure (journal, 4 * MIB);
    journal_pin (journal, 500, 0);
    commit (0, 3000);
    TRIO_UNTIL (trio_stats (0).first_index == 500 - TRAILING + 1);
    journal_pin (journal, UINT64_MAX, 0); /* no new entry follows */
    TRIO_UNTIL (trio_stats (0).first_index > 2900);
    trio_destroy ();
}

static uint64_t free_bytes = GIB;

/* Replaces the function of the C library. */
int statvfs (const char *restrict path, struct statvfs *restrict out)
{
    (void)path;
    *out = (struct statvfs){.f_frsize = 1, .f_bavail = free_bytes};
    return 0;
}

static void the_log_leaves_half_of_its_space_free (void **state)
{
    (void)state;
    start (1, 0);
    journal_t *journal = trio.nodes[0].journal;
    journal_pin (journal, 0, 0);
    commit (0, 3000);
    free_bytes = 0;
    journal_measure (journal, 0);
    free_bytes = GIB;
    TRIO_UNTIL (trio_stats (0).first_index > 1);
    assert_in_range (trio_stats (0).first_index, 1300, 2100);
    trio_destroy ();
}

/* The follower comes back after the two others have restarted and changed roles. */
static void an_absent_follower_needs_no_copy (void **state)
{
    (void)state;
    start (3, 0);
    commit (trio_leader (), 200);
    trio_same (200);
    await_trimming (100);
    const size_t leader = trio_leader (), away = (leader + 1) % 3,
                 other = (leader + 2) % 3;
    trio_stop (away);
    commit (other, 1500);
    trio_stop (other);
    trio_start (other);
    commit (other, 1500);
    trio_same (3000);
    trio_stop (leader);
    trio_start (away);
    commit (away, 100);
    assert_int_equal (trio.nodes[away].taken, 0);
    trio_start (leader);
    trio_same (3000);
    await_trimming (3000);
    trio_destroy ();
}

static void clear_logs (size_t except, uint64_t index)
{
    trio_commit (1); /* reports the applied index to every journal */
    for (size_t i = 0; i < trio.n; i++)
        if (i != except)
            journal_pin (trio.nodes[i].journal, UINT64_MAX, index);
}

static void a_cleared_log_keeps_only_what_a_follower_needs (void **state)
{
    (void)state;
    start (3, 0);
    commit (trio_leader (), 200);
    trio_same (200);
    await_trimming (100);
    const size_t away = (trio_leader () + 1) % 3;
    trio_stop (away);
    trio_commit (5);
    clear_logs (away, trio_stats (trio_leader ()).committed);
    commit ((away + 1) % 3, 100);
    trio_start (away);
    trio_same (300);
    const uint64_t index = trio.nodes[away].state.index;
    clear_logs (3, index);
    for (size_t i = 0; i < 3; i++)
        TRIO_UNTIL (trio_stats (i).first_index > index);
    assert_int_equal (trio.nodes[away].taken, 0);
    for (size_t i = 0; i < 3; i++)
        trio_stop (i);
    trio_start_all ();
    trio_commit (3);
    trio_same (303);
    trio_destroy ();
}

static const char *_Atomic blocked_dir;

/* Replaces the function of the C library. It waits while FD is in blocked_dir. */
int fdatasync (int fd)
{
    char link[64], path[4400] = "";

    snprintf (link, sizeof link, "/proc/self/fd/%d", fd);
    if (readlink (link, path, sizeof path - 1) < 0)
        return -1;
    for (const char *dir; (dir = blocked_dir) && strstr (path, dir);)
        usleep (5000);
    return (int)syscall (SYS_fdatasync, fd);
}

/* The follower reports entries that it has received, but cannot confirm them. */
static void the_leader_keeps_what_a_slow_disk_has_not_confirmed (void **state)
{
    (void)state;
    start (3, 0);
    commit (trio_leader (), 200);
    trio_same (200);
    const size_t leader = trio_leader (), slow = (leader + 1) % 3;
    const uint64_t term = trio_stats (leader).term;
    blocked_dir = trio.nodes[slow].dir;
    const uint64_t confirmed = trio_stats (leader).last_index;
    commit (leader, 300);
    sleep (2); /* for several hellos and rounds of trimming */
    const journal_stats_t after = trio_stats (leader);
    blocked_dir = NULL;
    trio_same (500);
    trio_destroy ();
    if (after.role == JOURNAL_LEADER && after.term == term)
        assert_in_range (after.first_index, 1, confirmed);
}

/* With DFS_LONG, the copy takes longer than a receiver waits for a silent sender. */
static void a_new_broker_needs_one_copy_however_slow (void **state)
{
    (void)state;
    start (3, 0);
    commit (trio_leader (), 200);
    trio_same (200);
    await_trimming (100);
    const size_t leader = trio_leader (), wiped = (leader + 1) % 3;
    node_t *source = &trio.nodes[leader], *fresh = &trio.nodes[wiped];
    trio_stop (wiped);
    trio_wipe (wiped);
    trio.holds_copy = true;
    trio_start (wiped);
    while (source->copies == 0) {
        const uint64_t answers = source->n_answers;
        journal_replace (source->journal, fresh->name, fresh->name, 5);
        TRIO_WAIT (source->copies > 0 || source->n_answers > answers);
    }
    commit (leader, 100 * TRAILING);
    if (getenv ("DFS_LONG"))
        sleep (35);
    commit (leader, 100);
    pthread_mutex_lock (&trio.lock);
    trio.holds_copy = false;
    pthread_cond_broadcast (&trio.changed);
    pthread_mutex_unlock (&trio.lock);
    trio_same (2200);
    assert_int_equal (source->copies, 1);
    assert_int_equal (fresh->taken, 1);
    trio_destroy ();
}

/* The leader survives, and sends a copy instead. */
static void damage_in_the_retained_log_costs_a_copy (void **state)
{
    char dir[4300];

    (void)state;
    start (3, 0);
    trio_commit (10);
    trio_same (10);
    const size_t away = (trio_leader () + 1) % 3;
    trio_stop (away);
    for (size_t i = 1; i < 3; i++) {
        const size_t broker = (away + i) % 3;
        commit (broker, 1000);
        trio_stop (broker);
        snprintf (dir, sizeof dir, "%s/journal", trio.nodes[broker].dir);
        segment_put (dir, 2, 8000, "damaged!", 8);
        trio_start (broker);
    }
    trio_start (away);
    trio_commit (1); /* a restarted journal trims only after a report of its owner */
    trio_same (2000);
    assert_true (trio.nodes[away].taken > 0);
    for (size_t i = 0; i < 3; i++)
        assert_int_equal (trio.nodes[i].failed, 0);
    trio_destroy ();
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (the_slowest_backup_counts_until_it_expires),
        cmocka_unit_test (a_backup_delays_trimming_up_to_the_size_limit),
        cmocka_unit_test (the_limit_grows_with_the_state_and_a_released_log_shrinks),
        cmocka_unit_test (the_log_leaves_half_of_its_space_free),
        cmocka_unit_test (an_absent_follower_needs_no_copy),
        cmocka_unit_test (a_cleared_log_keeps_only_what_a_follower_needs),
        cmocka_unit_test (the_leader_keeps_what_a_slow_disk_has_not_confirmed),
        cmocka_unit_test (a_new_broker_needs_one_copy_however_slow),
        cmocka_unit_test (damage_in_the_retained_log_costs_a_copy),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("journal_retention", tests, NULL, NULL);
}
