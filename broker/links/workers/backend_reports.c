/* SPDX-License-Identifier: MPL-2.0 */
/* Handles the reports of workers, on the reactor thread. Replica changes and the
 * results of orders go to the core. Messages about streams, credits and refusals are
 * relayed to the client or worker concerned. A relayed message is validated first, and
 * names the worker that its connection authenticated. */
#include <string.h>

#include "broker/links/transport/reply.h"
#include "broker/links/workers/backend.h"
#include "msgs/check.h"

#define PIECES_MAX   4096
#define VERIFIED_MAX 4096
#define STEPS_MAX    16
#define TEXT_MAX     500

static void truncate_text (char *text)
{
    if (text && strlen (text) > TEXT_MAX)
        text[TEXT_MAX] = 0;
}

/* --- reports for the core --- */

static int parse_changes (links_t *self, const Dfs__Changes *in, event_changes_t *out,
                          dfs_error_t *err)
{
    core_change_t *items;

    int rc = check_bytes (&in->store, sizeof out->store, "store id", err);
    if (rc < 0)
        return rc;
    memcpy (out->store, in->store.data, sizeof out->store);
    items = links_alloc (self, in->n_changes * sizeof *items);
    for (size_t i = 0; i < in->n_changes; i++) {
        const Dfs__LocationChange *c = in->changes[i];
        if (c->kind < DFS__LOCATION_KIND__LOCATION_STORED ||
            c->kind > DFS__LOCATION_KIND__LOCATION_RENEWED)
            return fail (err, DFS_EPROTO,
                         "invalid Changes message: unknown kind of change %d",
                         (int)c->kind);
        rc = check_copykey (c->key, &items[i].key, err);
        if (rc < 0)
            return rc;
        items[i].kind = (int)c->kind;
        items[i].birth = c->birth;
        items[i].length = c->length;
        items[i].upload = c->upload;
        items[i].stored = c->stored_length;
        items[i].stripe = (chunk_stripe_t){0};
        if (c->stripe)
            items[i].stripe =
                (chunk_stripe_t){c->stripe->id, c->stripe->encoding, c->stripe->length};
    }
    out->items = items;
    out->n = in->n_changes;
    return DFS_OK;
}

int backend_changes (links_t *self, conn_t *conn, job_t *job)
{
    const Dfs__Changes *in = job->env->changes;
    event_t event = {.type = EVENT_CHANGES};
    event_changes_t *out = &event.u.changes;
    int rc = parse_changes (self, in, out, &job->err);

    out->unreadable = rc < 0;
    out->worker = conn->worker;
    out->conn = conn->number;
    out->incarnation = in->incarnation;
    out->counted = in->has_page;
    out->page = in->page;
    out->first_seq = in->first_seq;
    out->last_seq = in->last_seq;
    out->inventory = in->inventory;
    out->inventory_end = in->inventory_end;
    links_step (self, &event);
    return rc;
}

int backend_yielded (links_t *self, conn_t *conn, job_t *job)
{
    const Dfs__Yielded *in = job->env->yielded;
    core_send_piece_t *pieces;

    if (in->n_pieces == 0 || in->n_pieces > CORE_FETCH_PIECES)
        return fail (&job->err, DFS_EPROTO,
                     "invalid Yielded message: the number of pieces is out of range");
    pieces = links_alloc (self, in->n_pieces * sizeof *pieces);
    for (size_t i = 0; i < in->n_pieces; i++) {
        const Dfs__SendPiece *p = in->pieces[i];
        if (check_copykey (p->key, &pieces[i].key, &job->err) < 0)
            return job->err.code;
        pieces[i].piece = p->piece;
        pieces[i].offset = p->offset;
        pieces[i].length = p->length;
        pieces[i].keep = false;
        pieces[i].gathered = p->gathered;
    }
    event_t event = {.type = EVENT_YIELDED,
                     .u.yielded = {.worker = conn->worker,
                                   .session = in->session,
                                   .pieces = pieces,
                                   .n = in->n_pieces}};
    links_step (self, &event);
    return DFS_OK;
}

int backend_order_result (links_t *self, conn_t *conn, job_t *job)
{
    const Dfs__OrderResult *in = job->env->order_result;
    core_verified_t *verified;

    if (in->n_verified > VERIFIED_MAX)
        return fail (&job->err, DFS_EPROTO,
                     "invalid OrderResult message: too many keys");
    verified = links_alloc (self, in->n_verified * sizeof *verified);
    for (size_t i = 0; i < in->n_verified; i++) {
        if (check_copykey (in->verified[i]->key, &verified[i].key, &job->err) < 0)
            return job->err.code;
        verified[i].code = in->verified[i]->code;
        verified[i].bytes = in->verified[i]->bytes;
        verified[i].verified_at = in->verified[i]->verified_at_ns;
        verified[i].read_day = in->verified[i]->read_day;
        verified[i].read_days = in->verified[i]->read_days;
    }
    event_t event = {.type = EVENT_ORDER_RESULT,
                     .u.order = {.worker = conn->worker,
                                 .order = in->order,
                                 .code = in->code,
                                 .verified = verified,
                                 .n = in->n_verified}};
    links_step (self, &event);
    return DFS_OK;
}

