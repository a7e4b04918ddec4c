/* SPDX-License-Identifier: MPL-2.0 */
/* Simulates erasure coding and buckets in the world of stripe_world.h, and checks that
 * the cases find each planted bug. SIM_CASE selects cases, and SIM_BUG plants a bug. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

#include "broker/core/planted.h"
#include "t/sim/core/planted_case.h"
#include "t/sim/core/stripe_sim.h"

int core_planted;

site_config_t six_workers (uint64_t seed)
{
    return (site_config_t){
        .seed = seed, .workers = 6, .chunks = 6, .replicas = 2, .code = CODE (4, 2)};
}

site_t *new_settled (site_config_t config)
{
    site_t *site = site_new (&config);

    site_settle (site, config.code.k > 0);
    return site;
}

static uint32_t any_worker (site_t *site)
{
    return 1 + (uint32_t)rng_below (&site->rng, site->config.workers);
}

uint32_t holder_of (const site_t *site, uint32_t chunk, uint32_t index)
{
    uint32_t worker = 1;

    while (site_find (&site->chunks[chunk].disks, worker,
                      stripe_part (site->config.code.k, index)) < 0)
        REQUIRE (site, ++worker < SITE_WORKERS);
    return worker;
}

void start_all (site_t *site)
{
    for (uint32_t w = 1; w <= site->config.workers; w++)
        site_start_worker (site, w);
}

/* --- repair --- */

static void test_losses (void **state)
{
    EACH_SEED (6)
    {
        site_config_t config = six_workers (seed);

        config.workers = 8;
        config.replicas = 3;
        config.shard_delay_ns = 100 * SEC;
        site_t *site = new_settled (config);
        const event_piece_t piece = {.length = 4 * MIB};
        uint32_t first = holder_of (site, 0, (uint32_t)(seed % 6));

        /* A stripe that can survive another loss waits. */
        site_stop_worker (site, first);
        site_run (site, 90 * SEC);
        REQUIRE (site, site->gathers == 0 && site_status (site).stripes_degraded > 0);
        site_settle (site, true);
        /* The worker returns with a duplicate just as another shard is lost. */
        site_wipe_worker (site, holder_of (site, 0, (uint32_t)((seed + 1) % 6)));
        start_all (site);
        site_settle (site, true);
        /* A damaged shard will not return, so it does not wait for the delay. */
        site_damage (site, 0, 0);
        site_run (site, 5 * SEC);
        REQUIRE (site, site_is_settled (site, true));
        /* After m losses, the stripe regains some tolerance at once. */
        uint32_t second = holder_of (site, 0, 5);

        site_wipe_worker (site, holder_of (site, 0, 0));
        site_wipe_worker (site, second);
        site_run (site, 40 * SEC);
        REQUIRE (site, site->chunks[0].disks.n > 4);
        start_all (site);
        site_settle (site, true);
        /* While m + 1 holders are away, the chunk is reported and nothing is deleted.
         */
        for (uint32_t i = 0; i < 3; i++)
            site_stop_worker (site, holder_of (site, 0, i));
        site_run (site, 60 * SEC);
        REQUIRE (site, site_status (site).lost > 0 && site->chunks[0].disks.n == 6);
        REQUIRE (site, site_fetch (site, piece, true).code == DFS_EUNAVAIL);
        start_all (site);
        site_settle (site, true);
        for (uint32_t c = 0; c < config.chunks; c++)
            site->chunks[c].doomed = true;
        for (uint32_t i = 0; i < 3; i++)
            site_wipe_worker (site, holder_of (site, 0, i));
        start_all (site);
        site_run (site, 60 * SEC);
        REQUIRE (site, site_status (site).lost > 0 &&
                           site_fetch (site, piece, true).code == DFS_ELOST);
        site_destroy (&site);
    }
}

/* Three servers: the shards of a lost one crowd the others until it is replaced. */
static void test_crowded (void **state)
{
    EACH_SEED (4)
    {
        site_config_t config = six_workers (seed);

        config.workers = 3;
        config.shard_delay_ns = 600 * SEC;
        site_t *site = new_settled (config);

        (seed % 2 ? site_wipe_worker : site_stop_worker) (site, 2);
        site_run (site, 30 * SEC);
        REQUIRE (site, site->chunks[0].disks.n == (seed % 2 ? 6 : 8));
        start_all (site);
        site_settle (site, true);
        /* Two servers are too few for the code, so a drain returns to replicas. */
        site->workers[2].draining = true;
        site_announce_member (site, 2);
        site_settle (site, false);
        site->workers[2].removed = true;
        site_announce_member (site, 2);
        site_wipe_worker (site, 2);
        site_settle (site, false);
        site_destroy (&site);
    }
}

