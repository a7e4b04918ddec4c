/* SPDX-License-Identifier: MPL-2.0 */
/* A shape is one byte of flags and the sorted holders. A holder has a part, a worker,
 * the rank of its stripe among those of the chunk, and a state. Location tables store
 * shapes, so a change to the encoding needs a new format of that table. */
#include "broker/core/shape.h"

#include <stdlib.h>
#include <string.h>

#include "common/bytes.h"

enum {
    SHAPE_RECORDED = 1,
    SHAPE_REFERENCED = 2,
    SHAPE_LARGE = 4, /* large enough for a stripe or a bucket */
    SHAPE_HUGE = 8,  /* too large for a stripe */
    SHAPE_CARRIED = 16,
};

enum holder_state { HOLDER_INTACT, HOLDER_DAMAGED, HOLDER_DELETED };

enum { AT_PART = 0, AT_WORKER = 2, AT_STRIPE = 6, AT_STATE = 7 };

typedef uint8_t shape_holder_t[SHAPE_HOLDER];

/* For a chunk without a record, `condemned` is a limit that changes with other chunks,
 * so it is not part of the shape. */
static enum holder_state state_of (const core_chunk_t *chunk, bool dropped,
                                   bool damaged, uint64_t birth)
{
    if (dropped)
        return HOLDER_DELETED;
    if (damaged)
        return HOLDER_DAMAGED;
    return chunk->recorded && birth < chunk->condemned ? HOLDER_DELETED : HOLDER_INTACT;
}

static bool is_valid_stripe (const chunk_stripe_t *stripe)
{
    return stripe->id != 0 && stripe->length >= STRIPE_BYTES_MIN &&
           stripe->length <= STRIPE_BYTES_MAX;
}

/* Returns the number of shards of CHUNK whose stripe has a lower ID than that of SHARD.
 */
static uint8_t stripe_rank (const core_chunk_t *chunk, const core_shard_t *shard)
{
    uint8_t rank = 0;

    for (uint32_t i = 0; i < chunk->n_shards; i++)
        if (chunk->shards[i].stripe.id < shard->stripe.id)
            rank++;
    return rank;
}

static int compare_holders (const void *a, const void *b)
{
    return memcmp (a, b, SHAPE_HOLDER);
}

/* Every code has a parity shard, so the indexes 0 to k are needed under any policy, and
 * it does not matter which worker has which. Sorting their workers divides the number
 * of groups by (k + 1)!. This applies to the N sorted SHARDS only if they are intact
 * and distinct, and belong to one stripe. */
static void sort_interchangeable (shape_holder_t *shards, size_t n)
{
    size_t first_surplus = 0;

    for (size_t i = 0; i < n; i++) {
        const uint8_t k = shards[i][AT_PART], index = shards[i][AT_PART + 1];

        if (shards[i][AT_STATE] != HOLDER_INTACT || shards[i][AT_STRIPE] != 0 ||
            k != shards[0][AT_PART] || (i > 0 && index == shards[i - 1][AT_PART + 1]))
            return;
        first_surplus += index <= k;
    }
    for (size_t i = 1; i < first_surplus; i++)
        for (size_t at = i; at > 0; at--) {
            uint8_t *left = shards[at - 1] + AT_WORKER, *right = shards[at] + AT_WORKER;
            const uint32_t worker = get_be32 (right);

            if (get_be32 (left) <= worker)
                break;
            put_be32 (right, get_be32 (left));
            put_be32 (left, worker);
        }
}

