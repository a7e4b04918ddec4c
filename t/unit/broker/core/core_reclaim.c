/* SPDX-License-Identifier: MPL-2.0 */
/* Copies that are let go: what the leader tells the workers, on whose word it counts,
 * and when it does nothing. */
#include "t/lib/core_health.h"
#include "t/unit/broker/core/core_cluster.h"

#include <string.h>

#define ALL 0xfffffffeULL

/* A term begins, with N copies on the list of those to be dropped. */
static void lead (cluster_core_t *c, const reclaim_row_t *drops, size_t n)
{
    c->lists[LIST_DROPS] = drops;
    c->n_lists[LIST_DROPS] = n;
    cluster_step (c, (event_t){.type = EVENT_ROLE, .u.role = {true, 3, 10}});
}

/* An entry was applied. A drop is a row of the list from then on. */
static void tell_effect (cluster_core_t *c, reclaim_effect_t effect)
{
    event_t event = {.type = EVENT_EFFECTS, .u.effects = {&effect, 1}};
    static reclaim_row_t row;

    row = (reclaim_row_t){.key = effect.key,
                          .worker = effect.worker,
                          .limit = effect.limit,
                          .trim = effect.trim};
    if (effect.kind == EFFECT_DROP)
        c->lists[LIST_DROPS] = &row;
    if (effect.kind == EFFECT_DROP || effect.kind == EFFECT_DROPPED)
        c->n_lists[LIST_DROPS] = effect.kind == EFFECT_DROP;

    cluster_step (c, event);
}

static void proposed (cluster_core_t *c, uint64_t token)
{
    event_t event = {.type = EVENT_PROPOSED, .u.proposed = {token, DFS_OK}};

    cluster_step (c, event);
}

/* A copy goes: ordered, confirmed by the worker's change, taken off the list by an
 * entry; then the worker itself may go. */
static void test_drop (void **state)
{
    cluster_core_t c;
    reclaim_effect_t drop = {.kind = EFFECT_DROP, .key = cluster_key (1), .worker = 1};
    const action_t *action;
    uint64_t token;

    (void)state;
    cluster_make (&c, NULL, 4, 2, 2, NULL);
    lead (&c, NULL, 0);
    drop.limit = 1000;
    drop.trim = true;
    /* Not while it is the last one that is there. */
    cluster_know (&c, 1, 100, 1, 2, 0);
    tell_effect (&c, drop);
    assert_null (cluster_action (&c, ACTION_DROP_ORDER, 0));
    cluster_pass (&c, 11 * SEC, ALL);
    assert_null (cluster_action (&c, ACTION_DROP_ORDER, 0));
    /* The removal of the last reference may still be lost. */
    c.tentative = true;
    cluster_know (&c, 1, 100, 0, 2, 0);
    cluster_pass (&c, 11 * SEC, ALL);
    assert_null (cluster_action (&c, ACTION_DROP_ORDER, 0));
    cluster_know (&c, 1, 100, 1, 2, 1 << 2);
    cluster_pass (&c, 11 * SEC, ALL);
    action = cluster_want (&c, ACTION_DROP_ORDER);
    assert_int_equal (action->u.drop_order.worker, 1);
    assert_int_equal (action->u.drop_order.items[0].limit, 1000);
    cluster_change (&c, 1, CHANGE_GONE, 1, 100);
    action = cluster_want (&c, ACTION_PROPOSE);
    assert_int_equal (action->u.propose.what, PROPOSE_DROPPED);
    token = action->u.propose.token;
    drop.kind = EFFECT_DROPPED;
    tell_effect (&c, drop);
    proposed (&c, token);
    cluster_member (&c, 1, NULL, false, true);
    assert_int_equal (cluster_state (&c, 1), WORKER_REMOVED);
    cluster_free (&c);
}

/* A chunk that is moving between tiers is on two disks, and each reports its deletion.
 */
