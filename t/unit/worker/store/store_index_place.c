/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the index directory: moves of an index in every direction and with a fault at
 * every step, and indexes that are lost, outdated or from another history. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/io.h"
#include "common/kv.h"
#include "common/memory.h"
#include "msgs/node.h"
#include "t/lib/iofault.h"
#include "t/unit/worker/store/tier_fixture.h"

enum { CHUNKS = 12 };
enum place { DATA, SSD_A, SSD_B };

static char directories[3][300];

/* Runs a shell command in the directory of the test. */
static int run (const storetest_t *t, const char *command)
{
    char *line = memory_printf ("cd '%s' && %s", t->root, command);
    int status = system (line); /* NOLINT(cert-env33-c) */

    free (line);
    return status;
}

static void use_place (storetest_t *t, enum place place)
{
    snprintf (directories[place], sizeof directories[place], "%s/ssd%d", t->root,
              place);
    t->config.index_dir = place == DATA ? NULL : directories[place];
}

static store_disk_t state_of (storetest_t *t)
{
    store_disk_t disk;

    store_disks (t->store, &disk, 1);
    return disk;
}

/* Leaves a closed store with the chunks 1 to CHUNKS. Returns its incarnation. */
static uint64_t fill (storetest_t *t, enum place place)
{
    storetest_init (t, 1);
    t->config.volume_size = 256 * KIB;
    t->config.compact_rate = 1;
    use_place (t, place);
    storetest_open (t);
    put_range (t, 1, CHUNKS, SMALL);
    uint64_t incarnation = state_of (t).incarnation;
    storetest_close (t);
    return incarnation;
}

/* The store must have the chunks FIRST to LAST, and no others. */
static void expect_chunks (storetest_t *t, uint64_t first, uint64_t last)
{
    for (uint64_t seed = first; seed <= last; seed++)
        assert_int_equal (storetest_check (t, seed, SMALL), 0);
    assert_int_equal (state_of (t).chunks, last - first + 1);
}

static void expect_only_index (const storetest_t *t, enum place place)
{
    char *command =
        memory_printf ("case $(find . -name data.mdb) in *data.mdb*data.mdb) false ;; "
                       "./%s%d/*) ;; *) false ;; esac",
                       place == DATA ? "d" : "ssd", place);

    assert_int_equal (run (t, command), 0);
    free (command);
}

/* Returns false if the move needs fewer than K operations. */
static bool move_with_fault (enum place from, enum place to, uint64_t k, int errnum,
                             bool killed)
{
    storetest_t t;
    const uint64_t incarnation = fill (&t, from);

    use_place (&t, to);
    iofault_start (t.root);
    iofault_arm (k, errnum, killed);
    t.store = store_open (&t.config, &(dfs_error_t){0});
    const bool fired = iofault_fired ();
    storetest_close (&t);
    iofault_stop ();
    storetest_open (&t);
    expect_chunks (&t, 1, CHUNKS);
    assert_int_equal (state_of (&t).incarnation, incarnation);
    assert_int_equal (state_of (&t).fault, STORE_FAULT_NONE);
    if (killed)
        expect_only_index (&t, to);
    storetest_end (&t);
    return fired;
}

static void a_move_needs_no_rebuild_after_any_fault (void **state)
{
    static const enum place moves[][2] = {
        {DATA, SSD_A}, {SSD_A, DATA}, {SSD_A, SSD_B}, {SSD_A, SSD_A}};

    (void)state;
    for (size_t i = 0; i < sizeof moves / sizeof *moves; i++) {
        uint64_t k = 1;

        while (move_with_fault (moves[i][0], moves[i][1], k, EIO, true))
            move_with_fault (moves[i][0], moves[i][1], k++, ENOSPC, false);
        assert_true (k > 4);
    }
}

static int fail_index_sync (enum io_op op, int fd, const char *, const char *, uint64_t,
                            uint64_t, const struct iovec *, int, void *)
{
    char link[32], path[400] = "";

    snprintf (link, sizeof link, "/proc/self/fd/%d", fd);
    return op == IO_FSYNC && readlink (link, path, sizeof path - 1) > 0 &&
                   strstr (path, "/data.mdb")
               ? EIO
               : 0;
}

static void an_index_stays_until_its_copy_is_synced (void **)
{
    static const io_hook_t hook = {.before = fail_index_sync};
    storetest_t t;

    fill (&t, SSD_A);
    use_place (&t, SSD_B);
    io_set_hook (&hook);
    t.store = store_open (&t.config, &(dfs_error_t){0});
    storetest_close (&t);
    io_set_hook (NULL);
    assert_int_equal (run (&t, "find ssd1 -name data.mdb | grep -q ."), 0);
    storetest_open (&t);
    expect_chunks (&t, 1, CHUNKS);
    expect_only_index (&t, SSD_B);
    storetest_end (&t);
}

static void expect_rebuild (storetest_t *t, uint64_t incarnation, uint64_t first,
                            uint64_t last)
{
    storetest_open (t);
    assert_true (state_of (t).incarnation > incarnation);
    expect_chunks (t, first, last);
    storetest_end (t);
}

static void an_empty_ssd_causes_a_rebuild (void **state)
{
    storetest_t t;
    const uint64_t incarnation = fill (&t, SSD_A);

    (void)state;
    assert_int_equal (run (&t, "rm -r ssd1"), 0);
    expect_rebuild (&t, incarnation, 1, CHUNKS);
}

