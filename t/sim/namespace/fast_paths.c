/* SPDX-License-Identifier: MPL-2.0 */
#include "t/sim/namespace/fast_paths.h"

#include <string.h>

#include "common/hash/digest.h"
#include "msgs/features.h"
#include "msgs/operation.h"
#include "msgs/transport/envelope.h"

enum { OFFLOADED_MAX = 8 };

static Dfs__InlineData *carry_extent (arena_t *arena, Dfs__Extent *extent, bool rehash)
{
    Dfs__InlineData *chunk = message_new (arena, inline_data);

    message_set (extent, carried, true);
    chunk->digest = extent->digest;
    chunk->data.len = extent->chunk_length;
    chunk->data.data = memcpy (arena_need (arena, extent->chunk_length),
                               extent->digest.data, extent->digest.len);
    if (rehash)
        digest_sha256 (chunk->data.data, chunk->data.len, extent->digest.data);
    return chunk;
}

size_t fast_carry (arena_t *arena, Dfs__Op *op, bool rehash)
{
    const operation_content_t content = operation_content (op);
    const bool commits = op->op_case == DFS__OP__OP_COMMIT;
    Dfs__InlineData ***list;
    const Dfs__Extent *extent;
    size_t carried = 0, *n;

    if (!commits && op->op_case != DFS__OP__OP_WRITE)
        return 0;
    list = commits ? &op->commit->inline_ : &op->write->inline_;
    n = commits ? &op->commit->n_inline_ : &op->write->n_inline_;
    for (size_t i = 0; (extent = content_extent (&content, i)); i++) {
        if (extent->kind != DFS__EXTENT_KIND__EXTENT_CHUNK)
            continue;
        Dfs__InlineData **longer = arena_need (arena, (*n + 1) * sizeof *longer);
        for (size_t k = 0; k < *n; k++)
            longer[k] = (*list)[k];
        longer[(*n)++] = carry_extent (arena, (Dfs__Extent *)(uintptr_t)extent, rehash);
        *list = longer;
        carried++;
    }
    return carried;
}

bool fast_is_carried (ns_fixture_t *fx, const copykey_t *key)
{
    const void *data;
    size_t len;

    return namespace_carried (fx->ns, key, &data, &len, NULL) > 0;
}

Dfs__OpOffloaded *fast_offload (ns_fixture_t *fx, arena_t *arena)
{
    Dfs__OpOffloaded *body = message_new (arena, op_offloaded);
    reclaim_row_t rows[OFFLOADED_MAX];
    const int n = namespace_carried_rows (fx->ns, NULL, rows, OFFLOADED_MAX, NULL);

    assert_true (n >= 0);
    for (int i = 0; i < n; i++) {
        Dfs__OffloadedChunk *chunk = message_new (arena, offloaded_chunk);
        chunk_facts_t facts;

        assert_int_equal (namespace_chunk (fx->ns, &rows[i].key, &facts, NULL), 1);
        chunk->key =
            (ProtobufCBinaryData){COPYKEY_LEN, arena_need (arena, COPYKEY_LEN)};
        copykey_pack (&rows[i].key, chunk->key.data);
        chunk->carried = facts.carried;
        message_add (arena, body, chunks, chunk);
    }
    return body;
}

Dfs__OpResult *fast_apply (ns_fixture_t *fx, tentative_t *tentative, Dfs__Entry *entry)
{
    tentative->settled = tentative->last;
    if (!entry->session || !operation_may_be_tentative (entry->op) ||
        namespace_level (fx->ns) < FEATURE_EARLY_REPLIES)
        return ns_apply_entry (fx, entry);
    namespace_observe (fx->ns, tentative);
    Dfs__OpResult *result = ns_apply_entry (fx, entry);
    namespace_observe (fx->ns, NULL);
    tentative_end_entry (tentative, true);
    return result;
}

void fast_begin_lookup (ns_fixture_t *fx, tentative_t *tentative)
{
    tentative_begin_lookup (tentative, UINT64_MAX);
    namespace_observe (fx->ns, tentative);
}

bool fast_lookup_waits (ns_fixture_t *fx, const tentative_t *tentative)
{
    namespace_observe (fx->ns, NULL);
    return tentative->needs != 0;
}