static void test_drop_from_two_disks (void **state)
{
    cluster_core_t c;
    reclaim_row_t row = {.key = cluster_key (1), .worker = 1, .limit = 1000};

    (void)state;
    cluster_make (&c, NULL, 3, 2, 2, NULL);
    core_chunk_t *chunk = cluster_know (&c, 1, 100, 0, 2, 1 << 1);
    chunk->copies[chunk->n_copies++] = chunk->copies[0];
    lead (&c, &row, 1);
    cluster_want (&c, ACTION_DROP_ORDER);
    cluster_change (&c, 1, CHANGE_GONE, 1, 100);
    assert_null (cluster_action (&c, ACTION_PROPOSE, 0));
    cluster_change (&c, 1, CHANGE_GONE, 1, 100);
    assert_int_equal (cluster_want (&c, ACTION_PROPOSE)->u.propose.what,
                      PROPOSE_DROPPED);
    cluster_free (&c);
}

/* Rows of a worker that is no member any more are confirmed by that. */
static void test_drop_of_removed (void **state)
{
    cluster_core_t c;
    reclaim_row_t row = {.key = cluster_key (1), .worker = 9, .limit = 90};
    const action_t *action;

    (void)state;
    cluster_make (&c, NULL, 3, 2, 2, NULL);
    lead (&c, &row, 1);
    action = cluster_want (&c, ACTION_PROPOSE);
    assert_int_equal (action->u.propose.what, PROPOSE_DROPPED);
    assert_int_equal (action->u.propose.items[0].worker, 9);
    cluster_free (&c);
}

/* What a leader finds on the list is ordered when no hold stands against it. */
static void test_hold (void **state)
{
    cluster_core_t c;
    reclaim_row_t row = {.key = cluster_key (1), .worker = 1, .limit = 90};
    reclaim_effect_t change = {.kind = EFFECT_HOLD};

    (void)state;
    cluster_make (&c, NULL, 3, 2, 2, NULL);
    c.held = true;
    lead (&c, &row, 1);
    assert_null (cluster_action (&c, ACTION_DROP_ORDER, 0));
    cluster_pass (&c, 20 * SEC, ALL);
    assert_null (cluster_action (&c, ACTION_DROP_ORDER, 0));
    c.held = false;
    tell_effect (&c, change);
    assert_int_equal (cluster_want (&c, ACTION_DROP_ORDER)->u.drop_order.n, 1);
    cluster_free (&c);
}

/* A new leader orders only the rows that a majority has confirmed, trims included. */
static void test_majority (void **state)
{
    cluster_core_t c;
    const reclaim_row_t row = {
        .key = cluster_key (1), .worker = 1, .limit = 90, .index = 95, .trim = true};

    (void)state;
    cluster_make (&c, NULL, 3, 2, 2, NULL);
    cluster_know (&c, 1, 100, 1, 2, 1 << 2 | 1 << 3);
    lead (&c, &row, 1);
    assert_null (cluster_action (&c, ACTION_DROP_ORDER, 0));
    assert_int_equal (cluster_want (&c, ACTION_CONFIRM)->u.confirm, 95);
    cluster_step (&c, (event_t){.type = EVENT_CONFIRMED, .u.confirmed = 94});
    assert_null (cluster_action (&c, ACTION_DROP_ORDER, 0));
    cluster_step (&c, (event_t){.type = EVENT_CONFIRMED, .u.confirmed = 95});
    cluster_want (&c, ACTION_DROP_ORDER);
    cluster_free (&c);
}

/* --- trim --- */

/* Chunks FIRST and FIRST + 1, one copy wanted, two there: on workers 1 and 2, on 3 and
 * 4. Up to the orders to hash; ORDERS by worker. */
