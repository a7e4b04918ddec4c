/* SPDX-License-Identifier: MPL-2.0 */
/* Tests that nobody gains access as a side effect. Each seed draws random operations
 * from the table of operations, mostly as ordinary users. After each step, principles.c
 * checks the gains in the model, and probe.c compares that model with the product.
 *
 * SIM_BUG plants a bug from enum planted_history, and SIM_EXHAUSTIVE=1 probes
 * everything in each seed.
 * `access_sim --script SEED` prints a sequence for a replay instead. */
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "broker/namespace/history/planted.h"
#include "t/lib/seeds.h"
#include "t/sim/access/draw.h"
#include "t/sim/access/keys.h"

enum {
    DRAWS = 40,
    SEEDS = 250,
    LONG_SEEDS = 10000,
    HUNTED_SEEDS = 1000,
    EXHAUSTIVE_EVERY = 2000
};

int namespace_planted;

/* If an assertion ends a case, the teardown prints the trace of this world. */
static world_t *running;

/* Each seed creates a database, and none has to survive a crash. */
int fsync (int fd)
{
    (void)fd;
    return 0;
}

int fdatasync (int fd)
{
    return fsync (fd);
}

static const char *run (uint64_t seed, tally_t *tally, bool script)
{
    running = world_new (seed, tally);
    running->script = script;
    running->exhaustive =
        seeds_setting ("SIM_EXHAUSTIVE", seed % EXHAUSTIVE_EVERY == 200);
    setup (running);
    draw_steps (running, DRAWS);
    if (!script) {
        draw_move_by_names (running);
        forgetting_run (running);
    }
    return running->failure;
}

static void assert_coverage (const tally_t *tally)
{
    bool covered = true;

    for (size_t i = 0; i < n_operations; i++) {
        print_message ("# %-16s %7" PRIu64 " succeeded, %7" PRIu64 " refused\n",
                       operations[i].name, tally->succeeded[i], tally->refused[i]);
        covered &= tally->succeeded[i] > 0;
    }
    print_message ("# %" PRIu64 " gains, %" PRIu64 " reports, %" PRIu64
                   " allowed and %" PRIu64 " denied probes\n",
                   tally->gains, tally->reports, tally->probes[true],
                   tally->probes[false]);
    print_message ("# %" PRIu64 " entries with chunks, %" PRIu64
                   " lock queries, %" PRIu64 " lookups of tentative changes\n",
                   tally->carried[true], tally->lock_queries[true], tally->tentative);
    assert_true (tally->carried[false] && tally->carried[true] && tally->tentative &&
                 tally->lock_queries[false] && tally->lock_queries[true]);
    assert_true (tally->events[false] && tally->events[true]);
    assert_true (tally->searches[false] && tally->searches[true] && tally->deleted);
    print_message ("# %" PRIu64 " allowed and %" PRIu64 " denied probes of tokens\n",
                   tally->tokens[true], tally->tokens[false]);
    assert_true (tally->tokens[false] && tally->tokens[true]);
    if (!covered)
        fail_msg ("an operation never succeeded: improve its row in draw.c");
}

/* Prints one line for each failing seed, and the trace of the first one. */
static void each_gain_is_entitled (void **state)
{
    static tally_t tally;
    unsigned failures = 0;

    (void)state;
    assert_true (n_operations <= ROWS_MAX);
    namespace_planted = (int)seeds_setting ("SIM_BUG", HISTORY_BUG_NONE);
    FOR_SEEDS_LONG (SEEDS, LONG_SEEDS)
    {
        if (*run (seed, &tally, false)) {
            print_message ("# seed %" PRIu64 ", after %s: %s\n", seed,
                           operation_of (running->steps[running->index].op)->name,
                           running->failure);
            if (failures++ == 0)
                world_print_trace (running);
        }
        world_destroy (&running);
    }
    if (seeds_are_default ())
        assert_coverage (&tally);
    assert_int_equal (failures, 0);
}

static void the_sequence_passes (void **state)
{
    const sequence_t *sequence = *state;
    static tally_t tally;

    namespace_planted = HISTORY_BUG_NONE;
    running = world_new (0, &tally);
    running->fixed = running->exhaustive = true;
    setup (running);
    sequence->run (running);
    assert_string_equal (running->failure, "");
    world_destroy (&running);
}

