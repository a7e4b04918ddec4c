/* SPDX-License-Identifier: MPL-2.0 */
/* Full listings of workers: pages in their turn and not too many at once, nothing of a
 * worker overtakes its listing, and one that does not get to its end stops nobody. */
#include "t/unit/broker/core/core_cluster.h"

#include <string.h>

#define ALL 0xfffffffeULL

/* Worker ID has one store with changes up to LAST, none of which is known. */
static void join (cluster_core_t *c, uint32_t id, uint64_t conn, uint64_t last)
{
    core_store_t store = {.id = {(uint8_t)id}, .incarnation = 1, .last_seq = last};
    event_t hello = {.type = EVENT_WORKER_HELLO};

    store.capacity = 100 * GIB;
    hello.u.hello = (event_hello_t){.worker = id,
                                    .conn = conn,
                                    .incarnation = id + 1000,
                                    .stores = &store,
                                    .n_stores = 1};
    c->forgotten |= 1ULL << id;
    cluster_step (c, hello);
    assert_int_equal (cluster_want (c, ACTION_WELCOME)->u.welcome.marks[0].pages, 1);
    /* It begins from nothing. */
    assert_true (c->n_said == 1 && c->said.inventory_begin && c->said.inventory_end);
}

static event_t page_of (uint32_t id, uint64_t conn, uint64_t page, bool end)
{
    static core_change_t item;
    event_t event = {.type = EVENT_CHANGES};

    item = (core_change_t){CHANGE_STORED, cluster_key (page), 90, 1000, 0, 0, {0}};
    event.u.changes = (event_changes_t){.worker = id,
                                        .conn = conn,
                                        .store = {(uint8_t)id},
                                        .incarnation = 1,
                                        .first_seq = end ? 10 : page,
                                        .last_seq = 10,
                                        .inventory = true,
                                        .inventory_end = end,
                                        .counted = true,
                                        .page = page,
                                        .items = &item,
                                        .n = 1};
    return event;
}

/* Sends that page, which waits until nothing else needs the tables; true when it is
 * taken. */
static bool send_page (cluster_core_t *c, uint64_t conn, uint64_t page, bool end)
{
    cluster_step (c, page_of (1, conn, page, end));
    assert_int_equal (c->n_said, 0);
    return !cluster_action (c, ACTION_CLOSE, 0) && core_waits (c->core);
}

/* A page is stored. */
static void idle (cluster_core_t *c)
{
    cluster_step (c, (event_t){.type = EVENT_IDLE});
}

static core_worker_status_t look (const cluster_core_t *c)
{
    core_worker_status_t out[1];

    assert_int_equal (core_workers (c->core, out, 1), 1);
    return out[0];
}

static void make (cluster_core_t *c)
{
    cluster_make (c, NULL, 1, 1, 1, NULL);
    join (c, 1, 21, 10);
}

static void test_window (void **state)
{
    cluster_core_t c;
    event_t question = page_of (1, 21, 1, false);
    const action_t *action;

    (void)state;
    make (&c);
    assert_false (look (&c).caught_up);
    assert_true (send_page (&c, 21, 0, false));
    assert_null (cluster_action (&c, ACTION_CHANGES_ACK, 0));
    /* Nothing is stored: no more is given, whoever asks. */
    question.u.changes.n = 0;
    cluster_step (&c, question);
    assert_int_equal (cluster_want (&c, ACTION_CHANGES_ACK)->u.ack.mark.pages, 4);
    assert_int_equal (c.n_said, 0);
    idle (&c);
    assert_true (c.said.inventory_begin && !c.said.inventory_end);
    assert_false (core_waits (c.core));
    assert_int_equal (cluster_want (&c, ACTION_CHANGES_ACK)->u.ack.mark.pages, 5);
    for (uint64_t page = 1; page < 4; page++)
        assert_true (send_page (&c, 21, page, false));
    idle (&c);
    assert_int_equal (c.n_said, 1);
    assert_int_equal (cluster_want (&c, ACTION_CHANGES_ACK)->u.ack.mark.pages, 6);
    assert_true (send_page (&c, 21, 4, true));
    /* What comes behind it stays behind it. */
    cluster_step (&c, (event_t){.type = EVENT_CHANGES,
                                .u.changes = {.worker = 1,
                                              .conn = 21,
                                              .store = {1},
                                              .incarnation = 1,
                                              .first_seq = 11,
                                              .items = question.u.changes.items,
                                              .n = 1}});
    assert_int_equal (c.n_said, 0);
    idle (&c);
    idle (&c);
    assert_true (!c.said.inventory_end && core_waits (c.core));
    assert_false (look (&c).caught_up);
    /* And is done with it. */
    idle (&c);
    assert_int_equal (c.n_said, 2);
    assert_false (c.said.inventory || core_waits (c.core));
    action = cluster_want (&c, ACTION_CHANGES_ACK);
    assert_int_equal (action->u.ack.mark.pages, 0);
    assert_int_equal (action->u.ack.mark.seq, 10);
    assert_int_equal (cluster_action (&c, ACTION_CHANGES_ACK, 1)->u.ack.mark.seq, 11);
    assert_true (look (&c).caught_up);
    cluster_free (&c);
}