/* --- relays to clients and to sending workers --- */

int backend_stream_ready (links_t *self, conn_t *conn, job_t *job)
{
    const Dfs__StreamReady *in = job->env->stream_ready;
    Dfs__StreamReady out = DFS__STREAM_READY__INIT;
    Dfs__Worker worker = DFS__WORKER__INIT;

    if (in->worker->port == 0 || in->worker->port > UINT16_MAX)
        return fail (&job->err, DFS_EPROTO,
                     "invalid StreamReady message: the port is out of range");
    worker.id = conn->worker;
    worker.name = conn->name;
    worker.host = conn->host;
    worker.port = in->worker->port;
    worker.has_key = conn->has_key;
    worker.key.data = conn->key;
    worker.key.len = sizeof conn->key;
    out.session = in->session;
    out.worker = &worker;
    out.has_cipher = in->has_cipher;
    out.cipher = in->cipher;
    out.has_secret = in->has_secret;
    out.secret = in->secret;
    reply_to_session_id (self, in->session, 0, &out.base);
    return DFS_OK;
}

int backend_send_refused (links_t *self, conn_t *conn, job_t *job)
{
    Dfs__SendRefused *in = job->env->send_refused;

    if (in->n_pieces == 0 || in->n_pieces > PIECES_MAX)
        return fail (
            &job->err, DFS_EPROTO,
            "invalid SendRefused message: the number of pieces is out of range");
    for (size_t i = 0; i < in->n_pieces; i++)
        truncate_text (in->pieces[i]->text);
    message_set (in, worker, conn->worker);
    reply_to_session_id (self, in->session, 0, &in->base);
    return DFS_OK;
}

int backend_traced (links_t *self, conn_t *conn, job_t *job)
{
    Dfs__Traced *in = job->env->traced_steps;
    session_t *session = clients_get (self->clients, in->session);

    if (in->n_steps > STEPS_MAX)
        return fail (&job->err, DFS_EPROTO, "invalid Traced message: too many steps");
    /* A later worker in a chain knows the trace ID, but not the client's session. */
    for (size_t pos = 0; !session && job->env->has_trace;) {
        session_t *any = map_next (self->clients->by_id, &pos);
        if (!any)
            break;
        if (any->traced && any->trace == job->env->trace)
            session = any;
    }
    if (!session || !session->traced)
        return DFS_OK;
    in->session = session->id;
    in->node = conn->name;
    reply_to_session_id (self, in->session, 0, &in->base);
    return DFS_OK;
}

int backend_credit (links_t *self, conn_t *conn, job_t *job)
{
    Dfs__Credit *in = job->env->credit;
    conn_t *sender = map_get (self->clients->senders, in->session);
    event_t event = {.type = EVENT_PROGRESS,
                     .u.progress = {.worker = conn->worker,
                                    .session = sender ? 0 : in->session,
                                    .upload = in->upload,
                                    .consumed = in->consumed}};

    if (check_copykey (in->key, &event.u.progress.key, &job->err) < 0)
        return job->err.code;
    links_step (self, &event);
    message_set (in, worker, conn->worker);
    if (sender)
        backend_notify (self, sender, &in->base);
    else
        reply_to_session_id (self, in->session, 0, &in->base);
    return DFS_OK;
}

/* A client learns of a refusal from the core, in a Durable message with an error code,
 * because the core may know more. A sending worker gets the message directly. */
int backend_refused (links_t *self, conn_t *conn, job_t *job)
{
    Dfs__Refused *in = job->env->refused;
    conn_t *sender = map_get (self->clients->senders, in->session);
    /* A forwarding worker may name the target that did not accept the chunk. That
     * target only counts as unavailable, because a worker may report no state but its
     * own. */
    bool other = !sender && in->worker && in->worker != conn->worker;
    event_t event = {.type = EVENT_REFUSED,
                     .u.refused = {.worker = other ? in->worker : conn->worker,
                                   .session = sender ? 0 : in->session,
                                   .upload = in->upload,
                                   .code = other ? DFS_EUNAVAIL : in->code}};

    if (check_copykey (in->key, &event.u.refused.key, &job->err) < 0)
        return job->err.code;
    links_step (self, &event);
    truncate_text (in->text);
    message_set (in, worker, conn->worker);
    const session_t *client = clients_get (self->clients, in->session);
    if (sender)
        backend_notify (self, sender, &in->base);
    else if (client && client->conn && in->text && !other) {
        snprintf (client->conn->refusal, sizeof client->conn->refusal,
                  "worker %.40s refused a chunk: %.130s", conn->name, in->text);
        client->conn->refused_at = self->now;
    }
    return DFS_OK;
}
