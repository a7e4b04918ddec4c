/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/log.h"
#include "common/net/tcp_conn.h"
#include "common/units.h"
#include "msgs/control.pb-c.h"
#include "worker/flow/session_private.h"
#include "worker/flow/stream_port.h"

#define STALL_NS    (10 * SEC)  /* takes nothing for so long: closed */
#define STALL_BYTES (64 * KIB)  /* fewer count as nothing */
#define IDLE_NS     (120 * SEC) /* nothing asked for so long: closed */
#define ANNOUNCE_NS (1 * SEC)

enum { REFUSALS = 32 }; /* fewer do not fill a socket (its mark is 64 messages) */

/* Until the client is there. */
static void let_in (session_t *self)
{
    uint8_t token[32];

    if (!self->aead)
        return;
    aead_token (&self->seal, token);
    zap_allow_once (self->config->zap, self->domain, token);
}

session_t *session_open (const session_config_t *config, uint64_t id,
                         const uint8_t *client_key, uint32_t cipher, uint64_t now,
                         dfs_error_t *err)
{
    session_t *self = calloc (1, sizeof *self);
    assert (self);
    self->config = config;
    self->id = id;
    self->progress = now;
    self->fd = -1;
    self->share = share_new (config->window);
    self->message_limit = message_limit_new ("stream");
    snprintf (self->domain, sizeof self->domain, "stream-%016" PRIx64, id);
    if (client_key && cipher != AEAD_NONE) {
        aead_new_key (aead_choose (aead_best (), cipher), &self->seal);
        self->aead = aead_new (&self->seal);
    }
    if (client_key && !self->aead)
        zap_allow (config->zap, self->domain, client_key, DFS__ROLE__ROLE_CLIENT,
                   "stream");
    self->socket = sock_new (config->ctx, self->aead ? SOCK_SEALED_STREAM : SOCK_STREAM,
                             config->identity, self->domain, err);
    if (!self->socket)
        goto failed;
    self->monitor = sock_monitor (config->ctx, self->socket, BAD_PEERS_EVENTS, err);
    if (!self->monitor ||
        stream_port_bind (config, id, self->socket, &self->port, err) < 0)
        goto failed;
    log_debug ("stream_open", "session=%016" PRIx64 " port=%u", id, self->port);
    return self;
failed:
    session_close (&self, err ? err->code : DFS_ESYS);
    return NULL;
}

static void refuse_all (session_t *self, int code)
{
    if (self->share)
        drop_delivered (self);
    if (self->n + self->n_in_flight == 0)
        return;
    note_t *note = note_new (NOTE_SEND_REFUSED, self->orderer);
    note->session = self->id;
    note->pieces = calloc (self->n + self->n_in_flight, sizeof *note->pieces);
    assert (note->pieces);
    for (size_t i = 0; i < self->n_in_flight; i++)
        note->pieces[note->n++] =
            (note_piece_t){.piece = in_flight_at (self, i)->piece, .code = code};
    for (size_t i = 0; i < self->n; i++)
        note->pieces[note->n++] =
            (note_piece_t){.piece = piece_at (self, i)->piece, .code = code};
    notes_push (self->config->notes, &note);
}

void session_close (session_t **self_p, int code)
{
    session_t *self = *self_p;
    if (!self)
        return;
    refuse_all (self, code);
    while (self->n)
        piece_done (self);
    if (self->monitor)
        sock_monitor_close (self->socket, &self->monitor);
    sock_close (&self->socket);
    if (self->config->port_lo && self->port)
        self->config->taken[self->port] = false;
    zap_forget (self->config->zap, self->domain);
    store_close_chunk (&self->chunk);
    share_close (&self->share);
    aead_destroy (&self->aead);
    message_limit_destroy (&self->message_limit);
    log_debug ("stream_closed", "session=%016" PRIx64 " err=%d", self->id, code);
    free (self->queue);
    free (self->in_flight);
    free (self);
    *self_p = NULL;
}

int session_queue (session_t *self, const stream_piece_t *piece, int orderer,
                   uint64_t now)
{
    self->orderer = orderer;
    if (self->n == SESSION_PIECES)
        return DFS_EAGAIN;
    if (!self->queue) {
        self->queue = calloc (SESSION_PIECES, sizeof *self->queue);
        self->in_flight = calloc (SESSION_PIECES, sizeof *self->in_flight);
        assert (self->queue && self->in_flight);
    }
    if (!session_active (self))
        self->progress = now;
    stream_piece_t *queued = piece_at (self, self->n++);
    *queued = *piece;
    queued->cached =
        piece->gathered ? chunk_cache_find (self->config->cache, &piece->key) : NULL;
    self->queued += piece->length;
    return DFS_OK;
}

