/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>
#include <zmq.h>
#include <inttypes.h>
#include <stdatomic.h>

#include "common/clock.h"
#include "common/log.h"
#include "common/map.h"
#include "common/memory.h"
#include "common/thread/mailbox.h"
#include "common/units.h"
#include "msgs/frames/frame.h"
#include "msgs/transport/message_limit.h"
#include "worker/flow/stream_server.h"
#include "worker/flow/stream_turns.h"
#include "worker/links/actor.h"

enum {
    SESSIONS_MAX = 4096,
    TICK_MS = 250,
    DOWNLOAD_MS = 5, /* between two polls of a download from a bucket */
    BURST = 64,      /* frames between two looks at the orders */
    /* More in flight to one reader brings nothing, and buffers that come back soon are
     * still in the processor's cache. */
    SESSION_BYTES = 2 * FRAME_MAX,
};

/* 96 MiB: what all stalled readers together can hold. */
static const window_class_t classes[] = {
    {8 * 1024, 512}, {64 * 1024, 192}, {256 * 1024, 96}, {FRAME_MAX, 56}};

/* A session and its place in the rotation. An order or an event of its connection wakes
 * it, and it falls asleep after a tick without work. The turns of the loop visit only
 * the readers that are awake. */
typedef struct reader {
    stream_turn_t turn;
    list_t node;   /* in `awake` */
    bool had_work; /* since the last tick */
    session_t *session;
    bool full;         /* its socket accepted nothing at the last attempt */
    uint64_t event_at; /* of the last event of its connection */
} reader_t;

struct streams {
    session_config_t config;
    char *bind;
    window_t *window;
    mailbox_t *orders;
    actor_t *actor;
    bool *taken;

    map_t *readers; /* by session */
    list_t awake;
    int monitors; /* an epoll set with the monitors of all readers */
    stream_turns_t *turns;
    bool starved; /* somebody waits for a buffer */
    bool waiting; /* a session waits for a download */
    uint64_t now;
    uint64_t next_watch; /* of the readers that are awake */
    uint64_t next_sweep; /* of the others */
    zmq_pollitem_t *items;

    atomic_uint_least64_t bytes;
    atomic_uint_least64_t sealed; /* of those */
    atomic_uint_least64_t queued;
    atomic_uint sessions_now;
};

stream_order_t *stream_order_new (size_t n)
{
    stream_order_t *order = calloc (1, sizeof *order + n * sizeof *order->pieces);
    assert (order);
    order->n = n;
    return order;
}

static void wake (stream_server_t *self, reader_t *reader)
{
    reader->had_work = true;
    if (list_empty (&reader->node))
        list_push (&self->awake, &reader->node);
}

static int monitor_fd (const session_t *session)
{
    return sock_monitor_item (session_monitor (session)).fd;
}

static void end_session (stream_server_t *self, reader_t *reader, int code)
{
    epoll_ctl (self->monitors, EPOLL_CTL_DEL, monitor_fd (reader->session), NULL);
    map_remove (self->readers, session_id (reader->session));
    list_remove (&reader->node);
    stream_turns_leave (self->turns, &reader->turn);
    session_close (&reader->session, code);
    free (reader);
    atomic_store (&self->sessions_now, (unsigned)map_count (self->readers));
}

/* Returns false if the session has ended. */
static bool check_reader (stream_server_t *self, reader_t *reader)
{
    int code = session_watch (reader->session, self->now);
    if (code == DFS_ETIMEOUT)
        log_info ("stream_stalled", "session=%016" PRIx64,
                  session_id (reader->session));
    if (code < 0)
        end_session (self, reader, code);
    return code == 0;
}

static void refuse (stream_server_t *self, const stream_order_t *order, size_t from,
                    int code)
{
    note_t *note = note_new (NOTE_SEND_REFUSED, order->orderer);
    note->session = order->session;
    note->n = order->n - from;
    note->pieces = calloc (note->n ? note->n : 1, sizeof *note->pieces);
    assert (note->pieces);
    for (size_t i = from; i < order->n; i++)
        note->pieces[i - from] =
            (note_piece_t){.piece = order->pieces[i].piece, .code = code};
    notes_push (self->config.notes, &note);
}

