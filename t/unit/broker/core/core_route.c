/* SPDX-License-Identifier: MPL-2.0 */
/* Fetch and Verify: who is asked, who is avoided, what is answered when nobody can. */
#include "t/unit/broker/core/core_cluster.h"

#include <string.h>

#define ALL    0xfffffffeULL
#define PIECES 4

/* Pieces of LENGTH with copies on the workers of COPIES[i], of which the upper half are
 * damaged; the answer is the action. */
static const action_fetching_t *fetch (cluster_core_t *c, size_t n, uint64_t length,
                                       const uint64_t *copies, uint32_t avoid)
{
    event_piece_t pieces[PIECES];
    event_t event = {.type = EVENT_FETCH, .u.fetch = {1, 5, pieces, n}};

    memset (pieces, 0, sizeof pieces);
    for (size_t i = 0; i < n; i++) {
        core_chunk_t *chunk = cluster_know (c, i, length, 0, 0, (uint32_t)copies[i]);

        for (uint32_t k = 0; k < chunk->n_copies; k++)
            chunk->copies[k].damaged = copies[i] >> (32 + chunk->copies[k].worker) & 1;
        pieces[i].piece = 100 + i;
        pieces[i].inode = i;
        pieces[i].length = length;
        pieces[i].avoid[0] = avoid;
        pieces[i].n_avoid = avoid ? 1 : 0;
    }
    cluster_step (c, event);
    assert_int_equal (cluster_want (c, ACTION_FETCHING)->u.fetching.seq, 5);
    return &cluster_want (c, ACTION_FETCHING)->u.fetching;
}

static void test_one_order_each (void **state)
{
    cluster_core_t c;
    uint64_t copies[PIECES] = {2, 4, 2, 4};
    const action_fetching_t *answer;

    (void)state;
    cluster_make (&c, NULL, 3, 2, 2, NULL);
    answer = fetch (&c, 4, 1000, copies, 0);
    assert_int_equal (answer->n, 4);
    assert_int_equal (answer->pieces[1].worker, 2);
    assert_int_equal (answer->pieces[3].piece, 103);
    assert_int_equal (cluster_count (&c, ACTION_SEND_ORDER), 2);
    for (size_t i = 0; i < 2; i++) {
        const action_send_t *send = &cluster_action (&c, ACTION_SEND_ORDER, i)->u.send;
        assert_int_equal (send->n, 2);
        assert_int_equal (send->session, 1);
        assert_int_equal (send->pieces[1].piece, send->pieces[0].piece + 2);
    }
    cluster_free (&c);
}

/* A follower that lacks a location leaves the whole Fetch to the leader. */
static void test_all_or_none (void **state)
{
    cluster_core_t c;
    event_piece_t pieces[] = {{.inode = 0, .length = 10}, {.inode = 1, .length = 10}};
    event_t event = {
        .type = EVENT_FETCH,
        .u.fetch = {.session = 1, .pieces = pieces, .n = 2, .all_or_none = true}};

    (void)state;
    cluster_make (&c, NULL, 2, 2, 2, NULL);
    cluster_know (&c, 0, 10, 0, 0, 2);
    cluster_know (&c, 1, 10, 0, 0, 0);
    cluster_step (&c, event);
    assert_int_equal (cluster_want (&c, ACTION_FETCHING)->u.fetching.code,
                      DFS_ENOTLEADER);
    assert_int_equal (cluster_count (&c, ACTION_SEND_ORDER), 0);
    cluster_free (&c);
}

static void test_least_work (void **state)
{
    cluster_core_t c;
    uint64_t both[PIECES] = {6, 6, 6, 6};
    int to[3] = {0};

    (void)state;
    cluster_make (&c, NULL, 2, 2, 2, NULL);
    for (int i = 0; i < 50; i++) {
        const action_fetching_t *answer = fetch (&c, 4, MIB, both, 0);
        for (size_t k = 0; k < 4; k++)
            to[answer->pieces[k].worker]++;
    }
    assert_int_equal (to[1], 100);
    assert_int_equal (to[2], 100);
    /* One has much queued by others' orders: the other one serves. */
    cluster_beat (&c, 1, CONDITION_OK, 0, 500 * MIB);
    cluster_beat (&c, 2, CONDITION_OK, 0, 0);
    for (size_t k = 0; k < 4; k++)
        assert_int_equal (fetch (&c, 4, MIB, both, 0)->pieces[k].worker, 2);
    cluster_free (&c);
}

