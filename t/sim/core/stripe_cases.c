/* SPDX-License-Identifier: MPL-2.0 */
/* The cases of stripe_sim that convert chunks between replicas and stripes. */
#include "t/lib/core_health.h"
#include "t/sim/core/stripe_sim.h"

void test_codes (void **state)
{
    static const uint32_t shapes[][4] = {/* workers, domains, k, m */
                                         {3, 0, 2, 1},
                                         {3, 0, 4, 2},
                                         {6, 3, 4, 2},
                                         {12, 0, 8, 4},
                                         {8, 4, 12, 4}};

    EACH_SEED (10)
    {
        const uint32_t *shape = shapes[seed % 5];
        site_config_t config = six_workers (seed);

        config.workers = shape[0];
        config.domains = shape[1];
        config.code = CODE (shape[2], shape[3]);
        site_t *site = new_settled (config);

        REQUIRE (site, site->splits == 4 && site->checks == 4);
        REQUIRE (site, site_status (site).coding_done == 4 &&
                           site_status (site).coding_bytes == 16 * MIB);
        for (uint32_t c = 0; c < config.chunks; c++)
            site_delete (site, c);
        site_settle (site, true);
        site_destroy (&site);
    }
}

/* Loses a worker, its disk or the leader after each step of a conversion, in both
 * directions. */
void test_each_step (void **state)
{
    EACH_SEED (8)
    {
        bool reached = true, encode = seed / 4 % 2;

        for (uint64_t step = 1; reached; step++) {
            site_config_t config = six_workers (seed * 1000 + step);

            config.chunks = 1;
            config.code = encode ? NO_CODE : config.code;
            site_t *site = new_settled (config);

            site->config.seed = seed;
            site_run (site, SEC);
            site_set_policy (site, 2, encode ? CODE (4, 2) : NO_CODE);
            reached = site_run_to_step (site, site->steps + step);
            REQUIRE (site, reached || step > 10);
            if (seed % 4 == 0)
                site_stop_worker (
                    site,
                    site->chunks[0].disks.of[step % site->chunks[0].disks.n].worker);
            else if (seed % 4 == 1)
                site_wipe_worker (site, site->chunks[0].disks.of[0].worker);
            else
                site_new_leader (site, seed % 4 == 2);
            site_run (site, rng_below (&site->rng, 30 * SEC));
            start_all (site);
            site_settle (site, encode);
            site_destroy (&site);
        }
    }
}

void test_wrong_shards (void **state)
{
    EACH_SEED (10)
    {
        site_config_t config = six_workers (seed);

        config.wrong = 50;
        site_t *site = new_settled (config);

        site_destroy (&site);
    }
}

void test_policies (void **state)
{
    EACH_SEED (4)
    {
        site_config_t config = six_workers (seed);

        config.workers = 8;
        site_t *site = new_settled (config);

        /* A change of m alone needs no replicas and no new stripe. */
        site_set_policy (site, 2, CODE (4, 4));
        site_settle (site, true);
        site_set_policy (site, 2, CODE (4, 1));
        site_settle (site, true);
        REQUIRE (site, site->splits == 4);
        site_set_policy (site, 2, CODE (2, 1));
        site_settle (site, true);
        /* A restored backup that predates the conversion knows neither the code nor any
         * location. */
        site->config.code = NO_CODE;
        site_new_leader (site, false);
        site_settle (site, false);
        site_destroy (&site);
    }
}

/* A worker misses a round trip through replicas, and returns with old shards. */
void test_old_stripes (void **state)
{
    EACH_SEED (6)
    {
        site_config_t config = six_workers (seed);

        config.workers = 7;
        site_t *site = new_settled (config);

        site_stop_worker (site, holder_of (site, 0, 0));
        site_set_policy (site, 2, NO_CODE);
        site_settle (site, false);
        site_set_policy (site, 2, CODE (4, 2));
        site_settle (site, true);
        site_wipe_worker (site, holder_of (site, 0, 0));
        start_all (site);
        site_settle (site, true);
        site_destroy (&site);
    }
}

void test_uploads (void **state)
{
    EACH_SEED (20)
    {
        const uint64_t stage = 1 + (seed + 19) % 20;
        site_config_t config = six_workers (seed);

        config.code = NO_CODE;
        site_t *site = new_settled (config);

        /* The files are deleted during the split, and return at any stage of reclaim.
         */
        site_set_policy (site, 2, CODE (4, 2));
        site_run_to_step (site, site->steps + 1 + stage * 3);
        for (uint32_t c = 0; c < config.chunks; c++)
            site_delete (site, c);
        for (uint32_t c = 0; c < config.chunks; c++) {
            site_run (site, rng_below (&site->rng, stage * SEC));
            site_upload (site, c);
        }
        site_settle (site, true);
        uint64_t grants = site->grants, splits = site->splits;

        site_upload (site, 0);
        site_settle (site, true);
        site_run (site, SEC);
        REQUIRE (site, site->grants == grants && !site->chunks[0].wanted);
        site->prove = true;
        site_upload (site, 0);
        site_run (site, SEC);
        site_settle (site, true);
        REQUIRE (site, site->grants > grants && !site->chunks[0].wanted &&
                           site->splits == splits);
        site_destroy (&site);
    }
}

