/* SPDX-License-Identifier: MPL-2.0 */
/* Extracts the chunks that a client's change refers to, so that the core can check that
 * they are durable. This code runs on the reactor thread. */
#include <string.h>

#include "broker/links/proposals/pending_private.h"
#include "common/memory.h"

/* Allocates space for N chunk keys and their lengths. */
static void alloc_keys (pending_change_t *change, size_t n)
{
    change->keys = memory_zalloc (n * sizeof *change->keys);
    change->lengths = memory_zalloc (n * sizeof *change->lengths);
}

static void collect_keys (pending_change_t *change, Dfs__Extent *const *extents,
                          size_t n)
{
    for (size_t i = 0; i < n; i++) {
        const Dfs__Extent *e = extents[i];
        if (e->kind != DFS__EXTENT_KIND__EXTENT_CHUNK)
            continue;
        copykey_t *key = &change->keys[change->n_keys];
        change->lengths[change->n_keys++] =
            e->has_chunk_length ? e->chunk_length : e->length;
        key->domain = e->domain;
        memcpy (key->digest, e->digest.data, sizeof key->digest);
    }
}

static void collect_write_keys (pending_change_t *change, const Dfs__OpWrite *write)
{
    size_t n = 0;

    for (size_t i = 0; i < write->n_ranges; i++)
        n += write->ranges[i]->n_extents;
    alloc_keys (change, n);
    for (size_t i = 0; i < write->n_ranges; i++)
        collect_keys (change, write->ranges[i]->extents, write->ranges[i]->n_extents);
}

void change_collect_chunks (pending_change_t *change, const Dfs__Op *op,
                            uint32_t *policy)
{
    const Dfs__OpCommit *commit = op->commit;

    switch (op->op_case) {
    case DFS__OP__OP_COMMIT:
        *policy = commit->placed_policy ? commit->placed_policy : commit->policy;
        change->upload = commit->upload;
        alloc_keys (change, commit->n_extents);
        collect_keys (change, commit->extents, commit->n_extents);
        return;
    case DFS__OP__OP_STAGE:
        *policy = op->stage->policy;
        alloc_keys (change, op->stage->n_extents);
        collect_keys (change, op->stage->extents, op->stage->n_extents);
        return;
    case DFS__OP__OP_WRITE:
        *policy = op->write->placed_policy;
        collect_write_keys (change, op->write);
        return;
    case DFS__OP__OP_SETATTR:
        change->policy = op->setattr->has_policy;
        return;
    case DFS__OP__OP_UPLOAD_DROP:
        change->upload = op->upload_drop->upload;
        return;
    default:
        return;
    }
}
