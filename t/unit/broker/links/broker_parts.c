/* SPDX-License-Identifier: MPL-2.0 */
/* Parts of the daemon by themselves: who is who, what is kept for
 * slow peers, clocks that jump, sessions that end. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <zmq.h>

#include "broker/journal/engine/journal_private.h"
#include "broker/links/act.h"
#include "broker/links/proposals/pending_private.h"
#include "broker/links/clients/reads.h"
#include "broker/links/transport/outbox.h"
#include "broker/links/membership/registry.h"
#include "broker/links/membership/maintenance.h"
#include "broker/links/health/timekeeper.h"
#include "broker/links/workers/backend.h"
#include "broker/state/storage_private.h"
#include "common/clock.h"
#include "common/rng.h"
#include "common/units.h"

#include <cmocka.h> /* last: its macro fail () is not ours */

/* Members are found by name and number, whatever order they come in; brokers are none
 * of them, and who was removed only as such. */
static void who_is_who (void **state)
{
    enum { N = 300 };
    static Dfs__Member members[N];
    static Dfs__User users[N];
    static char names[N][16];
    Dfs__Member *all[N];
    Dfs__User *people[N];
    mail_directory_t *mail = mail_new (MAIL_DIRECTORY, sizeof *mail);
    registry_t *registry = registry_new ();

    (void)state;
    assert_null (registry_worker_by_id (registry, 1));
    assert_null (registry_worker (registry, "w1"));
    assert_null (registry_user (registry, "w1"));
    for (uint32_t k = 0; k < N; k++) {
        uint32_t i = k * 7 % N;

        snprintf (names[i], sizeof names[i], "w%u", i);
        dfs__member__init (&members[i]);
        members[i].id = i + 1;
        members[i].name = names[i];
        members[i].role = i % 10 == 3 ? DFS__MEMBER_ROLE__MEMBER_BROKER
                                      : DFS__MEMBER_ROLE__MEMBER_WORKER;
        members[i].has_removed = members[i].removed = i % 10 == 4;
        all[k] = &members[i];
        dfs__user__init (&users[i]);
        users[i].id = 1000 - i;
        users[i].name = names[i];
        users[i].has_admin = users[i].admin = i % 3 == 0;
        people[k] = &users[i];
    }
    mail->members = all;
    mail->users = people;
    mail->n_members = mail->n_users = N;
    registry_replace (registry, mail);
    for (uint32_t i = 0; i < N; i++) {
        bool worker = i % 10 != 3, removed = worker && i % 10 == 4;
        const Dfs__Member *want = worker && !removed ? &members[i] : NULL;

        assert_ptr_equal (registry_worker_by_id (registry, i + 1), want);
        assert_ptr_equal (registry_worker (registry, names[i]), want);
        assert_int_equal (registry_worker_removed (registry, names[i]), removed);
        assert_ptr_equal (registry_user (registry, names[i]), &users[i]);
        assert_int_equal (registry_is_admin (registry, 1000 - i), i % 3 == 0);
    }
    assert_null (registry_worker_by_id (registry, N + 1));
    assert_null (registry_worker (registry, "w"));
    assert_false (registry_is_admin (registry, 1001));
    /* The next directory has none of them. */
    registry_replace (registry, mail_new (MAIL_DIRECTORY, sizeof *mail));
    assert_null (registry_worker_by_id (registry, 1));
    assert_null (registry_user (registry, "w1"));
    registry_destroy (&registry);
}

static void ping (Dfs__Envelope *env, uint64_t seq)
{
    static Dfs__Ping body = DFS__PING__INIT;

    dfs__envelope__init (env);
    env->has_seq = true;
    env->seq = seq;
    env->body_case = DFS__ENVELOPE__BODY_PING;
    env->ping = &body;
}

static Dfs__Envelope *receive (void *sock, bool router, arena_t *arena,
                               envelope_from_t *from, int wait_ms)
{
    zmq_pollitem_t item = {.socket = sock, .events = ZMQ_POLLIN};
    Dfs__Envelope *env;
    dfs_error_t err;

    arena_reset (arena);
    if (zmq_poll (&item, 1, wait_ms) <= 0)
        return NULL;
    int rc = envelope_recv (sock, router, false, arena, from, &env, &err);
    return rc == 1 ? env : NULL;
}

