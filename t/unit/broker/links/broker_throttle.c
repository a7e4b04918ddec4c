/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the reactor's throttle without a running reactor. The tests set the time and
 * the length of the broker's queue, and record what is served and what is sent. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "broker/links/limits/items.h"
#include "broker/links/limits/throttle.h"
#include "broker/links/membership/registry.h"
#include "broker/links/proposals/pending.h"
#include "broker/links/transport/reply.h"

#include <cmocka.h> /* last, because its fail () macro conflicts with ours */

enum { ANNA = 1, BEN, USERS = BEN };

static links_t links;
static conn_t *conns[USERS + 1];
static Dfs__User users[USERS + 1], *list[USERS];
static Dfs__RateLimit limit; /* of Anna */
static struct {
    size_t served[USERS + 1]; /* items */
    uint64_t last_seq;        /* of the last part that was served */
    size_t notices, refusals, replies;
    size_t returned; /* pieces that were refused one by one */
} seen;

/* --- these replace reply.c --- */

void reply_to_session (links_t *self, session_t *session, Dfs__Envelope *env)
{
    (void)self;
    (void)session;
    assert_true (env->status->code == DFS_EAGAIN && env->status->held);
    seen.notices++;
}

void reply_to_session_id (links_t *self, uint64_t id, uint64_t seq,
                          const ProtobufCMessage *message)
{
    (void)self;
    (void)id;
    (void)seq;
    seen.returned += ((const Dfs__Fetching *)message)->n_pieces;
}

void reply_error (links_t *self, job_t *job, int code, const char *text)
{
    (void)self;
    (void)job;
    (void)text;
    assert_int_equal (code, DFS_EAGAIN);
    seen.refusals++;
}

int reply_send (links_t *self, job_t *job)
{
    (void)self;
    (void)job;
    seen.replies++;
    return DFS_OK;
}

int reply_with (links_t *self, job_t *job, const ProtobufCMessage *message)
{
    (void)message;
    return reply_send (self, job);
}

int reply_admin_done (links_t *self, job_t *job)
{
    return reply_send (self, job);
}

/* --- the fixture --- */

static int serve (links_t *self, conn_t *conn, job_t *job)
{
    (void)self;
    (void)conn;
    seen.served[job->user] += items_count (job->env);
    seen.last_seq = job->env->seq;
    return DFS_OK;
}

static int setup (void **state)
{
    (void)state;
    memset (&seen, 0, sizeof seen);
    links = (links_t){.now = 100 * SEC,
                      .scratch = arena_new (MIB),
                      .clients = clients_new (),
                      .pending = calloc (1, sizeof (pending_t)),
                      .registry = calloc (1, sizeof (registry_t)),
                      .throttle = throttle_new (serve)};
    links.pending->by_cookie = map_new (0);
    links.registry->directory = calloc (1, sizeof (mail_directory_t));
    link_init (&links.front, "front");
    for (uint32_t id = 1; id <= USERS; id++) {
        const envelope_from_t from = {
            .route = {.len = 5, .id = {0, 0, 0, 0, (uint8_t)id}}, .fd = (int)id};

        conns[id] = link_register (&links.front, &from);
        conns[id]->session = clients_add (links.clients, id);
        conns[id]->session->conn = conns[id];
        conns[id]->session->user = id;
        conns[id]->session->level = 3;
        dfs__user__init (&users[id]);
        users[id].id = id;
        list[id - 1] = &users[id];
    }
    dfs__rate_limit__init (&limit);
    limit.read_bytes = MIB;
    users[ANNA].limit = &limit;
    links.registry->directory->users = list;
    links.registry->directory->n_users = USERS;
    throttle_update (&links);
    throttle_flush (&links);
    return 0;
}

