/* SPDX-License-Identifier: MPL-2.0 */
/* What is looked at again, and when: jobs of the copier as workers change, all chunks
 * as policies do, and uploads that hold nothing. */
#include "t/unit/broker/core/core_cluster.h"

#include <string.h>

#include "broker/core/chunks/repair.h"
#include "t/lib/core_health.h"

#define ALL  0xfffffffeULL
#define MANY 1000 /* jobs: more than one step looks at */

static core_status_t status_of (const cluster_core_t *c)
{
    core_status_t status;

    core_status (c->core, &status);
    return status;
}

static size_t lost_keys (const cluster_core_t *c)
{
    copykey_t keys[MANY];
    size_t n;

    assert_false (core_lost (c->core, keys, MANY - 1, &n));
    assert_true (core_lost (c->core, keys, MANY, &n));
    assert_int_equal (core_is_lost (c->core, &keys[n - 1]), 1);
    return n;
}

/* Looks at whatever is to be looked at now. */
static void calm (cluster_core_t *c)
{
    for (int i = 0; i < 100 && core_wake (c->core) <= c->now + 10; i++) {
        c->now += 10;
        cluster_step (c, (event_t){.type = EVENT_TICK});
    }
}

/* There are MANY chunks, and all of them are looked at. */
static void know_all (cluster_core_t *c, uint64_t copies, uint32_t replicas)
{
    cluster_know_many (c, 1, MANY, 1000, replicas, copies);
    cluster_look (c);
    calm (c);
}

/* True when WORKER's change has made the copier look at its jobs again. */
static bool looks (cluster_core_t *c, uint32_t worker, int condition)
{
    cluster_beat (c, worker, condition, 0, 0);
    return core_wake (c->core) <= c->now + 1;
}

/* A worker that is full one moment and not the next helps no lost chunk, and they stay
 * lost to whoever looks meanwhile. */
static void test_lost (void **state)
{
    cluster_core_t c;

    (void)state;
    cluster_make (&c, NULL, 4, 2, 1, NULL);
    cluster_pass (&c, 4 * SEC, ALL & ~2ULL);
    assert_int_equal (cluster_state (&c, 1), WORKER_DEAD);
    know_all (&c, 1 << 1, 2);
    assert_int_equal (status_of (&c).lost, MANY);
    assert_int_equal (lost_keys (&c), MANY);
    for (int i = 0; i < 4; i++) {
        assert_false (looks (&c, 2, i % 2 ? CONDITION_OK : CONDITION_FULL));
        assert_int_equal (status_of (&c).lost, MANY);
    }
    /* One that comes back may have them: they are looked at, and lost until then. */
    cluster_join (&c, 1, 0);
    assert_int_equal (cluster_state (&c, 1), WORKER_UP);
    assert_true (core_wake (c.core) <= c.now + 1);
    cluster_closed (&c, 1);
    cluster_pass (&c, 4 * SEC, ALL & ~2ULL);
    calm (&c);
    assert_true (health_is (c.core, "critical"));
    cluster_free (&c);
}

/* The count never dips while lost jobs are looked at because another worker joins. */
static void test_lost_does_not_flicker (void **state)
{
    cluster_core_t c;
    uint64_t changes;

    (void)state;
    cluster_make (&c, NULL, 4, 2, 1, NULL);
    cluster_pass (&c, 4 * SEC, ALL & ~2ULL);
    know_all (&c, 1 << 1, 2);
    assert_int_equal (status_of (&c).lost, MANY);
    changes = status_of (&c).lost_changes;
    cluster_closed (&c, 2);
    cluster_join (&c, 2, 0);
    for (int i = 0; i < 20; i++) {
        assert_int_equal (status_of (&c).lost, MANY);
        assert_true (health_is (c.core, "critical"));
        assert_int_equal (lost_keys (&c), MANY);
        assert_int_equal (status_of (&c).lost_changes, changes);
        c.now += 1;
        cluster_step (&c, (event_t){.type = EVENT_TICK});
    }
    cluster_free (&c);
}

/* Chunks that want more copies than there are workers wait for one that takes them, not
 * for one that ceases to. */
