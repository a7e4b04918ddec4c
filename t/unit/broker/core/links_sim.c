/* SPDX-License-Identifier: MPL-2.0 */
/* Runs the real core with 50 workers and 50 clients on simulated links. The connections
 * on a link share it unevenly, and stall after lost packets. A transfer that the core
 * has given up continues, as it does in a socket. Among equal hosts, the links must
 * stay full, and hardly any chunk may be late or sent twice. At 1 Gbit/s, a run lasts
 * three seconds, so a few stalls at its end lower the result. */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "common/memory.h"
#include "common/rng.h"
#include "t/lib/seeds.h"
#include "t/unit/broker/core/core_cluster.h"

#define WORKERS    50
#define HOSTS      (2 * WORKERS + 1) /* the workers from 1 on, and then the clients */
#define PER_CLIENT 40
#define CHUNKS     (WORKERS * PER_CLIENT)
#define LENGTH     (4 * MIB)
#define TICK_BYTES (256 * KIB) /* a link carries so much in one tick */
#define GIGABIT    119000000   /* bytes of payload per second */
#define STALL      (200 * MS)  /* TCP's shortest retransmission timeout */

typedef struct transfer {
    grant_t grant;
    uint32_t from, hop;
    double done;
    double share; /* its bytes in this tick */
} transfer_t;

typedef struct connection {
    uint64_t stalled_until;
    uint64_t served_at; /* it carries one transfer at a time */
    double weight;
} connection_t;

typedef struct rack {
    cluster_core_t c;
    rng_t rng;
    uint64_t tick, alive, beat_at, seq;
    double speed[HOSTS]; /* relative to the usual link */
    bool mute;           /* the planted fault: heartbeats report no received bytes */
    connection_t connections[HOSTS][WORKERS + 1];
    transfer_t *transfers;
    size_t n, cap;
    uint64_t received[WORKERS + 1]; /* in whole frames */
    uint64_t again[CHUNKS];         /* the chunks to place again */
    size_t n_again;
    size_t durable, sent, findings;
} rack_t;

static uint64_t number_of (const copykey_t *key)
{
    for (uint64_t number = 1;; number++) {
        const copykey_t known = cluster_key (number);

        if (memcmp (known.digest, key->digest, 8) == 0)
            return number;
    }
}

static uint32_t client_of (uint64_t number)
{
    return WORKERS + 1 + (uint32_t)((number - 1) / PER_CLIENT);
}

static void send_chunk (rack_t *rack, const grant_t *grant, uint32_t from, uint32_t hop)
{
    ARRAY_GROW (rack->transfers, rack->cap, rack->n);
    rack->transfers[rack->n++] =
        (transfer_t){.grant = *grant, .from = from, .hop = hop};
    rack->sent++;
}

/* Carries out the actions of the core's last step. */
static void act (rack_t *rack)
{
    for (size_t i = 0; i < actions_count (rack->c.actions); i++) {
        const action_t *action = actions_at (rack->c.actions, i);

        for (size_t k = 0; action->type == ACTION_PLACED && k < action->u.placed.n;
             k++) {
            const core_placed_t *placed = &action->u.placed.items[k];

            assert_int_equal (placed->code, DFS_OK);
            if (placed->have)
                rack->durable++;
            else
                send_chunk (rack, &placed->grant, (uint32_t)action->u.placed.session,
                            0);
        }
        for (size_t k = 0; action->type == ACTION_DURABLE && k < action->u.durable.n;
             k++)
            if (action->u.durable.items[k].code == DFS_OK)
                rack->durable++;
            else
                rack->again[rack->n_again++] =
                    number_of (&action->u.durable.items[k].key);
        if (action->type == ACTION_REPLICATE)
            send_chunk (rack, &action->u.replicate.grant, action->u.replicate.worker,
                        0);
        if (action->type == ACTION_LOG)
            rack->findings += strstr (action->u.log.event, "_slow") != NULL;
    }
}

static void place (rack_t *rack, uint64_t number)
{
    event_place_item_t item = {.key = cluster_key (number), .length = LENGTH};

    cluster_step (&rack->c, (event_t){.type = EVENT_PLACE,
                                      .u.place = {client_of (number), ++rack->seq, 7, 0,
                                                  &item, 1}});
    act (rack);
}

/* Starts the transfers that are first on their connections, unless those are stalled. A
 * connection loses the more packets, the more others share its receiver's port. */
