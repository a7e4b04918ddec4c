/* SPDX-License-Identifier: MPL-2.0 */
/* The cases of stripe_sim that move chunks to a bucket and back. They run on one
 * thread. */
#include "t/sim/core/stripe_sim.h"

#define BUCKET 7
#define MOVED  5 /* of the six chunks, because one is too small */

site_config_t with_bucket (uint64_t seed)
{
    site_config_t config = six_workers (seed);

    config.workers = config.bucket = BUCKET;
    config.code = NO_CODE;
    return config;
}

chunk_code_t archiving (chunk_code_t code, uint64_t after_ns)
{
    code.bucket = true;
    code.bucket_after_ns = after_ns;
    return code;
}

/* Returns the form on the disks: replicas that are to be compressed on the way, other
 * replicas, or stripes. */
static chunk_code_t warm_form (uint64_t n)
{
    return n % 3 == 2 ? CODE (4, 2) : (chunk_code_t){.compress = n % 3};
}

void test_bucket_policies (void **state)
{
    EACH_SEED (6)
    {
        site_config_t config = with_bucket (seed);
        const chunk_code_t warm = config.code = warm_form (seed);
        site_t *site = new_settled (config);

        site_set_policy (site, 2, archiving (warm, 200 * SEC));
        site_run (site, 100 * SEC);
        REQUIRE (site, site->objects_written == 0);
        site_settle (site, false);
        REQUIRE (site, site_status (site).bucket_done == MOVED &&
                           site_status (site).bucket_bytes == 33 * MIB);
        REQUIRE (site, site_fetch (site, (event_piece_t){.length = MIB}, true).worker ==
                           BUCKET);
        /* The object counts as two replicas, and is read only if no disk can serve. */
        site_set_policy (site, 3, site->config.code);
        site_settle (site, false);
        REQUIRE (site, site_fetch (site, (event_piece_t){.length = MIB}, true).worker !=
                           BUCKET);
        /* The replica stays while another cluster may delete the object. */
        site_set_fault (site, BUCKET_FOREIGN);
        site_run (site, 2 * SEC);
        site_set_policy (site, 1, site->config.code);
        site_run (site, 600 * SEC);
        REQUIRE (site, site_fetch (site, (event_piece_t){.length = MIB}, true).worker !=
                           BUCKET);
        site_set_fault (site, BUCKET_WORKS);
        site_settle (site, false);
        site_set_policy (site, 2, warm);
        site_settle (site, warm.k > 0);
        REQUIRE (site, site->objects_written == MOVED);
        site_set_policy (site, 2, archiving (warm, 0));
        site_settle (site, false);
        for (uint32_t c = 0; c < config.chunks; c++)
            site_delete (site, c);
        site_settle (site, false);
        site_destroy (&site);
    }
}

enum mishap {
    STOP_BUCKET,
    LOSE_INDEX,
    LOSE_DISK,
    NEW_LEADER,
    NEW_LEADER_AND_TABLE,
    BUCKET_FAILS,
    BUCKET_GARBLES,
    POLICY_REVERTS,
    MISHAPS,
};

static void cause (site_t *site, enum mishap mishap, chunk_code_t before)
{
    if (mishap == STOP_BUCKET)
        site_stop_worker (site, BUCKET);
    else if (mishap == LOSE_INDEX)
        site_wipe_worker (site, BUCKET);
    else if (mishap == LOSE_DISK)
        site_wipe_worker (site, site->chunks[0].disks.of[0].worker);
    else if (mishap == NEW_LEADER || mishap == NEW_LEADER_AND_TABLE)
        site_new_leader (site, mishap == NEW_LEADER);
    else if (mishap == POLICY_REVERTS)
        site_set_policy (site, 2, before);
    else
        site_set_fault (site, mishap == BUCKET_FAILS ? BUCKET_DOWN : BUCKET_LIES);
}

/* Causes each mishap after each step of a move, for each form, in both directions. */
void test_bucket_each_step (void **state)
{
    EACH_SEED ((uint64_t)MISHAPS * 6)
    {
        const chunk_code_t warm = warm_form (seed / MISHAPS),
                           cold = archiving (warm, 0);
        bool reached = true, moves = seed / MISHAPS / 3 % 2;

        for (uint64_t step = 1; reached; step++) {
            site_config_t config = with_bucket (seed * 1000 + step);

            config.chunks = 1;
            config.code = moves ? warm : cold;
            site_t *site = new_settled (config);

            site->config.seed = seed;
            site_run (site, SEC);
            site_set_policy (site, 2, moves ? cold : warm);
            reached = site_run_to_step (site, site->steps + step);
            REQUIRE (site, reached || step > 5);
            cause (site, seed % MISHAPS, config.code);
            site_run (site, rng_below (&site->rng, 60 * SEC));
            site_set_fault (site, BUCKET_WORKS);
            start_all (site);
            site_settle (site, warm.k > 0);
            REQUIRE (site, !moves || seed % MISHAPS != BUCKET_FAILS ||
                               site_status (site).bucket_done == 1);
            site_destroy (&site);
        }
    }
}