static void surplus_seen (cluster_core_t *c, uint64_t first, uint64_t orders[6])
{
    const action_t *action;

    cluster_know (c, first, 100, 1, 1, 1 << 1 | 1 << 2);
    cluster_know (c, first + 1, 100, 1, 1, 1 << 3 | 1 << 4);
    cluster_look (c);
    cluster_pass (c, 100 * MS, ALL);
    memset (orders, 0, 6 * sizeof *orders);
    for (size_t i = 0; (action = cluster_action (c, ACTION_VERIFY_ORDER, i)); i++)
        orders[action->u.verify_order.worker] = action->u.verify_order.order;
}

static void begin_trim (cluster_core_t *c, uint64_t orders[6])
{
    lead (c, NULL, 0);
    surplus_seen (c, 1, orders);
}

static void hashed (cluster_core_t *c, uint32_t worker, uint64_t order, uint64_t chunk,
                    int code)
{
    core_verified_t result = {.key = cluster_key (chunk), .code = code};
    event_t event = {.type = EVENT_ORDER_RESULT};

    event.u.order.worker = worker;
    event.u.order.order = order;
    event.u.order.verified = &result;
    event.u.order.n = 1;
    cluster_step (c, event);
}

/* The drops that were proposed for CHUNK; 0: none. */
static uint32_t let_go (const cluster_core_t *c, uint64_t chunk)
{
    copykey_t key = cluster_key (chunk);
    const action_t *action;

    for (size_t i = 0; (action = cluster_action (c, ACTION_PROPOSE, i)); i++)
        for (size_t k = 0;
             action->u.propose.what == PROPOSE_DROP && k < action->u.propose.n; k++)
            if (copykey_cmp (&action->u.propose.items[k].key, &key) == 0)
                return action->u.propose.items[k].worker;
    return 0;
}

static void test_trim (void **state)
{
    cluster_core_t c;
    core_config_t config = {.seed = 1, .trim_delay_ns = MS};
    uint64_t orders[6];
    uint32_t keep, other;

    (void)state;
    cluster_make (&c, &config, 5, 1, 1, NULL);
    begin_trim (&c, orders);
    keep = orders[1] ? 1 : 2;
    other = orders[3] ? 3 : 4;
    hashed (&c, keep, orders[keep], 1, DFS_OK);
    assert_null (cluster_action (&c, ACTION_PROPOSE, 0));
    hashed (&c, other, orders[other], 2, DFS_EDAMAGED);
    /* The other one of the good copy goes; where the copy is bad, nothing does. */
    assert_int_equal (let_go (&c, 1), 3 - keep);
    assert_int_equal (let_go (&c, 2), 0);
    cluster_free (&c);
}

/* Both copies of chunk I were found whole, and one goes by the entry. */
static void trimmed (cluster_core_t *c, const uint64_t orders[6], uint64_t i,
                     uint32_t first)
{
    uint32_t keep = orders[first] ? first : first + 1;

    hashed (c, keep, orders[keep], i, DFS_OK);
    cluster_know (c, i, 100, 1, 1, 1ULL << keep);
}

/* What status says is counted again soon after copies were let go, the second time too.
 */
static void test_recount (void **state)
{
    cluster_core_t c;
    core_config_t config = {.seed = 1, .trim_delay_ns = MS};
    uint64_t orders[6], token;
    uint32_t gone[2];

    (void)state;
    cluster_make (&c, &config, 5, 1, 1, NULL);
    lead (&c, NULL, 0);
    for (uint64_t first = 1; first <= 3; first += 2) {
        surplus_seen (&c, first, orders);
        assert_int_equal (cluster_status (&c).surplus, 2);
        trimmed (&c, orders, first, 1);
        trimmed (&c, orders, first + 1, 3);
        token = cluster_want (&c, ACTION_PROPOSE)->u.propose.token;
        for (uint64_t i = 0; i < 2; i++)
            gone[i] = let_go (&c, first + i);
        for (uint64_t i = 0; i < 2; i++)
            tell_effect (&c, (reclaim_effect_t){.kind = EFFECT_DROP,
                                                .key = cluster_key (first + i),
                                                .worker = gone[i],
                                                .limit = 51,
                                                .trim = true});
        proposed (&c, token);
        cluster_pass (&c, 10 * SEC, ALL);
        assert_int_equal (cluster_status (&c).surplus, 0);
    }
    cluster_free (&c);
}

