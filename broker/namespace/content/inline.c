/* SPDX-License-Identifier: MPL-2.0 */
/* A content counts as one record toward the limit of a log entry, with or without a
 * slot. */
#include "broker/namespace/content/inline.h"

#include "broker/namespace/content/extent.h"
#include "broker/namespace/db/tables.h"
#include "msgs/features.h"

int inline_content (view_t *view, const Dfs__RecInline *rec, const void **data,
                    size_t *len, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];

    *data = rec->data.data;
    *len = rec->data.len;
    return rec->slot ? table_fetch (view, T_INLINE_DATA, key, key_id (key, rec->slot),
                                    data, len, err)
                     : 1;
}

static int read_row (view_t *view, arena_t *arena, const uint8_t digest[32],
                     Dfs__RecInline **rec, const void **data, size_t *len,
                     dfs_error_t *err)
{
    int rc = table_read (view, T_INLINE, digest, 32, &dfs__rec_inline__descriptor,
                         arena, rec, err);

    if (rc <= 0)
        return rc;
    rc = inline_content (view, *rec, data, len, err);
    return rc != 0 ? rc
                   : broken (view, err, DFS_EDAMAGED,
                             "the slot of an inline content is missing", (*rec)->slot);
}

int inline_read (view_t *view, arena_t *arena, const uint8_t digest[32],
                 const void **data, size_t *len, dfs_error_t *err)
{
    Dfs__RecInline *rec;
    int rc = read_row (view, arena, digest, &rec, data, len, err);

    if (rc <= 0 || !rec->slot)
        return rc;
    *data = arena_dup (arena, *data, *len);
    return *data ? 1
                 : broken (view, err, DFS_ENOMEM, "out of memory for an inline content",
                           rec->slot);
}

/* Moves the bytes of REC into the slot after the last one. */
static int append_slot (op_t *op, Dfs__RecInline *rec, dfs_error_t *err)
{
    const ProtobufCBinaryData content = rec->data;
    uint8_t key[KEY_MAX];
    MDB_val last, value;
    int rc = table_before (op->view, T_INLINE_DATA, key, key_id (key, UINT64_MAX),
                           &last, &value, err);

    if (rc < 0)
        return rc;
    rec->has_slot = true;
    rec->slot = rc > 0 ? get_be64 (last.mv_data) + 1 : 1;
    rec->data.len = 0;
    rc = table_store (op, T_INLINE_DATA, key, key_id (key, rec->slot), content.data,
                      content.len, PUT_LAST, err);
    op->records -= rc == 0;
    return rc;
}

static int add_content (op_t *op, const uint8_t digest[32],
                        const ProtobufCBinaryData *content, dfs_error_t *err)
{
    Dfs__RecInline rec = DFS__REC_INLINE__INIT;

    rec.refs = 1;
    rec.data = *content;
    op->ns->counters[C_INLINE]++;
    op->ns->counters[C_INLINE_BYTES] += content->len;
    int rc = namespace_level (op->ns) >= FEATURE_INLINE_SLOTS
                 ? append_slot (op, &rec, err)
                 : 0;
    return rc < 0 ? rc
                  : table_write (op, T_INLINE, digest, 32, &rec.base, PUT_NEW, err);
}

static int delete_content (op_t *op, const uint8_t digest[32], uint64_t slot,
                           size_t len, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];

    op->ns->counters[C_INLINE]--;
    op->ns->counters[C_INLINE_BYTES] -= len;
    int rc = table_del (op, T_INLINE, digest, 32, err);
    if (rc < 0 || !slot)
        return rc;
    op->records--;
    return table_del (op, T_INLINE_DATA, key, key_id (key, slot), err);
}

int inline_change_refs (op_t *op, const uint8_t digest[32], bool more, dfs_error_t *err)
{
    Dfs__RecInline *rec;
    const void *data;
    size_t len = 0;

    arena_reset (op->ns->item);
    int rc = read_row (op->view, op->ns->item, digest, &rec, &data, &len, err);
    if (rc < 0)
        return rc;
    if (rc == 0) {
        const Dfs__InlineData *sent = more ? inline_of_entry (op, digest) : NULL;
        return sent ? add_content (op, digest, &sent->data, err)
                    : broken (op->view, err, DFS_EDAMAGED, "inline content is missing",
                              op->index);
    }
    if (!more && rec->refs == 1)
        return delete_content (op, digest, rec->slot, len, err);
    rec->refs = more ? rec->refs + 1 : rec->refs - 1;
    return table_write (op, T_INLINE, digest, 32, &rec->base, PUT_ANY, err);
}