/* What waits at a busy worker goes to an idle one that has it, once. */
static void test_stealing (void **state)
{
    cluster_core_t c;
    core_status_t status;
    core_send_piece_t pieces[3];
    event_t event = {.type = EVENT_YIELDED, .u.yielded = {1, 1, pieces, 3}};

    (void)state;
    cluster_make (&c, NULL, 3, 2, 2, NULL);
    memset (pieces, 0, sizeof pieces);
    for (uint64_t i = 0; i < 3; i++) {
        pieces[i].piece = 70 + i;
        pieces[i].length = 4 * MIB;
        pieces[i].key = cluster_key (i);
        /* The first is nowhere else. */
        cluster_know (&c, i, 4 * MIB, 0, 0, i > 0 ? 1 << 1 | 1 << 2 : 1 << 1);
    }
    /* A little waiting is not worth it. */
    cluster_beat (&c, 1, CONDITION_OK, 0, 4 * MIB);
    cluster_beat (&c, 2, CONDITION_OK, 0, 0);
    assert_int_equal (cluster_count (&c, ACTION_YIELD_ORDER), 0);
    /* Nor does one as busy take over. */
    cluster_beat (&c, 1, CONDITION_OK, 0, 40 * MIB);
    assert_int_equal (cluster_count (&c, ACTION_YIELD_ORDER), 0);
    cluster_beat (&c, 2, CONDITION_OK, 0, 30 * MIB);
    assert_int_equal (cluster_count (&c, ACTION_YIELD_ORDER), 0);
    cluster_beat (&c, 3, CONDITION_OK, 0, 0);
    assert_int_equal (cluster_want (&c, ACTION_YIELD_ORDER)->u.yield.worker, 1);
    assert_int_equal (cluster_want (&c, ACTION_YIELD_ORDER)->u.yield.bytes, 20 * MIB);
    cluster_beat (&c, 3, CONDITION_OK, 0, 0);
    assert_int_equal (cluster_count (&c, ACTION_YIELD_ORDER), 0); /* once */

    cluster_step (&c, event);
    assert_int_equal (cluster_count (&c, ACTION_SEND_ORDER), 2);
    const action_send_t *back = &cluster_action (&c, ACTION_SEND_ORDER, 0)->u.send;
    const action_send_t *over = &cluster_action (&c, ACTION_SEND_ORDER, 1)->u.send;
    assert_int_equal (back->worker, 1);
    assert_int_equal (back->n, 1);
    assert_int_equal (back->pieces[0].piece, 70);
    assert_true (back->pieces[0].keep);
    assert_int_equal (over->worker, 2);
    assert_int_equal (over->n, 2);
    assert_true (over->pieces[0].keep && over->pieces[1].keep);
    const action_fetching_t *told = &cluster_want (&c, ACTION_FETCHING)->u.fetching;
    assert_int_equal (told->seq, 0);
    assert_int_equal (told->session, 1);
    assert_int_equal (told->n, 2);
    assert_int_equal (told->pieces[0].piece, 71);
    assert_int_equal (told->pieces[0].worker, 2);
    core_status (c.core, &status);
    assert_int_equal (status.reads_stolen, 2);
    cluster_free (&c);
}

static void test_near (void **state)
{
    static const char *const places[] = {"dc1/r1/a", "dc2/r1/b"};
    cluster_core_t c;
    uint64_t both[PIECES] = {6};
    event_t event = {.type = EVENT_SESSION_OPEN};

    (void)state;
    cluster_make (&c, NULL, 2, 2, 2, places);
    event.u.session.id = 1;
    strcpy (event.u.session.location, "dc2/r7/z");
    cluster_step (&c, event);
    for (int i = 0; i < 20; i++)
        assert_int_equal (fetch (&c, 1, 1000, both, 0)->pieces[0].worker, 2);
    cluster_free (&c);
}

static void test_nobody (void **state)
{
    cluster_core_t c;
    uint64_t copies[PIECES] = {2, 6, 0, 2ULL << 32 | 2};
    const action_fetching_t *answer;

    (void)state;
    cluster_make (&c, NULL, 3, 2, 2, NULL);
    answer = fetch (&c, 4, 1000, copies, 1);
    assert_int_equal (answer->pieces[0].worker, 0);
    assert_int_equal (answer->pieces[0].code, DFS_EUNAVAIL); /* somebody has it */
    assert_int_equal (answer->pieces[1].worker, 2);
    assert_int_equal (answer->pieces[2].code, DFS_ELOST);
    assert_int_equal (answer->pieces[3].code, DFS_ELOST); /* damaged */
    cluster_closed (&c, 1);
    answer = fetch (&c, 2, 1000, copies, 0);
    assert_int_equal (answer->pieces[0].code, DFS_EUNAVAIL); /* it may come back */
    assert_int_equal (answer->pieces[1].worker, 2);
    cluster_pass (&c, 3 * SEC, ALL & ~2ULL);
    answer = fetch (&c, 2, 1000, copies, 0);
    assert_int_equal (answer->pieces[0].code, DFS_EUNAVAIL); /* so may a dead one */
    assert_int_equal (answer->pieces[1].worker, 2);
    cluster_free (&c);
}