static void without_its_ssd_the_index_is_on_the_data_disk (void **state)
{
    storetest_t t;

    (void)state;
    fill (&t, SSD_A);
    assert_int_equal (run (&t, "mv ssd1 away && touch ssd1"), 0);
    storetest_open (&t);
    assert_int_equal (state_of (&t).fault, STORE_FAULT_INDEX_PLACE);
    assert_int_equal (state_of (&t).condition, CONDITION_OK);
    storetest_drop (&t, 1, SMALL);
    put_range (&t, CHUNKS + 1, CHUNKS + 1, SMALL);
    const uint64_t incarnation = state_of (&t).incarnation;
    storetest_close (&t);
    assert_int_equal (run (&t, "rm ssd1 && mv away ssd1"), 0);
    storetest_open (&t);
    assert_int_equal (state_of (&t).incarnation, incarnation);
    expect_chunks (&t, 2, CHUNKS + 1);
    expect_only_index (&t, SSD_A);
    storetest_end (&t);
}

/* The snapshot has the right token. Recovery from it would not see the chunks that
 * compaction has moved out of later volumes. */
static void a_snapshot_from_before_a_compaction_is_refused (void **state)
{
    storetest_t t;
    const uint64_t incarnation = fill (&t, SSD_A);

    (void)state;
    storetest_open (&t);
    assert_int_equal (run (&t, "cp -r ssd1 snapshot"), 0);
    put_range (&t, CHUNKS + 1, 40, SMALL);
    for (uint64_t seed = 20; seed <= 40; seed++)
        storetest_drop (&t, seed, SMALL);
    assert_int_equal (store_reclaim (t.store, UINT64_MAX, &(dfs_error_t){0}), 0);
    assert_int_equal (store_compact (t.store, 50, &(dfs_error_t){0}), 0);
    storetest_close (&t);
    assert_int_equal (run (&t, "rm -r ssd1 && mv snapshot ssd1"), 0);
    expect_rebuild (&t, incarnation, 1, 19);
}

/* Both histories end at the same place with the same batch number. */
static void the_index_of_another_history_is_refused (void **state)
{
    storetest_t t;
    const uint64_t incarnation = fill (&t, SSD_A);

    (void)state;
    assert_int_equal (run (&t, "mkdir before && cp -r d0 ssd1 before"), 0);
    storetest_open (&t);
    put_range (&t, 99, 99, SMALL);
    storetest_close (&t);
    assert_int_equal (run (&t, "mv ssd1 other && rm -r d0 && mv before/* ."), 0);
    storetest_open (&t);
    put_range (&t, CHUNKS + 1, CHUNKS + 1, SMALL);
    storetest_close (&t);
    assert_int_equal (run (&t, "rm -r ssd1 && mv other ssd1"), 0);
    expect_rebuild (&t, incarnation, 1, CHUNKS + 1);
}

static void a_copy_of_the_disk_leaves_the_original_its_index (void **state)
{
    storetest_t t;
    const uint64_t incarnation = fill (&t, SSD_A);
    char *copy = memory_printf ("%s/copy", t.root);

    (void)state;
    assert_int_equal (run (&t, "cp -r d0 copy"), 0);
    assert_int_equal (store_quarantine (copy, NULL, stdout, &(dfs_error_t){0}), 0);
    storetest_open (&t);
    assert_int_equal (state_of (&t).incarnation, incarnation);
    storetest_end (&t);
    free (copy);
}

static atomic_bool ssd_is_full;

static int refuse_commit (void *arg)
{
    (void)arg;
    return ssd_is_full ? ENOSPC : 0;
}

static void a_full_ssd_stops_only_writes (void **state)
{
    storetest_t t;
    const uint64_t incarnation = fill (&t, SSD_A);

    (void)state;
    kv_set_hook (refuse_commit, NULL);
    ssd_is_full = true;
    storetest_open (&t);
    assert_int_equal (state_of (&t).fault, STORE_FAULT_INDEX_PLACE);
    assert_int_equal (storetest_put_wait (&t, CHUNKS + 1, SMALL, 1), DFS_ENOSPC);
    storetest_close (&t);
    storetest_open (&t);
    expect_chunks (&t, 1, CHUNKS);
    ssd_is_full = false;
    while (state_of (&t).fault != STORE_FAULT_NONE)
        usleep (10000);
    put_range (&t, CHUNKS + 1, CHUNKS + 1, SMALL);
    storetest_close (&t);
    storetest_open (&t);
    assert_int_equal (state_of (&t).incarnation, incarnation);
    storetest_end (&t);
}

static void formatting_deletes_the_index (void **state)
{
    storetest_t t;

    (void)state;
    fill (&t, SSD_A);
    assert_int_equal (
        store_format (t.dirs[0], t.config.cluster_id, "w1", true, &(dfs_error_t){0}),
        0);
    assert_int_equal (run (&t, "rmdir ssd1 && test ! -e d0/index-location"), 0);
    storetest_end (&t);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (a_move_needs_no_rebuild_after_any_fault),
        cmocka_unit_test (an_index_stays_until_its_copy_is_synced),
        cmocka_unit_test (an_empty_ssd_causes_a_rebuild),
        cmocka_unit_test (without_its_ssd_the_index_is_on_the_data_disk),
        cmocka_unit_test (a_snapshot_from_before_a_compaction_is_refused),
        cmocka_unit_test (the_index_of_another_history_is_refused),
        cmocka_unit_test (a_copy_of_the_disk_leaves_the_original_its_index),
        cmocka_unit_test (a_full_ssd_stops_only_writes),
        cmocka_unit_test (formatting_deletes_the_index),
    };
    storetest_quiet ();
    if (!getenv ("TMPDIR") && access ("/dev/shm", W_OK) == 0)
        setenv ("TMPDIR", "/dev/shm", 1);
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("store_index_place", tests, NULL, NULL);
}