static int teardown (void **state)
{
    (void)state;
    throttle_destroy (&links.throttle);
    link_clear (&links.front);
    clients_destroy (&links.clients);
    arena_destroy (&links.scratch);
    map_destroy (&links.pending->by_cookie, NULL);
    free (links.pending);
    free (links.registry->directory);
    free (links.registry);
    return 0;
}

static job_t *new_job (uint32_t user, uint64_t seq)
{
    job_t *job = job_new ();

    job->env = message_new (job->arena, envelope);
    dfs__envelope__init (&job->answer);
    message_set (job->env, seq, seq);
    job->session = job->user = user;
    job->from.route = conns[user]->route;
    return job;
}

static void submit (job_t *job)
{
    if (!throttle_request (&links, conns[job->user], job))
        serve (&links, NULL, job);
    job_release (job);
}

/* Asks for the N pieces of LENGTH bytes from FIRST on, as Anna. */
static void fetch (uint64_t seq, uint64_t first, size_t n, uint64_t length)
{
    static ProtobufCBinaryData handle;
    job_t *job = new_job (ANNA, seq);
    Dfs__Fetch *body = message_new (job->arena, fetch);

    body->handles = &handle;
    body->n_handles = 1;
    for (uint64_t i = first; i < first + n; i++) {
        Dfs__Piece *piece =
            message_add (job->arena, body, pieces, message_new (job->arena, piece));

        piece->piece = i;
        piece->extent_offset = i * length;
        piece->length = length;
    }
    envelope_put (job->env, &body->base);
    submit (job);
}

static void stat_paths (uint32_t user, uint64_t seq, size_t paths)
{
    job_t *job = new_job (user, seq);
    Dfs__Stat *body = message_new (job->arena, stat);

    body->n_paths = paths;
    envelope_put (job->env, &body->base);
    submit (job);
}

/* Advances the time, with a flush at each wakeup that the throttle asks for. */
static void pass (uint64_t ns)
{
    const uint64_t end = links.now + ns;

    while (throttle_wake (links.throttle) <= end) {
        links.now = throttle_wake (links.throttle);
        throttle_flush (&links);
    }
    links.now = end;
}

/* --- the tests --- */

static void pieces_are_served_at_the_rate_and_the_last_has_the_seq (void **state)
{
    (void)state;
    fetch (7, 0, 8, MIB);
    assert_int_equal (seen.served[ANNA], 2);
    pass (3 * SEC + 10 * MS);
    assert_int_equal (seen.served[ANNA], 5);
    assert_int_equal (seen.last_seq, 0);
    assert_int_equal (seen.notices, 1);
    fetch (7, 0, 8, MIB);    /* a retransmission */
    stat_paths (ANNA, 8, 1); /* does not wait for the reads */
    assert_int_equal (seen.served[ANNA], 6);
    pass (60 * SEC);
    assert_int_equal (seen.served[ANNA], 9);
    assert_int_equal (seen.last_seq, 7);
    assert_int_equal (throttle_wake (links.throttle), UINT64_MAX);
}

static void a_new_limit_applies_to_held_requests (void **state)
{
    (void)state;
    fetch (1, 0, 3, 64 * MIB);
    users[ANNA].limit = NULL;
    throttle_update (&links);
    pass (10 * MS);
    assert_int_equal (seen.served[ANNA], 3);
}

static void canceled_pieces_and_closed_connections_are_refunded (void **state)
{
    uint64_t pieces[] = {2, 1};
    Dfs__Cancel cancel = DFS__CANCEL__INIT;

    (void)state;
    fetch (1, 0, 3, 4 * MIB);
    fetch (2, 3, 2, 4 * MIB);
    cancel.pieces = pieces;
    cancel.n_pieces = 2;
    throttle_cancel (&links, conns[ANNA], &cancel);
    assert_int_equal (seen.replies, 1);
    pass (3 * SEC + 10 * MS);
    assert_int_equal (seen.served[ANNA], 2);
    session_t *session = conns[ANNA]->session;
    conns[ANNA]->session = NULL;
    pass (4 * SEC);
    conns[ANNA]->session = session;
    assert_int_equal (seen.served[ANNA], 2);
    fetch (3, 5, 1, 4 * MIB);
    assert_int_equal (seen.served[ANNA], 3);
}