/* A worker whose copy was hashed comes back with another disk before the others have
 * answered: its word counts no longer. */
static void test_wiped (void **state)
{
    cluster_core_t c;
    core_config_t config = {.seed = 1, .trim_delay_ns = MS};
    core_store_t store = {.incarnation = 77, .capacity = 100 * GIB};
    event_t event = {.type = EVENT_WORKER_HELLO};
    uint64_t orders[6];
    uint32_t keep, other;

    (void)state;
    cluster_make (&c, &config, 5, 1, 1, NULL);
    begin_trim (&c, orders);
    keep = orders[1] ? 1 : 2;
    other = orders[3] ? 3 : 4;
    hashed (&c, keep, orders[keep], 1, DFS_OK);
    cluster_closed (&c, keep);
    store.id[0] = 99;
    c.forgotten = 1ULL << keep;
    event.u.hello = (event_hello_t){.worker = keep,
                                    .conn = 500,
                                    .incarnation = 9999,
                                    .stores = &store,
                                    .n_stores = 1};
    cluster_step (&c, event);
    assert_int_equal (cluster_state (&c, keep), WORKER_UP);
    hashed (&c, other, orders[other], 2, DFS_OK);
    assert_int_equal (let_go (&c, 1), 0);
    assert_int_equal (let_go (&c, 2), 7 - other);
    cluster_free (&c);
}

/* --- what waits for workers that are away --- */

#define CONDEMNED 600

/* The proposals of the last step, behind the N that wait; MADE counts their items by
 * kind. */
static size_t note (const cluster_core_t *c, uint64_t *tokens, size_t n, size_t *made)
{
    const action_t *action;

    for (size_t i = 0; (action = cluster_action (c, ACTION_PROPOSE, i)); i++) {
        tokens[n++] = action->u.propose.token;
        made[action->u.propose.what] += action->u.propose.n;
        made[PROPOSE_HOLD] += action->u.propose.what == PROPOSE_HOLD; /* no items */
    }
    return n;
}

/* Lets proposals be decided for a while; returns how many rows of its lists reclaim
 * looked at. */
static size_t rounds (cluster_core_t *c, uint64_t time, uint64_t alive, size_t *made)
{
    uint64_t end = c->now + time, tokens[256];
    size_t n = 0;

    c->rows = 0;
    memset (made, 0, (PROPOSE_HOLD + 1) * sizeof *made);
    while (c->now < end) {
        cluster_pass (c, 20 * MS, alive);
        n = note (c, tokens, n, made);
        while (n > 0) {
            proposed (c, tokens[--n]);
            n = note (c, tokens, n, made);
        }
    }
    return c->rows;
}

/* Chunks whose copies are all on a worker that is away are looked at once, not in each
 * round; when it is back they go. */
static void test_away (void **state)
{
    static reclaim_row_t rows[CONDEMNED];
    cluster_core_t c;
    core_config_t config = {
        .seed = 1, .upload_timeout_ns = SEC, .reclaim_grace_ns = 4 * SEC};
    size_t made[PROPOSE_HOLD + 1], looked;

    (void)state;
    cluster_make (&c, &config, 3, 2, 2, NULL);
    for (uint64_t i = 0; i < CONDEMNED; i++) {
        core_chunk_t *chunk = cluster_know (&c, i, 100, 0, 0, 1 << 3);

        chunk->recorded = true;
        chunk->condemned = 60 + i;
        rows[i] = (reclaim_row_t){.key = chunk->key, .index = 60 + i, .time_ns = SEC};
    }
    c.lists[LIST_CONDEMNED] = rows;
    c.n_lists[LIST_CONDEMNED] = CONDEMNED;
    lead (&c, NULL, 0);
    cluster_closed (&c, 3);
    /* Once while it is suspect, perhaps, and once when it is dead. */
    looked = rounds (&c, 8 * SEC, 6, made);
    assert_int_equal (cluster_state (&c, 3), WORKER_DEAD);
    assert_true (looked >= CONDEMNED && looked <= 2 * CONDEMNED);
    assert_int_equal (made[PROPOSE_DROP], 0);
    assert_int_equal (rounds (&c, 60 * SEC, 6, made), 0);
    assert_int_equal (made[PROPOSE_DROP], 0);
    cluster_join (&c, 3, 0);
    assert_true (rounds (&c, 3 * SEC, ALL, made) >= CONDEMNED);
    assert_true (made[PROPOSE_DROP] >= CONDEMNED);
    cluster_free (&c);
}

