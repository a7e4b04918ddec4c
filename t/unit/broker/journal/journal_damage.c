/* SPDX-License-Identifier: MPL-2.0 */
/* Applies one seeded fault to one file of a journal with a random history, and checks
 * the repair against a model. */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "broker/journal/engine/offline.h"
#include "broker/journal/engine/survey.h"
#include "broker/journal/log/segment.h"
#include "broker/journal/raft/raft_driver.h"
#include "common/memory.h"
#include "common/rng.h"
#include "t/lib/remove_tree.h"
#include "t/lib/seeds.h"
#include "t/unit/broker/journal/journal_dir.h"
#include "t/unit/broker/journal/journal_trio.h"

#include <cmocka.h> /* last: it has a macro fail */

enum { SEGMENT = 16384, PAGE = 4096, ENTRIES = 1024, WORDS = 40 };
enum fault {
    FLIP,
    ZERO,
    LOST_WRITE,
    TRUNCATE,
    DELETE,
    OLD_FILE,
    OLD_DIR,
    NO_DIR,
    FAULTS
};

typedef struct model {
    rng_t rng;
    uint64_t seed;
    char *data, *dir, *old; /* OLD is an earlier copy of DIR */
    bool sole;
    bool rebooted; /* the witness is only a lower bound */
    wal_t *wal;
    witness_t *witness;
    vote_t vote;
    point_t point;
    uint64_t terms[ENTRIES];
    uint64_t last, applied;
} model_t;

static model_t model;
static dfs_error_t err;
static unsigned repairs, floors, refusals, interruptions;

static void check (bool holds, const char *text)
{
    if (!holds)
        fail_msg ("seed %" PRIu64 ": %s (%s)", model.seed, text, err.text);
}
#define CHECK(condition) check (condition, #condition)

static uint64_t below (uint64_t n)
{
    return rng_below (&model.rng, n);
}

static void next_term (void)
{
    model.vote = (vote_t){model.vote.term + 1, 1 + below (3)};
    CHECK (vote_save (model.dir, &model.vote, &err) == 0);
    if (!model.witness)
        return;
    witness_edit (model.witness)->vote = model.vote;
    CHECK (witness_save (model.witness, true, &err) == 0);
}

static void append_group (void)
{
    const size_t n = 1 + below (6);
    uint64_t data[6][WORDS];
    wal_entry_t entries[6];

    memset (data, 0x55, sizeof data);
    for (size_t i = 0; i < n; i++) {
        data[i][0] = ++model.last;
        model.terms[model.last] = model.vote.term;
        entries[i] = (wal_entry_t){model.last, model.vote.term, RECORD_COMMAND,
                                   (uint32_t)(8 + below (sizeof *data - 8)), data[i]};
    }
    for (size_t i = 0, done = 0; i < n; i += done)
        CHECK (wal_append (model.wal, entries + i, n - i, &done, &err) == 0);
}

static void write_history (void)
{
    for (uint64_t steps = 1 + below (30); steps > 0; steps--) {
        append_group ();
        if (!model.applied || below (6) == 0)
            model.applied += 1 + below (model.last - model.applied);
        if (below (8) == 0) {
            next_term ();
            model.last -= below (model.last - model.applied + 1);
            CHECK (wal_truncate (model.wal, model.last + 1, &err) == 0);
        }
        if (below (12) == 0) {
            model.point.at.index = model.applied;
            model.point.at.term = model.terms[model.applied];
            CHECK (point_save (model.dir, POINT_FILE, &model.point, &err) == 0);
            wal_archive (model.wal, model.applied);
            wal_trim (model.wal, below (model.applied));
        }
    }
}

static void open_log (bool read_only)
{
    model.wal = wal_open (&(wal_config_t){.dir = model.dir,
                                          .segment_size = SEGMENT,
                                          .read_only = read_only},
                          &err);
    CHECK (model.wal != NULL);
    wal_set_witness (model.wal, model.witness);
}

static void begin (uint64_t seed)
{
    static const uint64_t ids[] = {1, 2, 3};
    static const char *const names[] = {"b1", "b2", "b3"};
    raft_point_t *at = &model.point.at;

    model = (model_t){.seed = seed, .data = dir_make (), .old = dir_make ()};
    rng_seed (&model.rng, seed);
    model.dir = memory_printf ("%s/journal", model.data);
    model.sole = below (3) == 0;
    CHECK (mkdir (model.dir, 0700) == 0);
    uint8_t *conf =
        raft_driver_bootstrap (ids, names, model.sole ? 1 : 3, &at->conf_len);
    memcpy (at->conf, conf, at->conf_len);
    free (conf);
    at->founding = at->conf_index = 1;
    model.witness = witness_new (
        model.data,
        &(witness_state_t){.id = 1, .boot = WITNESS_CLOSED, .members = *at});
    open_log (false);
    next_term ();
    write_history ();
    wal_close (&model.wal);
    dir_copy (model.dir, model.old);
    open_log (false);
    write_history ();
}

