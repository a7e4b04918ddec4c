/* SPDX-License-Identifier: MPL-2.0 */
/* Defines what each request costs, and edits the lists of items in place. */
#include "broker/links/limits/items.h"

#include <string.h>

#include "common/dfs_error.h"
#include "common/units.h"
#include "msgs/operation.h"
#include "msgs/transport/envelope.h"
#include "msgs/transport/request.h"

#define CHUNK_MAX (64 * MIB)
#define PATHS_MAX 1024

bool items_separable (const Dfs__Envelope *env)
{
    return request_row (env)->cost >= COST_CHANGES;
}

size_t items_count (const Dfs__Envelope *env)
{
    switch (request_row (env)->cost) {
    case COST_CHANGES:
        return env->change->n_requests;
    case COST_PIECES:
        return env->fetch->n_pieces;
    case COST_CHUNKS:
        return env->place->n_items;
    default:
        return 1;
    }
}

/* --- costs --- */

static uint64_t at_most (uint64_t value, uint64_t max)
{
    return value < max ? value : max;
}

static void add_op (rate_cost_t *cost, const Dfs__Op *op)
{
    cost->of[RATE_WRITE] += operation_content (op).inline_bytes;
    cost->of[RATE_OPS] += operation_cost (op).requests;
}

static void add_item (rate_cost_t *cost, const Dfs__Envelope *env, size_t i)
{
    uint64_t ops = 1;

    switch (request_row (env)->cost) {
    case COST_CHANGES:
        add_op (cost, env->change->requests[i]->op);
        return;
    case COST_PIECES:
        cost->of[RATE_READ] += at_most (env->fetch->pieces[i]->length, CHUNK_MAX);
        break;
    case COST_CHUNKS:
        cost->of[RATE_WRITE] += at_most (env->place->items[i]->length, CHUNK_MAX);
        break;
    case COST_PATHS:
        ops = at_most (request_subject (env).n_paths, PATHS_MAX);
        break;
    default:
        break;
    }
    cost->of[RATE_OPS] += ops;
}

rate_cost_t items_cost (const Dfs__Envelope *env, size_t first, size_t n)
{
    rate_cost_t cost = {0};

    for (size_t i = first; i < first + n; i++)
        add_item (&cost, env, i);
    return cost;
}

rate_cost_t items_reply_cost (const Dfs__Envelope *reply)
{
    rate_cost_t cost = {0};

    if (reply->body_case == DFS__ENVELOPE__BODY_EXTENTS_REPLY)
        cost.of[RATE_READ] = inline_data_bytes (reply->extents_reply->inline_,
                                                reply->extents_reply->n_inline_);
    if (reply->body_case == DFS__ENVELOPE__BODY_OPENED)
        for (size_t i = 0; i < reply->opened->n_results; i++)
            cost.of[RATE_READ] +=
                inline_data_bytes (reply->opened->results[i]->inline_,
                                   reply->opened->results[i]->n_inline_);
    return cost;
}

/* --- lists of items --- */

static bool same_bytes (const ProtobufCBinaryData *a, const ProtobufCBinaryData *b)
{
    return a->len == b->len && (a->len == 0 || memcmp (a->data, b->data, a->len) == 0);
}

static bool same_piece (const Dfs__Fetch *first, const Dfs__Fetch *fetch, size_t i)
{
    const Dfs__Piece *a = first->pieces[0], *b = fetch->pieces[i];

    return a->extent_offset == b->extent_offset && a->offset == b->offset &&
           a->length == b->length && a->handle < first->n_handles &&
           b->handle < fetch->n_handles &&
           same_bytes (&first->handles[a->handle], &fetch->handles[b->handle]);
}

bool items_repeats (const Dfs__Envelope *first, const Dfs__Envelope *env, size_t i)
{
    if (env->body_case == DFS__ENVELOPE__BODY_CHANGE)
        return first->change->requests[0]->request == env->change->requests[i]->request;
    if (env->body_case == DFS__ENVELOPE__BODY_FETCH)
        return same_piece (first->fetch, env->fetch, i);
    return first->place->upload == env->place->upload &&
           same_bytes (&first->place->items[0]->key->digest,
                       &env->place->items[i]->key->digest);
}

void items_set_count (Dfs__Envelope *env, size_t n)
{
    if (env->body_case == DFS__ENVELOPE__BODY_CHANGE)
        env->change->n_requests = n;
    else if (env->body_case == DFS__ENVELOPE__BODY_FETCH)
        env->fetch->n_pieces = n;
    else
        env->place->n_items = n;
}

void items_remove (Dfs__Envelope *env, size_t first, size_t n)
{
    const size_t count = items_count (env), size = sizeof (void *);
    char *list =
        env->body_case == DFS__ENVELOPE__BODY_CHANGE  ? (char *)env->change->requests
        : env->body_case == DFS__ENVELOPE__BODY_FETCH ? (char *)env->fetch->pieces
                                                      : (char *)env->place->items;

    memmove (list + first * size, list + (first + n) * size,
             (count - first - n) * size);
    items_set_count (env, count - n);
}

/* --- refusals --- */

static char refusal_text[] = "the rate limit delays this request";

static Dfs__Changed *refuse_changes (arena_t *arena, const Dfs__Change *change,
                                     size_t first)
{
    Dfs__Changed *reply = message_new (arena, changed);
    Dfs__OpResult *result = message_new (arena, op_result);

    message_set (result, code, DFS_EAGAIN);
    result->text = refusal_text;
    for (size_t i = first; i < change->n_requests; i++) {
        Dfs__ChangeResult *row =
            message_add (arena, reply, results, message_new (arena, change_result));

        row->request = change->requests[i]->request;
        row->result = result;
    }
    return reply;
}

static Dfs__Fetching *refuse_pieces (arena_t *arena, const Dfs__Fetch *fetch,
                                     size_t first)
{
    Dfs__Fetching *reply = message_new (arena, fetching);

    for (size_t i = first; i < fetch->n_pieces; i++) {
        Dfs__FetchingPiece *piece =
            message_add (arena, reply, pieces, message_new (arena, fetching_piece));

        piece->piece = fetch->pieces[i]->piece;
        message_set (piece, code, DFS_EAGAIN);
        piece->text = refusal_text;
    }
    return reply;
}

static Dfs__Placed *refuse_chunks (arena_t *arena, const Dfs__Place *place,
                                   size_t first)
{
    Dfs__Placed *reply = message_new (arena, placed);

    reply->upload = place->upload;
    for (size_t i = first; i < place->n_items; i++) {
        Dfs__PlacedItem *item =
            message_add (arena, reply, items, message_new (arena, placed_item));

        item->key = place->items[i]->key;
        message_set (item, code, DFS_EAGAIN);
        item->text = refusal_text;
    }
    return reply;
}

const ProtobufCMessage *items_refusal (arena_t *arena, const Dfs__Envelope *env,
                                       size_t first)
{
    if (env->body_case == DFS__ENVELOPE__BODY_CHANGE)
        return &refuse_changes (arena, env->change, first)->base;
    if (env->body_case == DFS__ENVELOPE__BODY_FETCH)
        return &refuse_pieces (arena, env->fetch, first)->base;
    return &refuse_chunks (arena, env->place, first)->base;
}