static void choose_senders (rack_t *rack)
{
    uint32_t sharing[WORKERS + 1] = {0};

    for (transfer_t *t = rack->transfers; t < rack->transfers + rack->n; t++)
        sharing[t->grant.targets[t->hop]]++;
    for (transfer_t *t = rack->transfers; t < rack->transfers + rack->n; t++) {
        const uint32_t to = t->grant.targets[t->hop];
        connection_t *connection = &rack->connections[t->from][to];

        t->share = 0;
        if (connection->served_at == rack->c.now)
            continue;
        connection->served_at = rack->c.now;
        if (connection->weight == 0 || rng_below (&rack->rng, 100) + 1 < sharing[to])
            connection->weight = 1 + (double)rng_below (&rack->rng, 8);
        if (rng_below (&rack->rng, 4000) + 1 < sharing[to])
            connection->stalled_until =
                rack->c.now + (STALL << rng_below (&rack->rng, 2));
        if (connection->stalled_until <= rack->c.now)
            t->share = 1;
    }
}

/* Divides each link by weight, and offers what one end cannot use to the others. */
static void share_links (rack_t *rack)
{
    double up[HOSTS], down[HOSTS];

    for (uint32_t host = 1; host < HOSTS; host++)
        up[host] = down[host] = rack->speed[host] * TICK_BYTES;
    for (int round = 0; round < 6; round++) {
        double up_unit[HOSTS] = {0}, down_unit[HOSTS] = {0};

        for (int pass = 0; pass < 2; pass++) {
            double up_used[HOSTS] = {0}, down_used[HOSTS] = {0};

            for (transfer_t *t = rack->transfers; t < rack->transfers + rack->n; t++) {
                const uint32_t to = t->grant.targets[t->hop];
                const double weight = rack->connections[t->from][to].weight;

                if (t->share == 0 || up[t->from] < 1 || down[to] < 1)
                    continue;
                const double bytes =
                    pass ? weight * MIN (up_unit[t->from], down_unit[to]) : weight;

                t->share += pass ? bytes : 0;
                up_used[t->from] += bytes;
                down_used[to] += bytes;
            }
            for (uint32_t host = 1; host < HOSTS; host++) {
                up_unit[host] = up[host] / MAX (up_used[host], 1);
                down_unit[host] = down[host] / MAX (down_used[host], 1);
                up[host] -= pass ? up_used[host] : 0;
                down[host] -= pass ? down_used[host] : 0;
            }
        }
    }
}

static void run_tick (rack_t *rack)
{
    size_t kept = 0;

    choose_senders (rack);
    share_links (rack);
    if (rack->c.now >= rack->beat_at && !rack->mute) {
        memcpy (rack->c.bytes_in, rack->received, sizeof rack->received);
        rack->beat_at += 500 * MS;
    }
    cluster_pass (&rack->c, rack->tick, rack->alive);
    act (rack);
    for (size_t i = 0; i < rack->n; i++) {
        transfer_t t = rack->transfers[i];
        const uint32_t to = t.grant.targets[t.hop];

        rack->received[to] -= (uint64_t)t.done / MIB * MIB;
        t.done = MIN (t.done + t.share, LENGTH);
        rack->received[to] += (uint64_t)t.done / MIB * MIB;
        if (t.done < LENGTH) {
            rack->transfers[kept++] = t;
            continue;
        }
        if (t.hop + 1 < t.grant.n_targets)
            send_chunk (rack, &t.grant, to, t.hop + 1);
        cluster_change (&rack->c, to, CHANGE_STORED, number_of (&t.grant.key), LENGTH);
        act (rack);
    }
    rack->n = kept;
    while (rack->n_again > 0)
        place (rack, rack->again[--rack->n_again]);
}

static rack_t *rack_new (uint64_t seed, uint64_t rate)
{
    rack_t *rack = memory_zalloc (sizeof *rack);

    rng_seed (&rack->rng, seed);
    rack->tick = TICK_BYTES * SEC / rate;
    rack->alive = ~UINT64_C (1);
    for (uint32_t host = 1; host < HOSTS; host++)
        rack->speed[host] = 1;
    cluster_make (&rack->c, &(core_config_t){.seed = seed}, WORKERS, 2, 2, NULL);
    rack->beat_at = rack->c.now;
    return rack;
}

typedef struct result {
    double use;  /* of the workers' links, by the bytes that were needed */
    double sent; /* the transfers for each needed one */
    size_t findings;
} result_t;