static reader_t *open_for (stream_server_t *self, const stream_order_t *order,
                           dfs_error_t *err)
{
    bool secure = self->config.identity->secure;
    if (map_count (self->readers) == SESSIONS_MAX) {
        fail (err, DFS_EAGAIN, "too many clients are reading from this worker");
        return NULL;
    }
    if (secure && !order->has_key) {
        fail (err, DFS_EAUTH, "the send order does not include the client's key");
        return NULL;
    }
    session_t *session =
        session_open (&self->config, order->session, secure ? order->client_key : NULL,
                      order->cipher, self->now, err);
    if (!session)
        return NULL;
    reader_t *reader = memory_zalloc (sizeof *reader);
    reader->session = session;
    map_put (self->readers, order->session, reader);
    atomic_store (&self->sessions_now, (unsigned)map_count (self->readers));
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = reader};
    if (epoll_ctl (self->monitors, EPOLL_CTL_ADD, monitor_fd (session), &event) == 0)
        return reader;
    fail (err, DFS_ESYS, "cannot monitor the stream: %s", strerror (errno));
    end_session (self, reader, err->code);
    return NULL;
}

static void handle_cancel (stream_server_t *self, const stream_order_t *order)
{
    reader_t *reader = map_get (self->readers, order->session);
    if (!reader)
        return;
    for (size_t k = 0; k < order->n; k++)
        session_cancel (reader->session, order->pieces[k].piece);
    if (order->n == 0)
        end_session (self, reader, DFS_ECANCELED);
}

/* The longest queue first. */
static void handle_yield (stream_server_t *self, const stream_order_t *order)
{
    uint64_t left = order->yield;
    const reader_t *longest = NULL;
    LIST_EACH (const reader_t, reader, &self->awake, node)
        if (!longest ||
            session_queued (reader->session) > session_queued (longest->session))
            longest = reader;
    if (longest)
        left -= session_yield (longest->session, left, order->orderer);
    LIST_EACH (const reader_t, reader, &self->awake, node)
        if (reader != longest && left > 0)
            left -= session_yield (reader->session, left, order->orderer);
    log_debug ("stream_server_yielded", "bytes=%" PRIu64, order->yield - left);
}

static void handle_order (stream_server_t *self, const stream_order_t *order)
{
    if (order->yield) {
        handle_yield (self, order);
        return;
    }
    if (order->cancel) {
        handle_cancel (self, order);
        return;
    }
    dfs_error_t err = {0};
    reader_t *reader = map_get (self->readers, order->session);
    /* ZeroMQ reports a disconnection before the socket shows it. Until the next tick,
     * the stream may therefore belong to a client that has left. */
    if (!reader || (self->now < reader->event_at + SEC && !check_reader (self, reader)))
        reader = open_for (self, order, &err);
    if (!reader) {
        log_warn ("stream_refused", "session=%016" PRIx64 " err=%d text=\"%s\"",
                  order->session, err.code, err.text);
        refuse (self, order, 0, err.code);
        return;
    }
    wake (self, reader);
    stream_turns_join (self->turns, &reader->turn, order->user, order->weight);
    session_t *session = reader->session;
    size_t i = 0;
    int rc = DFS_OK;
    for (; i < order->n && rc == DFS_OK; i++)
        rc = session_queue (session, &order->pieces[i], order->orderer, self->now);
    if (rc < 0)
        refuse (self, order, i - 1, rc);
    session_announce (session, self->now);
}

static void take_orders (stream_server_t *self)
{
    stream_order_t *order;
    for (int i = 0; i < BURST && (order = mailbox_pop (self->orders)); i++) {
        handle_order (self, order);
        free (order);
    }
}

/* Frames get smaller with the number of readers: each connection also has one encrypted
 * frame of its own on the way, outside the window. */
