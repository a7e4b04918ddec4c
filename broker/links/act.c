/* SPDX-License-Identifier: MPL-2.0 */
/* Carries out what the core wants: orders to workers, a few things of the reactor's
 * own. What goes to clients is in act_clients.c. */
#include <assert.h>
#include <string.h>

#include "broker/links/act.h"
#include "broker/links/clients/frontend.h"
#include "broker/links/health/state_check.h"
#include "broker/links/limits/throttle.h"
#include "broker/links/membership/keyring.h"
#include "broker/links/membership/registry.h"
#include "broker/links/transport/hello.h"
#include "broker/links/transport/probe.h"
#include "broker/links/workers/backend.h"

#define LOST_MAX 256 /* workers named in an announcement */

static Dfs__StoreMark *wire_mark (links_t *self, const core_mark_t *mark)
{
    Dfs__StoreMark *wire = links_new_message (self, store_mark);

    wire->id.data = arena_dup (self->scratch, mark->id, sizeof mark->id);
    wire->id.len = sizeof mark->id;
    wire->incarnation = mark->incarnation;
    wire->seq = mark->seq;
    message_tell (wire, pages, mark->pages);
    return wire;
}

/* --- workers --- */

static void send_welcome (links_t *self, const action_t *action)
{
    const action_welcome_t *a = &action->u.welcome;
    conn_t *conn = map_get (self->back.by_number, a->conn);
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__HmacKey key = DFS__HMAC_KEY__INIT, *keys = &key;

    if (!conn)
        return;
    Dfs__Welcome *w = hello_welcome (self);
    w->session = conn->sender;
    message_set (w, worker, a->worker);
    message_set (w, heartbeat_ns, self->config.cluster->heartbeat_ns);
    key.id = GRANT_KEY_ID;
    key.key.data = self->config.grant_key;
    key.key.len = sizeof self->config.grant_key;
    w->grant_keys = &keys;
    w->n_grant_keys = 1;
    for (size_t i = 0; i < a->n; i++)
        links_add (self, w, marks, wire_mark (self, &a->marks[i]));
    /* Others may not have heard yet where a worker listens. */
    if (self->leads) {
        w->workers = self->directory;
        w->n_workers = self->n_directory;
    }
    message_set (&env, seq, conn->hello_seq);
    message_set (&env, session, conn->sender);
    envelope_put (&env, &w->base);
    if (backend_send (self, conn, &env) == DFS_EUNAVAIL) {
        /* Its monitor's event may have come before its hello, and comes only once. */
        backend_disconnect (self, conn);
        return;
    }
    conn->welcomed = true;
    keyring_send_to_worker (self, a->worker);
}

static void send_ack (links_t *self, const action_t *action)
{
    conn_t *conn = map_get (self->back.by_number, action->u.ack.conn);
    Dfs__ChangesAck ack = DFS__CHANGES_ACK__INIT;
    Dfs__StoreMark *mark = wire_mark (self, &action->u.ack.mark);

    ack.marks = &mark;
    ack.n_marks = 1;
    if (conn)
        backend_notify (self, conn, &ack.base);
}

static void send_replicate (links_t *self, const action_t *action)
{
    const action_replicate_t *a = &action->u.replicate;
    Dfs__Replicate order = DFS__REPLICATE__INIT;
    Dfs__Worker *target = links_worker (self, a->target);

    order.order = a->order;
    order.key = links_key (self, &a->grant.key);
    order.grant = links_grant (self, &a->grant);
    order.targets = &target;
    order.n_targets = 1;
    backend_order (self, a->worker, &order.base, NULL);
}

static void send_recode (links_t *self, const action_t *action)
{
    const action_recode_t *a = &action->u.recode;
    Dfs__Recode order = DFS__RECODE__INIT;
    Dfs__Stripe from = DFS__STRIPE__INIT;
    ProtobufCBinaryData grants[STRIPE_SHARDS_MAX];
    uint32_t shards[STRIPE_SHARDS_MAX];

    order.order = a->order;
    order.key = links_key (self, &a->key);
    order.length = a->length;
    order.data_shards = a->k;
    from.id = a->from.id;
    from.encoding = a->from.encoding;
    from.length = a->from.length;
    order.from = from.id ? &from : NULL;
    order.shards = shards;
    for (uint32_t i = 0; i < STRIPE_SHARDS_MAX; i++)
        if (a->shards >> i & 1)
            shards[order.n_shards++] = i;
    message_tell (&order, new_stripe, a->new_stripe);
    message_tell (&order, compress, a->compress);
    message_tell (&order, check, a->check);
    message_tell (&order, keep, a->keep);
    order.grants = grants;
    for (size_t i = 0; i < a->n; i++) {
        grants[order.n_grants++] = links_grant (self, &a->grants[i]);
        links_add (self, &order, targets, links_worker (self, &a->targets[i]));
    }
    backend_order (self, a->worker, &order.base, NULL);
}

