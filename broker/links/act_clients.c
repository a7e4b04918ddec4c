/* SPDX-License-Identifier: MPL-2.0 */
/* What the core wants clients to hear: grants, durable chunks, who sends what. */
#include "broker/links/act.h"
#include "broker/links/limits/throttle.h"
#include "broker/links/transport/reply.h"

#define REFUSAL_SHOWN                                                                  \
    (5 * SEC) /* a worker's reason explains failures for this long                     \
               */

/* What became of ITEM, if that is nothing good. */
#define put_code(self, item, failure)                                                  \
    (message_tell (item, code, failure),                                               \
     (item)->text =                                                                    \
         (failure) < 0 ? links_strdup (self, dfs_error_text (failure)) : NULL)

static Dfs__PlacedItem *one_placed (links_t *self, const core_placed_t *p)
{
    Dfs__PlacedItem *item = links_new_message (self, placed_item);

    item->key = links_key (self, &p->key);
    item->index = p->index;
    message_set (item, copies, p->copies);
    put_code (self, item, p->code);
    if (p->code < 0)
        return item;
    if (p->have) {
        item->has_have = item->have = true;
    } else {
        message_set (item, grant, links_grant (self, &p->grant));
        item->n_targets = p->grant.n_targets;
        item->targets =
            arena_dup (self->scratch, p->grant.targets, sizeof p->grant.targets);
        message_set (item, credit, p->credit);
        message_tell (item, compress, p->compress);
    }
    return item;
}

void act_placed (links_t *self, const action_t *action)
{
    const action_placed_t *a = &action->u.placed;
    const session_t *session = clients_get (self->clients, a->session);
    Dfs__Placed placed = DFS__PLACED__INIT;
    uint64_t not_granted = 0;

    placed.upload = a->upload;
    for (size_t i = 0; i < a->n; i++) {
        links_add (self, &placed, items, one_placed (self, &a->items[i]));
        if (a->items[i].have || a->items[i].code < 0)
            not_granted += a->items[i].length;
    }
    for (size_t i = 0; i < a->n_workers; i++)
        links_add (self, &placed, workers, links_worker (self, &a->workers[i]));
    reply_to_session_id (self, a->session, a->seq, &placed.base);
    if (session)
        throttle_refund_write (self, session, not_granted);
}

void act_durable (links_t *self, const action_t *action)
{
    const action_durable_t *a = &action->u.durable;
    Dfs__Durable durable = DFS__DURABLE__INIT;
    const session_t *session = clients_get (self->clients, a->session);
    conn_t *conn = session ? session->conn : NULL;

    for (size_t i = 0; i < a->n; i++) {
        const core_durable_t *d = &a->items[i];
        Dfs__DurableItem *item =
            links_add (self, &durable, items, links_new_message (self, durable_item));

        item->upload = d->upload;
        item->key = links_key (self, &d->key);
        item->copies = d->copies;
        put_code (self, item, d->code);
        if (d->code == DFS_EAGAIN && conn && conn->refused_at &&
            self->now - conn->refused_at < REFUSAL_SHOWN)
            item->text = conn->refusal;
    }
    reply_to_session_id (self, a->session, 0, &durable.base);
}

void act_fetching (links_t *self, const action_t *action)
{
    const action_fetching_t *a = &action->u.fetching;
    session_t *session = clients_get (self->clients, a->session);
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Fetching fetching = DFS__FETCHING__INIT;
    Dfs__Status status = DFS__STATUS__INIT;

    if (!session)
        return;
    for (size_t i = 0; i < a->n; i++) {
        const core_fetching_t *f = &a->pieces[i];
        if (f->worker != 0 && self->now < session->hide_workers_until)
            continue;
        Dfs__FetchingPiece *piece = links_add (
            self, &fetching, pieces, links_new_message (self, fetching_piece));

        piece->piece = f->piece;
        piece->worker = f->worker;
        put_code (self, piece, f->code);
        if (f->text)
            piece->text = links_strdup (self, f->text);
        else if (f->code == DFS_ENOTLEADER)
            piece->text =
                links_strdup (self, "the chunk must be decoded from its shards, which "
                                    "only the leader can order");
    }
    message_tell (&env, seq, a->seq);
    if (a->code < 0) {
        status.code = a->code;
        status.text = links_strdup (self, dfs_error_text (a->code));
        env.status = &status;
    } else {
        envelope_put (&env, &fetching.base);
    }
    reply_to_session (self, session, &env);
}