static void finish (void)
{
    witness_destroy (&model.witness);
    free (model.dir);
    dir_remove (model.data);
    dir_remove (model.old);
}

/* Closes the log. After a kill, it lacks the mark of a clean stop. */
static void stop (bool killed)
{
    faults_hold_file (IO_PWRITE, ".wal", killed ? EIO : 0);
    wal_close (&model.wal);
    faults_hold (IO_PWRITE, 0);
}

static size_t read_file (const char *path, uint8_t bytes[SEGMENT])
{
    const int fd = open (path, O_RDONLY | O_CLOEXEC);

    memset (bytes, 0, SEGMENT);
    if (fd < 0)
        return 0;
    const ssize_t len = read (fd, bytes, SEGMENT);
    close (fd);
    return (size_t)len;
}

static void damage_file (const char *path, enum fault fault)
{
    uint8_t bytes[SEGMENT], old[SEGMENT];
    char *old_path = memory_printf ("%s%s", model.old, strrchr (path, '/'));
    const size_t old_len = read_file (old_path, old);
    size_t len = read_file (path, bytes), at;

    free (old_path);
    do
        at = below (len);
    while (!bytes[at] && below (50));
    if (fault == FLIP)
        bytes[at] ^= (uint8_t)(1 << below (8));
    if (fault == ZERO)
        memset (bytes + at / PAGE * PAGE, 0, PAGE);
    if (fault == LOST_WRITE)
        memcpy (bytes + at / PAGE * PAGE, old + at / PAGE * PAGE, PAGE);
    len = fault == TRUNCATE ? at : fault == OLD_FILE ? old_len : len;
    const int fd = io_open (path, O_WRONLY | O_TRUNC, 0, &err);
    CHECK (!len || io_pwrite (fd, fault == OLD_FILE ? old : bytes, len, 0, &err) == 0);
    io_close (fd);
    if (fault == DELETE)
        unlink (path);
}

static void damage (void)
{
    const enum fault fault = (enum fault)below (FAULTS);
    char *pattern = memory_printf ("%s/{journal/*,witness}", model.data);
    glob_t files;

    CHECK (glob (pattern, GLOB_BRACE, NULL, &files) == 0);
    if (fault == OLD_DIR)
        dir_copy (model.old, model.dir);
    else if (fault == NO_DIR) {
        remove_tree (model.dir);
        CHECK (mkdir (model.dir, 0700) == 0);
    } else
        damage_file (files.gl_pathv[below (files.gl_pathc)], fault);
    globfree (&files);
    free (pattern);
}

static int start (log_survey_t *survey)
{
    *survey = (log_survey_t){.data = model.data,
                             .id = 1,
                             .applied = {model.terms[model.applied], model.applied},
                             .log = {.dir = model.dir, .segment_size = SEGMENT}};
    return survey_run (survey, &err) < 0 ? err.code : survey_repair (survey, &err);
}

static bool may_lose (void)
{
    return model.applied < model.last || model.rebooted;
}

/* A repair may bring back entries that a truncation has voided, as if the leader's
 * message had not arrived. It must not join them with their replacements. */
static void check_log (const log_survey_t *survey)
{
    const entry_id_t had = {model.terms[model.last], model.last};
    const entry_id_t end = wal_end (survey->wal).last, floor = survey->witness.floor;
    bool voided = false;
    wal_entries_t read;
    vote_t vote;

    CHECK (vote_load (model.dir, &vote, &err) == 1);
    CHECK (vote.term == model.vote.term && vote.voted_for == model.vote.voted_for);
    CHECK (survey->point.at.index <= model.applied && end.index >= model.applied);
    CHECK (!entry_id_before (floor.term ? floor : end, had));
    CHECK (!floor.term || (!model.sole && may_lose ()));
    for (uint64_t i = model.applied + 1; i <= end.index; i++) {
        CHECK (wal_read (survey->wal, i, i, 1, &read, &err) == 0);
        CHECK (memcmp (read.entries->data, &i, sizeof i) == 0);
        const bool same = i <= model.last && read.entries->term == model.terms[i];
        CHECK (same ? !voided : floor.term || i > model.last);
        voided |= !same;
        wal_entries_free (&read);
    }
}

