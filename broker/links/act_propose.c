/* SPDX-License-Identifier: MPL-2.0 */
/* Entries that the core wants: each is answered by an EVENT_PROPOSED. */
#include "broker/links/act.h"
#include "broker/links/proposals/pending.h"
#include "broker/namespace/db/stored_reason.h"

static ProtobufCBinaryData packed (links_t *self, const copykey_t *key)
{
    uint8_t *at = links_alloc (self, COPYKEY_LEN);

    copykey_pack (key, at);
    return (ProtobufCBinaryData){.len = COPYKEY_LEN, .data = at};
}

static const ProtobufCMessage *condemn (links_t *self, const action_propose_t *a)
{
    Dfs__OpCondemn *op = links_new_message (self, op_condemn);

    for (size_t i = 0; i < a->n; i++) {
        Dfs__CondemnItem *item =
            links_add (self, op, items, links_new_message (self, condemn_item));

        item->key = packed (self, &a->items[i].key);
        message_tell (item, length, a->items[i].length);
    }
    return &op->base;
}

static Dfs__DropItem **drop_items (links_t *self, const action_propose_t *a)
{
    Dfs__DropItem **items = links_alloc (self, a->n * sizeof *items);

    for (size_t i = 0; i < a->n; i++) {
        Dfs__DropItem *item = items[i] = links_new_message (self, drop_item);

        item->key = packed (self, &a->items[i].key);
        item->worker = a->items[i].worker;
        item->birth_limit = a->items[i].limit;
        item->keep = (uint32_t *)(uintptr_t)a->items[i].keep;
        item->n_keep = a->items[i].n_keep;
        if (a->items[i].keep_k == 0)
            continue;
        item->keep_parts = links_alloc (self, item->n_keep * sizeof *item->keep_parts);
        for (unsigned k = 0; k < item->n_keep; k++)
            item->keep_parts[item->n_keep_parts++] =
                stripe_part (a->items[i].keep_k, k);
    }
    return items;
}

static const ProtobufCMessage *drop (links_t *self, const action_propose_t *a)
{
    Dfs__OpDrop *op = links_new_message (self, op_drop);

    op->why = a->n > 0 && a->items[0].trim ? DFS__DROP_WHY__DROP_TRIM
                                           : DFS__DROP_WHY__DROP_RECLAIM;
    op->items = drop_items (self, a);
    op->n_items = a->n;
    return &op->base;
}

static const ProtobufCMessage *dropped (links_t *self, const action_propose_t *a)
{
    Dfs__OpDropped *op = links_new_message (self, op_dropped);

    op->items = drop_items (self, a);
    op->n_items = a->n;
    return &op->base;
}

static const ProtobufCMessage *forget (links_t *self, const action_propose_t *a)
{
    Dfs__OpForget *op = links_new_message (self, op_forget);

    op->keys = links_alloc (self, a->n * sizeof *op->keys);
    for (size_t i = 0; i < a->n; i++)
        op->keys[op->n_keys++] = packed (self, &a->items[i].key);
    return &op->base;
}

static const ProtobufCMessage *offloaded (links_t *self, const action_propose_t *a)
{
    Dfs__OpOffloaded *op = links_new_message (self, op_offloaded);

    for (size_t i = 0; i < a->n; i++) {
        Dfs__OffloadedChunk *chunk =
            links_add (self, op, chunks, links_new_message (self, offloaded_chunk));

        chunk->key = packed (self, &a->items[i].key);
        chunk->carried = a->items[i].limit;
    }
    return &op->base;
}

static const ProtobufCMessage *hold (links_t *self, const action_propose_t *a)
{
    Dfs__OpReclaimHold *op = links_new_message (self, op_reclaim_hold);

    op->held = true;
    stored_reason_set (self->level, self->scratch, a->why, &op->why, &op->reason);
    return &op->base;
}

void act_propose (links_t *self, const action_t *action)
{
    static const ProtobufCMessage *(*const ops[]) (links_t *,
                                                   const action_propose_t *) = {
        [PROPOSE_CONDEMN] = condemn, [PROPOSE_DROP] = drop, [PROPOSE_DROPPED] = dropped,
        [PROPOSE_FORGET] = forget,   [PROPOSE_HOLD] = hold,
        [PROPOSE_OFFLOADED] = offloaded,
    };
    const action_propose_t *a = &action->u.propose;

    pending_propose_for_core (self, ops[a->what](self, a), a->token);
}