static void held_requests_have_bounded_memory (void **state)
{
    uint64_t seq = 0;

    (void)state;
    while (seen.refusals == 0 && seq < 10000)
        fetch (++seq, 0, ITEMS_MAX, 64 * MIB);
    /* Each request has more than 16 KiB, and one user may hold 32 MiB. */
    assert_in_range (seq, 100, 2048);
    users[BEN].limit = &limit;
    limit.ops = 1;
    throttle_update (&links);
    stat_paths (BEN, 1, 10);
    stat_paths (BEN, 2, 10);
    pass (10 * SEC);
    assert_int_equal (seen.served[BEN], 2);
    assert_int_equal (seen.refusals, 1);
}

static void a_reply_with_inline_content_waits (void **state)
{
    job_t *job = new_job (ANNA, 2);
    Dfs__ExtentsReply *reply = message_new (job->out, extents_reply);
    Dfs__InlineData data = DFS__INLINE_DATA__INIT, *inlined = &data;

    (void)state;
    fetch (1, 0, 1, 4 * MIB);
    envelope_put (job->env, message_new (job->arena, extents));
    envelope_put (&job->answer, &reply->base);
    assert_false (throttle_reply (&links, job));
    data.data.len = 1024;
    reply->inline_ = &inlined;
    reply->n_inline_ = 1;
    assert_true (throttle_reply (&links, job));
    job_release (job);
    pass (2900 * MS);
    assert_int_equal (seen.replies, 0);
    pass (200 * MS);
    assert_int_equal (seen.replies, 1);
}

static void an_older_client_gets_its_pieces_back_and_keeps_its_turn (void **state)
{
    (void)state;
    conns[ANNA]->session->level = 2;
    fetch (1, 0, 4, 16 * MIB);
    pass (9 * SEC);
    assert_int_equal (seen.served[ANNA], 1);
    assert_int_equal (seen.returned, 2);
    fetch (2, 1, 3, 16 * MIB); /* with the piece that is still held */
    pass (6 * SEC + 10 * MS);
    assert_int_equal (seen.served[ANNA], 2);
    assert_true (conns[ANNA]->session->hide_workers_until > links.now);
    users[ANNA].limit = NULL;
    throttle_update (&links);
    pass (10 * MS);
    assert_int_equal (seen.served[ANNA], 4);
}

static void only_the_heavy_user_waits_while_the_queue_is_long (void **state)
{
    (void)state;
    links.n_lookups = 1000;
    stat_paths (BEN, 1, 1000);
    stat_paths (BEN, 2, 1000);
    assert_int_equal (seen.served[BEN], 2); /* nobody else is active */
    stat_paths (ANNA, 1, 1);
    stat_paths (BEN, 3, 1);
    stat_paths (ANNA, 2, 1);
    throttle_flush (&links);
    assert_int_equal (seen.served[ANNA], 2);
    assert_int_equal (seen.served[BEN], 2);
    links.n_lookups = 0;
    throttle_flush (&links);
    assert_int_equal (seen.served[BEN], 3);
}

int main (void)
{
#define TEST(f) cmocka_unit_test_setup_teardown (f, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST (pieces_are_served_at_the_rate_and_the_last_has_the_seq),
        TEST (a_new_limit_applies_to_held_requests),
        TEST (canceled_pieces_and_closed_connections_are_refunded),
        TEST (held_requests_have_bounded_memory),
        TEST (a_reply_with_inline_content_waits),
        TEST (an_older_client_gets_its_pieces_back_and_keeps_its_turn),
        TEST (only_the_heavy_user_waits_while_the_queue_is_long),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("throttle", tests, NULL, NULL);
}