/* Worker 3 is dead during an election. The replicas of the others are dropped, and the
 * records then cost nothing, although the first drop never takes effect and another
 * worker restarts. They are removed with the worker. */
static void test_dead_at_election (void **state)
{
    static reclaim_row_t rows[CONDEMNED];
    const core_config_t config = {
        .seed = 1, .upload_timeout_ns = SEC, .reclaim_grace_ns = 4 * SEC};
    size_t made[PROPOSE_HOLD + 1];
    core_chunk_t *chunks[CONDEMNED];
    cluster_core_t c;

    (void)state;
    cluster_make (&c, &config, 4, 2, 2, NULL);
    cluster_pass (&c, 10 * SEC, ALL & ~8ULL);
    for (uint64_t i = 0; i < CONDEMNED; i++) {
        chunks[i] = cluster_know (&c, i, 100, 0, 0, 1 << 1 | (i % 2) << 3);
        chunks[i]->recorded = true;
        chunks[i]->condemned = 60 + i;
        rows[i] =
            (reclaim_row_t){.key = chunks[i]->key, .index = 60 + i, .time_ns = SEC};
    }
    c.lists[LIST_CONDEMNED] = rows;
    c.n_lists[LIST_CONDEMNED] = CONDEMNED;
    lead (&c, NULL, 0);
    rounds (&c, 8 * SEC, ALL & ~8ULL, made);
    assert_false (cluster_status (&c).reclaim_waits);
    assert_true (made[PROPOSE_DROP] >= CONDEMNED);

    for (uint64_t i = 1; i < CONDEMNED; i++)
        cluster_change (&c, 1, CHANGE_GONE, i, 100);
    rounds (&c, 3 * SEC, ALL & ~8ULL, made);
    cluster_closed (&c, 2);
    cluster_join (&c, 2, 0);
    assert_int_equal (rounds (&c, 20 * SEC, ALL & ~8ULL, made), 0);
    assert_in_range (made[PROPOSE_DROP], 19, 21);
    assert_int_equal (made[PROPOSE_FORGET], 0);

    cluster_member (&c, 3, NULL, false, true);
    rounds (&c, 3 * SEC, ALL & ~8ULL, made);
    assert_true (made[PROPOSE_FORGET] >= CONDEMNED - 1);
    cluster_free (&c);
}

/* Each new drop would make the walk read those of a dead worker again. */
static void test_drops_of_dead_worker (void **state)
{
    enum { WAITING = 2000, ADDED = 100 };
    static reclaim_row_t rows[WAITING];
    const reclaim_effect_t drop = {.kind = EFFECT_DROP, .worker = 1};
    cluster_core_t c;

    (void)state;
    cluster_make (&c, NULL, 3, 2, 2, NULL);
    for (uint64_t i = 0; i < WAITING; i++)
        rows[i] = (reclaim_row_t){.key = cluster_key (i), .index = i, .worker = 3};
    cluster_closed (&c, 3);
    lead (&c, rows, WAITING);
    cluster_pass (&c, 6 * SEC, 6);
    c.rows = 0;
    for (int i = 0; i < ADDED; i++) {
        cluster_step (&c, (event_t){.type = EVENT_EFFECTS, .u.effects = {&drop, 1}});
        cluster_pass (&c, 100 * MS, 6);
    }
    assert_in_range (c.rows, WAITING, 2 * WAITING);
    cluster_free (&c);
}

