/* SPDX-License-Identifier: MPL-2.0 */
/* Copies that do not come about: tried otherwise, given up when they are no necessity,
 * never multiplied. A small cluster is played: each order is answered as the test says.
 */
#include "t/unit/broker/core/core_cluster.h"

#include <string.h>

#include "broker/core/chunks/repair.h"
#include "t/lib/core_health.h"

#define ALL   0xfffffffeULL
#define RACKS "r1/a", "r1/b", "r1/c", "r1/d", "r1/e", "r1/f", "r2/g"

typedef struct play {
    cluster_core_t c;
    uint64_t alive;
    uint64_t refuse; /* orders to these targets fail */
    int code;        /* with that; DFS_ENOSPC: the target refuses it */
    uint32_t orders[32];
    uint32_t most; /* copies there were at once */
} play_t;

/* There is one chunk, number 1, on the workers of COPIES. */
static void play_make (play_t *p, size_t n, uint32_t replicas, const char *const *where,
                       uint64_t copies)
{
    memset (p, 0, sizeof *p);
    p->alive = ALL;
    p->code = DFS_EUNAVAIL;
    cluster_make (&p->c, NULL, n, replicas, replicas, where);
    cluster_know (&p->c, 1, 1000, 1, replicas, copies);
    cluster_look (&p->c);
}

static core_status_t status_of (const play_t *p)
{
    return cluster_status (&p->c);
}

static void answer_order (play_t *p, const action_replicate_t *order)
{
    uint32_t target = order->grant.targets[0];
    event_t event = {.type = EVENT_ORDER_RESULT};

    p->orders[target]++;
    if (!(p->refuse >> target & 1)) {
        cluster_change (&p->c, target, CHANGE_STORED, 1, 1000);
    } else if (p->code == DFS_ENOSPC) {
        event.type = EVENT_REFUSED;
        event.u.refused = (event_refused_t){
            .worker = target, .key = cluster_key (1), .code = p->code};
        cluster_step (&p->c, event);
    } else if (p->code != DFS_OK) { /* OK: no answer at all */
        event.u.order.worker = order->worker;
        event.u.order.order = order->order;
        event.u.order.code = p->code;
        cluster_step (&p->c, event);
    }
}

/* Answers the orders of the last step, and those that come of that. */
static void play_answers (play_t *p)
{
    for (int turn = 0; turn < 1000; turn++) {
        uint32_t copies = (uint32_t)__builtin_popcountll (cluster_copies (&p->c, 1));
        action_replicate_t orders[16];
        size_t n = 0;
        const action_t *action;

        if (copies > p->most)
            p->most = copies;
        while (n < 16 && (action = cluster_action (&p->c, ACTION_REPLICATE, n)))
            orders[n++] = action->u.replicate;
        if (n == 0)
            return;
        actions_reset (p->c.actions);
        for (size_t i = 0; i < n; i++)
            answer_order (p, &orders[i]);
    }
    assert_true (false); /* it never comes to rest */
}

static void play (play_t *p, uint64_t seconds)
{
    play_answers (p);
    for (uint64_t i = 0; i < seconds * 10; i++) {
        cluster_pass (&p->c, 100 * MS, p->alive);
        play_answers (p);
    }
}

/* The last copy's best place cannot be reached from where it is: another will do. */
static void test_target_out_of_reach (void **state)
{
    static const char *const where[] = {RACKS};
    play_t p;

    (void)state;
    play_make (&p, 7, 2, where, 1 << 1 | 1 << 2);
    p.refuse = 1 << 7;
    p.alive = ALL & ~4ULL;
    play (&p, 6);
    assert_int_equal (p.orders[7] > 0, true);
    assert_in_range (p.most, 3, 3); /* with that of the dead one */
    cluster_free (&p.c);
}

/* Nor a whole rack, of more workers than are remembered. */
static void test_rack_out_of_reach (void **state)
{
    static const char *const where[] = {"r1/a", "r1/b", "r1/c", "r2/d", "r2/e",
                                        "r2/f", "r2/g", "r2/h", "r2/i", "r2/j"};
    play_t p;

    (void)state;
    play_make (&p, 10, 2, where, 1 << 1 | 1 << 2);
    p.refuse = 0x7f << 4;
    p.alive = ALL & ~4ULL;
    play (&p, 60);
    assert_true (cluster_copies (&p.c, 1) & 1 << 3);
    cluster_free (&p.c);
}

