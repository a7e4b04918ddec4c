/* SPDX-License-Identifier: MPL-2.0 */
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/content/carried.h"
#include "broker/namespace/content/chunk.h"
#include "broker/namespace/content/extent.h"
#include "broker/namespace/content/inline.h"
#include "broker/namespace/content/reclaim.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/tables.h"

int chunk_read (view_t *view, arena_t *arena, const copykey_t *key, Dfs__RecChunk **out,
                dfs_error_t *err)
{
    uint8_t packed[COPYKEY_LEN];
    copykey_pack (key, packed);
    return table_read (view, T_CHUNK, packed, sizeof packed,
                       &dfs__rec_chunk__descriptor, arena, out, err);
}

/* Combines the storage settings of the policies that refer to REC. A form is allowed
 * only if all of them allow it, and after the longest delay. The code with the most
 * parity applies, then that with the fewest data shards. */
static chunk_code_t combine_codes (const catalog_t *catalog, const Dfs__RecChunk *rec)
{
    chunk_code_t code = {.compress = true, .bucket = rec->n_policy > 0};
    bool coded = true;

    for (size_t i = 0; i < rec->n_policy; i++) {
        const Dfs__Policy *policy = catalog_policy (catalog, rec->policy[i]);
        const Dfs__Policy *base =
            catalog_policy (catalog, catalog_base (catalog, rec->policy[i]));
        const Dfs__PolicyStorage *storage = base ? base->storage : NULL;

        if (!policy || !storage)
            return (chunk_code_t){0};
        if (policy->replicas > storage->accepted_replicas &&
            policy->replicas > code.match_replicas)
            code.match_replicas = policy->replicas;
        coded &= storage->data_shards > 0;
        if (storage->parity_shards > code.m ||
            (storage->parity_shards == code.m && storage->data_shards < code.k)) {
            code.k = storage->data_shards;
            code.m = storage->parity_shards;
        }
        if (storage->code_after_ns > code.after_ns)
            code.after_ns = storage->code_after_ns;
        code.bucket &= storage->has_bucket_after_ns != 0;
        if (storage->bucket_after_ns > code.bucket_after_ns)
            code.bucket_after_ns = storage->bucket_after_ns;
        code.compress &= storage->compress != 0;
    }
    if (!coded)
        code.after_ns = code.k = code.m = 0;
    return code;
}

static void describe_policies (const catalog_t *catalog, const Dfs__RecChunk *rec,
                               chunk_facts_t *facts)
{
    facts->code = combine_codes (catalog, rec);
    facts->replicas = 0;
    for (size_t i = 0; i < rec->n_policy; i++) {
        const Dfs__Policy *policy = catalog_policy (catalog, rec->policy[i]);
        if (policy && policy->replicas > facts->replicas)
            facts->replicas = policy->replicas;
    }
    facts->code.accepted =
        facts->code.k > 0 && facts->code.match_replicas < facts->replicas;
}

void chunk_describe (const view_t *view, const Dfs__RecChunk *rec, chunk_facts_t *facts)
{
    memset (facts, 0, sizeof *facts);
    facts->length = rec->length;
    facts->condemned = rec->condemned;
    facts->freed = rec->freed;
    facts->carried = rec->carried;
    facts->carried_replicas = rec->carried_replicas;
    for (size_t i = 0; i < rec->n_refs && i < rec->n_policy; i++)
        facts->refs += rec->refs[i];
    describe_policies (view->catalog, rec, facts);
}

void namespace_combine_policies (const namespace_t *self, chunk_facts_t *facts)
{
    const Dfs__RecChunk rec = {.policy = facts->policies, .n_policy = facts->n_policies};

    describe_policies (&self->catalog, &rec, facts);
}

/* Adds or takes one reference under POLICY in REC; room for one more is in the arrays.
 */
static bool change_refs (Dfs__RecChunk *rec, uint32_t policy, bool more)
{
    size_t i = 0;
    while (i < rec->n_policy && rec->policy[i] != policy)
        i++;
    if (i == rec->n_policy) {
        if (!more)
            return false;
        rec->policy[i] = policy;
        rec->refs[i] = 0;
        rec->n_policy = rec->n_refs = i + 1;
    }
    rec->refs[i] += more ? 1 : -1ULL;
    if (rec->refs[i] == 0) {
        rec->n_policy = rec->n_refs = rec->n_policy - 1;
        for (; i < rec->n_policy; i++) { /* order is part of the state */
            rec->policy[i] = rec->policy[i + 1];
            rec->refs[i] = rec->refs[i + 1];
        }
    }
    return true;
}