typedef struct hunt {
    const char *name;
    int bug;
    uint64_t seed;       /* reveals the bug */
    const char *symptom; /* a part of the failure */
} hunt_t;

static bool shows (uint64_t seed, const char *symptom)
{
    static tally_t tally;
    const bool found = strstr (run (seed, &tally, false), symptom) != NULL;

    if (found)
        print_message ("# %s\n", running->failure);
    world_destroy (&running);
    return found;
}

static void the_planted_bug_is_found (void **state)
{
    const hunt_t *hunt = *state;

    namespace_planted = hunt->bug;
    assert_revealed (hunt->name, hunt->seed, HUNTED_SEEDS, shows (seed, hunt->symptom));
}

static int report_failure (void **state)
{
    (void)state;
    if (running) {
        world_print_trace (running);
        world_destroy (&running);
    }
    return 0;
}

static int print_script (uint64_t seed)
{
    static tally_t tally;
    const bool failed = *run (seed, &tally, true);

    if (failed)
        fprintf (stderr, "access_sim: %s\n", running->failure);
    world_destroy (&running);
    return failed;
}

#define PLANTED(bug, ...)                                                              \
    {                                                                                  \
        "finds " #bug, the_planted_bug_is_found, NULL, report_failure, &(hunt_t)       \
        {                                                                              \
#bug, bug, __VA_ARGS__                                                     \
        }                                                                              \
    }

int main (int argc, char **argv)
{
    struct CMUnitTest tests[] = {
        [SEQUENCES + READER_SEQUENCES + KEY_SEQUENCES] =
            cmocka_unit_test_teardown (each_gain_is_entitled, report_failure),
        PLANTED (ACCESS_BUG_RESTORES_UNREADABLE, 25, "the actor can now read"),
        PLANTED (ACCESS_BUG_RESTORES_MODES, 122, "may now read"),
        PLANTED (ACCESS_BUG_MATCHES_NAME, 295, "identity of another"),
        PLANTED (ACCESS_BUG_DIRECTORY_ENABLES, 121, "wrongly enabled"),
        PLANTED (ACCESS_BUG_CHECKS_ONLY_NAME, 19, "displaced the private"),
        PLANTED (ACCESS_BUG_FORGETS_NAMES, 13, "pruning has let"),
        PLANTED (ACCESS_BUG_FORGETS_LAST_RECORD, 8, "pruning has let"),
        PLANTED (ACCESS_BUG_TRUSTS_GAPS, 47, "pruning has let"),
        PLANTED (ACCESS_BUG_CHECKS_ONLY_NAME, 43, "given other managers"),
        PLANTED (ACCESS_BUG_TOKEN_OWNS_FILES, 116, "with the verbs"),
        PLANTED (ACCESS_BUG_TOKEN_SHOWS_WAYS, 1, " sees "),
        PLANTED (ACCESS_BUG_KEY_KEEPS_SECRET, 9, "unentitled gain: k"),
        PLANTED (ACCESS_BUG_LINK_HAS_OWN_MODES, 16, "download-link-"),
        PLANTED (ACCESS_BUG_LINK_TAKES_ANY_FILE, 270, "has not chosen"),
        PLANTED (ACCESS_BUG_MOVE_IGNORES_KEYS, 113, "moved the unreadable"),
        PLANTED (ACCESS_BUG_LINK_ENTERS_PRIVATE, 31, "download-link-"),
        PLANTED (ACCESS_BUG_LINK_UPLOADS_BELOW, 41, "download-link-"),
    };

    if (argc == 3 && strcmp (argv[1], "--script") == 0)
        return print_script (strtoull (argv[2], NULL, 10));
    for (int i = 0; i < SEQUENCES + READER_SEQUENCES; i++) {
        const sequence_t *sequence =
            i < SEQUENCES ? &sequences[i] : &reader_sequences[i - SEQUENCES];

        tests[i] = (struct CMUnitTest){sequence->name, the_sequence_passes, NULL,
                                       report_failure, (void *)(uintptr_t)sequence};
    }
    for (int i = 0; i < KEY_SEQUENCES; i++)
        tests[SEQUENCES + READER_SEQUENCES + i] =
            (struct CMUnitTest){key_sequences[i].name, the_sequence_passes, NULL,
                                report_failure, (void *)(uintptr_t)&key_sequences[i]};
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("access_sim", tests, NULL, NULL);
}
