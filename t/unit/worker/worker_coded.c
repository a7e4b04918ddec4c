/* SPDX-License-Identifier: MPL-2.0 */
/* Implements worker_coded.h with the rig's sockets and its stores in memory. */
#include "t/unit/worker/worker_coded.h"

#include "common/clock.h"
#include "msgs/check.h"
#include "t/unit/worker/worker_rig_private.h"

#define LONG_MS 600000

void coded_upgrade (rig_t *rig)
{
    rig->level = 3;
    for (int i = 0; i < RIG_WORKERS; i++) {
        Dfs__VerifyOrder order = DFS__VERIFY_ORDER__INIT;
        Dfs__Envelope env = DFS__ENVELOPE__INIT;

        /* The result of an empty order proves that the worker has read the Welcome. */
        rig_welcome (rig, i);
        env.body_case = DFS__ENVELOPE__BODY_VERIFY_ORDER;
        env.verify_order = &order;
        rig_order (rig, i, &env);
        rig_wait (rig, ORDER_RESULT, i, NULL);
    }
}

int coded_setup (void **state)
{
    *state = rig_new (true);
    coded_upgrade (*state);
    return 0;
}

coded_t coded_new (size_t length, unsigned seed, unsigned k, uint8_t encoding)
{
    coded_t self = {.true_len = length, .encoding = encoding, .id = STRIPE_ID};
    size_t stored = length;

    self.plain = rig_chunk (length, seed, &self.key);
    for (size_t i = 0; i < length; i++)
        self.plain[i] &= 0x0f;
    digest_sha256 (self.plain, length, self.key.digest);
    self.form = encoding
                    ? cells_compress (&(struct iovec){self.plain, length}, 1, &stored)
                    : memcpy (malloc (length), self.plain, length);
    assert_non_null (self.form);
    self.stripe = (stripe_t){k, stored};
    for (unsigned i = 0; k && i < k + STRIPE_PARITY_MAX; i++) {
        size_t n = stripe_shard_length (&self.stripe, i);
        self.shards[i] = malloc (n);
        if (i < k)
            memcpy (self.shards[i], self.form + stripe_shard_offset (&self.stripe, i),
                    n);
    }
    if (k)
        stripe_encode (&self.stripe, self.form, self.shards + k);
    return self;
}

void coded_free (coded_t *self)
{
    free (self->plain);
    free (self->form);
    for (size_t i = 0; i < STRIPE_SHARDS_MAX; i++)
        free (self->shards[i]);
}

copykey_t coded_key (const coded_t *self, int index)
{
    copykey_t key = self->key;

    key.part = index < 0 ? 0 : stripe_part (self->stripe.k, (unsigned)index);
    return key;
}

grant_t coded_grant (rig_t *rig, const coded_t *self, int index, int worker,
                     uint64_t order)
{
    copykey_t key = coded_key (self, index);
    grant_t grant =
        rig_grant (rig, &key, self->true_len, 1, &(uint32_t){rig_id (worker)});

    grant.order = order;
    grant.upload = order ? 0 : grant.upload;
    return grant;
}

static store_t *store_of (int worker)
{
    return fake_of (worker ? "w2" : "w1");
}

static store_new_t describe (const coded_t *self, int index, const uint8_t **data)
{
    store_new_t copy = {.key = coded_key (self, index),
                        .true_len = self->true_len,
                        .stored_len = self->stripe.length,
                        .birth = 1,
                        .encoding = self->encoding};

    *data = index < 0 ? self->form : self->shards[index];
    if (index >= 0) {
        copy.stored_len = stripe_shard_length (&self->stripe, (unsigned)index);
        copy.stripe = (stripe_label_t){self->id, (uint32_t)self->stripe.length};
    }
    return copy;
}

