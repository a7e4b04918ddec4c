/* SPDX-License-Identifier: MPL-2.0 */
/* Archived segments stay readable, but cost neither memory nor reads at a start. */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "broker/journal/log/wal_private.h"
#include "common/page_cache.h"
#include "common/rng.h"
#include "t/lib/seeds.h"
#include "t/lib/skip.h"
#include "t/unit/broker/journal/journal_dir.h"

#include <cmocka.h> /* last: it has a macro fail */

#define SEGMENT (16 * 1024)
#define ENTRIES 40000
#define BATCH   100

static uint64_t terms[ENTRIES + BATCH]; /* the model of the log */

static wal_t *open_wal (const char *dir)
{
    wal_t *wal = wal_open (&(wal_config_t){dir, SEGMENT, .unsynced = true}, NULL);

    assert_non_null (wal);
    return wal;
}

static uint32_t length (uint64_t index, uint64_t term)
{
    return (uint32_t)(16 + (index * 7 + term) % 100);
}

static void add (wal_t *wal, uint64_t n, uint64_t term)
{
    while (n--) {
        const uint64_t index = wal_last (wal) + 1, data[16] = {index, term};
        const wal_entry_t entry = {index, term, RECORD_COMMAND, length (index, term),
                                   data};
        size_t done;

        assert_int_equal (wal_append (wal, &entry, 1, &done, NULL), DFS_OK);
        terms[index] = term;
    }
}

static void expect_from (wal_t *wal, uint64_t index)
{
    while (index <= wal_last (wal)) {
        wal_entries_t read;

        assert_int_equal (wal_read (wal, index, wal_last (wal), 3000, &read, NULL), 0);
        for (size_t i = 0; i < read.n; i++, index++) {
            const uint64_t data[] = {index, terms[index]};

            assert_int_equal (read.entries[i].len, length (index, terms[index]));
            assert_memory_equal (read.entries[i].data, data, sizeof data);
            assert_int_equal (wal_term (wal, index), terms[index]);
        }
        wal_entries_free (&read);
    }
}

static void random_operations_keep_the_log (void **state)
{
    uint64_t term = 1, point = 0, trimmed = 0;
    wal_t *wal = open_wal (*state);
    rng_t rng;

    rng_seed (&rng, seeds_single (1));
    for (int step = 0; step < 600 && wal_last (wal) < ENTRIES - 1000; step++) {
        const uint64_t last = wal_last (wal), choice = rng_below (&rng, 100);

        if (choice < 5)
            assert_int_equal (wal_seal (wal, last, NULL), DFS_OK);
        else if (choice < 45)
            add (wal, rng_below (&rng, 400), term += rng_below (&rng, 2));
        else if (choice < 60 && last > point) {
            const uint64_t at = point + 1 + rng_below (&rng, last - point);
            assert_int_equal (wal_truncate (wal, at, NULL), DFS_OK);
            term++;
        } else if (choice < 80)
            wal_archive (wal, point += rng_below (&rng, last - point + 1));
        else if (choice < 85)
            wal_trim (wal, trimmed += rng_below (&rng, point - trimmed + 1));
        else if (choice < 86) {
            point = trimmed = last + 5;
            assert_int_equal (wal_reset (wal, point, term, NULL), DFS_OK);
        } else {
            wal_close (&wal);
            wal = open_wal (*state);
            assert_int_equal (wal_last (wal), last);
            assert_in_range (wal_first (wal), 1, trimmed + 1);
            expect_from (wal, trimmed + 1);
        }
    }
    expect_from (wal, trimmed + 1);
    wal_close (&wal);
}

static wal_t *long_log (const char *dir)
{
    wal_t *wal = open_wal (dir);

    for (uint64_t term = 1; term <= 20; term++) {
        add (wal, 500, term);
        wal_archive (wal, wal_last (wal));
    }
    assert_true (dir_count (dir, ".wal") > 60);
    return wal;
}

static void a_start_reads_only_the_headers_of_archived_segments (void **state)
{
    wal_t *wal = long_log (*state);

    assert_in_range (wal->places.cap, 1, 3000);
    wal_close (&wal);
    faults_arm (IO_PREAD, 0, 0);
    wal = open_wal (*state);
    assert_in_range (faults_count (IO_PREAD), 1, dir_count (*state, ".wal") + 10);
    assert_in_range (wal->places.n, 1, 300);
    assert_int_equal (wal_first (wal), 1);
    expect_from (wal, 1);
    const uint64_t first = wal_within (wal, UINT64_MAX, 30 * SEGMENT);
    wal_trim (wal, first - 1);
    assert_int_equal (wal_bytes (wal), 30 * SEGMENT);
    expect_from (wal, first);
    wal_close (&wal);
}

