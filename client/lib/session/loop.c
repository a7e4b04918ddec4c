/* SPDX-License-Identifier: MPL-2.0 */
/* The event loop of a handle's I/O thread. This thread owns the broker connection, the
 * streams and the uplinks. The loop turns while an operation is running, or after
 * client_hold. Otherwise the thread sleeps until the next operation arrives. */
#include <assert.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "client/lib/session/client.h"
#include "client/lib/session/lookup_batch.h"
#include "client/lib/session/loop.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/thread/mailbox.h"
#include "common/thread/thread.h"
#include "common/units.h"

#define MESSAGES_PER_TURN 64
#define POLL_ITEMS        1024
#define TICK              (100 * MS) /* the longest sleep between turns */
#define PAUSE_MIN         (5 * SEC)  /* a longer gap between two turns is a pause */

static void on_disconnect (dfs_t *dfs)
{
    dfs_error_t why;

    conn_failure (dfs->conn, &why);
    client_log (dfs, LOG_INFO, "disconnected why=\"%s\"", why.text);
}

/* --- incoming events --- */

static void on_connect (dfs_t *dfs)
{
    const conn_facts_t *facts = conn_facts (dfs->conn);
    bool new_session = dfs->session != facts->session;
    op_t *op;

    client_log (dfs, LOG_DEBUG, "connected session=%016llx",
                (unsigned long long)facts->session);
    if (conn_relay (dfs->conn))
        client_log (dfs, LOG_INFO, "relayed follower=%s", conn_relay (dfs->conn));
    if (new_session)
        dfs->hooks->session_lost (dfs);
    dfs->early.state->session = dfs->session = facts->session;
    early_connected (dfs);
    follower_reset (dfs->follower);
    client_set_facts (dfs, facts);
    TAILQ_FOREACH (op, &dfs->loop->ops, link)
    if (op->kind->reconnected && !op->aborting)
        op->kind->reconnected (op, new_session);
    dfs->up_since = clock_mono ();
    dfs->log_offset = facts->log_offset + dfs->up_since - clock_boot ();
    changes_resend (dfs->changes);
    requests_resend (dfs->requests);
}

/* Records a worker's trace of a chunk. The worker does not know which call the chunk
 * belongs to, so the newest traced operation gets the steps. */
static void record_trace_steps (dfs_t *dfs, const Dfs__Traced *body)
{
    static const char *const names[] = {"?",       "receive", "store",
                                        "forward", "wait",    "send"};
    trace_t *hops = NULL;
    const op_t *op;

    if (body->session != dfs->session)
        return;
    TAILQ_FOREACH (op, &dfs->loop->ops, link)
    if (op_hops (op))
        hops = op_hops (op);
    for (size_t i = 0; i < body->n_steps; i++) {
        const Dfs__TracedStep *s = body->steps[i];
        size_t step = (size_t)s->step;
        trace_add (hops, body->node ? body->node : "worker",
                   names[step < sizeof names / sizeof *names ? step : 0], s->us * 1000,
                   s->has_bytes ? s->bytes : 0);
    }
}

static void dispatch (dfs_t *dfs, const Dfs__Envelope *env, uint64_t now)
{
    dfs_error_t err = {0};
    op_t *op;

    if (env->body_case == DFS__ENVELOPE__BODY_STREAM_READY) {
        if (env->stream_ready->session == dfs->session &&
            streams_open (dfs->streams, env->stream_ready, &err) < 0)
            client_log (dfs, LOG_WARN, "stream_refused err=\"%s\"", err.text);
        return;
    }
    if (env->body_case == DFS__ENVELOPE__BODY_TRACED_STEPS) {
        record_trace_steps (dfs, env->traced_steps);
        return;
    }
    client_adapt_reply (dfs, env);
    if (changes_answer (dfs->changes, env, now) ||
        requests_answer (dfs->requests, env, now))
        return;
    TAILQ_FOREACH (op, &dfs->loop->ops, link)
    if (op->kind->message && !op->aborting)
        op->kind->message (op, env);
}

/* Handles the waiting messages from the broker. Returns false if the broker has refused
 * the connection permanently. */
static bool drain_control (dfs_t *dfs, uint64_t now)
{
    for (int i = 0; i < MESSAGES_PER_TURN; i++) {
        enum conn_news event;
        Dfs__Envelope *env;
        arena_reset (dfs->loop->arena);
        int rc = conn_recv (dfs->conn, dfs->loop->arena, &env, &event);
        if (rc == 0)
            return true;
        if (rc < 0) {
            client_log (dfs, LOG_WARN, "bad_message code=%s", dfs_error_name (rc));
            if (rc != DFS_EPROTO)
                return true;
            continue;
        }
        if (event == CONN_FAILED)
            return false;
        if (event == CONN_UP)
            on_connect (dfs);
        if (event == CONN_DOWN)
            on_disconnect (dfs);
        if (env)
            dispatch (dfs, env, now);
    }
    return true;
}

