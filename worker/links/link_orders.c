/* SPDX-License-Identifier: MPL-2.0 */
/* Validates the orders that brokers send and passes them to the callbacks in
 * config.orders. Runs on the link thread, after link_handlers has checked the epoch. */
#include "common/log.h"
#include "msgs/auth/grant.h"
#include "msgs/check.h"
#include "msgs/frames/cells.h"
#include "msgs/operation.h"
#include "worker/links/link_private.h"

enum { PIECES_MAX = 4096, KEYS_MAX = 4096 };

int link_order_send (broker_link_t *self, peer_t *peer, const Dfs__Envelope *env,
                     dfs_error_t *err)
{
    const Dfs__SendOrder *order = env->send_order;
    if (order->n_pieces > PIECES_MAX)
        return fail (err, DFS_EPROTO, "the send order is too large (%zu pieces)",
                     order->n_pieces);
    int rc = DFS_OK;
    if (order->has_client_key && order->client_key.len)
        rc = check_bytes (&order->client_key, 32, "client_key", err);
    link_piece_t *pieces = arena_alloc (
        self->arena, (order->n_pieces ? order->n_pieces : 1) * sizeof *pieces);
    if (rc < 0 || !pieces)
        return rc < 0
                   ? rc
                   : fail (err, DFS_ENOMEM, "the send order is too large (%zu pieces)",
                           order->n_pieces);
    for (size_t i = 0; i < order->n_pieces && rc == DFS_OK; i++) {
        const Dfs__SendPiece *p = order->pieces[i];
        pieces[i].piece = p->piece;
        pieces[i].offset = p->offset;
        pieces[i].length = p->length;
        pieces[i].keep = p->has_keep && p->keep;
        pieces[i].gathered = p->has_gathered && p->gathered;
        rc = check_copykey (p->key, &pieces[i].key, err);
    }
    if (rc < 0)
        return rc;
    link_send_t plain = {.link = peer->index,
                         .session = order->session,
                         .trace = env->trace,
                         .traced = env->has_traced && env->traced,
                         .client_key =
                             order->client_key.len ? order->client_key.data : NULL,
                         .cipher = order->cipher,
                         .stored = order->stored,
                         .user = order->user,
                         .weight = order->weight,
                         .pieces = pieces,
                         .n = order->n_pieces};
    self->config.orders.send (&plain, self->config.orders.arg);
    return DFS_OK;
}

int link_order_cancel (broker_link_t *self, peer_t *peer, const Dfs__Envelope *env,
                       dfs_error_t *err)
{
    (void)peer;
    const Dfs__CancelOrder *order = env->cancel_order;
    if (order->n_pieces > PIECES_MAX)
        return fail (err, DFS_EPROTO, "the cancel order is too large (%zu pieces)",
                     order->n_pieces);
    self->config.orders.cancel (order->session, order->pieces, order->n_pieces,
                                self->config.orders.arg);
    return DFS_OK;
}

int link_order_yield (broker_link_t *self, peer_t *peer, const Dfs__Envelope *env,
                      dfs_error_t *err)
{
    (void)err;
    self->config.orders.yield (peer->index, env->yield_order->bytes,
                               self->config.orders.arg);
    return DFS_OK;
}

int link_order_replicate (broker_link_t *self, peer_t *peer, const Dfs__Envelope *env,
                          dfs_error_t *err)
{
    const Dfs__Replicate *order = env->replicate;
    link_replicate_t plain = {.link = peer->index,
                              .order = order->order,
                              .trace = env->trace,
                              .grant = order->grant.data,
                              .grant_len = order->grant.len};
    int rc = check_copykey (order->key, &plain.key, err);
    if (rc == DFS_OK && order->grant.len > GRANT_LEN_MAX)
        rc = fail (err, DFS_EPROTO, "the upload grant is too long (%zu bytes)",
                   order->grant.len);
    if (rc == DFS_OK)
        self->config.orders.replicate (&plain, self->config.orders.arg);
    return rc;
}

static int read_source (const Dfs__Recode *order, link_recode_t *plain,
                        dfs_error_t *err)
{
    const Dfs__Stripe *from = order->from;

    if (!from)
        return order->new_stripe == 0 || order->n_shards > 0 || order->check
                   ? fail (
                         err, DFS_EINVAL,
                         "a split needs a stripe ID, and cannot expect or check shards")
                   : DFS_OK;
    bool lengths_agree = from->encoding == ENCODING_PLAIN
                             ? from->length == order->length
                             : from->length < order->length;
    if (from->id == 0 || from->encoding > ENCODING_CELLS || !lengths_agree ||
        from->length < STRIPE_BYTES_MIN || from->length > STRIPE_BYTES_MAX)
        return fail (err, DFS_EINVAL, "the recode order names an invalid stripe");
    plain->from = (stripe_label_t){from->id, from->length};
    plain->encoding = (uint8_t)from->encoding;
    for (size_t i = 0; i < order->n_shards; i++) {
        if (order->shards[i] >= plain->k + STRIPE_PARITY_MAX)
            return fail (err, DFS_EINVAL, "the stripe has no shard %u",
                         order->shards[i]);
        plain->shards |= 1U << order->shards[i];
    }
    if ((unsigned)__builtin_popcount (plain->shards) < plain->k)
        return fail (err, DFS_EINVAL, "the recode order expects fewer than %u shards",
                     plain->k);
    return DFS_OK;
}