/* Copies of one rack, and the other takes nothing: they stay as they are. */
static void test_crowded_refused (void **state)
{
    static const char *const where[] = {RACKS};
    static const int codes[] = {DFS_EUNAVAIL, DFS_ENOSPC, DFS_OK};
    play_t p;

    (void)state;
    for (size_t i = 0; i < 3; i++) {
        play_make (&p, 7, 2, where, 1 << 1 | 1 << 2);
        p.refuse = 1 << 7;
        p.code = codes[i];
        p.c.pages = 0;
        play (&p, 300);
        assert_true (p.orders[7] > 0);
        assert_int_equal (p.most, 2);
        /* It ends, and neither tries nor looks without pause. */
        assert_in_range (p.orders[7], 1, 64);
        assert_in_range (p.c.pages, 0, 64);
        assert_int_equal (status_of (&p).moves, 0);
        p.refuse = 0;
        cluster_look (&p.c);
        play (&p, 30);
        assert_true (cluster_copies (&p.c, 1) & 1 << 7);
        assert_int_equal (p.most, 3);
        cluster_free (&p.c);
    }
}

/* A policy that asks for more than there are workers, taken back. */
static void test_policy_lowered (void **state)
{
    play_t p;

    (void)state;
    play_make (&p, 3, 2, NULL, 1 << 1 | 1 << 2);
    cluster_know (&p.c, 1, 1000, 1, 5, 1 << 1 | 1 << 2);
    cluster_step (&p.c,
                  (event_t){.type = EVENT_POLICY,
                            .u.policy = {.id = 1, .replicas = 5, .min_replicas = 2}});
    play (&p, 30);
    assert_int_equal (p.most, 3);
    assert_int_equal (status_of (&p).under_replicated, 1);
    cluster_know (&p.c, 1, 1000, 1, 2, cluster_copies (&p.c, 1));
    cluster_step (&p.c,
                  (event_t){.type = EVENT_POLICY,
                            .u.policy = {.id = 1, .replicas = 2, .min_replicas = 2}});
    play (&p, 30);
    assert_int_equal (status_of (&p).under_replicated, 0);
    assert_int_equal (status_of (&p).moves, 0);
    assert_true (health_is (p.c.core, "ok"));
    cluster_free (&p.c);
}

/* A chunk in the queue that is held falls to one copy: that is not held. */
static void test_last_copy_while_held (void **state)
{
    play_t p;

    (void)state;
    play_make (&p, 6, 3, NULL, 1 << 1 | 1 << 4 | 1 << 5);
    p.alive = ALL & ~(2ULL | 4 | 8);
    play (&p, 4);
    assert_true (status_of (&p).repair_held);
    assert_int_equal (p.most, 3);
    p.alive &= ~(1ULL << 4);
    play (&p, 10);
    assert_true (status_of (&p).repair_held);
    assert_true (cluster_copies (&p.c, 1) & 1 << 6);
    cluster_free (&p.c);
}

/* A page that could not be read is read again: nothing of a dead or drained worker is
 * passed over. */
static void test_page_fails (void **state)
{
    play_t p;

    (void)state;
    for (int drained = 0; drained < 2; drained++) {
        play_make (&p, 4, 2, NULL, 1 << 1 | 1 << 2);
        play (&p, 1);
        p.c.failures = 3;
        if (drained)
            cluster_member (&p.c, 1, NULL, true, false);
        else
            p.alive = ALL & ~2ULL;
        while (p.c.failures > 0) {
            play (&p, 1);
            assert_int_equal (core_may_remove (p.c.core, 1), DFS_EINUSE);
        }
        play (&p, 10);
        assert_int_equal (p.most, 3);
        assert_int_equal (core_may_remove (p.c.core, 1), DFS_OK);
        cluster_free (&p.c);
    }
}

/* What a client waits for is answered with as many copies as will do when the others
 * do not come about, however good their places look. */