static void drain_follower (dfs_t *dfs, uint64_t now)
{
    for (int i = 0; i < MESSAGES_PER_TURN; i++) {
        arena_reset (dfs->loop->arena);
        const Dfs__Envelope *env = follower_recv (dfs->follower, dfs->loop->arena, now);
        if (!env)
            return;
        if (env->status && env->status->code != 0)
            requests_refused_by_follower (dfs->requests, env->seq, now);
        else
            dispatch (dfs, env, now);
    }
}

static void watch_workers (dfs_t *dfs)
{
    char why[200];
    uint32_t worker;
    op_t *op;

    while ((worker = streams_ended (dfs->streams)) != 0)
        TAILQ_FOREACH (op, &dfs->loop->ops, link)
    if (op->kind->stream_ended && !op->aborting)
        op->kind->stream_ended (op, worker);
    while ((worker = uplinks_broken (dfs->uplinks, why, sizeof why)) != 0) {
        client_log (dfs, LOG_WARN, "worker_gone worker=%s why=\"%s\"",
                    uplinks_name (dfs->uplinks, worker), why);
        TAILQ_FOREACH (op, &dfs->loop->ops, link)
        if (op->kind->uplink_broken && !op->aborting)
            op->kind->uplink_broken (op, worker, why);
    }
}

/* --- one turn --- */

/* The sockets that need attention. Reading an empty socket costs a system call. */
typedef struct ready_sockets {
    bool broker, broker_monitor, follower, frames, worker_monitors;
} ready_sockets_t;

static ready_sockets_t sleep_until (dfs_t *dfs, uint64_t deadline)
{
    zmq_pollitem_t items[POLL_ITEMS];
    const int n_broker = conn_poll (dfs->conn, items);
    const int n_frames = dfs->hooks->wants_frames (dfs)
                             ? streams_poll_frames (dfs->streams, items + n_broker)
                             : 0;
    const int follower = n_broker + n_frames;
    const int n_follower =
        follower_poll (dfs->follower, items + follower, clock_mono ());
    int n = follower + n_follower, slices = -1;

    items[n++] =
        (zmq_pollitem_t){.fd = mailbox_fd (dfs->loop->mail), .events = ZMQ_POLLIN};
    if (dfs->pool)
        items[n++] = (zmq_pollitem_t){.fd = pool_fd (dfs->pool), .events = ZMQ_POLLIN};
    if (dfs->slices) {
        slices = n;
        items[n++] =
            (zmq_pollitem_t){.fd = slice_pool_fd (dfs->slices), .events = ZMQ_POLLIN};
    }
    const int monitors = n;
    n += streams_poll_monitors (dfs->streams, items + n);
    n += (int)uplinks_poll (dfs->uplinks, items + n, POLL_ITEMS - (size_t)n);
    uint64_t now = clock_mono ();
    uint64_t longest = now + uplinks_patience (dfs->uplinks, TICK);
    if (deadline > longest)
        deadline = longest;
    int64_t wait = deadline > now ? (int64_t)(deadline - now) : 0;
    if (sock_poll_ns (items, n, wait) > 0 && slices >= 0 && items[slices].revents)
        eventfd_read (slice_pool_fd (dfs->slices), &(eventfd_t){0});
    return (ready_sockets_t){.broker = n_broker && items[0].revents,
                             .broker_monitor = n_broker && items[1].revents,
                             .follower = n_follower && items[follower].revents,
                             .frames = sock_any_ready (items + n_broker, n_frames),
                             .worker_monitors =
                                 sock_any_ready (items + monitors, n - monitors)};
}

static void abort_op (op_t *op, int code, const char *text)
{
    op->aborting = true;
    op->kind->abort (op, code, text);
}

static void abort_all (dfs_t *dfs)
{
    dfs_error_t why;
    op_t *op, *next;

    conn_failure (dfs->conn, &why);
    for (op = TAILQ_FIRST (&dfs->loop->ops); op; op = next) {
        next = TAILQ_NEXT (op, link);
        if (!op->aborting)
            abort_op (op, why.code, why.text);
    }
}