void session_cancel (session_t *self, uint64_t piece)
{
    for (size_t i = self->n; i-- > 0;) {
        if (piece_at (self, i)->piece != piece)
            continue;
        if (i == 0) {
            piece_done (self);
            store_close_chunk (&self->chunk); /* this also ends a download */
            return;
        }
        piece_release (piece_at (self, i));
        self->queued -= piece_at (self, i)->length;
        for (size_t k = i; k + 1 < self->n; k++)
            *piece_at (self, k) = *piece_at (self, k + 1);
        self->n--;
    }
}

uint64_t session_yield (session_t *self, uint64_t bytes, int orderer)
{
    uint64_t given = 0;
    size_t first = self->n, kept = 0;
    note_t *note = note_new (NOTE_YIELDED, orderer);
    note->session = self->id;
    note->yielded = calloc (self->n ? self->n : 1, sizeof *note->yielded);
    assert (note->yielded);
    for (; first > 1 && given < bytes; first--) {
        const stream_piece_t *piece = piece_at (self, first - 1);
        if (given + piece->length > bytes)
            break;
        if (piece->keep)
            continue;
        given += piece->length;
        note->yielded[note->n++] = (note_yielded_t){.piece = piece->piece,
                                                    .key = piece->key,
                                                    .offset = piece->offset,
                                                    .length = piece->length};
    }
    if (note->n == 0) {
        note_destroy (&note);
        return 0;
    }
    /* Those among them that stay close up. */
    for (size_t i = first; i < self->n; i++)
        if (piece_at (self, i)->keep)
            *piece_at (self, first + kept++) = *piece_at (self, i);
        else
            piece_release (piece_at (self, i));
    self->n = first + kept;
    self->queued -= given;
    notes_push (self->config->notes, &note);
    return given;
}

void session_announce (session_t *self, uint64_t now)
{
    if (self->connected || (self->announced && now - self->announced < ANNOUNCE_NS))
        return;
    self->announced = now;
    let_in (self);
    note_t *note = note_new (NOTE_STREAM_READY, self->orderer);
    note->session = self->id;
    note->port = self->port;
    if (self->aead)
        note->seal = self->seal;
    notes_push (self->config->notes, &note);
}

bool session_writable (session_t *self)
{
    int events = 0;
    size_t len = sizeof events;
    if (zmq_getsockopt (self->socket, ZMQ_EVENTS, &events, &len) != 0)
        return false;
    if (events & ZMQ_POLLOUT && !self->connected) {
        self->connected = true;
        if (self->aead)
            zap_forget (self->config->zap, self->domain);
    }
    return events & ZMQ_POLLOUT;
}

/* On a slow or crowded link, one frame can take longer than STALL_NS. The kernel's
 * counter also shows the parts of a frame. */
static bool has_stopped (session_t *self, uint64_t quiet, uint64_t now)
{
    if (quiet < STALL_NS / 2)
        return false;
    const uint64_t acked = tcp_conn_bytes_acked (self->fd);

    if (self->sampled_for != self->progress) {
        self->sampled_for = self->progress;
        self->acked = acked;
    }
    if (acked < self->acked + STALL_BYTES)
        return quiet > STALL_NS;
    self->progress = now;
    return false;
}

int session_watch (session_t *self, uint64_t now)
{
    sock_event_t event;
    /* Events only wake the thread: the connection that ended may be a stranger's, and
     * the socket may still have its pipe. */
    while (sock_monitor_read (self->monitor, &event)) {
        bad_peers_event (&self->bad_peers, "stream", &event, now);
        message_limit_event (self->message_limit, &event, now);
        if (event.event == ZMQ_EVENT_DISCONNECTED)
            self->refusals = 0;
        if (event.event == ZMQ_EVENT_ACCEPTED && (self->fd < 0 || !self->connected))
            self->fd = event.value;
    }
    message_limit_check (self->message_limit, self->socket, now);
    uint64_t returned = share_returned (self->share);
    if (returned != self->returned) {
        self->returned = returned;
        self->progress = now;
        if (returned > self->refused_at) /* what was sent after them is taken */
            self->refusals = 0;
    }
    /* Nothing waits in the socket and still it takes nothing: the client is gone. */
    bool was_connected = self->connected, empty = share_held (self->share) == 0;
    if (!session_writable (self) && was_connected && empty && self->refusals < REFUSALS)
        return DFS_EUNAVAIL;
    uint64_t quiet = now > self->progress ? now - self->progress : 0;
    if (session_active (self))
        return has_stopped (self, quiet, now) ? DFS_ETIMEOUT : 0;
    return quiet > IDLE_NS ? DFS_ECANCELED : 0;
}

uint64_t session_id (const session_t *self)
{
    return self->id;
}

bool session_sealed (const session_t *self)
{
    return self->aead != NULL;
}

bool session_active (const session_t *self)
{
    return self->n > 0 || share_held (self->share) > 0;
}

void *session_socket (const session_t *self)
{
    return self->socket;
}

void *session_monitor (const session_t *self)
{
    return self->monitor;
}

uint64_t session_queued (const session_t *self)
{
    return self->queued;
}