/* Chunks FIRST to FIRST + N - 1. */
static void verify_ask (cluster_core_t *c, uint64_t *orders, uint64_t first, size_t n)
{
    copykey_t keys[3];
    event_t event = {.type = EVENT_VERIFY, .u.verify = {1, 6, keys, n, false}};
    const action_t *action;

    for (size_t i = 0; i < n; i++)
        keys[i] = cluster_key (first + i);
    cluster_step (c, event);
    for (size_t i = 0; (action = cluster_action (c, ACTION_VERIFY_ORDER, i)); i++)
        orders[action->u.verify_order.worker] = action->u.verify_order.order;
}

static const action_verify_reply_t *verify_told (const cluster_core_t *c, int code)
{
    const action_verify_reply_t *reply =
        &cluster_want (c, ACTION_VERIFY_REPLY)->u.verify_reply;

    assert_int_equal (reply->code, code);
    return reply;
}

/* A copy that goes while it is looked for is not missing; one that goes with nobody's
 * word is. */
static void test_verify_leaving (void **state)
{
    cluster_core_t c;
    reclaim_effect_t effect = {
        .kind = EFFECT_DROP, .worker = 2, .key = cluster_key (2), .limit = 99};
    uint64_t orders[5];
    const action_verify_reply_t *reply;

    (void)state;
    cluster_make (&c, NULL, 4, 2, 2, NULL);
    for (uint32_t i = 1; i <= 3; i++)
        cluster_know (&c, i, 100, 1, 1, 1U << i | 1 << 4);
    verify_ask (&c, orders, 1, 3);
    tell_effect (&c, effect);
    effect.kind = EFFECT_DROPPED;
    tell_effect (&c, effect);
    for (uint32_t id = 1; id <= 3; id++)
        hashed (&c, id, orders[id], id, DFS_ENOENT);
    for (uint32_t id = 1; id <= 3; id++)
        hashed (&c, 4, orders[4], id, DFS_OK);
    reply = verify_told (&c, DFS_OK);
    assert_int_equal (reply->n, 5);
    for (size_t i = 0; i < reply->n; i++)
        assert_int_equal (reply->replicas[i].code,
                          reply->replicas[i].worker == 4 ? DFS_OK : DFS_ENOENT);

    /* Where too few others were known, the client asks again. */
    cluster_know (&c, 2, 100, 1, 2, 1 << 2 | 1 << 4);
    verify_ask (&c, orders, 2, 1);
    effect.kind = EFFECT_DROP;
    tell_effect (&c, effect);
    hashed (&c, 2, orders[2], 2, DFS_ENOENT);
    hashed (&c, 4, orders[4], 2, DFS_OK);
    verify_told (&c, DFS_EAGAIN);
    cluster_free (&c);
}

/* --- a file that is deleted while its chunk waits for copies --- */

/* Chunk 1 has copies on workers 2 and 3, three are wanted, and nobody else is there. */
static void stuck (cluster_core_t *c, const core_config_t *config)
{
    cluster_make (c, config, 3, 3, 2, NULL);
    lead (c, NULL, 0);
    cluster_know (c, 1, 1000, 1, 3, 1 << 1 | 1 << 2 | 1 << 3);
    cluster_closed (c, 1);
    cluster_pass (c, 4 * SEC, 12);
    assert_int_equal (cluster_state (c, 1), WORKER_DEAD);
    assert_int_equal (cluster_status (c).under_replicated, 1);
    assert_int_equal (cluster_status (c).lost, 0);
}