static void test_stuck (void **state)
{
    cluster_core_t c;

    (void)state;
    cluster_make (&c, NULL, 3, 2, 1, NULL);
    know_all (&c, 1 << 1 | 1 << 2 | 1 << 3, 5);
    assert_int_equal (status_of (&c).under_replicated, MANY);
    assert_false (looks (&c, 3, CONDITION_FULL));
    assert_true (looks (&c, 3, CONDITION_OK));
    calm (&c);
    assert_false (looks (&c, 3, CONDITION_OK));
    cluster_free (&c);
}

static void set_policy (cluster_core_t *c, uint32_t replicas)
{
    event_t event = {.type = EVENT_POLICY};

    event.u.policy = (core_policy_t){.id = 1, .replicas = replicas, .min_replicas = 1};
    cluster_step (c, event);
}

/* All chunks are looked at when a policy asks for another number of copies, and not
 * when it is only told again; what a log took that is more than can be kept is no news.
 */
static void test_policies (void **state)
{
    cluster_core_t c;

    (void)state;
    cluster_make (&c, NULL, 3, 2, 1, NULL);
    for (uint32_t replicas = 3; replicas < 16; replicas += 9) {
        c.listed = 0;
        set_policy (&c, replicas);
        assert_int_equal (c.listed, 1);
        c.listed = 0;
        for (int i = 0; i < 3; i++)
            set_policy (&c, replicas);
        assert_int_equal (c.listed, 0);
    }
    cluster_free (&c);
}

/* Uploads of which nothing was placed are not kept, however many come. */
static void test_unused_uploads (void **state)
{
    cluster_core_t c;

    (void)state;
    cluster_make (&c, NULL, 3, 2, 1, NULL);
    for (uint64_t i = 0; i < 1000; i++) {
        event_place_item_t item = {.key = cluster_key (1), .length = 0};
        event_t event = {.type = EVENT_PLACE,
                         .u.place = {1, i + 1, 1000 + i, 0, &item, 1}};

        cluster_step (&c, event);
        assert_int_equal (cluster_want (&c, ACTION_PLACED)->u.placed.items[0].code,
                          DFS_EINVAL);
    }
    assert_int_equal (status_of (&c).uploads, 0);
    cluster_free (&c);
}

typedef struct order {
    uint64_t number; /* of its chunk */
    uint32_t target;
} order_t;

/* The copy orders of the last step, behind the N that there are; returns how many. */
static size_t note_orders (const cluster_core_t *c, order_t *orders, size_t n)
{
    const action_t *action;

    for (size_t i = 0; (action = cluster_action (c, ACTION_REPLICATE, i)); i++) {
        const grant_t *grant = &action->u.replicate.grant;

        for (uint64_t number = 1; number < 64; number++) {
            copykey_t key = cluster_key (number);

            if (copykey_cmp (&key, &grant->key) == 0)
                orders[n++] = (order_t){number, grant->targets[0]};
        }
    }
    return n;
}

/* Chunks that WORKER still has to be rid of. */
static uint64_t leaving (const cluster_core_t *c, uint32_t worker)
{
    core_worker_status_t all[8];

    assert_true (status_of (c).counts_current);
    size_t n = core_workers (c->core, all, 8);

    for (size_t i = 0; i < n; i++)
        if (all[i].member.id == worker)
            return all[i].leaving;
    return 0;
}

/* Of two that are drained each tells how much it still has to be rid of, itself. */
static void test_own_moves (void **state)
{
    cluster_core_t c;
    order_t orders[5];
    size_t n_orders = 0;

    (void)state;
    cluster_make (&c, NULL, 5, 2, 2, NULL);
    cluster_member (&c, 1, NULL, true, false);
    cluster_member (&c, 2, NULL, true, false);
    cluster_know_many (&c, 1, 3, 1000, 2, 1 << 1 | 1 << 3);
    cluster_look (&c);
    n_orders = note_orders (&c, orders, n_orders);
    assert_int_equal (leaving (&c, 1), 3);
    cluster_know_many (&c, 11, 2, 1000, 2, 1 << 2 | 1 << 3);
    cluster_look (&c);
    n_orders = note_orders (&c, orders, n_orders);
    assert_int_equal (n_orders, 5);
    assert_int_equal (leaving (&c, 1), 3);
    assert_int_equal (leaving (&c, 2), 2);
    assert_int_equal (leaving (&c, 3), 0);
    assert_int_equal (leaving (&c, 9), 0);
    assert_int_equal (status_of (&c).moves, 5);
    while (n_orders > 0) {
        n_orders--;
        cluster_change (&c, orders[n_orders].target, CHANGE_STORED,
                        orders[n_orders].number, 1000);
        assert_int_equal (leaving (&c, 1), n_orders < 3 ? n_orders : 3);
        assert_int_equal (leaving (&c, 2), n_orders > 3 ? n_orders - 3 : 0);
    }
    cluster_member (&c, 1, NULL, false, true);
    assert_int_equal (leaving (&c, 1), 0);
    cluster_free (&c);
}