void coded_place (rig_t *rig, const coded_t *self, int index, int worker)
{
    const uint8_t *data;
    const store_new_t copy = describe (self, index, &data);
    uint32_t crcs[FRAME_BLOCKS];
    dfs_error_t err;
    store_append_t *append = store_begin (store_of (worker), &copy, 0, &err);

    assert_non_null (append);
    for (size_t at = 0; at < copy.stored_len; at += FRAME_MAX) {
        size_t n = copy.stored_len - at < FRAME_MAX ? copy.stored_len - at : FRAME_MAX;
        digest_blocks (data + at, n, crcs);
        rig_must (store_write (append, at, data + at, n, crcs, &err), &err);
    }
    store_seal (&append);
    rig_wait (rig, CHANGES, worker, &copy.key);
}

void coded_expect_stored (rig_t *rig, const coded_t *self, int index, int worker)
{
    const uint8_t *data;
    const store_new_t copy = describe (self, index, &data);
    const seen_t *change = rig_wait (rig, CHANGES, worker, &copy.key);
    dfs_error_t err;

    assert_int_equal (change->kind, STORED);
    assert_int_equal (change->length, self->true_len);
    assert_int_equal (change->stored_length, copy.stored_len);
    assert_int_equal (change->stripe.id, copy.stripe.id);
    assert_int_equal (change->stripe.length, copy.stripe.length);
    assert_int_equal (change->encoding, index < 0 ? 0 : self->encoding);
    store_chunk_t *chunk = store_open_chunk (store_of (worker), &copy.key, &err);
    uint8_t *got = malloc (copy.stored_len);
    assert_int_equal (store_chunk_info (chunk)->encoding, self->encoding);
    rig_must (store_read (chunk, 0, got, copy.stored_len, NULL, true, &err), &err);
    assert_int_equal (memcmp (got, data, copy.stored_len), 0);
    store_close_chunk (&chunk);
    free (got);
}

/* --- orders --- */

void coded_replicate (rig_t *rig, int worker, const grant_t *grant, uint64_t order)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Replicate body = DFS__REPLICATE__INIT;
    Dfs__CopyKey key = DFS__COPY_KEY__INIT;
    uint8_t packed[GRANT_LEN_MAX];

    check_put_copykey (&grant->key, &key);
    body.order = order;
    body.key = &key;
    body.grant = (ProtobufCBinaryData){grant_pack (grant, rig->hmac, packed), packed};
    env.body_case = DFS__ENVELOPE__BODY_REPLICATE;
    env.replicate = &body;
    rig_order (rig, worker, &env);
}

void coded_send_shards (rig_t *rig, const coded_t *self, unsigned shards,
                        uint64_t order)
{
    for (int i = 0; i < STRIPE_SHARDS_MAX; i++)
        if (shards & 1U << i) {
            grant_t grant = coded_grant (rig, self, i, 0, order);
            grant.gather = true;
            coded_replicate (rig, 1, &grant, 1000 * order + (unsigned)i);
        }
}

void coded_recode (rig_t *rig, const coded_t *self, const recode_t *recode)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Recode body = DFS__RECODE__INIT;
    Dfs__Stripe from = DFS__STRIPE__INIT;
    Dfs__CopyKey key = DFS__COPY_KEY__INIT;
    uint8_t packed[STRIPE_SHARDS_MAX][GRANT_LEN_MAX];
    ProtobufCBinaryData grants[STRIPE_SHARDS_MAX];
    uint32_t shards[32];

    check_put_copykey (&self->key, &key);
    body.order = recode->order;
    body.key = &key;
    body.length = self->true_len;
    body.data_shards = self->stripe.k;
    from.id = body.new_stripe = self->id;
    from.encoding = self->encoding;
    from.length = (uint32_t)self->stripe.length;
    body.from = recode->shards ? &from : NULL;
    body.has_new_stripe = !recode->shards;
    body.shards = shards;
    for (uint32_t i = 0; i < 32; i++)
        if (recode->shards & 1U << i)
            shards[body.n_shards++] = i;
    body.has_compress = body.compress = recode->compress;
    body.has_check = body.check = recode->check;
    body.has_keep = body.keep = recode->keep;
    body.grants = grants;
    body.n_grants = recode->n_grants;
    for (size_t i = 0; i < recode->n_grants; i++)
        grants[i] = (ProtobufCBinaryData){
            grant_pack (&recode->grants[i], rig->hmac, packed[i]), packed[i]};
    env.body_case = DFS__ENVELOPE__BODY_RECODE;
    env.recode = &body;
    rig_order (rig, 0, &env);
}

