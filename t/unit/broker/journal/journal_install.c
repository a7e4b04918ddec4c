/* SPDX-License-Identifier: MPL-2.0 */
/* Checks that a broker installs fetched metadata only after it has reached the disk. */
#include <errno.h>
#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/units.h"
#include "t/unit/broker/journal/journal_dir.h"
#include "t/unit/broker/journal/journal_power.h"
#include "t/unit/broker/journal/journal_trio.h"

#include <cmocka.h> /* last: it has a macro fail */

enum { BEHIND = 2, ENTRIES = 2000 };

static node_t *const behind = &trio.nodes[BEHIND];

/* Stops one broker until the leader has trimmed the entries that it lacks. */
static void fall_behind (void)
{
    trio.trailing = 200;
    trio.log_bytes = 128 * KIB;
    trio_start_all ();
    trio_commit (10);
    trio_same (10);
    trio_stop (BEHIND);
    trio_commit (ENTRIES);
    for (size_t i = 0; i < BEHIND; i++)
        while (trio_stats (i).first_index <= behind->state.index + 100)
            trio_commit (50);
}

static const char *state_path (const char *dir, char path[PATH_MAX])
{
    assert_true (snprintf (path, PATH_MAX, "%s/state", dir) < PATH_MAX);
    return path;
}

/* Like the namespace, this function syncs the new name, but not the content. */
static void keep_state (const char *fetched)
{
    char path[PATH_MAX];

    assert_int_equal (io_rename (fetched, state_path (behind->dir, path), NULL), 0);
    assert_int_equal (io_sync_dir (behind->dir, NULL), 0);
}

static void *read_state (const char *dir, size_t *len)
{
    char path[PATH_MAX];
    void *bytes;

    assert_int_equal (io_slurp (state_path (dir, path), 16 * MIB, &bytes, len, NULL),
                      0);
    return bytes;
}

static void test_installed_metadata_survives_a_power_cut (void **state)
{
    char *after_cut = dir_make ();
    size_t installed_len, survived_len;
    rng_t lost_sectors;

    (void)state;
    trio_new (3, true);
    power_t *power = power_new (behind->dir);
    fall_behind ();
    trio.keep_state = keep_state;
    trio_start (BEHIND);
    TRIO_WAIT (behind->taken > 0);
    for (size_t i = 0; i < trio.n; i++)
        trio_stop (i);
    rng_seed (&lost_sectors, 1);
    power_restore (power, &lost_sectors, after_cut);
    power_destroy (&power);

    void *installed = read_state (behind->dir, &installed_len);
    void *survived = read_state (after_cut, &survived_len);
    trio_destroy ();
    dir_remove (after_cut);
    assert_int_equal (survived_len, installed_len);
    assert_true (memcmp (survived, installed, installed_len) == 0);
    free (installed);
    free (survived);
}

static bool has_installed (void)
{
    pthread_mutex_lock (&trio.lock);
    const bool installed = behind->taken > 0;
    pthread_mutex_unlock (&trio.lock);
    return installed;
}

/* A full disk makes the broker report its refusal, so the test can wait for that. */
static void test_metadata_whose_sync_fails_is_not_installed (void **state)
{
    (void)state;
    faults_start ();
    trio_new (3, true);
    fall_behind ();
    faults_hold_file (IO_FSYNC, "state.part", ENOSPC);
    trio_start (BEHIND);
    TRIO_UNTIL (strstr (trio_stats (BEHIND).why, strerror (ENOSPC)) ||
                has_installed ());
    trio_stop (BEHIND);
    assert_false (has_installed ());
    faults_hold_file (IO_FSYNC, "state.part", 0);
    trio_start (BEHIND);
    trio_same (ENTRIES);
    assert_true (has_installed ());
    trio_destroy ();
    faults_stop ();
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (test_installed_metadata_survives_a_power_cut),
        cmocka_unit_test (test_metadata_whose_sync_fails_is_not_installed),
    };

    log_nothing ();
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("journal_install", tests, NULL, NULL);
}