/* Moves that have no place do not hide a repair that is under way. */
static void test_busy (void **state)
{
    cluster_core_t c;

    (void)state;
    cluster_make (&c, NULL, 3, 2, 1, NULL);
    cluster_member (&c, 1, NULL, true, false);
    cluster_know_many (&c, 1, 8, 1000, 3, 1 << 1 | 1 << 2 | 1 << 3);
    cluster_look (&c);
    assert_int_equal (status_of (&c).waiting_moves, 8);
    assert_int_equal (repair_backlog (c.core), 0);
    cluster_know (&c, 11, 1000, 1, 2, 1 << 2);
    cluster_look (&c);
    assert_int_equal (cluster_count (&c, ACTION_REPLICATE), 1);
    assert_int_equal (repair_backlog (c.core), 1);
    cluster_change (&c, 3, CHANGE_STORED, 11, 1000);
    assert_int_equal (repair_backlog (c.core), 0);
    assert_int_equal (status_of (&c).waiting_moves, 8);
    cluster_free (&c);
}

/* Clients that read pause and go on: repair takes their room step by step. */
static void test_opening (void **state)
{
    cluster_core_t c;
    order_t started[60] = {{0}};
    size_t n = 0;

    (void)state;
    cluster_make (&c, NULL, 4, 2, 2, NULL);
    cluster_pass (&c, 3 * SEC, ALL & ~2ULL);
    cluster_beat (&c, 2, CONDITION_OK, 0, 8 * MIB);
    cluster_beat (&c, 3, CONDITION_OK, 0, 8 * MIB);
    cluster_know_many (&c, 1, 60, 4 * MIB, 3, 1 << 1 | 1 << 2 | 1 << 3);
    cluster_look (&c);
    n = note_orders (&c, started, n);
    assert_int_equal (status_of (&c).repair_active, 2);
    cluster_pass (&c, 900 * MS, ALL & ~2ULL);
    assert_int_equal (status_of (&c).repair_active, 2);
    cluster_pass (&c, 2 * SEC, ALL & ~2ULL);
    n = note_orders (&c, started, n);
    assert_int_equal (status_of (&c).repair_active, 4);
    /* After four slow orders, each fast one adds another, up to the target's credit. */
    for (size_t done = 1; done <= 26; done++) {
        cluster_change (&c, 4, CHANGE_STORED, started[done - 1].number, 4 * MIB);
        n = note_orders (&c, started, n);
        assert_int_equal (status_of (&c).repair_active,
                          done < 4 ? 4 : done > 24 ? 24 : done);
    }
    /* The next read: what is in the air stays, nothing is added. */
    cluster_beat (&c, 2, CONDITION_OK, 0, 8 * MIB);
    cluster_beat (&c, 3, CONDITION_OK, 0, 8 * MIB);
    cluster_change (&c, 4, CHANGE_STORED, started[26].number, 4 * MIB);
    cluster_pass (&c, 100 * MS, ALL & ~2ULL);
    assert_int_equal (status_of (&c).repair_active, 23);
    cluster_free (&c);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (test_lost),
        cmocka_unit_test (test_lost_does_not_flicker),
        cmocka_unit_test (test_stuck),
        cmocka_unit_test (test_policies),
        cmocka_unit_test (test_unused_uploads),
        cmocka_unit_test (test_own_moves),
        cmocka_unit_test (test_busy),
        cmocka_unit_test (test_opening),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("core_sorting", tests, NULL, NULL);
}
