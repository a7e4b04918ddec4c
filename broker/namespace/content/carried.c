/* SPDX-License-Identifier: MPL-2.0 */
/* A row and its chunk record count as one record toward the limit of a log entry. */
#include "broker/namespace/content/carried.h"

#include <string.h>

#include "broker/namespace/content/chunk.h"
#include "broker/namespace/content/extent.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/tables.h"
#include "msgs/operation.h"

/* A known chunk gets a row too, because its replicas may be lost. */
static int store_chunk (op_t *op, const Dfs__Extent *extent, uint32_t replicas,
                        dfs_error_t *err)
{
    copykey_t key = {.domain = extent->domain};
    uint8_t packed[COPYKEY_LEN];
    Dfs__RecChunk *rec;

    memcpy (key.digest, extent->digest.data, sizeof key.digest);
    copykey_pack (&key, packed);
    const Dfs__InlineData *sent = inline_of_entry (op, key.digest);
    int rc = chunk_read (op->view, op->scratch, &key, &rec, err);
    if (rc <= 0 || !sent || rec->n_refs == 0 || rec->carried_replicas >= replicas)
        return rc < 0 ? rc : 0;
    if (!rec->carried) {
        op->ns->counters[C_CARRIED]++;
        op->ns->counters[C_CARRIED_BYTES] += rec->length;
        rc = table_store (op, T_CARRIED, packed, sizeof packed, sent->data.data,
                          sent->data.len, PUT_NEW, err);
        op->records -= rc == 0;
    }
    set_field (rec, carried, op->index);
    set_field (rec, carried_replicas, replicas);
    return rc < 0 ? rc
                  : table_write (op, T_CHUNK, packed, sizeof packed, &rec->base,
                                 PUT_ANY, err);
}

int carried_store (op_t *op, const Dfs__Op *what, dfs_error_t *err)
{
    const operation_content_t content = operation_content (what);
    const Dfs__Policy *policy =
        catalog_policy (op->view->catalog, content.policy ? content.policy : 1);
    const Dfs__Extent *extent;
    int rc = 0;

    for (size_t i = 0; rc == 0 && (extent = content_extent (&content, i)); i++)
        if (extent->carried && extent->kind == DFS__EXTENT_KIND__EXTENT_CHUNK)
            rc = store_chunk (op, extent, policy ? policy->replicas : 1, err);
    return rc;
}

int carried_delete (op_t *op, const uint8_t packed[COPYKEY_LEN], Dfs__RecChunk *rec,
                    dfs_error_t *err)
{
    const int rc = table_del (op, T_CARRIED, packed, COPYKEY_LEN, err);

    op->records -= rc == 0;
    op->ns->counters[C_CARRIED]--;
    op->ns->counters[C_CARRIED_BYTES] -= rec->length;
    rec->has_carried = rec->has_carried_replicas = false;
    return rc;
}

int op_offloaded (op_t *op, const Dfs__OpOffloaded *request, dfs_error_t *err)
{
    int rc = 0;

    if (request->n_chunks > RECLAIM_ITEMS)
        return fail_reason (err, DFS_ETOOBIG, REASON_RECLAIM_ITEM_LIMIT);
    for (size_t i = 0; rc >= 0 && i < request->n_chunks; i++) {
        const ProtobufCBinaryData *key = &request->chunks[i]->key;
        Dfs__RecChunk *rec;

        if (key->len != COPYKEY_LEN)
            return fail_reason (err, DFS_EINVAL, REASON_REPLICA_KEY_INVALID);
        rc = table_read (op->view, T_CHUNK, key->data, key->len,
                         &dfs__rec_chunk__descriptor, op->scratch, &rec, err);
        if (rc > 0 && rec->carried && rec->carried == request->chunks[i]->carried &&
            (rc = carried_delete (op, key->data, rec, err)) == 0)
            rc = table_write (op, T_CHUNK, key->data, key->len, &rec->base, PUT_ANY,
                              err);
    }
    return rc < 0 ? rc : 0;
}

uint64_t namespace_carried_bytes (const namespace_t *self)
{
    return self->counters[C_CARRIED_BYTES];
}