static void send_store_order (links_t *self, const action_t *action)
{
    const action_store_t *a = &action->u.store;
    Dfs__StoreOrder order = DFS__STORE_ORDER__INIT;

    order.key = links_key (self, &a->key);
    order.data = (ProtobufCBinaryData){a->length, a->data};
    message_tell (&order, birth, a->birth);
    message_tell (&order, compress, a->compress);
    backend_order (self, a->worker, &order.base, NULL);
}

static void send_verify_order (links_t *self, const action_t *action)
{
    const action_verify_order_t *a = &action->u.verify_order;
    Dfs__VerifyOrder order = DFS__VERIFY_ORDER__INIT;

    order.order = a->order;
    order.has_peek = order.peek = a->peek;
    for (size_t i = 0; i < a->n; i++)
        links_add (self, &order, keys, links_key (self, &a->keys[i]));
    backend_order (self, a->worker, &order.base, NULL);
}

static void send_drop_order (links_t *self, const action_t *action)
{
    const action_drop_order_t *a = &action->u.drop_order;
    Dfs__DropOrder order = DFS__DROP_ORDER__INIT;

    order.order = a->order;
    for (size_t i = 0; i < a->n; i++) {
        Dfs__DropOrderItem *item =
            links_add (self, &order, items, links_new_message (self, drop_order_item));

        item->key = links_key (self, &a->items[i].key);
        item->birth_limit = a->items[i].limit;
    }
    backend_order (self, a->worker, &order.base, NULL);
}

static void send_send_order (links_t *self, const action_t *action)
{
    const action_send_t *a = &action->u.send;
    const session_t *session = clients_get (self->clients, a->session);
    Dfs__SendOrder order = DFS__SEND_ORDER__INIT;

    order.session = a->session;
    order.has_client_key = self->config.cluster->secure;
    order.client_key.data =
        arena_dup (self->scratch, a->client_key, sizeof a->client_key);
    order.client_key.len = sizeof a->client_key;
    for (size_t i = 0; i < a->n; i++) {
        Dfs__SendPiece *piece =
            links_add (self, &order, pieces, links_new_message (self, send_piece));

        piece->piece = a->pieces[i].piece;
        piece->key = links_key (self, &a->pieces[i].key);
        piece->offset = a->pieces[i].offset;
        piece->length = a->pieces[i].length;
        message_tell (piece, keep, a->pieces[i].keep);
        message_tell (piece, gathered, a->pieces[i].gathered);
    }
    message_tell (&order, cipher, session ? session->cipher : 0);
    message_tell (&order, stored, session && session->decompresses);
    if (session) {
        const rate_account_t *account = throttle_account (self, session);

        message_set (&order, user, account->share);
        message_set (&order, weight, account->weight);
    }
    backend_order (self, a->worker, &order.base, session);
}

static void send_cancel_order (links_t *self, const action_t *action)
{
    const action_cancel_t *a = &action->u.cancel;
    Dfs__CancelOrder order = DFS__CANCEL_ORDER__INIT;

    /* A session that ends here may go on at the broker that leads. */
    if (a->n == 0 && !self->leads)
        return;
    order.session = a->session;
    order.pieces = (uint64_t *)(uintptr_t)a->pieces;
    order.n_pieces = a->n;
    backend_order (self, a->worker, &order.base, NULL);
}

static void send_yield_order (links_t *self, const action_t *action)
{
    Dfs__YieldOrder order = DFS__YIELD_ORDER__INIT;

    order.bytes = action->u.yield.bytes;
    backend_order (self, action->u.yield.worker, &order.base, NULL);
}

