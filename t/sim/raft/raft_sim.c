/* SPDX-License-Identifier: MPL-2.0 */
/* Runs the replicated log on virtual time, with every kind of fault. SIM_CASE is a
 * pattern that selects cases by name. */
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include "t/lib/seeds.h"
#include "t/sim/raft/raft_world.h"

#include <cmocka.h>

enum { LONG_FACTOR = 10, HUNTED_SEEDS = 4000 };

static void report (const char *what, uint64_t seeds, const world_count_t *c)
{
    printf ("# %s seeds=%" PRIu64 " commits=%" PRIu64 " elections=%" PRIu64
            " crashes=%" PRIu64 " partitions=%" PRIu64 " packets=%" PRIu64
            " lost=%" PRIu64 " doubled=%" PRIu64 " late=%" PRIu64
            " truncations=%" PRIu64 " snapshots=%" PRIu64 " installs=%" PRIu64
            " failed_installs=%" PRIu64 " transfers=%" PRIu64 " changes=%" PRIu64
            " reads=%" PRIu64 " not_caught_up=%" PRIu64 "\n#   one_way=%" PRIu64
            " late_reads=%" PRIu64 " skips=%" PRIu64 " torn=%" PRIu64 " hangs=%" PRIu64
            " full_disks=%" PRIu64 " disk_errors=%" PRIu64 " flips=%" PRIu64
            " clock_jumps=%" PRIu64 " pauses=%" PRIu64 " stands=%" PRIu64
            " lost_brokers=%" PRIu64 " replaced=%" PRIu64 "\n",
            what, seeds, c->commits, c->elections, c->crashes, c->cuts, c->packets,
            c->lost, c->doubled, c->late, c->replaced, c->snapshots, c->installs,
            c->failed_installs, c->transfers, c->changes, c->reads, c->stalls,
            c->one_way, c->late_reads, c->skips, c->torn, c->hangs, c->fulls,
            c->disk_errors, c->flips, c->jumps, c->pauses, c->stands, c->lost_brokers,
            c->replaced_brokers);
}

/* Plays SEEDS seeds (all must be safe); returns how many did not catch up. */
static uint64_t play (const char *what, world_config_t config, uint64_t seeds)
{
    world_count_t count = {0};
    char why[400] = "";
    const uint64_t n = seeds_count (seeds, LONG_FACTOR * seeds);
    uint64_t stalls = 0;
    FOR_SEEDS_LONG (n, n)
    {
        config.seed = seed;
        config.restored = config.seed % 2 == 0;
        int rc = world_run (&config, &count, why);
        if (rc < 0)
            print_error ("%s: %s\n", what, why);
        assert_true (rc >= 0);
        stalls += (uint64_t)rc;
        if (rc)
            printf ("# %s seed %" PRIu64 " had not caught up: %s\n", what, config.seed,
                    why);
    }
    report (what, n, &count);
    if (config.early)
        printf ("#   tentative=%" PRIu64 " survived=%" PRIu64 " reopened=%" PRIu64 "\n",
                count.tentative, count.survived, count.reopened);
    if (seeds_are_default ()) {
        assert_true (count.crashes && count.cuts && count.lost && count.doubled);
        assert_true (count.late && count.replaced && count.snapshots && count.reads);
        assert_true (!config.follower_reads || count.follower_reads > 10 * n);
        assert_true (count.installs && count.elections > n && count.commits > 100 * n);
        assert_true (count.one_way && count.late_reads && count.skips && count.torn);
        if (config.disks)
            assert_true (count.hangs && count.fulls && count.disk_errors &&
                         count.stands);
        if (config.clocks)
            assert_true (count.jumps && count.pauses);
        if (config.damage)
            assert_true (count.repairs > count.floors && count.floors > n / 2);
        if (config.early)
            assert_true (count.tentative > 20 * n && count.survived && count.reopened);
        if (config.replace)
            assert_true (count.flips && count.lost_brokers && count.replaced_brokers);
    }
    return stalls;
}

static void test_three (void **state)
{
    (void)state;
    world_config_t config = {.brokers = 3, .voters = 3, .commits = 400};
    assert_int_equal (play ("three", config, 150), 0);
}