/* One is missing: they are not the whole, and the worker begins anew. */
static void test_missing_page (void **state)
{
    cluster_core_t c;
    event_t old = page_of (1, 22, 2, false);

    (void)state;
    make (&c);
    assert_true (send_page (&c, 21, 0, false));
    assert_false (send_page (&c, 21, 2, true));
    assert_int_equal (cluster_want (&c, ACTION_CLOSE)->u.close.conn, 21);
    idle (&c);
    assert_false (send_page (&c, 21, 1, true));
    /* A question shows it as well. */
    join (&c, 1, 22, 10);
    assert_true (send_page (&c, 22, 0, false));
    old.u.changes.n = 0;
    cluster_step (&c, old);
    assert_int_equal (cluster_want (&c, ACTION_CLOSE)->u.close.conn, 22);
    /* A worker that counts no pages but says which one it is. */
    join (&c, 1, 23, 10);
    old = page_of (1, 23, 0, false);
    old.u.changes.counted = false;
    cluster_step (&c, old);
    assert_true (core_waits (c.core));
    old.u.changes.first_seq = 2;
    cluster_step (&c, old);
    assert_int_equal (cluster_want (&c, ACTION_CLOSE)->u.close.conn, 23);
    cluster_free (&c);
}

/* Pages of another connection wait still when the worker comes back: nobody wants them
 * any more, and the new listing begins from nothing. */
static void test_begins_anew (void **state)
{
    cluster_core_t c;

    (void)state;
    make (&c);
    assert_true (send_page (&c, 21, 0, false));
    join (&c, 1, 23, 10);
    assert_false (core_waits (c.core));
    assert_true (send_page (&c, 23, 0, false));
    /* On the same connection too. */
    assert_true (send_page (&c, 23, 1, false));
    assert_true (send_page (&c, 23, 0, false));
    assert_true (send_page (&c, 23, 1, true));
    for (int i = 0; i < 4; i++)
        idle (&c);
    assert_false (core_waits (c.core));
    assert_true (look (&c).caught_up);
    cluster_free (&c);
}

/* Chunks were looked at since there were PAGES of them. */
static bool looked_since (cluster_core_t *c, size_t pages)
{
    cluster_step (c, (event_t){.type = EVENT_TICK});
    return c->pages != pages;
}

/* A worker whose word cannot be used again and again keeps repair waiting no longer,
 * and is waited for again as soon as it gets on. */
static void test_behind (void **state)
{
    cluster_core_t c;
    uint64_t conn;
    size_t pages;
    event_t garbled = page_of (1, 21, 0, true);

    (void)state;
    cluster_make (&c, NULL, 2, 2, 2, NULL);
    join (&c, 1, 21, 10);
    pages = c.pages;
    cluster_closed (&c, 2);
    cluster_pass (&c, 4 * SEC, 2);
    assert_int_equal (cluster_state (&c, 2), WORKER_DEAD);
    garbled.u.changes.unreadable = true;
    for (conn = 21; conn < 28; conn++) {
        garbled.u.changes.conn = conn;
        cluster_step (&c, garbled);
        assert_int_equal (cluster_want (&c, ACTION_CLOSE)->u.close.conn, conn);
        assert_false (looked_since (&c, pages));
        assert_false (look (&c).behind);
        join (&c, 1, conn + 1, 10);
    }
    garbled.u.changes.conn = conn;
    cluster_step (&c, garbled);
    assert_true (look (&c).behind);
    assert_true (looked_since (&c, pages));
    join (&c, 1, conn + 1, 10);
    assert_true (look (&c).behind);
    assert_true (send_page (&c, conn + 1, 0, true));
    idle (&c);
    assert_false (look (&c).behind);
    assert_true (look (&c).caught_up);
    cluster_free (&c);
}

/* So it is with one that says nothing. */
static void test_silent (void **state)
{
    cluster_core_t c;
    size_t pages;

    (void)state;
    cluster_make (&c, NULL, 2, 2, 2, NULL);
    join (&c, 1, 21, 10);
    pages = c.pages;
    cluster_closed (&c, 2);
    cluster_pass (&c, 50 * SEC, 2);
    assert_false (looked_since (&c, pages));
    cluster_pass (&c, 20 * SEC, 2);
    assert_true (look (&c).behind);
    assert_true (looked_since (&c, pages));
    cluster_free (&c);
}

static void test_restarts (void **state)
{
    cluster_core_t c;

    (void)state;
    make (&c);
    for (uint64_t conn = 21; conn < 29; conn++) {
        assert_false (look (&c).behind);
        assert_true (send_page (&c, conn, 0, false));
        idle (&c);
        join (&c, 1, conn + 1, 10);
    }
    assert_true (look (&c).behind);
    cluster_free (&c);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (test_window),      cmocka_unit_test (test_missing_page),
        cmocka_unit_test (test_begins_anew), cmocka_unit_test (test_behind),
        cmocka_unit_test (test_silent),      cmocka_unit_test (test_restarts),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("core_listing", tests, NULL, NULL);
}