size_t shape_pack (const core_chunk_t *chunk, uint8_t out[SHAPE_MAX])
{
    shape_holder_t *holders = (shape_holder_t *)(out + 1);
    const uint32_t n_copies = chunk->n_copies + chunk->n_dropped;
    const uint32_t n_shards = chunk->n_shards + chunk->n_shards_dropped;
    bool large = chunk->n_shards > 0, codable = large;

    memset (holders, 0, (n_copies + n_shards) * sizeof *holders);
    for (uint32_t i = 0; i < n_copies; i++) {
        const core_replica_t *copy = &chunk->copies[i];
        const uint64_t stored = copy->stored > 0 ? copy->stored : chunk->length;

        put_be32 (holders[i] + AT_WORKER, copy->worker);
        holders[i][AT_STATE] =
            state_of (chunk, i >= chunk->n_copies, copy->damaged, copy->birth);
        large |= stored >= STRIPE_BYTES_MIN;
        codable |= stored >= STRIPE_BYTES_MIN && stored <= STRIPE_BYTES_MAX;
    }
    for (uint32_t i = 0; i < n_shards; i++) {
        const core_shard_t *shard = &chunk->shards[i];
        uint8_t *holder = holders[n_copies + i];

        put_be16 (holder + AT_PART, shard->part);
        put_be32 (holder + AT_WORKER, shard->worker);
        holder[AT_STRIPE] = stripe_rank (chunk, shard);
        holder[AT_STATE] = state_of (
            chunk, i >= chunk->n_shards,
            shard->damaged || !is_valid_stripe (&shard->stripe), shard->birth);
    }
    qsort (holders, n_copies + n_shards, sizeof *holders, compare_holders);
    sort_interchangeable (holders + n_copies, n_shards);
    out[0] = (chunk->recorded ? SHAPE_RECORDED : 0) |
             (chunk->refs > 0 ? SHAPE_REFERENCED : 0) | (large ? SHAPE_LARGE : 0) |
             (large && !codable ? SHAPE_HUGE : 0) | (chunk->carried ? SHAPE_CARRIED : 0);
    return 1 + (n_copies + n_shards) * sizeof *holders;
}

/* Appends HOLDER to the replicas or shards of OUT. Returns false if they are full. */
static bool add_holder (const uint8_t *holder, core_chunk_t *out)
{
    const uint32_t worker = get_be32 (holder + AT_WORKER);
    const uint16_t part = get_be16 (holder + AT_PART);
    const bool damaged = holder[AT_STATE] == HOLDER_DAMAGED;
    const bool deleted = holder[AT_STATE] == HOLDER_DELETED;
    const uint32_t n_copies = out->n_copies + out->n_dropped;
    const uint32_t n_shards = out->n_shards + out->n_shards_dropped;

    if (part == 0 ? n_copies == CORE_REPLICAS : n_shards == CORE_SHARDS)
        return false;
    if (part == 0) {
        out->copies[n_copies] = (core_replica_t){.worker = worker, .damaged = damaged};
        ++*(deleted ? &out->n_dropped : &out->n_copies);
    } else {
        out->shards[n_shards] = (core_shard_t){
            .worker = worker,
            .part = part,
            .damaged = damaged,
            .stripe = {.id = 1U + holder[AT_STRIPE], .length = STRIPE_BYTES_MIN}};
        ++*(deleted ? &out->n_shards_dropped : &out->n_shards);
    }
    return true;
}

bool shape_unpack (const uint8_t *shape, size_t len, core_chunk_t *out)
{
    if (len % SHAPE_HOLDER != 1)
        return false;
    *out = (core_chunk_t){.recorded = shape[0] & SHAPE_RECORDED,
                          .refs = shape[0] & SHAPE_REFERENCED ? 1 : 0,
                          .carried = shape[0] & SHAPE_CARRIED ? 1 : 0,
                          .length = shape[0] & SHAPE_HUGE    ? STRIPE_BYTES_MAX + 1
                                    : shape[0] & SHAPE_LARGE ? STRIPE_BYTES_MIN
                                                             : 1};
    /* The deleted holders follow the others in a core_chunk_t. */
    for (int deleted = 0; deleted <= 1; deleted++)
        for (size_t at = 1; at < len; at += SHAPE_HOLDER)
            if ((shape[at + AT_STATE] == HOLDER_DELETED) == deleted &&
                !add_holder (shape + at, out))
                return false;
    return true;
}

static void add_birth (uint64_t birth, uint64_t *oldest, uint64_t *newest)
{
    if (birth < *oldest)
        *oldest = birth;
    if (birth > *newest)
        *newest = birth;
}

void shape_births (const core_chunk_t *chunk, uint64_t *oldest, uint64_t *newest)
{
    *oldest = UINT64_MAX;
    *newest = 0;
    for (uint32_t i = 0; i < chunk->n_copies; i++)
        if (!chunk->copies[i].damaged)
            add_birth (chunk->copies[i].birth, oldest, newest);
    for (uint32_t i = 0; i < chunk->n_shards; i++)
        if (!chunk->shards[i].damaged)
            add_birth (chunk->shards[i].birth, oldest, newest);
    if (*oldest == UINT64_MAX)
        *oldest = *newest;
}