static size_t frame_limit (size_t active)
{
    return active <= 24 ? FRAME_MAX : active <= 96 ? FRAME_MAX / 4 : FRAME_MAX / 16;
}

/* So much may be in flight to each of them: many readers that stall one after the other
 * shall not have all of the window. */
static size_t share_of (size_t active)
{
    return active <= 8    ? SESSION_BYTES
           : active <= 24 ? SESSION_BYTES / 2
           : active <= 96 ? SESSION_BYTES / 4
                          : SESSION_BYTES / 8;
}

/* ACTIVE is the number of readers that there would be if all had the share of this
 * one. */
static bool send_frame (stream_turn_t *turn, size_t active, size_t *bytes, void *arg)
{
    stream_server_t *self = arg;
    reader_t *reader = LIST_OF (turn, reader_t, turn);
    size_t limit = frame_limit (active);
    size_t share = window_size (self->window) / active;
    if (share > share_of (active))
        share = share_of (active);
    if (share < limit)
        share = limit;
    enum session_result result =
        session_send (reader->session, limit, share, self->now, bytes);
    reader->full = result == SESSION_FULL;
    self->starved |= result == SESSION_NO_ROOM;
    self->waiting |= result == SESSION_WAITING;
    if (result != SESSION_SENT)
        return false;
    atomic_fetch_add (&self->bytes, *bytes);
    if (session_sealed (reader->session))
        atomic_fetch_add (&self->sealed, *bytes);
    return true;
}

/* Sends in turns until nobody can go on or BURST frames went out; true in the latter
 * case. */
static bool pump (stream_server_t *self)
{
    LIST_EACH (reader_t, reader, &self->awake, node) {
        reader->turn.active = session_active (reader->session);
        reader->full = false;
    }
    return stream_turns_run (self->turns, BURST, send_frame, self);
}

static void take_monitor_events (stream_server_t *self)
{
    struct epoll_event events[BURST];
    int n = epoll_wait (self->monitors, events, BURST, 0);
    for (int i = 0; i < n; i++) {
        reader_t *reader = events[i].data.ptr;
        reader->event_at = self->now;
        if (check_reader (self, reader))
            wake (self, reader);
    }
}

/* A sleeping reader may have expired, or its client may send an endless message. */
static void sweep (stream_server_t *self)
{
    size_t n;
    void **all = map_all (self->readers, &n);
    for (size_t i = 0; i < n; i++)
        if (list_empty (&((reader_t *)all[i])->node))
            check_reader (self, all[i]);
    free (all);
    self->next_sweep = self->now + MESSAGE_LIMIT_IDLE_INTERVAL;
}

static void watch (stream_server_t *self)
{
    uint64_t queued = 0;
    if (self->now >= self->next_sweep)
        sweep (self);
    LIST_EACH (reader_t, reader, &self->awake, node) {
        if (!check_reader (self, reader))
            continue;
        queued += session_queued (reader->session);
        if (!reader->had_work && !session_active (reader->session)) {
            list_remove (&reader->node);
            stream_turns_leave (self->turns, &reader->turn);
        }
        reader->had_work = false;
    }
    atomic_store (&self->queued, queued);
    self->next_watch = self->now + TICK_MS * MS;
}

/* Waits for orders, buffers, room in a socket or news of a connection; -1 when the
 * actor is to end. */