static void test_put_out_of_reach (void **state)
{
    play_t p;
    const core_placed_t *placed;
    uint32_t first;
    int durable = 0;

    (void)state;
    memset (&p, 0, sizeof p);
    p.alive = ALL;
    p.code = DFS_EUNAVAIL;
    cluster_make (&p.c, NULL, 3, 2, 1, NULL);
    placed = cluster_put (&p.c, 1, 1000);
    first = placed->grant.targets[0];
    p.refuse = ALL & ~(1ULL << first);
    cluster_change (&p.c, first, CHANGE_STORED, 1, 1000);
    cluster_step (&p.c, (event_t){.type = EVENT_REFUSED,
                                  .u.refused = {.worker = placed->grant.targets[1],
                                                .session = 1,
                                                .upload = 7,
                                                .key = cluster_key (1),
                                                .code = DFS_EUNAVAIL}});
    for (int i = 0; i < 100 && durable == 0; i++) {
        const action_t *action = cluster_action (&p.c, ACTION_REPLICATE, 0);
        action_replicate_t order;

        durable += (int)cluster_count (&p.c, ACTION_DURABLE);
        if (action) {
            order = action->u.replicate;
            answer_order (&p, &order);
        } else {
            cluster_pass (&p.c, 100 * MS, p.alive);
        }
    }
    assert_int_equal (durable, 1);
    cluster_free (&p.c);
}

/* However many chunks a worker takes down, the copier holds so many and no more, and
 * the scan goes on where it stopped when there is room. */
static void test_bounded (void **state)
{
    enum { N = 900 };
    cluster_core_t c;
    core_config_t config = {.seed = 1, .max_repairs = 100};
    uint64_t most = 0, made = 0;

    (void)state;
    cluster_make (&c, &config, 3, 2, 2, NULL);
    cluster_know_many (&c, 1, N, 1000, 2, 1 << 1 | 1 << 2);
    cluster_pass (&c, 3 * SEC, ALL & ~2ULL);
    for (int turn = 0; turn < 100 && made < N; turn++) {
        const core_status_t status = cluster_status (&c);

        if (status.memory_chunks > most)
            most = status.memory_chunks;
        made = 0;
        for (uint64_t i = 1; i <= N; i++)
            made += (cluster_copies (&c, i) & 1 << 3) > 0;
        assert_int_equal (status.under_replicated, N - made);
        assert_int_equal (status.repair_queued + status.repair_active, N - made);
        for (uint64_t i = 1, n = 0; i <= N && n < 64; i++) {
            if (cluster_copies (&c, i) & 1 << 3)
                continue;
            cluster_change (&c, 3, CHANGE_STORED, i, 1000);
            n++;
        }
        cluster_pass (&c, 20 * MS, ALL & ~2ULL);
    }
    assert_int_equal (made, N);
    assert_in_range (most, 100, 2 * 100);
    assert_int_equal (cluster_status (&c).under_replicated, 0);
    cluster_free (&c);
}

/* More than care holds is repaired without a walk through all chunks for each copy. */
static void test_few_passes (void **state)
{
    enum { N = 900 };
    cluster_core_t c;
    core_config_t config = {.seed = 1, .max_repairs = 100};

    (void)state;
    cluster_make (&c, &config, 4, 3, 2, NULL);
    cluster_know_many (&c, 1, N, 1000, 3, 1 << 1 | 1 << 2 | 1 << 3);
    cluster_pass (&c, 3 * SEC, ALL & ~2ULL);
    c.pages = 0;
    for (uint64_t i = 1; i <= N; i++) {
        cluster_change (&c, 4, CHANGE_STORED, i, 1000);
        cluster_pass (&c, 20 * MS, ALL & ~2ULL);
    }
    assert_int_equal (cluster_status (&c).under_replicated, 0);
    assert_in_range (c.pages, 0, N / 4);
    cluster_free (&c);
}

/* Chunks that nothing can be done for do not keep others from being repaired, nor do
 * they become more and more. */
static void test_stuck_and_others (void **state)
{
    cluster_core_t c;
    core_config_t config = {.seed = 1, .max_repairs = 600};

    (void)state;
    cluster_make (&c, &config, 5, 3, 2, NULL);
    cluster_pass (&c, 3 * SEC, ALL & ~2ULL);
    cluster_know_many (&c, 1, 1000, 1000, 5, 0x3e);
    cluster_look (&c);
    cluster_pass (&c, 100 * MS, ALL & ~2ULL);
    assert_int_equal (cluster_count (&c, ACTION_REPLICATE), 0);
    cluster_know_many (&c, 2000, 2, 1000, 3, 1 << 1 | 1 << 2 | 1 << 3);
    cluster_look (&c);
    assert_int_equal (cluster_count (&c, ACTION_REPLICATE), 2);
    cluster_pass (&c, 9 * SEC, ALL & ~2ULL);
    assert_in_range (cluster_status (&c).memory_chunks, 600 + 2, 600 + 256);
    assert_int_equal (cluster_status (&c).under_replicated, 1000 + 2);
    assert_int_equal (cluster_status (&c).waiting_few[5], 1000);
    cluster_free (&c);
}