/* A chunk is LENGTH bytes long; one that is known says so itself. */
static int change_chunk (op_t *op, const copykey_t *key, uint64_t length,
                         uint32_t policy, bool more, dfs_error_t *err)
{
    uint64_t *counters = op->ns->counters;
    arena_t *arena = op->ns->item;
    uint8_t packed[COPYKEY_LEN];
    copykey_pack (key, packed);
    Dfs__RecChunk *old;
    arena_reset (arena);
    int rc = chunk_read (op->view, arena, key, &old, err);
    if (rc < 0)
        return rc;
    if (rc == 0 && !more)
        return broken (op->view, err, DFS_EDAMAGED, "a chunk record is missing",
                       op->index);
    size_t n = rc ? old->n_policy : 0;
    Dfs__RecChunk rec = DFS__REC_CHUNK__INIT;
    enum put_how how = rc ? PUT_ANY : PUT_NEW;
    /* One that was condemned without ever having had references has no length. */
    rec.length = rc && old->length ? old->length : length;
    rec.n_policy = rec.n_refs = n;
    if (rc && old->carried) {
        set_field (&rec, carried, old->carried);
        set_field (&rec, carried_replicas, old->carried_replicas);
    }
    rec.policy = arena_alloc (arena, (n + 1) * sizeof *rec.policy);
    rec.refs = arena_alloc (arena, (n + 1) * sizeof *rec.refs);
    if (!rec.policy || !rec.refs)
        return broken (op->view, err, DFS_ENOMEM, "out of memory for a chunk record",
                       op->index);
    if (n) {
        memcpy (rec.policy, old->policy, n * sizeof *rec.policy);
        memcpy (rec.refs, old->refs, n * sizeof *rec.refs);
    }
    if (!change_refs (&rec, policy, more))
        return broken (op->view, err, DFS_EDAMAGED,
                       "a chunk record lacks the reference that is being removed",
                       op->index);
    if (rc == 0 || (n > 0) == (rec.n_refs > 0)) {
        counters[C_CHUNKS] += rc == 0;
        counters[C_CHUNK_BYTES] += rc == 0 ? rec.length : 0;
    } else if (n == 0) {
        counters[C_CHUNKS]++;
        counters[C_CHUNK_BYTES] += rec.length;
        rc = reclaim_lift (op, key, old, err);
    } else {
        counters[C_CHUNKS]--;
        counters[C_CHUNK_BYTES] -= rec.length;
        rec.n_policy = rec.n_refs = 0;
        set_field (&rec, freed, op->index);
        rc = reclaim_free (op, key, err);
        if (rc == 0 && rec.carried) {
            set_field (&rec, discarded, true);
            rc = carried_delete (op, packed, &rec, err);
        }
    }
    if (rc < 0)
        return rc;
    return table_write (op, T_CHUNK, packed, sizeof packed, &rec.base, how, err);
}

/* --- references that go together --- */

enum { DROP_RECORDS = 2 }; /* of a chunk that loses its last reference */

typedef struct chunk_drop {
    copykey_t key;
    uint64_t length;
    uint32_t policy;
} chunk_drop_t;

struct chunk_drops {
    size_t n, cap;
    chunk_drop_t rows[];
};

int contents_gather (op_t *op, dfs_error_t *err)
{
    size_t cap = op->limit / DROP_RECORDS + 1;
    op->drops =
        arena_alloc (op->scratch, sizeof *op->drops + cap * sizeof *op->drops->rows);
    if (!op->drops)
        return broken (op->view, err, DFS_ENOMEM,
                       "out of memory for the chunks of a log entry", op->index);
    op->drops->n = 0;
    op->drops->cap = cap;
    return 0;
}

static int compare_drops (const void *a, const void *b)
{
    const chunk_drop_t *x = a, *y = b;
    int order = memcmp (x->key.digest, y->key.digest, sizeof x->key.digest);
    if (order == 0 && x->key.domain != y->key.domain)
        order = x->key.domain < y->key.domain ? -1 : 1;
    return order ? order : (x->policy > y->policy) - (x->policy < y->policy);
}

int contents_settle (op_t *op, dfs_error_t *err)
{
    struct chunk_drops *drops = op->drops;
    unsigned records = op->records; /* has them already */
    int rc = 0;
    op->drops = NULL;
    qsort (drops->rows, drops->n, sizeof *drops->rows, compare_drops);
    for (size_t i = 0; rc == 0 && i < drops->n; i++) {
        const chunk_drop_t *row = &drops->rows[i];
        rc = change_chunk (op, &row->key, row->length, row->policy, false, err);
    }
    op->records = records;
    return rc;
}

static int change_extent (op_t *op, const Dfs__RecExtent *e, uint32_t policy, bool more,
                          dfs_error_t *err)
{
    copykey_t key = {.domain = e->domain};
    memcpy (key.digest, e->digest.data, 32);
    if (more || !op->drops || op->drops->n == op->drops->cap)
        return change_chunk (op, &key, extent_chunk_length (e), policy, more, err);
    op->drops->rows[op->drops->n++] =
        (chunk_drop_t){.key = key, .length = extent_chunk_length (e), .policy = policy};
    op->records += DROP_RECORDS;
    return 0;
}

static int change (op_t *op, Dfs__RecExtent *const *extents, size_t n, uint32_t policy,
                   bool more, dfs_error_t *err)
{
    for (size_t i = 0; i < n; i++) {
        int rc = 0;
        if (extent_kind (extents[i]) == DFS__EXTENT_KIND__EXTENT_CHUNK)
            rc = change_extent (op, extents[i], policy, more, err);
        else if (extent_kind (extents[i]) == DFS__EXTENT_KIND__EXTENT_INLINE)
            rc = inline_change_refs (op, extents[i]->digest.data, more, err);
        if (rc < 0)
            return rc;
    }
    return 0;
}

int contents_take (op_t *op, Dfs__RecExtent *const *extents, size_t n, uint32_t policy,
                   dfs_error_t *err)
{
    return change (op, extents, n, policy, true, err);
}

int contents_drop (op_t *op, Dfs__RecExtent *const *extents, size_t n, uint32_t policy,
                   dfs_error_t *err)
{
    return change (op, extents, n, policy, false, err);
}