static int wait_work (stream_server_t *self, void *pipe, bool busy)
{
    zmq_pollitem_t *items = self->items;
    size_t n = 0;
    items[n++] = (zmq_pollitem_t){.socket = pipe, .events = ZMQ_POLLIN};
    items[n++] =
        (zmq_pollitem_t){.fd = mailbox_fd (self->orders), .events = ZMQ_POLLIN};
    items[n++] = (zmq_pollitem_t){.fd = window_fd (self->window), .events = ZMQ_POLLIN};
    items[n++] = (zmq_pollitem_t){.fd = chunk_cache_fd (self->config.cache),
                                  .events = ZMQ_POLLIN};
    items[n++] = (zmq_pollitem_t){.fd = self->monitors, .events = ZMQ_POLLIN};
    LIST_EACH (const reader_t, reader, &self->awake, node)
        if (reader->full)
            items[n++] = (zmq_pollitem_t){.socket = session_socket (reader->session),
                                          .events = ZMQ_POLLOUT};
    long ms = busy                        ? 0
              : self->waiting             ? DOWNLOAD_MS
              : map_count (self->readers) ? TICK_MS
                                          : -1;
    int rc = sock_poll (items, (int)n, ms);
    self->now = clock_mono ();
    if (rc < 0 && errno != EINTR)
        return -1;
    if (rc > 0 && items[0].revents)
        return -1;
    if (rc > 0 && items[2].revents)
        window_calm (self->window);
    if (rc > 0 && items[3].revents)
        chunk_cache_clear_fd (self->config.cache);
    if (rc > 0 && items[4].revents)
        take_monitor_events (self);
    return 0;
}

static void run (void *pipe, void *arg)
{
    stream_server_t *self = arg;
    self->items = calloc (SESSIONS_MAX + 5, sizeof *self->items);
    assert (self->items);
    self->now = clock_mono ();
    bool busy = false;
    while (wait_work (self, pipe, busy) == 0) {
        take_orders (self);
        self->starved = self->waiting = false;
        busy = pump (self);
        if (self->starved && !busy) {
            window_arm (self->window);
            busy = pump (self);
        }
        if (self->now >= self->next_watch) {
            watch (self);
            busy = true; /* the checks may have consumed events of the sockets */
        }
    }
    size_t n;
    void **all = map_all (self->readers, &n);
    for (size_t i = 0; i < n; i++)
        end_session (self, all[i], DFS_EUNAVAIL);
    free (all);
    free (self->items);
}

stream_server_t *stream_server_new (const stream_server_config_t *config,
                                    dfs_error_t *err)
{
    stream_server_t *self = calloc (1, sizeof *self);
    assert (self);
    self->window = window_new (classes, sizeof classes / sizeof classes[0]);
    self->orders = mailbox_new ();
    self->bind = strdup (config->bind);
    self->taken = calloc (65536, sizeof *self->taken);
    self->readers = map_new (0);
    self->monitors = epoll_create1 (EPOLL_CLOEXEC);
    self->turns = stream_turns_new ();
    assert (self->bind && self->taken);
    self->config = (session_config_t){.ctx = config->ctx,
                                      .identity = config->identity,
                                      .zap = config->zap,
                                      .store = config->store,
                                      .cache = config->cache,
                                      .window = self->window,
                                      .notes = config->notes,
                                      .bind = self->bind,
                                      .port_lo = config->port_lo,
                                      .port_hi = config->port_hi,
                                      .plain_reader = plain_reader_new (),
                                      .taken = self->taken};
    self->actor = self->monitors < 0 ? NULL : actor_new (run, self);
    if (!self->actor) {
        fail (err, DFS_ESYS, "cannot start the stream thread");
        stream_server_destroy (&self);
    }
    return self;
}

void stream_server_destroy (stream_server_t **self_p)
{
    stream_server_t *self = *self_p;
    if (!self)
        return;
    actor_destroy (&self->actor);
    mailbox_destroy (&self->orders, free);
    window_destroy (&self->window);
    map_destroy (&self->readers, NULL);
    if (self->monitors >= 0)
        close (self->monitors);
    stream_turns_destroy (&self->turns);
    plain_reader_destroy (&self->config.plain_reader);
    free (self->taken);
    free (self->bind);
    free (self);
    *self_p = NULL;
}

void stream_server_order (stream_server_t *self, stream_order_t **order_p)
{
    mailbox_push (self->orders, *order_p);
    *order_p = NULL;
}

void stream_server_stats (stream_server_t *self, stream_server_stats_t *stats)
{
    stats->bytes = atomic_load (&self->bytes);
    stats->sealed = atomic_load (&self->sealed);
    stats->queued = atomic_load (&self->queued);
    stats->sessions = atomic_load (&self->sessions_now);
}