static void test_five (void **state)
{
    (void)state;
    world_config_t config = {.brokers = 5, .voters = 5, .commits = 400};
    assert_int_equal (play ("five", config, 80), 0);
}

static void test_one (void **state)
{
    (void)state;
    world_config_t config = {.brokers = 1, .voters = 1, .commits = 400};
    world_count_t count = {0};
    char why[400] = "";
    FOR_SEEDS (20)
    {
        config.seed = seed;
        assert_int_equal (world_run (&config, &count, why), 0);
    }
    if (seeds_are_default ())
        assert_true (count.commits > (uint64_t)20 * 100);
}

/* The same with disks, clocks and processes that do all they can do. */
static void test_trouble (void **state)
{
    (void)state;
    world_config_t config = {
        .brokers = 3, .voters = 3, .commits = 400, .disks = true, .clocks = true};
    assert_int_equal (play ("three in trouble", config, 150), 0);
    config.brokers = config.voters = 5;
    assert_int_equal (play ("five in trouble", config, 60), 0);
}

/* Brokers lose a record, or all, and others take their places. */
static void test_replace (void **state)
{
    (void)state;
    world_config_t config = {.brokers = 7,
                             .voters = 3,
                             .commits = 600,
                             .disks = true,
                             .clocks = true,
                             .replace = true};
    assert_int_equal (play ("three replaced", config, 80), 0);
    config.brokers = 9;
    config.voters = 5;
    assert_int_equal (play ("five replaced", config, 40), 0);
}

/* The follower needs log entries or a snapshot, and may have conflicting entries. */
static void test_rollback (void **state)
{
    (void)state;
    world_config_t config = {
        .brokers = 3, .voters = 3, .commits = 400, .rollback = true};
    assert_int_equal (play ("rolled back", config, 60), 0);
}

static void test_damage (void **state)
{
    (void)state;
    world_config_t config = {
        .brokers = 3, .voters = 3, .commits = 800, .disks = true, .damage = true};
    assert_int_equal (play ("three damaged", config, 100), 0);
    config.brokers = config.voters = 5;
    assert_int_equal (play ("five damaged", config, 30), 0);
}

/* Brokers join, become voters and leave: always safe. The library may leave a broker
 * behind in rare cases, which are counted. */
static void test_churn (void **state)
{
    (void)state;
    world_config_t config = {.brokers = 6, .voters = 4, .commits = 400, .churn = true};
    uint64_t stalls = play ("churn", config, 80);
    assert_true (stalls <= 2 + seeds_count (80, LONG_FACTOR * 80) / 50);
}

/* With five voters, and with changing ones, the leader needs pings for a read index. */
static void test_follower_reads (void **state)
{
    (void)state;
    world_config_t config = {.brokers = 3,
                             .voters = 3,
                             .commits = 400,
                             .disks = true,
                             .clocks = true,
                             .follower_reads = true};
    assert_int_equal (play ("reads on two followers", config, 100), 0);
    config.brokers = config.voters = 5;
    assert_int_equal (play ("reads on four followers", config, 40), 0);
    config = (world_config_t){
        .brokers = 6, .voters = 4, .commits = 400, .churn = true, .follower_reads = true};
    play ("reads with churn", config, 40); /* test_churn explains its stalls */
}

/* One broker grows to several while it is killed now and then. */
static void test_growth (void **state)
{
    (void)state;
    world_config_t config = {.brokers = 4, .voters = 1, .commits = 1500, .churn = true};
    uint64_t stalls = play ("growth", config, 200);
    assert_true (stalls <= 2 + seeds_count (200, LONG_FACTOR * 200) / 50);
}

static bool is_unsafe (world_config_t config, uint64_t seed, char why[400])
{
    config.seed = seed;
    return world_run (&config, &(world_count_t){0}, why) < 0;
}

/* Checks that the simulation finds the bug in CONFIG, which the seed RECORDED reveals.
 */
static void expect_violation (const char *bug, uint64_t recorded, world_config_t config)
{
    char why[400] = "";
    assert_revealed (bug, recorded, HUNTED_SEEDS, is_unsafe (config, seed, why));
    printf ("#   %s\n", why);
}