void test_blocked (void **state)
{
    EACH_SEED (3)
    {
        site_config_t config = six_workers (seed);

        config.domains = 2;
        site_t *site = site_new (&config);

        site_run (site, 100 * SEC);
        site_settle (site, false);
        REQUIRE (site, site->splits == 0 && site_status (site).coding_no_domains == 4);
        site_destroy (&site);

        config.domains = 3;
        site = site_new (&config);
        site->workers[1].ballast = site->workers[4].ballast = 97 * GIB;
        site_run (site, 100 * SEC);
        site_settle (site, false);
        REQUIRE (site, site->splits == 0 && site_status (site).coding_no_room == 4);
        /* The disk fills up between the decision and the transfer. */
        site->workers[1].ballast = 0;
        REQUIRE (site, site_run_to_step (site, site->steps + 1));
        site->workers[1].ballast = 100 * GIB;
        site_run (site, 60 * SEC);
        site_settle (site, false);
        site->workers[1].ballast = 0;
        site_settle (site, true);
        site_destroy (&site);
    }
}

void test_reads_decide (void **state)
{
    EACH_SEED (2)
    {
        site_config_t config = six_workers (seed);

        config.chunks = 1;
        config.code.after_ns = 200 * SEC;
        site_t *site = site_new (&config);

        site_run (site, 195 * SEC);
        REQUIRE (site, site->splits == 0);
        site_settle (site, true);
        site->chunks[0].read_day = (uint32_t)(site_log_time (site) / SITE_DAY);
        site->chunks[0].read_days = 0x15;
        site_feed (site, (event_t){.type = EVENT_HOT,
                                   .u.hot = site_key (0, stripe_part (4, 1))});
        site_settle (site, false);
        site_run (site, 600 * SEC);
        REQUIRE (site, site->splits == 1);
        site->chunks[0].read_day -= 5;
        site_settle (site, true);
        site_destroy (&site);
    }
}

void test_at_commit (void **state)
{
    EACH_SEED (2)
    {
        site_config_t config = six_workers (seed);

        if (seed % 2) /* the size of a bucket must not hide the backlog */
            config.bucket = ++config.workers;
        config.chunks = SITE_CHUNKS;
        config.capacity = 400 * MIB;
        config.code.after_ns = 0;
        config.session_window = GIB; /* the uploads must be faster than the coding */
        site_t *site = site_new (&config);
        bool waited = false;

        site->chunks[0].read_day = (uint32_t)(site_log_time (site) / SITE_DAY);
        site->chunks[0].read_days = 0xff;
        site->chunks[SITE_CHUNKS - 1].wanted = false;
        while (site_status (site).coding_done == 0) {
            REQUIRE (site, site->now < 5 * SEC);
            site_run (site, 5 * MS);
        }
        site_upload (site, SITE_CHUNKS - 1);
        waited =
            site_status (site).waiting > 0 && site_status (site).coding_queued > 30;
        REQUIRE (site, waited);
        site_settle (site, true);
        REQUIRE (site, site->now < 40 * SEC);
        site_feed (site, (event_t){.type = EVENT_HOT, .u.hot = site_key (0, 0)});
        site_run (site, 20 * SEC);
        REQUIRE (site, site->gathers == 0);
        site_destroy (&site);
    }
}

void test_periodic_check (void **state)
{
    EACH_SEED (6)
    {
        site_config_t config = six_workers (seed);

        config.stripe_check_ns = 400 * SEC;
        site_t *site = new_settled (config);
        uint64_t checks = site->checks;

        site_run (site, 800 * SEC);
        REQUIRE (site, site->checks >= checks + 7 && site->checks <= checks + 9 &&
                           site->splits == 4);
        site->chunks[0].disks.of[seed % 6].wrong = true;
        site_settle (site, true);
        site_destroy (&site);
    }
}

/* --- fault tolerance --- */

/* Returns the fewest racks, or else workers, whose loss makes chunk 0 unreadable. It
 * tries every combination. */
static uint32_t fatal_losses (const site_t *site, bool racks)
{
    const site_copies_t *disks = &site->chunks[0].disks;
    uint32_t fewest = UINT32_MAX;

    for (uint32_t lost = 0; lost < 2U << site->config.workers; lost++) {
        uint32_t indexes = 0, n = (uint32_t)__builtin_popcount (lost);

        for (const site_copy_t *copy = disks->of; copy < disks->of + disks->n; copy++)
            if (!(lost >> (racks ? site->config.racks[copy->worker] : copy->worker) &
                  1))
                indexes |= copy->part ? 1U << copy->part % 256 : UINT32_MAX;
        if ((uint32_t)__builtin_popcount (indexes) < site->config.code.k && n < fewest)
            fewest = n;
    }
    return fewest;
}