static void test_condemned_while_stuck (void **state)
{
    reclaim_effect_t condemned = {.kind = EFFECT_CONDEMNED, .key = cluster_key (1)};
    core_status_t status;
    cluster_core_t c;

    (void)state;
    stuck (&c, NULL);
    condemned.index = 200;
    cluster_know (&c, 1, 1000, 0, 0, 1 << 1 | 1 << 2 | 1 << 3)->condemned = 200;
    tell_effect (&c, condemned);
    cluster_pass (&c, 60 * SEC, 12);
    status = cluster_status (&c);
    assert_int_equal (status.under_replicated, 0);
    assert_int_equal (status.lost, 0);
    assert_false (health_is (c.core, "critical"));
    cluster_free (&c);
}

/* The repair that waits for it does not keep it from being condemned. */
static void test_freed_while_stuck (void **state)
{
    core_config_t config = {
        .seed = 1, .upload_timeout_ns = SEC, .reclaim_grace_ns = 4 * SEC};
    reclaim_row_t row = {.key = cluster_key (1), .index = 90, .time_ns = SEC};
    size_t made[PROPOSE_HOLD + 1];
    cluster_core_t c;

    (void)state;
    stuck (&c, &config);
    cluster_know (&c, 1, 1000, 0, 0, 1 << 1 | 1 << 2 | 1 << 3)->recorded = true;
    c.lists[LIST_FREE] = &row;
    c.n_lists[LIST_FREE] = 1;
    rounds (&c, 3 * SEC, 12, made);
    assert_true (made[PROPOSE_CONDEMN] > 0);
    cluster_free (&c);
}

/* Returns true if reclaim pauses for unknown chunks, whose holders alternate between
 * the sets EVEN and ODD. Otherwise it must mark them. */
static bool pauses (size_t workers, uint32_t min_replicas, uint64_t even, uint64_t odd)
{
    const core_config_t config = {
        .seed = 1, .upload_timeout_ns = SEC, .reclaim_grace_ns = 4 * SEC};
    size_t made[PROPOSE_HOLD + 1];
    cluster_core_t c;

    cluster_make (&c, &config, workers, 2, min_replicas, NULL);
    cluster_know (&c, 100, 100, 1, 2, 1 << 1 | 1 << 2);
    cluster_know (&c, 101, 100, 1, 2, 1 << 1 | 1 << workers);
    for (uint64_t i = 0; i < 100; i++)
        cluster_know (&c, i, 100, 0, 0, i % 2 ? odd : even);
    lead (&c, NULL, 0);
    rounds (&c, 8 * SEC, ALL, made);
    cluster_free (&c);
    assert_true ((made[PROPOSE_HOLD] > 0) != (made[PROPOSE_CONDEMN] > 0));
    return made[PROPOSE_HOLD] > 0;
}

static void test_outdated_worker (void **state)
{
    enum { W1 = 1 << 1, W2 = 1 << 2 };

    (void)state;
    assert_false (pauses (3, 2, W1, W1));
    assert_true (pauses (3, 2, W1 | W2, W1 | W2));
    assert_true (pauses (3, 2, W1, W2));
    assert_true (pauses (3, 1, W1, W1));
    assert_true (pauses (2, 2, W1, W1));
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (test_drop),
        cmocka_unit_test (test_drop_from_two_disks),
        cmocka_unit_test (test_drop_of_removed),
        cmocka_unit_test (test_hold),
        cmocka_unit_test (test_majority),
        cmocka_unit_test (test_trim),
        cmocka_unit_test (test_recount),
        cmocka_unit_test (test_wiped),
        cmocka_unit_test (test_away),
        cmocka_unit_test (test_dead_at_election),
        cmocka_unit_test (test_drops_of_dead_worker),
        cmocka_unit_test (test_condemned_while_stuck),
        cmocka_unit_test (test_freed_while_stuck),
        cmocka_unit_test (test_verify_leaving),
        cmocka_unit_test (test_outdated_worker),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("core_reclaim", tests, NULL, NULL);
}