static const seen_t *wait_result (rig_t *rig, uint64_t order, const copykey_t *key)
{
    uint64_t deadline = clock_mono () + LONG_MS * MS;

    for (size_t i = 0;; i++) {
        while (i == rig->n_seen) {
            assert_true (clock_mono () < deadline);
            rig_pump (rig, 10);
        }
        const seen_t *seen = &rig->seen[i];
        if (seen->type == ORDER_RESULT && seen->worker == 0 && seen->order == order &&
            (!key || copykey_cmp (key, &seen->key) == 0))
            return seen;
    }
}

int coded_result (rig_t *rig, uint64_t order)
{
    return wait_result (rig, order, NULL)->order_code;
}

int coded_row (rig_t *rig, const coded_t *self, uint64_t order, int index)
{
    copykey_t key = coded_key (self, index);

    return wait_result (rig, order, &key)->code;
}

/* --- reads --- */

void coded_read (rig_t *rig, const coded_t *self, const read_order_t *read)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__SendOrder order = DFS__SEND_ORDER__INIT;
    Dfs__SendPiece piece = DFS__SEND_PIECE__INIT, *pieces = &piece;
    Dfs__CopyKey wire_key = DFS__COPY_KEY__INIT;
    copykey_t key = coded_key (self, read->index);

    check_put_copykey (&key, &wire_key);
    piece.piece = read->piece;
    piece.key = &wire_key;
    piece.offset = read->offset;
    piece.length = read->length;
    piece.has_gathered = piece.gathered = read->gathered;
    order.session = CLIENT;
    order.has_client_key = true;
    order.client_key = (ProtobufCBinaryData){32, rig->client.keys.public_key};
    order.has_stored = order.stored = read->stored;
    order.n_pieces = 1;
    order.pieces = &pieces;
    env.body_case = DFS__ENVELOPE__BODY_SEND_ORDER;
    env.send_order = &order;
    rig_order (rig, 0, &env);
}

static uint8_t *next_frame (rig_t *rig, void *pull, const coded_t *self, uint64_t piece,
                            frame_t *frame)
{
    uint8_t *data;

    assert_int_equal (rig_recv (rig, pull, LONG_MS, frame, &data), 1);
    assert_int_equal (frame->seq, piece);
    assert_int_equal (copykey_cmp (&frame->key, &self->key), 0);
    return data;
}

void coded_expect_piece (rig_t *rig, void *pull, const coded_t *self, uint64_t piece,
                         uint8_t encoding, size_t from, size_t to)
{
    frame_t frame;

    for (size_t at = from; at < to; at += frame.length) {
        uint8_t *data = next_frame (rig, pull, self, piece, &frame);
        assert_int_equal (frame.code, 0);
        assert_int_equal (frame.encoding, encoding);
        assert_int_equal (frame.true_len, self->true_len);
        assert_int_equal (frame.stored_len,
                          encoding ? self->stripe.length : self->true_len);
        assert_int_equal (frame.offset, at);
        assert_int_equal (!!(frame.flags & FRAME_LAST), at + frame.length == to);
        assert_int_equal (
            memcmp (data, (encoding ? self->form : self->plain) + at, frame.length), 0);
        free (data);
    }
}

void coded_expect_refusal (rig_t *rig, void *pull, const coded_t *self, uint64_t piece,
                           int code)
{
    frame_t frame;

    free (next_frame (rig, pull, self, piece, &frame));
    assert_int_equal (frame.kind, FRAME_REFUSE);
    assert_int_equal (frame.code, code);
}