/* RACKS has a digit for each worker. */
static void set_racks (site_config_t *config, const char *racks)
{
    for (config->workers = 0; *racks; racks++)
        config->racks[++config->workers] = (uint8_t)(*racks - '0');
}

static void move_to_racks (site_t *site, const char *racks)
{
    set_racks (&site->config, racks);
    for (uint32_t w = 1; w <= site->config.workers; w++)
        site_announce_member (site, w);
    site_run (site, 100 * SEC);
}

/* Requires that the chunks have that form, and that nothing moves any more. */
static void require_stable (site_t *site, bool coded)
{
    site_settle (site, coded);
    site_run (site, 60 * SEC);
    uint64_t checks = site->checks, splits = site->splits;

    site_new_leader (site, true);
    site_run (site, 60 * SEC);
    REQUIRE (site, site_is_settled (site, coded) && site->checks == checks &&
                       site->splits == splits);
}

void test_tolerance (void **state)
{
    static const struct {
        const char *racks;
        uint32_t replicas, k, m;
        bool coded;
    } cases[] = {{"000111", 3, 4, 2, false}, {"000111", 3, 3, 3, true},
                 {"000000", 5, 4, 2, false}, {"000000", 3, 5, 1, false},
                 {"000000", 3, 4, 3, true},  {"000012", 2, 4, 2, true},
                 {"001122", 3, 4, 2, false}, {"000012", 3, 2, 4, true},
                 {"000", 3, 4, 2, false},    {"00001", 2, 2, 2, true}};

    EACH_SEED (10)
    {
        site_config_t config = six_workers (seed);
        size_t i = seed % 10;

        set_racks (&config, cases[i].racks);
        config.chunks = 1;
        config.replicas = cases[i].replicas;
        config.code = NO_CODE;
        site_t *site = new_settled (config);

        site_set_policy (site, config.replicas, CODE (cases[i].k, cases[i].m));
        uint32_t racks = fatal_losses (site, true),
                 workers = fatal_losses (site, false);

        require_stable (site, cases[i].coded);
        REQUIRE (site, fatal_losses (site, true) >= racks &&
                           fatal_losses (site, false) >= workers);
        REQUIRE (site, site_status (site).coding_too_weak == (cases[i].coded ? 0 : 1));
        site->config.accepted = true;
        site_set_policy (site, config.replicas, site->config.code);
        require_stable (site, true);
        REQUIRE (site, health_is (site->core, "ok"));
        site_destroy (&site);
    }
}

void test_new_racks (void **state)
{
    EACH_SEED (3)
    {
        site_t *site = new_settled (six_workers (seed));

        set_racks (&site->config, "000012"); /* moving shards is enough */
        site_new_leader (site, true);
        require_stable (site, true);
        REQUIRE (site, fatal_losses (site, true) == 2 && site->gathers == 0);
        move_to_racks (site, "000111");
        require_stable (site, false);
        REQUIRE (site, fatal_losses (site, true) == 2);
        move_to_racks (site, "001122");
        require_stable (site, true);
        REQUIRE (site, fatal_losses (site, true) == 2);
        site_destroy (&site);
    }
}

/* A weak stripe that must stay is reported, keeps all its parity, and is repaired. */
void test_weak_without_space (void **state)
{
    EACH_SEED (4)
    {
        site_config_t config = six_workers (seed);

        config.replicas = 3;
        site_t *site = new_settled (config);

        site->workers[3].ballast = 85 * GIB;
        site_run (site, 5 * SEC);
        site_set_policy (site, 3, CODE (4, 1));
        site_run (site, 100 * SEC);
        REQUIRE (site, site->gathers == 0 && fatal_losses (site, false) == 3);
        site_set_policy (site, 3, CODE (4, 2));
        move_to_racks (site, "000111");
        site_damage (site, 0, 0);
        require_stable (site, true);
        REQUIRE (site, site_status (site).stripes_weak == 4 &&
                           health_is (site->core, "degraded"));
        site->workers[3].ballast = 0;
        site_settle (site, false);
        site_run (site, 60 * SEC);
        REQUIRE (site, health_is (site->core, "ok"));
        site_destroy (&site);
    }
}

/* Five workers cannot hold 4+2 so that any two may fail. */
void test_safe_drain (void **state)
{
    EACH_SEED (2)
    {
        site_config_t config = six_workers (seed);

        config.replicas = 3;
        site_t *site = new_settled (config);

        site->workers[3].ballast = 85 * GIB;
        site_run (site, 5 * SEC);
        site->workers[1].draining = true;
        site_announce_member (site, 1);
        site_run (site, 100 * SEC);
        REQUIRE (site, site->chunks[0].disks.n == 6 &&
                           core_may_remove (site->core, 1) == DFS_EINUSE);
        site->workers[3].ballast = 0;
        site_settle (site, false);
        site_run (site, 60 * SEC);
        REQUIRE (site, core_may_remove (site->core, 1) == DFS_OK);
        site_destroy (&site);
    }
}