static void test_finds_a_lying_disk (void **state)
{
    (void)state;
    expect_violation (
        "a lying disk", 8,
        (world_config_t){
            .brokers = 3, .voters = 3, .commits = 400, .lying_disk = true});
}

/* A broker without a state stores entries and votes, but applies nothing. */
static void test_lost_states (void **state)
{
    (void)state;
    world_config_t config = {.brokers = 3, .voters = 3, .commits = 400, .states = true};
    assert_int_equal (play ("lost states", config, 60), 0);
    config.hides_loss = true;
    expect_violation ("a hidden loss of state", 4, config);
}

static void test_early_replies (void **state)
{
    (void)state;
    world_config_t config = {.brokers = 3,
                             .voters = 3,
                             .commits = 400,
                             .disks = true,
                             .clocks = true,
                             .follower_reads = true,
                             .early = true};
    assert_int_equal (play ("early on three", config, 150), 0);
    config.brokers = config.voters = 5;
    assert_int_equal (play ("early on five", config, 60), 0);
    config = (world_config_t){
        .brokers = 6, .voters = 4, .commits = 400, .churn = true, .early = true};
    play ("early with churn", config, 150); /* test_churn explains its stalls */
}

static void test_finds_unsafe_early_replies (void **state)
{
    (void)state;
    world_config_t config = {
        .brokers = 3, .voters = 3, .commits = 400, .disks = true, .early = true};
    config.plant = PLANT_PLAIN_QUORUM;
    expect_violation ("early replies with a plain quorum", 4, config);
    config.plant = PLANT_SYNCED_VOTES;
    expect_violation ("votes that ignore unsynced entries", 25, config);
}

static void test_finds_forgotten_votes (void **state)
{
    (void)state;
    expect_violation (
        "forgotten votes", 4,
        (world_config_t){
            .brokers = 3, .voters = 3, .commits = 400, .lost_votes = true});
}

static void test_finds_planted (void **state)
{
    (void)state;
    static const struct {
        const char *name;
        uint64_t seed;
    } bugs[] = {
        {0},
        {"acknowledged before it is durable", 1},
        {"applied before it is committed", 1},
        {"old terms committed by counting", 78},
        {"terms not compared", 4},
        {"writes of replaced entries counted", 1701},
        {"a sole voter's term used twice", 39},
        {"reads without a majority", 2},
        {"reads on a follower without the leader", 1},
        {"votes that ignore lost entries", 69},
    };
    for (enum plant plant = PLANT_EARLY_ACK; plant <= PLANT_NO_FLOOR; plant++) {
        world_config_t config = {.brokers = 3,
                                 .voters = 3,
                                 .commits = 400,
                                 .clocks = plant == PLANT_NO_PINGS,
                                 .follower_reads = plant == PLANT_OWN_INDEX,
                                 .damage = plant == PLANT_NO_FLOOR,
                                 .disks = plant == PLANT_NO_FLOOR,
                                 .plant = plant};
        if (plant == PLANT_SAME_TERM)
            config = (world_config_t){.brokers = 4,
                                      .voters = 1,
                                      .commits = 1500,
                                      .churn = true,
                                      .plant = plant};
        expect_violation (bugs[plant].name, bugs[plant].seed, config);
    }
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (test_one),
        cmocka_unit_test (test_three),
        cmocka_unit_test (test_five),
        cmocka_unit_test (test_trouble),
        cmocka_unit_test (test_replace),
        cmocka_unit_test (test_rollback),
        cmocka_unit_test (test_damage),
        cmocka_unit_test (test_churn),
        cmocka_unit_test (test_growth),
        cmocka_unit_test (test_lost_states),
        cmocka_unit_test (test_follower_reads),
        cmocka_unit_test (test_early_replies),
        cmocka_unit_test (test_finds_unsafe_early_replies),
        cmocka_unit_test (test_finds_a_lying_disk),
        cmocka_unit_test (test_finds_forgotten_votes),
        cmocka_unit_test (test_finds_planted),
    };
    if (getenv ("SIM_CASE"))
        cmocka_set_test_filter (getenv ("SIM_CASE"));
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("raft_sim", tests, NULL, NULL);
}