/* A peer that has said hello. */
typedef struct talk {
    void *ctx;
    void *peer;
    link_t link;
    conn_t *conn;
    envelope_from_t from;
    arena_t *arena; /* of what was received last */
} talk_t;

static void talk_begin (talk_t *self)
{
    int one = 1, few = 4, zero = 0;
    char endpoint[] = "inproc://door";
    Dfs__Envelope env;

    self->ctx = zmq_ctx_new ();
    self->peer = zmq_socket (self->ctx, ZMQ_DEALER);
    self->arena = arena_new (ENVELOPE_ARENA);
    link_init (&self->link, "test");
    void *router = self->link.sock = zmq_socket (self->ctx, ZMQ_ROUTER);
    zmq_setsockopt (router, ZMQ_ROUTER_MANDATORY, &one, sizeof one);
    zmq_setsockopt (router, ZMQ_SNDHWM, &few, sizeof few);
    zmq_setsockopt (self->peer, ZMQ_RCVHWM, &few, sizeof few);
    zmq_setsockopt (router, ZMQ_LINGER, &zero, sizeof zero);
    zmq_setsockopt (self->peer, ZMQ_LINGER, &zero, sizeof zero);
    assert_int_equal (zmq_bind (router, endpoint), 0);
    assert_int_equal (zmq_connect (self->peer, endpoint), 0);
    ping (&env, 1);
    assert_int_equal (envelope_send (self->peer, NULL, 0, &env), 0);
    assert_non_null (receive (router, true, self->arena, &self->from, 60000));
    self->conn = link_register (&self->link, &self->from);
    assert_non_null (self->conn);
    assert_ptr_equal (link_by_route (&self->link, &self->from.route), self->conn);
}

static void talk_end (talk_t *self)
{
    link_clear (&self->link);
    zmq_close (self->peer);
    zmq_close (self->link.sock);
    zmq_ctx_term (self->ctx);
    arena_destroy (&self->arena);
}

/* A peer that does not read for a while gets everything, in order; one that does not
 * read at all costs a bounded amount. */
static void slow_peer (void **state)
{
    envelope_from_t from;
    Dfs__Envelope env;
    uint64_t sent = 0;
    talk_t talk;
    int rc;

    (void)state;
    talk_begin (&talk);
    do {
        ping (&env, ++sent);
        rc = outbox_send (&talk.link, talk.conn, &env);
    } while (rc == 0);
    assert_int_equal (rc, DFS_EAGAIN);
    assert_in_range (sent, OUTBOX_MESSAGES, OUTBOX_MESSAGES + 100);
    assert_true (talk.conn->queued_bytes <= OUTBOX_BYTES);
    for (uint64_t seq = 1; seq < sent; seq++) {
        Dfs__Envelope *got = NULL;
        /* As the reactor does: what cannot go now goes a little later. */
        for (int i = 0; i < 60000 && !got; i++) {
            outbox_retry (&talk.link);
            got = receive (talk.peer, false, talk.arena, &from, 1);
        }
        assert_non_null (got);
        assert_int_equal (got->seq, seq);
    }
    assert_false (outbox_retry (&talk.link));
    assert_int_equal (talk.conn->n_queued, 0);

    /* Gone with something kept: nothing is left of it. */
    while (outbox_send (&talk.link, talk.conn, &env) == 0 && talk.conn->n_queued < 10)
        ;
    link_remove_conn (&talk.link, &talk.conn);
    assert_true (list_empty (&talk.link.blocked));
    talk_end (&talk);
}