static void run_seed (uint64_t seed)
{
    static const enum io_op ops[] = {IO_PWRITE, IO_FDATASYNC, IO_RENAME, IO_UNLINK};
    log_survey_t survey;

    begin (seed);
    if (below (3) == 0)
        model.applied = model.last;
    stop (below (2));
    model.rebooted = below (4) == 0;
    witness_edit (model.witness)->boot = model.rebooted ? 0 : witness_boot ();
    CHECK (witness_save (model.witness, true, &err) == 0);
    open_log (true);
    CHECK (wal_check (model.wal, &err) == 1);
    wal_close (&model.wal);
    open_log (true);
    damage ();
    const bool noticed = wal_check (model.wal, &err) < 0;
    wal_close (&model.wal);
    if (below (2)) {
        faults_arm (ops[below (4)], 1 + (int64_t)below (5), EROFS);
        interruptions += start (&survey) == DFS_EROFS;
        survey_release (&survey);
        faults_arm (IO_OPEN, 0, 0);
    }
    if (start (&survey) < 0) {
        CHECK (model.sole && may_lose () && noticed);
        CHECK (err.code == DFS_EDAMAGED && strstr (err.text, "backup"));
        refusals++;
    } else {
        check_log (&survey);
        CHECK (noticed || !survey.witness.floor.term);
        repairs += survey.damage.code != 0;
        floors += survey.witness.floor.term != 0;
        survey_release (&survey);
        CHECK (start (&survey) == 0 && !survey.salvage.n_seqs && !survey.vote_lost);
        check_log (&survey);
        CHECK (wal_check (survey.wal, &err) == 1);
    }
    survey_release (&survey);
    finish ();
}

static void test_search (void **state)
{
    (void)state;
    FOR_SEEDS (500)
    {
        run_seed (seed);
    }
    printf ("# repairs=%u floors=%u refusals=%u interruptions=%u\n", repairs, floors,
            refusals, interruptions);
    if (seeds_are_default ())
        assert_true (repairs && floors && refusals && interruptions);
}

/* A power cut leaves an old witness and a torn write. Neither sets a floor, even if the
 * log must be rebuilt for another reason. */
static void test_power_cut (void **state)
{
    static const uint8_t zeros[8];
    log_survey_t survey;

    (void)state;
    FOR_SEEDS (40)
    {
        begin (seed);
        witness_edit (model.witness)->boot = 0;
        CHECK (witness_save (model.witness, true, &err) == 0);
        wal_set_witness (model.wal, NULL);
        append_group ();
        const log_end_t end = wal_end (model.wal);
        append_group ();
        const bool one_write = wal_end (model.wal).seq == end.seq;
        stop (true);
        if (one_write) {
            segment_put (model.dir, end.seq, end.offset, zeros, sizeof zeros);
            model.last = end.last.index;
        }
        char *point = memory_printf ("%s/" POINT_FILE, model.dir);
        CHECK (seed % 2 || io_replace (point, "x", 1, 0600, &err) == 0);
        free (point);
        CHECK (start (&survey) == 0 && !survey.witness.floor.term);
        CHECK ((survey.damage.code == 0) == (seed % 2 == 1));
        check_log (&survey);
        survey_release (&survey);
        finish ();
    }
}

/* Release 4 leaves no witness, or an old one. A repair must then lose nothing. */
static void test_after_release_4 (void **state)
{
    unsigned rebuilt[2] = {0};
    log_survey_t survey;
    uint64_t epoch;

    (void)state;
    FOR_SEEDS (400)
    {
        begin (seed);
        stop (false);
        witness_destroy (&model.witness);
        open_log (false);
        write_history ();
        stop (false);
        open_log (false);
        CHECK (wal_begin (model.wal, &epoch, &err) == 0);
        stop (false);
        char *path = memory_printf ("%s/" WITNESS_FILE, model.data);
        CHECK (seed % 2 || unlink (path) == 0);
        free (path);
        CHECK (start (&survey) == 0 && !survey.damage.code);
        char segment[PATH_MAX];
        segment_path (model.dir, wal_end (survey.wal).seq, segment, sizeof segment);
        survey_release (&survey);
        damage_file (segment, seed % 2 || below (2) ? FLIP : TRUNCATE);
        faults_arm (IO_UNLINK, 1 + (int64_t)below (8), EROFS);
        start (&survey);
        const bool damaged = survey.damage.code != 0;
        survey_release (&survey);
        faults_arm (IO_OPEN, 0, 0);
        if (start (&survey) == 0 && !survey.witness.floor.term) {
            check_log (&survey);
            rebuilt[seed % 2] += damaged;
        }
        survey_release (&survey);
        finish ();
    }
    printf ("# rebuilt=%u,%u\n", rebuilt[0], rebuilt[1]);
    if (seeds_are_default ())
        assert_true (rebuilt[0] && rebuilt[1]);
}