/* A worker that is back but has not told all it holds: nothing is lost yet. */
static void test_not_known_yet (void **state)
{
    cluster_core_t c;
    uint64_t copies[PIECES] = {0};

    (void)state;
    cluster_make (&c, NULL, 3, 2, 2, NULL);
    cluster_change (&c, 3, CHANGE_STORED, 1, 1000);
    c.forgotten = 1 << 3;
    cluster_hello (&c, 3, 33, 1003, 100 * GIB);
    assert_int_equal (cluster_state (&c, 3), WORKER_UP);
    assert_int_equal (fetch (&c, 1, 1000, copies, 0)->pieces[0].code, DFS_EUNAVAIL);
    cluster_free (&c);
}

/* After a power cut, the table may lack replicas of a worker that starts late. */
static void test_dead_before_its_report (void **state)
{
    cluster_core_t c;
    uint64_t copies[PIECES] = {0};

    (void)state;
    cluster_make (&c, NULL, 2, 2, 2, NULL);
    cluster_member (&c, 3, NULL, false, false);
    cluster_pass (&c, 10 * SEC, 1 << 1 | 1 << 2);
    assert_int_equal (cluster_state (&c, 3), WORKER_DEAD);
    assert_int_equal (fetch (&c, 1, 1000, copies, 0)->pieces[0].code, DFS_EUNAVAIL);
    cluster_member (&c, 3, NULL, false, true);
    assert_int_equal (fetch (&c, 1, 1000, copies, 0)->pieces[0].code, DFS_ELOST);
    cluster_free (&c);
}

static void test_cancel (void **state)
{
    cluster_core_t c;
    uint64_t copies[PIECES] = {2, 4};
    uint64_t piece = 100;
    event_t event = {.type = EVENT_CANCEL, .u.cancel = {1, &piece, 1}};

    (void)state;
    cluster_make (&c, NULL, 3, 2, 2, NULL);
    fetch (&c, 2, 1000, copies, 0);
    fetch (&c, 2, 1000, copies, 0);
    cluster_step (&c, event);
    assert_int_equal (cluster_count (&c, ACTION_CANCEL_ORDER), 2);
    assert_int_equal (cluster_want (&c, ACTION_CANCEL_ORDER)->u.cancel.pieces[0], 100);
    cluster_step (&c, (event_t){.type = EVENT_SESSION_GONE, .u.session = {.id = 1}});
    assert_int_equal (cluster_count (&c, ACTION_CANCEL_ORDER), 2);
    assert_int_equal (cluster_want (&c, ACTION_CANCEL_ORDER)->u.cancel.n, 0);
    cluster_free (&c);
}

/* --- verify --- */

static void verify (cluster_core_t *c)
{
    copykey_t keys[3] = {cluster_key (1), cluster_key (2), cluster_key (3)};
    event_t event = {.type = EVENT_VERIFY, .u.verify = {1, 6, keys, 3}};

    cluster_know (c, 1, 10, 1, 2, 1 << 1 | 1 << 2);
    cluster_know (c, 2, 10, 1, 2, 1 << 1 | 1 << 3);
    cluster_know (c, 3, 10, 1, 2, 0);
    cluster_step (c, event);
}

static void verified (cluster_core_t *c, const action_t *order, int code)
{
    core_verified_t results[2];
    event_t event = {.type = EVENT_ORDER_RESULT};

    memset (results, 0, sizeof results);
    for (size_t i = 0; i < order->u.verify_order.n; i++) {
        results[i].key = order->u.verify_order.keys[i];
        results[i].code = code;
        results[i].bytes = 10;
    }
    event.u.order =
        (event_order_t){order->u.verify_order.worker, order->u.verify_order.order,
                        DFS_OK, results, order->u.verify_order.n};
    cluster_step (c, event);
}

static int code_of (const action_verify_reply_t *reply, uint64_t number,
                    uint32_t worker)
{
    copykey_t key = cluster_key (number);

    for (size_t i = 0; i < reply->n; i++)
        if (reply->replicas[i].worker == worker &&
            copykey_cmp (&reply->replicas[i].key, &key) == 0)
            return reply->replicas[i].code;
    return 1;
}