/* A read that no majority confirms is asked of others: one of them may lead. */
static void an_unconfirmed_read (void **state)
{
    static journal_t silent; /* it answers nothing */
    static links_t links;
    Dfs__Envelope env;
    envelope_from_t from;
    talk_t talk;

    (void)state;
    talk_begin (&talk);
    silent.filling = &silent.queues[0];
    links.replicated = true;
    links.role = JOURNAL_LEADER;
    links.journal = &silent;
    links.reads = reads_new (NULL);
    ping (&env, 2);
    job_t *job = job_new ();
    job->link = &talk.link;
    job->from = talk.from;
    envelope_answer (&job->answer, &env);
    reads_submit_linearizable (&links, job);
    job_release (job);
    reads_flush (&links);
    assert_int_equal (silent.queues[0].n_reads, 1);
    links.now = 2 * SEC;
    reads_tick (&links);
    assert_int_equal (links.n_lookups, 1);
    links.now = 4 * SEC;
    reads_tick (&links);
    assert_int_equal (links.n_lookups, 0);
    const Dfs__Envelope *got = receive (talk.peer, false, talk.arena, &from, 60000);
    assert_non_null (got);
    assert_int_equal (got->seq, 2);
    assert_int_equal (got->status->code, DFS_ENOTLEADER);
    assert_null (got->status->leader);
    reads_destroy (&links.reads);
    queue_release (&silent.queues[0]);
    talk_end (&talk);
}

static unsigned n_served;
static int count_served (links_t *links, conn_t *conn, job_t *job)
{
    (void)links;
    (void)conn;
    (void)job;
    n_served++;
    return DFS_OK;
}

/* The entries before the read index may have revoked the user. */
static void a_follower_waits_for_the_index_and_the_users (void **state)
{
    static journal_t silent;
    static links_t links;
    talk_t talk;

    (void)state;
    talk_begin (&talk);
    silent.filling = &silent.queues[0];
    links.replicated = true;
    links.journal = &silent;
    links.scratch = talk.arena;
    links.reads = reads_new (count_served);
    job_t *job = job_new ();
    job->link = &talk.link;
    job->from = talk.from;
    job->on_follower = true;
    reads_submit_linearizable (&links, job);
    job_release (job);
    reads_flush (&links);
    links.log_index = 6;
    reads_confirmed (&links,
                     &(mail_journal_t){.cookie = silent.queues[0].reads[0], .index = 7});
    assert_int_equal (n_served, 0);
    links.log_index = 7;
    links.directory_due = true;
    reads_applied (&links);
    assert_int_equal (n_served, 0);
    links.directory_due = false;
    reads_applied (&links);
    assert_int_equal (n_served, 1);
    reads_destroy (&links.reads);
    queue_release (&silent.queues[0]);
    talk_end (&talk);
}

/* A user or member that the journal did not take is looked for again, once. */
static void a_lost_user (void **state)
{
    static storage_t storage;
    static links_t links;
    Dfs__User user = DFS__USER__INIT;
    Dfs__OpUserSet set = DFS__OP_USER_SET__INIT;
    char name[] = "ann";

    (void)state;
    storage.in = mailbox_new ();
    links.storage = &storage;
    links.level = 1;
    links.pending = pending_new ();
    links.registry = registry_new ();
    user.id = 1;
    user.name = name;
    set.user = &user;
    pending_propose_internal (&links, &set.base, NULL, false);
    maintenance_scan (&links);
    assert_null (mailbox_pop (storage.in));
    mail_dropped_t *lost =
        mail_dropped_new (&links.pending->last_cookie, 1, DFS_ENOTLEADER);
    pending_dropped (&links, lost);
    mail_free (&lost->head);
    assert_int_equal (links.pending->internal_members, 0);
    maintenance_scan (&links);
    mail_t *mail = mailbox_pop (storage.in);
    assert_non_null (mail);
    assert_int_equal (mail->kind, MAIL_DIRECTORY);
    mail_free (mail);
    maintenance_scan (&links);
    assert_null (mailbox_pop (storage.in));
    pending_destroy (&links.pending);
    registry_destroy (&links.registry);
    mailbox_destroy (&storage.in, NULL);
}

/* Slow tuning is followed. A large jump is followed only if it can be taken back. */
static void clock_that_jumps (void **state)
{
    const uint64_t day = 86400 * SEC;
    uint64_t wall = 1000000 * SEC, boot = 50 * SEC;
    timekeeper_t t;

    (void)state;
    timekeeper_start (&t, wall, boot);
    timekeeper_applied (&t, &(log_clock_t){.time = wall}, false);
    for (int i = 0; i < 100; i++) {
        wall += SEC + SEC / 10; /* a second too fast every ten */
        boot += SEC;
        assert_int_equal (timekeeper_read (&t, wall, boot), wall);
        assert_false (timekeeper_untrusted (&t));
    }
    assert_int_equal (timekeeper_read (&t, wall + day, boot), wall);
    assert_true (timekeeper_untrusted (&t));
    timekeeper_compare (&t, NULL, 0, 1);
    assert_int_equal (timekeeper_read (&t, wall + day, boot), wall);
    t.reversible = true;
    assert_int_equal (timekeeper_read (&t, wall + day, boot), wall + day);
    assert_true (timekeeper_untrusted (&t) && timekeeper_needs_entry (&t));
}