static result_t finish (rack_t *rack, const char *name, uint64_t begun, size_t needed)
{
    double links = 0;

    for (uint32_t worker = 1; worker <= WORKERS; worker++)
        links += rack->alive >> worker & 1 ? rack->speed[worker] : 0;
    const double ticks = (double)(rack->c.now - begun) / (double)rack->tick;
    const result_t result = {(double)needed * LENGTH / TICK_BYTES / links / ticks,
                             (double)rack->sent / (double)needed, rack->findings};

    printf (
        "# %s: %.2f of the links, %.3f transfers for each needed one, %zu findings\n",
        name, result.use, result.sent, result.findings);
    cluster_free (&rack->c);
    free (rack->transfers);
    free (rack);
    return result;
}

static result_t upload (rack_t *rack)
{
    const uint64_t begun = rack->c.now;

    for (uint32_t client = WORKERS + 1; client < HOSTS; client++) {
        event_t event = {.type = EVENT_SESSION_OPEN, .u.session.id = client};

        event.u.session.address[15] = (uint8_t)client;
        cluster_step (&rack->c, event);
    }
    for (uint64_t i = 0; i < CHUNKS; i++)
        place (rack, i % WORKERS * PER_CLIENT + i / WORKERS + 1);
    while (rack->durable < CHUNKS && rack->sent < 8 * CHUNKS)
        run_tick (rack);
    return finish (rack, "upload", begun, 2 * CHUNKS);
}

/* Every chunk has one replica on worker 1, which dies. */
static result_t repair (rack_t *rack)
{
    size_t repaired = 0;

    for (uint64_t number = 1; number <= CHUNKS; number++)
        cluster_know (&rack->c, number, LENGTH, 1, 2,
                      2 | UINT64_C (4) << number % (WORKERS - 1));
    rack->alive &= ~UINT64_C (2);
    cluster_closed (&rack->c, 1);
    act (rack);
    while (rack->sent == 0)
        run_tick (rack);
    const uint64_t begun = rack->c.now;

    while (repaired < CHUNKS && rack->sent < 4 * CHUNKS)
        if (__builtin_popcountll (cluster_copies (&rack->c, repaired + 1) &
                                  rack->alive) >= 2)
            repaired++;
        else
            run_tick (rack);
    return finish (rack, "repair", begun, CHUNKS);
}

static const uint64_t rates[] = {GIGABIT, GIGABIT / 10, GIGABIT / 160};

static void test_upload_among_equal_hosts (void **state)
{
    (void)state;
    FOR_SEEDS (1)
    for (size_t i = 0; i < sizeof rates / sizeof *rates; i++) {
        const result_t result = upload (rack_new (seed, rates[i]));

        assert_true (result.use >= (rates[i] == GIGABIT ? 0.75 : 0.9));
        assert_true (result.sent <= 1.05);
        assert_true (result.findings <= CHUNKS / 100);
    }
}

static void test_upload_avoids_a_slow_port (void **state)
{
    (void)state;
    FOR_SEEDS (1)
    {
        rack_t *rack = rack_new (seed, GIGABIT);

        rack->speed[1 + seed % WORKERS] = 0.01;
        const result_t result = upload (rack);

        assert_true (result.use >= 0.6);
        assert_true (result.sent <= 1.05);
        assert_true (result.findings > 0);
    }
}

static void test_repair_fills_the_links (void **state)
{
    (void)state;
    FOR_SEEDS (1)
    for (size_t i = 0; i < sizeof rates / sizeof *rates; i++) {
        const result_t result = repair (rack_new (seed, rates[i]));

        assert_true (result.use >= 0.6);
        assert_true (result.sent <= 1.05);
    }
}

/* Without the workers' counts of bytes, the core has only its fixed timeouts. */
static void test_fixed_timeouts_are_found (void **state)
{
    result_t (*const runs[]) (rack_t *) = {upload, repair};

    (void)state;
    for (size_t i = 0; i < 2; i++) {
        rack_t *rack = rack_new (1, GIGABIT / 160);

        rack->mute = true;
        assert_true (runs[i](rack).sent > 1.05);
    }
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (test_upload_among_equal_hosts),
        cmocka_unit_test (test_upload_avoids_a_slow_port),
        cmocka_unit_test (test_repair_fills_the_links),
        cmocka_unit_test (test_fixed_timeouts_are_found),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("links_sim", tests, NULL, NULL);
}