static void test_drain_and_balance (void **state)
{
    EACH_SEED (3)
    {
        site_config_t config = six_workers (seed);

        config.workers = 8;
        config.chunks = 40;
        config.capacity = 200 * MIB;
        site_t *site = new_settled (config);

        site->workers[1].draining = true;
        site_announce_member (site, 1);
        site_settle (site, true);
        site_run (site, 5 * SEC);
        REQUIRE (site, site->gathers == 0 && core_may_remove (site->core, 1) == DFS_OK);
        site_wipe_worker (site, 1);
        site->workers[1].draining = false;
        site_announce_member (site, 1);
        site_start_worker (site, 1);
        site_run (site, 300 * SEC);
        site_settle (site, true);
        REQUIRE (site, site_used (site, 1) > 20 * MIB && site->splits == 38);
        site_destroy (&site);
    }
}

/* --- reads --- */

static void test_reads (void **state)
{
    EACH_SEED (3)
    {
        site_config_t config = six_workers (seed);

        config.shard_delay_ns = 600 * SEC;
        site_t *site = new_settled (config);
        const copykey_t key = site_key (0, 0);
        event_piece_t piece = {.length = 4 * MIB};
        site_read_t read = site_fetch (site, piece, true);

        REQUIRE (site, read.code == DFS_OK && read.shards == 4 &&
                           read.next == 4 * MIB && read.recodes == 0);
        read = site_fetch (site, (event_piece_t){.offset = MIB - 1, .length = 2}, true);
        REQUIRE (site, read.shards == 2 && read.next == MIB + 1);
        /* A compressed chunk is read in its stored form, but its ranges are gathered.
         */
        read = site_fetch (site, (event_piece_t){.inode = 1, .length = 4 * MIB}, true);
        REQUIRE (site, read.shards == 4 && read.next == site->chunks[1].stored);
        read = site_fetch (site, (event_piece_t){.inode = 1, .length = MIB}, true);
        REQUIRE (site, read.gathered == 1 && read.recodes == 1 && read.sources == 4);
        event_piece_t next = {
            .inode = 1, .offset = MIB, .length = MIB, .avoid = {read.worker}};

        read = site_fetch (site, next, true);
        REQUIRE (site, read.gathered == 1 && read.recodes == 0 &&
                           read.worker == next.avoid[0]);
        next.n_avoid = 1;
        read = site_fetch (site, next, true);
        REQUIRE (site, read.recodes == 1 && read.sources == 6 &&
                           read.worker != next.avoid[0]);
        REQUIRE (site, site_fetch (site, piece, false).gathered == 1);

        site_feed (site, (event_t){.type = EVENT_VERIFY,
                                   .u.verify = {.session = 1, .keys = &key, .n = 1}});
        site_run (site, 10 * SEC);
        REQUIRE (site, site->verified_shards == 6 &&
                           site->verified_replicas + site->verified_bad == 0);
        site_stop_worker (site, holder_of (site, 0, 3));
        site_run (site, 10 * SEC);
        REQUIRE (site, site_fetch (site, piece, true).recodes == 1);
        /* A follower serves direct reads, and says so if it cannot order a gather. */
        site_feed (site,
                   (event_t){.type = EVENT_ROLE, .u.role = {false, 1, site->term + 1}});
        site_feed (site, (event_t){.type = EVENT_SESSION_OPEN, .u.session = {.id = 1}});
        REQUIRE (site,
                 site_fetch (site, (event_piece_t){.length = 2 * MIB}, true).shards ==
                     2);
        read = site_fetch (site, piece, true);
        REQUIRE (site, read.code == DFS_ENOTLEADER && read.worker == 0 &&
                           read.recodes + read.shards == 0);
        site_destroy (&site);
    }
}

/* A worker would refuse the gathers that exceed its 64 MiB, after their shards had been
 * sent. Each of these takes at most 8 MiB. */
static void test_busy_gathers (void **state)
{
    EACH_SEED (1)
    {
        site_config_t config = six_workers (seed);

        config.chunks = SITE_CHUNKS;
        site_t *site = new_settled (config);

        for (int round = 0; round < 2; round++) {
            uint32_t ordered = 0, deferred = 0;

            for (uint32_t chunk = 0; chunk < config.chunks; chunk++) {
                const site_read_t read = site_fetch (
                    site, (event_piece_t){.inode = chunk, .length = 1}, false);

                ordered += read.recodes;
                deferred += read.code == DFS_EAGAIN;
            }
            REQUIRE (site, ordered >= 6 * 7 && ordered <= 6 * 16 && deferred > 0);
            site_run (site, 10 * SEC); /* the results release the memory */
        }
        site_destroy (&site);
    }
}

/* --- everything at once --- */

static void disturb (site_t *site, uint32_t *wipes)
{
    const chunk_code_t codes[] = {CODE (4, 2), CODE (4, 2),      CODE (4, 3),
                                  CODE (3, 2), {.k = 4, .m = 2}, NO_CODE};
    uint32_t chunk = (uint32_t)rng_below (&site->rng, site->config.chunks);
    uint64_t choice = rng_below (&site->rng, 12);

    if (choice < 2)
        site_stop_worker (site, any_worker (site));
    else if (choice < 5)
        start_all (site);
    else if (choice == 5 && *wipes > 0 && (*wipes)--)
        site_wipe_worker (site, any_worker (site));
    else if (choice == 6)
        site_new_leader (site, rng_below (&site->rng, 2));
    else if (choice == 7 || choice == 8)
        site_set_policy (site, site->config.replicas, codes[rng_below (&site->rng, 6)]);
    else if (choice == 9)
        site_delete (site, chunk);
    else if (choice == 10)
        site_upload (site, chunk);
    else
        site_feed (site, (event_t){.type = EVENT_HOT, .u.hot = site_key (chunk, 0)});
}