static void a_jump_makes_no_stamp_old (void **state)
{
    const uint64_t hour = 3600 * SEC, day = 24 * hour;
    clock_watch_t watch = {0};

    (void)state;
    clock_watch_check (&watch, 10 * day, day);
    assert_int_equal (clock_watch_cutoff (&watch, day), 0);
    clock_watch_check (&watch, 10 * day + hour, day + hour);
    assert_int_equal (clock_watch_cutoff (&watch, day), 9 * day + hour);
    assert_int_equal (clock_watch_check (&watch, 400 * day, 2 * day), 389 * day);
    clock_watch_check (&watch, 401 * day - hour, 3 * day - hour);
    assert_int_equal (clock_watch_cutoff (&watch, day), 0);
    clock_watch_check (&watch, 401 * day, 3 * day);
    assert_int_equal (clock_watch_cutoff (&watch, day), 400 * day);
}

static void sessions_end (void **state)
{
    clients_t *clients = clients_new ();
    session_t *out[4], *live = clients_add (clients, 100);
    conn_t conn = {0};

    (void)state;
    live->conn = &conn;
    for (uint64_t i = 1; i <= 6; i++)
        clients_add (clients, i)->disconnected_at = i <= 5 ? SEC : 1000 * SEC;
    size_t n = clients_expired (clients, 1001 * SEC, out, 4);
    assert_int_equal (n, 4);
    for (size_t i = 0; i < n; i++) {
        assert_in_range (out[i]->id, 1, 5);
        clients_remove (clients, &out[i]);
    }
    n = clients_expired (clients, 1001 * SEC, out, 4);
    assert_int_equal (n, 1);
    clients_remove (clients, &out[0]);
    assert_int_equal (clients_expired (clients, 1001 * SEC, out, 4), 0);
    assert_non_null (clients_get (clients, 6));
    assert_non_null (clients_get (clients, 100));
    assert_false (clients_full (clients));
    clients_destroy (&clients);
}

static envelope_from_t from_route (uint8_t number, int fd)
{
    return (envelope_from_t){.route = {.id = {0, 0, 0, 1, number}, .len = 5}, .fd = fd};
}

/* A descriptor is used again while messages of the connection before are still read:
 * the end of a connection is that of the one that has it. */
static void a_descriptor_has_one_connection (void **state)
{
    link_t link;
    envelope_from_t old = from_route (8, 5), newer = from_route (9, 5);

    (void)state;
    link_init (&link, "front");
    conn_t *conn = link_register (&link, &newer);
    assert_non_null (conn);
    assert_null (link_register (&link, &old));
    assert_ptr_equal (link_by_fd (&link, 5), conn);
    assert_ptr_equal (link_register (&link, &newer), conn);
    newer = from_route (10, 5);
    conn_t *next = link_register (&link, &newer);
    assert_non_null (next);
    assert_ptr_equal (link_by_fd (&link, 5), next);
    link_clear (&link);
}

/* A worker may be back before the end of its old connection is known: what is for it
 * goes by the new one. */
static void a_worker_is_back (void **state)
{
    static storage_t storage;
    static links_t links;
    envelope_from_t before = from_route (8, 5), now = from_route (9, 6);

    (void)state;
    storage.in = mailbox_new ();
    links.storage = &storage;
    links.clients = clients_new ();
    links.workers = map_new (1);
    link_init (&links.back, "back");
    conn_t *old = link_register (&links.back, &before);
    conn_t *conn = link_register (&links.back, &now);
    old->worker = conn->worker = 3;
    old->sender = conn->sender = 1000;
    map_put (links.workers, 3, conn);
    map_put (links.clients->senders, 1000, conn);
    backend_disconnect (&links, old);
    assert_ptr_equal (map_get (links.workers, 3), conn);
    assert_ptr_equal (map_get (links.clients->senders, 1000), conn);
    backend_disconnect (&links, conn);
    assert_null (map_get (links.workers, 3));
    assert_null (map_get (links.clients->senders, 1000));
    link_clear (&links.back);
    map_destroy (&links.workers, NULL);
    clients_destroy (&links.clients);
    mailbox_destroy (&storage.in, mail_free);
}