/* One that is removed though it has copies: they are made anew, from what all chunks
 * have, as what it had is forgotten. */
static void test_removed (void **state)
{
    play_t p;

    (void)state;
    play_make (&p, 4, 2, NULL, 1 << 1 | 1 << 2);
    play (&p, 1);
    p.c.listed = 0;
    cluster_member (&p.c, 1, NULL, false, true);
    assert_int_equal (p.c.listed, 1);
    play (&p, 5);
    assert_int_equal (p.most, 3);
    cluster_free (&p.c);
}

/* A move whose chunk is in use waits; it does not ask without end. */
static void test_move_in_use (void **state)
{
    cluster_core_t c;
    core_chunk_t found;

    (void)state;
    cluster_make (&c, NULL, 4, 2, 2, NULL);
    found = *cluster_know (&c, 1, 1000, 1, 2, 1 << 1 | 1 << 2 | 1 << 3);
    cluster_place (&c, 1, 1, 1000, 0);
    assert_true (cluster_want (&c, ACTION_PLACED)->u.placed.items[0].have);
    c.core->out = c.actions;
    repair_move (c.core, chunks_get (c.core, &found.key), &found, 0, found.length, 1,
                 3);
    c.core->out = NULL;
    c.looked = 0;
    cluster_pass (&c, 300 * SEC, ALL);
    assert_in_range (c.looked, 3, 20);
    cluster_free (&c);
}

/* The chunk, on 1 and 2, is to go to 4, which takes it without a word. */
static void begin_move (play_t *p)
{
    core_chunk_t found;

    play_make (p, 5, 2, NULL, 1 << 1 | 1 << 2);
    p->refuse = 1 << 4;
    p->code = DFS_OK;
    play (p, 1);
    found = *cluster_know (&p->c, 1, 1000, 1, 2, 1 << 1 | 1 << 2);
    p->c.core->out = p->c.actions;
    repair_move (p->c.core, chunks_get (p->c.core, &found.key), &found, 0, found.length,
                 1, 4);
    p->c.core->out = NULL;
    cluster_step (&p->c, (event_t){.type = EVENT_TICK});
    play (p, 1);
    assert_int_equal (p->orders[4], 1);
    assert_int_equal (status_of (p).moves, 1);
}

/* The target of a move dies: the move is given up, nothing waits for it. */
static void test_move_to_dead (void **state)
{
    play_t p;

    (void)state;
    begin_move (&p);
    p.alive &= ~(1ULL << 4);
    play (&p, 5);
    assert_int_equal (cluster_state (&p.c, 4), WORKER_DEAD);
    assert_int_equal (status_of (&p).moves, 0);
    assert_int_equal (status_of (&p).repair_queued, 0);
    assert_int_equal (p.most, 2);
    cluster_free (&p.c);
}

/* A worker that has a copy dies with it: repair does not wait for the target. */
static void test_repair_of_move (void **state)
{
    play_t p;

    (void)state;
    begin_move (&p);
    p.alive &= ~(1ULL << 4 | 1ULL << 1);
    play (&p, 8);
    assert_int_equal (cluster_state (&p.c, 1), WORKER_DEAD);
    assert_int_equal (p.orders[3] + p.orders[5], 1);
    assert_int_equal (status_of (&p).under_replicated, 0);
    assert_int_equal (status_of (&p).moves, 0);
    assert_int_equal (status_of (&p).repair_queued, 0);
    cluster_free (&p.c);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (test_target_out_of_reach),
        cmocka_unit_test (test_rack_out_of_reach),
        cmocka_unit_test (test_crowded_refused),
        cmocka_unit_test (test_policy_lowered),
        cmocka_unit_test (test_last_copy_while_held),
        cmocka_unit_test (test_page_fails),
        cmocka_unit_test (test_put_out_of_reach),
        cmocka_unit_test (test_bounded),
        cmocka_unit_test (test_few_passes),
        cmocka_unit_test (test_stuck_and_others),
        cmocka_unit_test (test_removed),
        cmocka_unit_test (test_move_in_use),
        cmocka_unit_test (test_move_to_dead),
        cmocka_unit_test (test_repair_of_move),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("core_retry", tests, NULL, NULL);
}