static void disturb_bucket (site_t *site)
{
    uint64_t choice = rng_below (&site->rng, 8);

    if (choice < 3)
        site_set_policy (site, site->config.replicas,
                         archiving (site->config.code, choice * 5 * SEC));
    else if (choice < 6)
        site_set_fault (site, choice == 3 ? BUCKET_DOWN : BUCKET_WORKS);
    else if (choice == 6)
        site_set_fault (site, BUCKET_LIES);
}

/* Each round loses at most one disk, which every form of a chunk tolerates. */
static void storm (site_config_t config)
{
    config.domains = config.seed % 2 ? 4 : 0;
    config.lost = 5;
    config.wrong = 10;
    config.shard_delay_ns = config.seed % 3 * 10 * SEC;
    site_t *site = new_settled (config);

    for (int round = 0; round < 3; round++) {
        uint32_t wipes = 1;

        for (int i = 0; i < 25; i++) {
            disturb (site, &wipes);
            if (config.bucket > 0)
                disturb_bucket (site);
            site_run_to_step (site, site->steps + rng_below (&site->rng, 12));
        }
        site_set_fault (site, BUCKET_WORKS);
        start_all (site);
        site_run (site, 70 * SEC); /* until the late transfers have arrived */
        site_settle (site, site->config.code.k > 0);
    }
    site_destroy (&site);
}

static void test_storm (void **state)
{
    EACH_SEED (30)
    {
        site_config_t config = six_workers (seed);

        config.workers = 8;
        storm (config);
    }
}

static void test_bucket_storm (void **state)
{
    EACH_SEED (30)
    {
        site_config_t config = six_workers (seed);

        config.workers = config.bucket = 9;
        storm (config);
    }
}

static void test_planted (void **state)
{
    static const planted_case_t bugs[BUGS] = {
        REVEALED (BUG_TRIM_UNHASHED, test_bucket_wrong_objects, 1),
        REVEALED (BUG_DROP_UNCHECKED, test_wrong_shards, 2),
        REVEALED (BUG_STRIPES_MIXED, test_old_stripes, 1),
        REVEALED (BUG_SHARD_TWICE, test_losses, 1),
        REVEALED (BUG_DOMAIN_CROWDED, test_blocked, 1),
        REVEALED (BUG_OFFLOAD_EARLY, test_carried_storm, 5),
    };

    (void)state;
    site_hunts = true;
    for (core_planted = 1; core_planted < BUGS; core_planted++)
        if (core_planted >= BUGS_OF_REPLICAS || bugs[core_planted].test)
            assert_planted (&bugs[core_planted]);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (test_codes),
        cmocka_unit_test (test_each_step),
        cmocka_unit_test (test_wrong_shards),
        cmocka_unit_test (test_policies),
        cmocka_unit_test (test_old_stripes),
        cmocka_unit_test (test_uploads),
        cmocka_unit_test (test_blocked),
        cmocka_unit_test (test_tolerance),
        cmocka_unit_test (test_new_racks),
        cmocka_unit_test (test_weak_without_space),
        cmocka_unit_test (test_safe_drain),
        cmocka_unit_test (test_reads_decide),
        cmocka_unit_test (test_at_commit),
        cmocka_unit_test (test_periodic_check),
        cmocka_unit_test (test_losses),
        cmocka_unit_test (test_crowded),
        cmocka_unit_test (test_drain_and_balance),
        cmocka_unit_test (test_reads),
        cmocka_unit_test (test_busy_gathers),
        cmocka_unit_test (test_storm),
        cmocka_unit_test (test_bucket_policies),
        cmocka_unit_test (test_bucket_each_step),
        cmocka_unit_test (test_bucket_wrong_objects),
        cmocka_unit_test (test_bucket_faults),
        cmocka_unit_test (test_bucket_recovery),
        cmocka_unit_test (test_bucket_host_fails),
        cmocka_unit_test (test_bucket_reads_decide),
        cmocka_unit_test (test_bucket_storm),
        cmocka_unit_test (test_carried_admission),
        cmocka_unit_test (test_carried_batches),
        cmocka_unit_test (test_carried_stuck),
        cmocka_unit_test (test_carried_storm),
        cmocka_unit_test (test_planted),
    };

    core_planted = (int)seeds_setting ("SIM_BUG", 0);
    if (getenv ("SIM_CASE"))
        cmocka_set_test_filter (getenv ("SIM_CASE"));
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("stripe_sim", tests, NULL, NULL);
}