/* A worker whose connection ended before its hello was read: nobody tells of that end
 * any more. */
static void a_worker_is_gone (void **state)
{
    static storage_t storage;
    static links_t links;
    static cluster_t cluster;
    static cluster_node_t broker;
    mail_actions_t mail = {.actions = actions_new ()};
    envelope_from_t from = from_route (8, 5);

    (void)state;
    storage.in = mailbox_new ();
    links.storage = &storage;
    links.config.cluster = &cluster;
    links.config.broker = &broker;
    cluster.name = broker.name = "one";
    links.scratch = arena_new (ENVELOPE_ARENA);
    links.clients = clients_new ();
    links.workers = map_new (1);
    links.registry = registry_new ();
    talk_t talk;
    talk_begin (&talk);
    links.back = talk.link;
    conn_t *conn = link_register (&links.back, &from);
    conn->worker = 3;
    map_put (links.workers, 3, conn);
    actions_add (mail.actions, ACTION_WELCOME)->u.welcome =
        (action_welcome_t){.worker = 3, .conn = conn->number};
    act_run (&links, &mail);
    assert_null (map_get (links.workers, 3));
    assert_null (link_by_fd (&links.back, 5));
    talk.link = links.back;
    talk_end (&talk);
    actions_destroy (&mail.actions);
    registry_destroy (&links.registry);
    map_destroy (&links.workers, NULL);
    clients_destroy (&links.clients);
    arena_destroy (&links.scratch);
    mailbox_destroy (&storage.in, mail_free);
}

/* What came while the broker stood still was not read yet: nobody was silent then. */
static void a_broker_that_stood_still (void **state)
{
    static links_t links;

    (void)state;
    for (uint64_t s = 1; s <= 40; s++)
        links_wake (&links, s * SEC);
    assert_int_equal (links_time_since (&links, 0), 40 * SEC);
    assert_int_equal (links_time_since (&links, 30 * SEC), 10 * SEC);
    links_wake (&links, 100 * SEC);
    assert_int_equal (links_time_since (&links, 30 * SEC), 0);
    links_wake (&links, 101 * SEC);
    assert_int_equal (links_time_since (&links, 30 * SEC), SEC);
}

static bool replies_early (uint32_t level, char *a, char *b, char *c)
{
    static links_t links;
    static cluster_node_t brokers[3];
    static cluster_t cluster = {.brokers = brokers, .n_brokers = 3};

    brokers[0].host = a;
    brokers[1].host = b;
    brokers[2].host = c;
    links.config.cluster = &cluster;
    links.level = level;
    return results_may_be_early (&links);
}

static void early_replies_depend_on_the_hosts (void **state)
{
    (void)state;
    assert_true (replies_early (5, "a", "b", "c"));
    assert_true (replies_early (5, "localhost", "127.0.0.1", "127.0.0.1"));
    assert_false (replies_early (5, "a", "b", "A"));
    assert_false (replies_early (4, "a", "b", "c"));
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (sessions_end),
        cmocka_unit_test (clock_that_jumps),
        cmocka_unit_test (a_jump_makes_no_stamp_old),
        cmocka_unit_test (who_is_who),
        cmocka_unit_test (slow_peer),
        cmocka_unit_test (early_replies_depend_on_the_hosts),
        cmocka_unit_test (an_unconfirmed_read),
        cmocka_unit_test (a_follower_waits_for_the_index_and_the_users),
        cmocka_unit_test (a_lost_user),
        cmocka_unit_test (a_descriptor_has_one_connection),
        cmocka_unit_test (a_worker_is_back),
        cmocka_unit_test (a_worker_is_gone),
        cmocka_unit_test (a_broker_that_stood_still),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("broker_parts", tests, NULL, NULL);
}