static void a_sealed_log_can_lose_all_its_entries (void **state)
{
    wal_t *wal = long_log (*state);
    const uint64_t last = wal_last (wal), middle = last / 2;

    assert_in_range (wal_within (wal, middle, 3 * SEGMENT), middle - 500, middle - 250);
    assert_int_equal (wal_seal (wal, last + 1, NULL), DFS_OK);
    assert_int_equal (wal_sealed (wal), 0);
    assert_int_equal (wal_seal (wal, middle, NULL), DFS_OK);
    wal_trim (wal, wal_sealed (wal));
    wal_close (&wal);
    wal = open_wal (*state);
    assert_int_equal (wal_first (wal), last + 1);
    assert_int_equal (wal_term (wal, last), 20);
    assert_int_equal (wal_sealed (wal), last);
    add (wal, 10, 21);
    expect_from (wal, last + 1);
    wal_close (&wal);
}

static void a_damaged_index_is_ignored (void **state)
{
    wal_t *wal = long_log (*state);
    char path[PATH_MAX];

    wal_close (&wal);
    snprintf (path, sizeof path, "%s/" ARCHIVE_FILE, (char *)*state);
    assert_int_equal (truncate (path, 100), 0);
    wal = open_wal (*state);
    expect_from (wal, 1);
    wal_close (&wal);
}

static void a_damaged_segment_is_given_up (void **state)
{
    wal_t *wal = long_log (*state);
    wal_entries_t read;
    uint64_t index = 1;
    int rc;

    segment_put (*state, 5, SEGMENT_HEADER + 2000, "damaged!", 8);
    while ((rc = wal_read (wal, index, index, 1, &read, NULL)) == DFS_OK) {
        wal_entries_free (&read);
        index++;
    }
    assert_int_equal (rc, DFS_EPRUNED);
    assert_in_range (wal_readable (wal), index + 1, index + 300);
    expect_from (wal, wal_readable (wal));
    wal_close (&wal);
}

static void only_a_full_pass_reads_the_disk (void **state)
{
    wal_t *wal = wal_open (&(wal_config_t){*state, 4 << 20, .unsynced = true}, NULL);
    dfs_error_t err;

    add (wal, ENTRIES / 2, 1);
    const segment_t *segment = wal_current (wal);
    const uint64_t at = wal_end (wal).offset - 100;
    assert_int_equal (wal_check (wal, &err), 1);
    segment_put (*state, segment->header.seq, at, "damage", 6);
    assert_int_equal (fsync (segment->fd), 0);
    posix_fadvise (segment->fd, 0, 0, POSIX_FADV_DONTNEED);
    if (!page_cache_lacks (segment->fd, 3 << 20, 4 << 20)) {
        wal_close (&wal);
        skip_because ("this file system does not report uncached pages");
    }
    assert_int_equal (wal_check (wal, &err), 1);
    assert_int_equal (wal_check (wal, &err), 1);
    wal->check.full_at = 0;
    assert_int_equal (wal_check (wal, &err), DFS_EDAMAGED);
    wal_close (&wal);
}

/* Zeros look like the end of a segment, so no CRC fails. */
static void a_segment_without_its_records_is_given_up (void **state)
{
    static const uint8_t zeros[SEGMENT - SEGMENT_HEADER];
    wal_t *wal = long_log (*state);
    wal_entries_t read;

    segment_put (*state, 1, SEGMENT_HEADER, zeros, sizeof zeros);
    assert_int_equal (wal_read (wal, 1, 1, 1, &read, NULL), DFS_EPRUNED);
    assert_in_range (wal_readable (wal), 2, 300);
    wal_close (&wal);
}

static void a_log_is_not_sealed_if_the_sync_fails (void **state)
{
    wal_t *wal = open_wal (*state);
    dfs_error_t err;

    add (wal, 10, 1);
    faults_hold_file (IO_FDATASYNC, ".wal", EIO);
    const int rc = wal_seal (wal, 10, &err);
    faults_hold (IO_FDATASYNC, 0);
    assert_int_equal (rc, DFS_EIO);
    assert_int_equal (wal_sealed (wal), 0);
    wal_close (&wal);
}

#define TEST(name) cmocka_unit_test_setup_teardown (name, dir_setup, dir_teardown)

int main (void)
{
    const struct CMUnitTest tests[] = {
        TEST (random_operations_keep_the_log),
        TEST (a_start_reads_only_the_headers_of_archived_segments),
        TEST (a_sealed_log_can_lose_all_its_entries),
        TEST (a_damaged_index_is_ignored),
        TEST (a_damaged_segment_is_given_up),
        TEST (only_a_full_pass_reads_the_disk),
        TEST (a_segment_without_its_records_is_given_up),
        TEST (a_log_is_not_sealed_if_the_sync_fails),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("wal_archive", tests, NULL, NULL);
}