/* Only two brokers have the last entries, and one of them loses its journal. */
static void test_waits_for_peer (void **state)
{
    node_t *node = &trio.nodes[1];

    (void)state;
    trio_new (3, false);
    trio_start_all ();
    trio_commit (20);
    trio_same (20);
    const state_t early = node->state;
    trio_stop (2);
    trio_commit (20);
    trio_same (40);
    char *dir = memory_printf ("%s/journal", node->dir);
    assert_int_equal (journal_recheck (node->journal, &err), DFS_OK);
    trio_stop (1);
    trio_stop (0);
    dir_remove (dir);
    node->state = early;
    trio_start (1);
    trio_start (2);
    TRIO_UNTIL (strstr (trio_stats (1).why, "has lost log entries"));
    TRIO_UNTIL (trio_stats (2).members[1].trouble == JOURNAL_REFUSES);
    /* The floor survives a restart, and allows a vote for the broker with the entries.
     */
    trio_stop (1);
    trio_stop (2);
    trio_start (1);
    TRIO_UNTIL (strstr (trio_stats (1).why, "has lost log entries"));
    trio_start (0);
    trio_commit (20);
    trio_same (60);
    TRIO_UNTIL (!trio_stats (1).why[0]);
    trio_stop (0);
    trio_start (2);
    trio_commit (20);
    trio_same (80);
    trio_destroy ();
}

/* Leaves a stopped journal whose point is at its last entry. */
static void begin_stopped (void)
{
    begin (1);
    model.point.at.index = model.applied = model.last;
    model.point.at.term = model.terms[model.last];
    CHECK (point_save (model.dir, POINT_FILE, &model.point, &err) == 0);
    stop (false);
}

/* Changes one byte of the file NAME, which grows if necessary, and expects a repair. */
static void expect_repair (const char *name, uint64_t offset)
{
    log_survey_t survey;

    begin_stopped ();
    char *path = memory_printf ("%s/%s", model.data, name);
    const int fd = io_open (path, O_WRONLY, 0, &err);
    free (path);
    CHECK (io_pwrite (fd, "x", 1, offset, &err) == 0);
    io_close (fd);
    CHECK (start (&survey) == 0 && survey.damage.code == DFS_EDAMAGED);
    check_log (&survey);
    survey_release (&survey);
    finish ();
}

/* No checksum covers the version fields. */
static void test_damaged_version (void **state)
{
    (void)state;
    expect_repair ("journal/vote", 8);
    expect_repair ("journal/" POINT_FILE, 8);
}

static void test_oversized_witness (void **state)
{
    (void)state;
    expect_repair (WITNESS_FILE, 1 << 16);
}

/* The disk of a running broker returns an older point. */
static void test_old_point (void **state)
{
    point_t found;

    (void)state;
    begin_stopped ();
    CHECK (survey_check_point (model.dir, model.last, &found, &err) == 0);
    CHECK (survey_check_point (model.dir, model.last + 1, &found, &err) ==
           DFS_EDAMAGED);
    finish ();
}

/* A recovery must not skip the entries between an old namespace and the point. */
static void test_tail_after_gap (void **state)
{
    journal_tail_t tail;

    (void)state;
    begin_stopped ();
    CHECK (journal_read_tail (model.data, model.last, NULL, NULL, &tail, &err) == 0);
    CHECK (journal_read_tail (model.data, model.last - 1, NULL, NULL, &tail, &err) ==
           DFS_EDAMAGED);
    finish ();
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (test_search),
        cmocka_unit_test (test_power_cut),
        cmocka_unit_test (test_after_release_4),
        cmocka_unit_test (test_waits_for_peer),
        cmocka_unit_test (test_damaged_version),
        cmocka_unit_test (test_oversized_witness),
        cmocka_unit_test (test_old_point),
        cmocka_unit_test (test_tail_after_gap),
    };

    if (access ("/dev/shm", W_OK) == 0)
        setenv ("TMPDIR", "/dev/shm", 0);
    log_nothing ();
    faults_start ();
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("journal_damage", tests, NULL, NULL);
}