static int read_recode (const Dfs__Recode *order, link_recode_t *plain,
                        dfs_error_t *err)
{
    int rc = check_copykey (order->key, &plain->key, err);

    if (rc == DFS_OK)
        rc = stripe_check_code (order->data_shards, 1, err);
    if (rc < 0)
        return rc;
    if (order->order == 0 || plain->key.part != 0 ||
        order->length > CELLS_MAX * CELL_SIZE || order->n_grants > LINK_OUTPUTS)
        return fail (
            err, DFS_EINVAL,
            "the recode order has an invalid ID, key, length or number of grants");
    for (size_t i = 0; i < order->n_grants; i++) {
        if (order->grants[i].len == 0 || order->grants[i].len > GRANT_LEN_MAX)
            return fail (err, DFS_EPROTO, "malformed upload grant");
        plain->grants[i].length = (uint32_t)order->grants[i].len;
        memcpy (plain->grants[i].bytes, order->grants[i].data, order->grants[i].len);
    }
    return read_source (order, plain, err);
}

int link_order_recode (broker_link_t *self, peer_t *peer, const Dfs__Envelope *env,
                       dfs_error_t *err)
{
    const Dfs__Recode *order = env->recode;
    link_recode_t plain = {.link = peer->index,
                           .order = order->order,
                           .trace = env->trace,
                           .true_len = order->length,
                           .k = order->data_shards,
                           .new_stripe = order->new_stripe,
                           .compress = order->compress,
                           .check = order->check,
                           .keep = order->keep,
                           .n_grants = order->n_grants};
    int rc = read_recode (order, &plain, err);

    if (rc == DFS_OK)
        self->config.orders.recode (&plain, self->config.orders.arg);
    else
        notes_order (self->config.notes, peer->index, order->order, env->trace, rc,
                     err->text);
    return rc;
}

int link_order_store (broker_link_t *self, peer_t *peer, const Dfs__Envelope *env,
                      dfs_error_t *err)
{
    (void)peer;
    const Dfs__StoreOrder *order = env->store_order;
    link_store_t plain = {.data = order->data.data,
                          .length = order->data.len,
                          .birth = order->birth,
                          .compress = order->compress};
    uint8_t digest[DIGEST_LEN];

    if (check_copykey (order->key, &plain.key, err) < 0)
        return err->code;
    if (plain.length == 0 || plain.length > CARRIED_CHUNK_MAX || plain.key.part != 0)
        return fail (err, DFS_EPROTO, "the store order has an invalid key or length");
    digest_sha256 (plain.data, plain.length, digest);
    if (memcmp (digest, plain.key.digest, sizeof digest) != 0)
        return fail (err, DFS_EDAMAGED, "a carried chunk does not match its SHA-256");
    self->config.orders.store (&plain, self->config.orders.arg);
    return DFS_OK;
}

int link_order_verify (broker_link_t *self, peer_t *peer, const Dfs__Envelope *env,
                       dfs_error_t *err)
{
    const Dfs__VerifyOrder *order = env->verify_order;
    if (order->n_keys > KEYS_MAX)
        return fail (err, DFS_EPROTO, "the verify order is too large (%zu chunks)",
                     order->n_keys);
    copykey_t *keys =
        arena_alloc (self->arena, (order->n_keys ? order->n_keys : 1) * sizeof *keys);
    if (!keys)
        return fail (err, DFS_ENOMEM, "the verify order is too large (%zu chunks)",
                     order->n_keys);
    for (size_t i = 0; i < order->n_keys; i++)
        if (check_copykey (order->keys[i], &keys[i], err) < 0)
            return err->code;
    link_verify_t plain = {.link = peer->index,
                           .order = order->order,
                           .trace = env->trace,
                           .peek = order->has_peek && order->peek,
                           .keys = keys,
                           .n = order->n_keys};
    self->config.orders.verify (&plain, self->config.orders.arg);
    return DFS_OK;
}

int link_order_drop (broker_link_t *self, peer_t *peer, const Dfs__Envelope *env,
                     dfs_error_t *err)
{
    const Dfs__DropOrder *order = env->drop_order;
    if (order->n_items > KEYS_MAX)
        return fail (err, DFS_EPROTO, "the delete order is too large (%zu replicas)",
                     order->n_items);
    link_drop_item_t *items = arena_alloc (
        self->arena, (order->n_items ? order->n_items : 1) * sizeof *items);
    if (!items)
        return fail (err, DFS_ENOMEM, "the delete order is too large (%zu replicas)",
                     order->n_items);
    for (size_t i = 0; i < order->n_items; i++) {
        items[i].birth_limit = order->items[i]->birth_limit;
        if (check_copykey (order->items[i]->key, &items[i].key, err) < 0)
            return err->code;
    }
    link_drop_t plain = {.link = peer->index,
                         .order = order->order,
                         .trace = env->trace,
                         .items = items,
                         .n = order->n_items};
    self->config.orders.drop (&plain, self->config.orders.arg);
    return DFS_OK;
}

int link_order_scrub (broker_link_t *self, peer_t *peer, const Dfs__Envelope *env,
                      dfs_error_t *err)
{
    (void)env;
    (void)err;
    log_info ("scrub_ordered", "peer=%s", peer->node->name);
    self->config.orders.scrub (self->config.orders.arg);
    self->beat_at = 0;
    return DFS_OK;
}