static uint64_t earlier (uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t read_clock (struct loop *loop)
{
    const uint64_t now = clock_mono ();

    if (now > loop->ran_at + PAUSE_MIN)
        loop->resumed_at = now;
    return loop->ran_at = now;
}

uint64_t loop_waited (const dfs_t *dfs, uint64_t since, uint64_t now)
{
    since = since > dfs->loop->resumed_at ? since : dfs->loop->resumed_at;
    return now > since ? now - since : 0;
}

/* Sends the messages that are due, waits for events, and handles them. */
static void step (dfs_t *dfs)
{
    uint64_t now = clock_mono ();
    uint64_t deadline = earlier (conn_next (dfs->conn), early_tick (dfs, now));

    deadline = earlier (deadline, requests_tick (dfs->requests, now));
    deadline = earlier (deadline, changes_flush (dfs->changes, now));
    deadline = earlier (deadline, lookup_batch_flush (dfs, now));
    deadline = earlier (deadline, dfs->hooks->submit_due_jobs (dfs, now));
    uplinks_flush (dfs->uplinks);
    ready_sockets_t ready = sleep_until (dfs, dfs->loop->skip_wait ? 0 : deadline);
    dfs->loop->skip_wait = false;

    now = read_clock (dfs->loop);
    /* A connection's last messages are read before the event of its end. */
    bool refused = (ready.broker || ready.broker_monitor) && !drain_control (dfs, now);
    enum conn_news event =
        refused ? CONN_FAILED : conn_tick (dfs->conn, ready.broker_monitor, now);
    if (event == CONN_DOWN)
        on_disconnect (dfs);
    if (ready.follower)
        drain_follower (dfs, now);
    ready.worker_monitors |= now >= dfs->loop->workers_due;
    if (ready.frames || ready.worker_monitors)
        dfs->hooks->receive_frames (dfs);
    if (ready.worker_monitors) {
        watch_workers (dfs);
        dfs->loop->workers_due = now + TICK;
    }
    if (dfs->pool)
        pool_collect (dfs->pool);
    if (event == CONN_FAILED)
        abort_all (dfs);
}

static bool is_canceled (op_t *op)
{
    pthread_mutex_lock (&op->dfs->lock);
    bool canceled = op->canceled;
    pthread_mutex_unlock (&op->dfs->lock);
    return canceled;
}

/* --- operations --- */

static bool lingers (op_t *op, uint64_t now)
{
    if (!op->linger)
        return false;
    if (now >= op->linger_until ||
        trace_times (op_hops (op), op->linger) >= op->linger_n)
        op_finish (op);
    return true;
}

static void turn (dfs_t *dfs, bool check_cancel)
{
    uint64_t now = read_clock (dfs->loop);
    op_t *op, *next;
    dfs_error_t why = {0};

    if (conn_up (dfs->conn))
        dfs->down_since = 0;
    else if (!dfs->down_since)
        dfs->down_since = now;
    for (op = TAILQ_FIRST (&dfs->loop->ops); op; op = next) {
        next = TAILQ_NEXT (op, link);
        if (lingers (op, now))
            continue;
        if (!op->aborting && check_cancel && is_canceled (op))
            abort_op (op, DFS_ECANCELED, "canceled");
        else if (!op->aborting && op_stalled (op, now, &why) < 0)
            abort_op (op, why.code, why.text);
        else if (op->kind->turn)
            op->kind->turn (op, now);
    }
    dfs->hooks->turn_ended (dfs);
}

static void begin (dfs_t *dfs, op_t *op)
{
    op->progress_at = clock_mono ();
    /* After an idle period, update the state of the connection first, so that nothing
     * is sent on a dead connection, or to a broker that has stopped leading. */
    if (TAILQ_EMPTY (&dfs->loop->ops)) {
        if (conn_begin (dfs->conn))
            changes_expire (dfs->changes);
        if (!dfs->loop->quiet && conn_up (dfs->conn))
            drain_control (dfs, op->progress_at);
        if (conn_tick (dfs->conn, !dfs->loop->quiet, op->progress_at) == CONN_DOWN)
            on_disconnect (dfs);
    }
    TAILQ_INSERT_TAIL (&dfs->loop->ops, op, link);
    op->kind->begin (op);
}

/* Begins the operations in the mailbox. Returns true if a thread has asked for a check
 * of the flags, for example to cancel an operation. */
static bool drain_mailbox (dfs_t *dfs)
{
    bool check_cancel = false;
    void *item;

    while ((item = mailbox_pop (dfs->loop->mail)))
        if (item == dfs)
            check_cancel = true;
        else
            begin (dfs, item);
    return check_cancel;
}

/* Waits for the next operation. The events and messages of the broker connection stay
 * queued until then. */
static void sleep_while_idle (dfs_t *dfs)
{
    zmq_pollitem_t broker[2] = {{.fd = -1}, {.fd = -1}};

    conn_poll (dfs->conn, broker);
    struct pollfd items[] = {{.fd = mailbox_fd (dfs->loop->mail), .events = POLLIN},
                             {.fd = broker[0].fd, .events = POLLIN},
                             {.fd = broker[1].fd, .events = POLLIN}};
    const int ready = poll (items, 3, -1);

    dfs->loop->quiet = ready == 1 && items[0].revents && !broker[0].socket;
    if (!items[0].revents)
        poll (items, 1, -1);
}

static void *io_thread_main (void *arg)
{
    dfs_t *dfs = arg;

    for (;;) {
        if (atomic_load (&dfs->loop->holds))
            dfs->hooks->keep_alive (dfs);
        bool check_cancel = drain_mailbox (dfs);
        dfs->loop->quiet = false;
        /* Check STOP after the mailbox, because draining it may have consumed the
         * wakeup for STOP. */
        bool stopping = atomic_load (&dfs->loop->stop);
        if (stopping)
            requests_end_hold (dfs->requests);
        if (stopping && dfs->loop->releases == 0)
            break;
        turn (dfs, check_cancel);
        if (!TAILQ_EMPTY (&dfs->loop->ops) || atomic_load (&dfs->loop->holds) ||
            early_pending (&dfs->early)) {
            step (dfs);
            continue;
        }
        if (!stopping)
            sleep_while_idle (dfs);
    }
    early_drop_names (&dfs->early, true);
    /* Close the sockets in the thread that used them. */
    streams_destroy (&dfs->streams);
    uplinks_destroy (&dfs->uplinks);
    follower_destroy (&dfs->follower);
    conn_destroy (&dfs->conn);
    return NULL;
}

/* --- start and stop --- */

static bool has_unconfirmed_changes (void *arg)
{
    const dfs_t *dfs = arg;

    return changes_unsure (dfs->changes, NULL) || early_pending (&dfs->early);
}

static bool session_is_idle (void *arg)
{
    const dfs_t *dfs = arg;
    size_t transfers =
        loop_transfers (dfs, TRANSFER_PUT) + loop_transfers (dfs, TRANSFER_GET);

    return !(transfers > 0 && conn_used (dfs->conn)) &&
           !atomic_load (&dfs->loop->holds) && !has_unconfirmed_changes (arg);
}

int loop_start (dfs_t *dfs, dfs_error_t *err)
{
    long cpus = sysconf (_SC_NPROCESSORS_ONLN); /* cached, because it reads a file */

    dfs->loop = memory_zalloc (sizeof *dfs->loop);
    dfs->loop->mail = mailbox_new ();
    dfs->loop->arena = arena_new (MESSAGE_ARENA);
    TAILQ_INIT (&dfs->loop->ops);
    dfs->loop->ctx = zmq_ctx_new ();
    if (!dfs->loop->ctx || zmq_ctx_set (dfs->loop->ctx, ZMQ_MAX_SOCKETS, 4096) != 0)
        return fail (err, DFS_ESYS, "cannot create a ZeroMQ context: %s",
                     zmq_strerror (errno));
    dfs->loop->cpus = cpus < 1 ? 1 : (size_t)cpus;
    dfs->conn = conn_new (dfs->loop->ctx, dfs->cluster, &dfs->id, dfs->user, dfs->as,
                          dfs->stale, *dfs->only_broker ? dfs->only_broker : NULL,
                          dfs->session);
    dfs->follower = follower_new (dfs->loop->ctx, dfs);
    dfs->requests = requests_new (dfs->conn, dfs->follower);
    dfs->changes = changes_new (dfs->conn, dfs->requests, &dfs->early);
    dfs->looks = lookup_batch_new ();
    conn_set_fresh (dfs->conn, session_is_idle, has_unconfirmed_changes, dfs);
    dfs->streams = streams_new (dfs->loop->ctx, &dfs->id);
    dfs->uplinks = uplinks_new (dfs->loop->ctx, &dfs->id);
    if (thread_start (&dfs->loop->thread, 0, io_thread_main, dfs) != 0)
        return fail (err, DFS_ESYS, "cannot start a thread");
    dfs->loop->started = true;
    return 0;
}

void loop_stop (dfs_t *dfs)
{
    if (!dfs->loop)
        return;
    if (dfs->loop->started) {
        atomic_store (&dfs->loop->stop, true);
        mailbox_push (dfs->loop->mail, dfs);
        pthread_join (dfs->loop->thread, NULL);
    }
    pool_destroy (&dfs->pool);
    requests_destroy (&dfs->requests);
    changes_destroy (&dfs->changes);
    lookup_batch_destroy (&dfs->looks);
    streams_destroy (&dfs->streams);
    uplinks_destroy (&dfs->uplinks);
    follower_destroy (&dfs->follower);
    conn_destroy (&dfs->conn);
    if (dfs->loop->ctx)
        zmq_ctx_term (dfs->loop->ctx);
    slice_pool_destroy (&dfs->slices); /* the ZeroMQ context held slices until now */
    arena_destroy (&dfs->loop->arena);
    mailbox_destroy (&dfs->loop->mail, NULL);
    free (dfs->loop);
    dfs->loop = NULL;
}