static void test_verify (void **state)
{
    cluster_core_t c;
    action_t first, second;
    const action_verify_reply_t *reply;

    (void)state;
    cluster_make (&c, NULL, 3, 2, 2, NULL);
    cluster_closed (&c, 3);
    /* It may be back soon: nobody is told yet that it is out of reach. */
    verify (&c);
    assert_int_equal (cluster_want (&c, ACTION_VERIFY_REPLY)->u.verify_reply.code,
                      DFS_EAGAIN);
    cluster_pass (&c, 10 * SEC, 1 << 1 | 1 << 2);
    assert_int_equal (cluster_state (&c, 3), WORKER_DEAD);
    verify (&c);
    assert_int_equal (cluster_count (&c, ACTION_VERIFY_ORDER), 2);
    first = *cluster_action (&c, ACTION_VERIFY_ORDER, 0);
    second = *cluster_action (&c, ACTION_VERIFY_ORDER, 1);
    assert_int_equal (first.u.verify_order.n, 2);
    copykey_t keys[2] = {first.u.verify_order.keys[0], first.u.verify_order.keys[1]};
    copykey_t other = second.u.verify_order.keys[0];
    first.u.verify_order.keys = keys;
    second.u.verify_order.keys = &other;
    verified (&c, &first, DFS_OK);
    assert_null (cluster_action (&c, ACTION_VERIFY_REPLY, 0));
    verified (&c, &second, DFS_EDAMAGED);
    reply = &cluster_want (&c, ACTION_VERIFY_REPLY)->u.verify_reply;
    assert_int_equal (reply->seq, 6);
    assert_int_equal (reply->chunks, 3);
    assert_int_equal (reply->n, 5);
    assert_int_equal (code_of (reply, 1, 1), DFS_OK);
    assert_int_equal (code_of (reply, 2, 1), DFS_OK);
    assert_int_equal (code_of (reply, 1, 2), DFS_EDAMAGED);
    assert_int_equal (code_of (reply, 2, 3), DFS_EUNAVAIL);
    assert_int_equal (code_of (reply, 3, 0), DFS_ELOST);
    /* A second answer to the same order changes nothing. */
    verified (&c, &second, DFS_OK);
    assert_null (cluster_action (&c, ACTION_VERIFY_REPLY, 0));
    cluster_free (&c);
}

static void test_verify_late (void **state)
{
    cluster_core_t c;
    const action_verify_reply_t *reply;

    (void)state;
    cluster_make (&c, NULL, 3, 2, 2, NULL);
    verify (&c);
    cluster_pass (&c, 61 * SEC, ALL);
    reply = &cluster_want (&c, ACTION_VERIFY_REPLY)->u.verify_reply;
    assert_int_equal (code_of (reply, 1, 1), DFS_ETIMEOUT);
    /* Who goes away while asked is not waited for: the client asks again. */
    verify (&c);
    for (uint32_t id = 1; id <= 3; id++)
        cluster_closed (&c, id);
    reply = &cluster_want (&c, ACTION_VERIFY_REPLY)->u.verify_reply;
    assert_int_equal (reply->code, DFS_EAGAIN);
    cluster_pass (&c, 10 * SEC, 0);
    verify (&c);
    reply = &cluster_want (&c, ACTION_VERIFY_REPLY)->u.verify_reply;
    assert_int_equal (code_of (reply, 2, 3), DFS_EUNAVAIL);
    cluster_free (&c);
}

/* Returns the result for a chunk without a known replica, or the code of a refusal. */
static int verify_unlisted (cluster_core_t *c)
{
    copykey_t key = cluster_key (1);

    cluster_know (c, 1, 10, 1, 2, 0);
    cluster_step (c, (event_t){.type = EVENT_VERIFY, .u.verify = {1, 6, &key, 1}});
    const action_verify_reply_t *reply =
        &cluster_want (c, ACTION_VERIFY_REPLY)->u.verify_reply;
    return reply->code < 0 ? reply->code : code_of (reply, 1, 0);
}

static void test_verify_before_a_report (void **state)
{
    cluster_core_t c;

    (void)state;
    cluster_make (&c, NULL, 2, 2, 2, NULL);
    cluster_member (&c, 3, NULL, false, false);
    assert_int_equal (verify_unlisted (&c), DFS_EAGAIN);
    cluster_pass (&c, 10 * SEC, 1 << 1 | 1 << 2);
    assert_int_equal (verify_unlisted (&c), DFS_EUNAVAIL);
    cluster_member (&c, 3, NULL, false, true);
    assert_int_equal (verify_unlisted (&c), DFS_ELOST);
    cluster_free (&c);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (test_one_order_each),
        cmocka_unit_test (test_least_work),
        cmocka_unit_test (test_stealing),
        cmocka_unit_test (test_near),
        cmocka_unit_test (test_nobody),
        cmocka_unit_test (test_not_known_yet),
        cmocka_unit_test (test_cancel),
        cmocka_unit_test (test_verify),
        cmocka_unit_test (test_verify_late),
        cmocka_unit_test (test_all_or_none),
        cmocka_unit_test (test_dead_before_its_report),
        cmocka_unit_test (test_verify_before_a_report),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("core_route", tests, NULL, NULL);
}
