/* SPDX-License-Identifier: MPL-2.0 */
/* The cases of stripe_sim for chunks that the metadata log carries. */
#include "t/sim/core/stripe_sim.h"

static site_config_t carrying (uint64_t seed, uint32_t workers, uint32_t chunks)
{
    return (site_config_t){.seed = seed,
                           .workers = workers,
                           .chunks = chunks,
                           .replicas = 2,
                           .hosts = true,
                           .carry_budget = 64 * MIB};
}

static site_t *started (site_config_t config)
{
    site_t *site = site_new (&config);

    site_run (site, 2 * SEC);
    return site;
}

static void require_healthy (site_t *site)
{
    const core_status_t status = site_status (site);

    REQUIRE (site, status.lost + status.under_replicated + status.repair_queued == 0);
}

void test_carried_admission (void **state)
{
    static const struct {
        const char *racks, *brokers;
        uint32_t replicas;
        int code;
    } rows[] = {
        {"0000", "123", 2, DFS_OK},       {"0000", "789", 2, DFS_OK},
        {"0000", "1", 1, DFS_OK},         {"0000", "1", 2, DFS_EMISSING},
        {"0000", "", 1, DFS_EMISSING},    {"0000", "123", 3, DFS_EMISSING},
        {"0000", "12345", 3, DFS_OK},     {"0000", "112", 2, DFS_EMISSING},
        {"0012", "134", 2, DFS_OK},       {"0012", "123", 2, DFS_EMISSING},
        {"0012", "789", 2, DFS_EMISSING}, {"0012", "11334", 2, DFS_OK},
    };

    EACH_SEED (1)
    {
        site_config_t config = carrying (seed, 4, 2);

        config.carry_budget = 100 * KIB;
        for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
            config.replicas = rows[i].replicas;
            for (uint32_t w = 1; w <= config.workers; w++)
                config.racks[w] = (uint8_t)(rows[i].racks[w - 1] - '0');
            site_t *site = started (config);

            REQUIRE (site, site_carry (site, 0, rows[i].brokers) == rows[i].code);
            REQUIRE (site, site_carry (site, 1, rows[i].brokers) == DFS_EMISSING);
            site_settle (site, false);
            REQUIRE (site, site_carry (site, 1, rows[i].brokers) == rows[i].code);
            site_settle (site, false);
            for (uint32_t w = config.replicas; w <= config.workers; w++)
                site->workers[w].ballast = site->config.capacity - MIB;
            site_run (site, SEC);
            REQUIRE (site, site_carry (site, 0, rows[i].brokers) == DFS_EMISSING);
            site_destroy (&site);
        }
    }
}

/* The second round finds the replicas of the first, and must not add others. */
void test_carried_batches (void **state)
{
    EACH_SEED (1)
    {
        site_t *site = started (carrying (seed, 4, 100));

        for (uint64_t round = 1; round <= 2; round++) {
            for (uint32_t c = 0; c < 100; c++)
                REQUIRE (site, site_carry (site, c, "123") == DFS_OK);
            for (int i = 0; i < 150; i++) {
                require_healthy (site);
                site_run (site, 10 * MS);
            }
            REQUIRE (site, site_is_settled (site, false) &&
                               site->stores == 200 * round &&
                               site->offloads == 2 * round);
        }
        site_destroy (&site);
    }
}

void test_carried_stuck (void **state)
{
    EACH_SEED (1)
    {
        site_t *site = started (carrying (seed, 2, 2));
        const event_piece_t piece = {.length = 100};

        REQUIRE (site, site_carry (site, 0, "123") == DFS_OK);
        REQUIRE (site, site_fetch (site, piece, true).gathered == 1 && site->lent == 1);
        for (int i = 0; i < 300; i++) /* small reads must not exhaust the loans */
            REQUIRE (site, site_fetch (site, piece, true).gathered == 1);
        REQUIRE (site, site->lent == 2);
        site_stop_worker (site, 1);
        site_run (site, 30 * SEC);
        require_healthy (site);
        REQUIRE (site, site_status (site).carried_stuck == 1 && site->stores == 1);
        REQUIRE (site, site_carry (site, 1, "123") == DFS_EMISSING);
        site_wipe_worker (site, 2);
        site_run (site, 30 * SEC);
        REQUIRE (site, site_fetch (site, piece, true).code == DFS_EUNAVAIL);
        start_all (site);
        site_settle (site, false);
        REQUIRE (site, site_status (site).carried_stuck == 0);
        site_destroy (&site);
    }
}

static void disturb_carrying (site_t *site)
{
    const uint32_t chunk = (uint32_t)rng_below (&site->rng, site->config.chunks);
    const uint32_t worker = 1 + (uint32_t)rng_below (&site->rng, site->config.workers);
    const uint64_t choice = rng_below (&site->rng, 16);

    if (choice < 6)
        site_carry (site, chunk, "123");
    else if (choice < 9)
        site_delete (site, chunk);
    else if (choice == 9)
        site_upload (site, chunk);
    else if (choice == 10)
        site_stop_worker (site, worker);
    else if (choice == 11)
        site_new_leader (site, rng_below (&site->rng, 2));
    else if (choice == 12) {
        site->workers[1].draining ^= true;
        site_announce_member (site, 1);
    } else
        start_all (site);
}

/* No disk fails, so every file that has left the brokers must have both replicas. */
void test_carried_storm (void **state)
{
    EACH_SEED (20)
    {
        site_config_t config = carrying (seed, 4, 6);

        config.lost = 15;
        site_t *site = started (config);

        for (int i = 0; i < 120; i++) {
            disturb_carrying (site);
            site_run_to_step (site, site->steps + rng_below (&site->rng, 4));
            for (const site_chunk_t *c = site->chunks; c < site->chunks + 6; c++)
                REQUIRE (site, c->refs == 0 || c->carried || c->disks.n >= 2);
        }
        start_all (site);
        site_run (site, 70 * SEC);
        site_settle (site, false);
        REQUIRE (site, site->offloads > 0);
        site_destroy (&site);
    }
}