void test_bucket_wrong_objects (void **state)
{
    uint64_t found = 0;

    EACH_SEED (9)
    {
        site_config_t config = with_bucket (seed);

        config.wrong = 50;
        config.code = archiving (warm_form (seed), seed % 2 * 20 * SEC);
        site_t *site = new_settled (config);

        found += site->objects_damaged;
        REQUIRE (site, seeds_left > 1 || !seeds_are_default () || found > 0);
        site_destroy (&site);
    }
}

void test_bucket_faults (void **state)
{
    EACH_SEED (3)
    {
        const event_piece_t piece = {.length = MIB};
        site_config_t config = with_bucket (seed);

        config.code = warm_form (seed);
        site_t *site = new_settled (config);

        /* Blocked moves are counted, and start soon after the recovery. */
        site_set_fault (site, BUCKET_DOWN);
        site_run (site, 2 * SEC);
        site_set_policy (site, 2, archiving (config.code, 0));
        site_run (site, 5 * SEC);
        REQUIRE (site, site_status (site).bucket_blocked == MOVED);
        site_set_fault (site, BUCKET_WORKS);
        site_settle (site, false);
        /* The way back finds all objects wrong, and must not give them up. */
        site_set_fault (site, BUCKET_LIES);
        site_set_policy (site, 2, config.code);
        site_run (site, 600 * SEC);
        REQUIRE (site, site_status (site).lost == MOVED &&
                           site_status (site).bucket_damaged == MOVED);
        REQUIRE (site, site_fetch (site, piece, true).code == DFS_EDAMAGED);
        site_new_leader (site, seed % 2);
        site_run (site, 600 * SEC);
        site_set_fault (site, BUCKET_WORKS);
        site_settle (site, config.code.k > 0);
        REQUIRE (site, site_status (site).bucket_damaged == 0);
        site_destroy (&site);
    }
}

/* With a long delay, only the recovery of the bucket can start the next scan early. */
void test_bucket_recovery (void **state)
{
    EACH_SEED (2)
    {
        site_t *site = new_settled (with_bucket (seed));

        site_set_fault (site, BUCKET_DOWN);
        site_run (site, 1000 * SEC);
        site_set_policy (site, 2, archiving (NO_CODE, 900 * SEC));
        site_run (site, 5 * SEC);
        site_set_fault (site, BUCKET_WORKS);
        site_run (site, 30 * SEC);
        REQUIRE (site, site_is_settled (site, false));
        site_destroy (&site);
    }
}

/* The loss of one host is no mass failure, even if it also has the bucket worker. */
void test_bucket_host_fails (void **state)
{
    EACH_SEED (1)
    {
        site_config_t config = with_bucket (seed);

        config.workers = config.bucket = 4;
        site_t *site = new_settled (config);

        site_stop_worker (site, 1);
        site_stop_worker (site, config.bucket);
        for (int i = 0; i < 20; i++) {
            site_run (site, SEC);
            REQUIRE (site, !site_status (site).repair_held);
        }
        site_destroy (&site);
    }
}

void test_bucket_reads_decide (void **state)
{
    EACH_SEED (4)
    {
        site_config_t config = with_bucket (seed);
        bool at_commit = seed % 2;

        config.code = archiving ((chunk_code_t){.k = 4, .m = 2}, 0);
        if (!at_commit)
            config.code = archiving (NO_CODE, 20 * SEC);
        site_t *site = new_settled (config);

        /* A chunk that is due for both forms at its commit is not coded first. */
        REQUIRE (site, site->splits == 0);
        site->chunks[0].read_day = (uint32_t)(site_log_time (site) / SITE_DAY);
        site->chunks[0].read_days = 7;
        site_feed (site, (event_t){.type = EVENT_HOT, .u.hot = site_key (0, 0)});
        site_run (site, 300 * SEC);
        REQUIRE (site, (site_object (site, 0) != NULL) == at_commit &&
                           site->objects_written == MOVED);
        site->chunks[0].read_days = 1;
        site_settle (site, false);
        site_destroy (&site);
    }
    /* A gather records a read on one shard, which may have data or parity. */
    for (uint32_t i = 0; i < 6; i++) {
        site_config_t config = with_bucket (i + 1);

        config.code = CODE (4, 2);
        site_t *site = new_settled (config);

        site->chunks[0].read_day = (uint32_t)(site_log_time (site) / SITE_DAY);
        site->chunks[0].read_days = 7;
        site->chunks[0].read_part = stripe_part (4, i);
        site_set_policy (site, 2, archiving (config.code, 20 * SEC));
        site_run (site, 300 * SEC);
        REQUIRE (site, !site_object (site, 0) && site->objects_written == MOVED - 1);
        site_destroy (&site);
    }
}