/* Kept as well: a Welcome carries it. */
static void send_directory (links_t *self, const action_t *action)
{
    const action_directory_t *a = &action->u.directory;
    Dfs__Directory directory = DFS__DIRECTORY__INIT;
    arena_t *scratch = self->scratch;

    arena_reset (self->directory_arena);
    self->scratch = self->directory_arena;
    self->directory = links_alloc (self, a->n * sizeof *self->directory);
    for (size_t i = 0; i < a->n; i++)
        self->directory[i] = links_worker (self, &a->workers[i]);
    self->scratch = scratch;
    self->n_directory = a->n;
    directory.workers = self->directory;
    directory.n_workers = self->n_directory;
    if (self->leads)
        backend_order_all (self, &directory.base);
}

/* Who leads, under which epoch, log time, which workers are lost: hints, numbered. */
static void announce (links_t *self, const action_t *action)
{
    const action_announce_t *what = &action->u.announce;
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Announcement a = DFS__ANNOUNCEMENT__INIT;
    const char *leader = links_leader (self);

    if (!self->registry->directory->seeded)
        return;
    a.number = what->number;
    a.broker = self->config.broker->name;
    a.epoch = links_epoch (self);
    a.leader = leader ? links_strdup (self, leader) : NULL;
    message_set (&a, log_time_ns, links_log_time (self));
    message_set (&a, log_index, self->log_index);
    message_set (&a, directory_version, what->directory_version);
    message_set (&a, level, self->level);
    a.lost_workers = (uint32_t *)(uintptr_t)what->lost;
    a.n_lost_workers = what->n_lost < LOST_MAX ? what->n_lost : LOST_MAX;
    envelope_put (&env, &a.base);
    int rc = envelope_send (self->announce.sock, NULL, 'A', &env);
    if (rc < 0)
        log_debug ("announce_failed", "code=%s", dfs_error_name (rc));
}

/* --- the reactor's own --- */

static void probe (links_t *self, const action_t *action)
{
    const action_probe_t *a = &action->u.probe;
    mail_probe_t *mail = mail_new (MAIL_PROBE, sizeof *mail);

    mail->result = (event_probe_t){.worker = a->worker, .probe = a->probe};
    mail->port = a->port;
    mail->timeout_ns = a->timeout_ns;
    strncpy (mail->host, a->host, sizeof mail->host - 1);
    prober_push (self->prober, mail);
}

static void close_conn (links_t *self, const action_t *action)
{
    conn_t *conn = map_get (self->back.by_number, action->u.close.conn);

    if (conn && action->u.close.recall)
        backend_recall (self, conn);
    else if (conn)
        backend_disconnect (self, conn);
}

static void confirm (links_t *self, const action_t *action)
{
    state_check_confirm (self, action->u.confirm);
}

static void write_log (links_t *self, const action_t *action)
{
    const action_log_t *a = &action->u.log;

    (void)self;
    log_event ((enum log_level)a->level, a->event, "%s", a->text);
}

static act_f *const acts[] = {
    [ACTION_WELCOME] = send_welcome,
    [ACTION_CHANGES_ACK] = send_ack,
    [ACTION_REPLICATE] = send_replicate,
    [ACTION_RECODE] = send_recode,
    [ACTION_STORE_ORDER] = send_store_order,
    [ACTION_VERIFY_ORDER] = send_verify_order,
    [ACTION_DROP_ORDER] = send_drop_order,
    [ACTION_SEND_ORDER] = send_send_order,
    [ACTION_CANCEL_ORDER] = send_cancel_order,
    [ACTION_YIELD_ORDER] = send_yield_order,
    [ACTION_DIRECTORY] = send_directory,
    [ACTION_PROBE] = probe,
    [ACTION_CLOSE] = close_conn,
    [ACTION_ANNOUNCE] = announce,
    [ACTION_PLACED] = act_placed,
    [ACTION_DURABLE] = act_durable,
    [ACTION_FETCHING] = act_fetching,
    [ACTION_VERIFY_REPLY] = frontend_verify_done,
    [ACTION_PROPOSE] = act_propose,
    [ACTION_CONFIRM] = confirm,
    [ACTION_LOG] = write_log,
};

void act_run (links_t *self, const mail_actions_t *mail)
{
    self->running_actions = mail;
    for (size_t i = 0; i < actions_count (mail->actions); i++) {
        const action_t *action = actions_at (mail->actions, i);

        arena_reset (self->scratch);
        assert (action->type < sizeof acts / sizeof acts[0] && acts[action->type]);
        acts[action->type](self, action);
    }
    self->running_actions = NULL;
}
