/* SPDX-License-Identifier: MPL-2.0 */
/* Counts the live copies of an index by stored form. Every checkpoint saves the
 * counters in a record of their own. Older programs neither read nor update that
 * record, so it names its checkpoint, and the entries are counted again if the
 * checkpoint is another one. The locking rules of index.h apply. */
#include <string.h>

#include "common/bytes.h"
#include "common/hash/digest.h"
#include "worker/store/index/index_private.h"

#define USAGE_KEY    "usage"
#define USAGE_ROWS   16 /* the offset of the counters */
#define USAGE_ROW    24
#define USAGE_DIGEST (USAGE_ROWS + FORMS * USAGE_ROW)
#define USAGE_CRC    (USAGE_DIGEST + 8)
#define USAGE_PACKED (USAGE_CRC + 4)

/* The data shards of a stripe share the chunk's true length in proportion to their
 * lengths, so that they add up to it exactly. Parity shards have no share. */
static uint64_t true_bytes (const copykey_t *key, const entry_t *entry)
{
    stripe_t stripe = {.length = entry->stripe.length};
    unsigned index;

    if (key->part == 0)
        return entry->true_len;
    if (!stripe_split_part (key->part, &stripe.k, &index) || index >= stripe.k ||
        stripe.length == 0)
        return 0;
    return entry->true_len * stripe_shard_offset (&stripe, index + 1) / stripe.length -
           entry->true_len * stripe_shard_offset (&stripe, index) / stripe.length;
}

void index_usage_count (index_t *self, const copykey_t *key, const entry_t *entry,
                        int sign)
{
    if (!entry || entry->state != ENTRY_LIVE)
        return;
    form_usage_t *usage = &self->usage[key->part         ? FORM_SHARD
                                       : entry->encoding ? FORM_COMPRESSED
                                                         : FORM_PLAIN];
    usage->copies += (uint64_t)sign;
    usage->true_bytes += (uint64_t)sign * true_bytes (key, entry);
    usage->stored_bytes += (uint64_t)sign * entry->stored_len;
    self->digest += (uint64_t)sign * copykey_summand (key, entry->birth);
}

uint64_t index_digest (const index_t *self)
{
    return self->digest;
}

const form_usage_t *index_usage (const index_t *self)
{
    return self->usage;
}

int index_usage_write (index_t *self, kv_txn_t *txn, dfs_error_t *err)
{
    uint8_t value[USAGE_PACKED];

    put_le64 (value, self->cold_position.batch);
    put_le64 (value + 8, self->cold_position.next_seq);
    for (size_t form = 0; form < FORMS; form++) {
        uint8_t *row = value + USAGE_ROWS + form * USAGE_ROW;
        put_le64 (row, self->cold_usage[form].copies);
        put_le64 (row + 8, self->cold_usage[form].true_bytes);
        put_le64 (row + 16, self->cold_usage[form].stored_bytes);
    }
    put_le64 (value + USAGE_DIGEST, self->cold_digest);
    put_le32 (value + USAGE_CRC, digest_crc32c (0, value, USAGE_CRC));
    return kv_put (self->kv, txn, INDEX_META, USAGE_KEY, strlen (USAGE_KEY), value,
                   sizeof value, err);
}

/* Returns false if the record is damaged or belongs to another checkpoint. */
static bool unpack_usage (index_t *self, const uint8_t *value, size_t len)
{
    if (len != USAGE_PACKED ||
        get_le32 (value + USAGE_CRC) != digest_crc32c (0, value, USAGE_CRC) ||
        get_le64 (value) != self->position.batch ||
        get_le64 (value + 8) != self->position.next_seq)
        return false;
    for (size_t form = 0; form < FORMS; form++) {
        const uint8_t *row = value + USAGE_ROWS + form * USAGE_ROW;
        self->usage[form] = (form_usage_t){.copies = get_le64 (row),
                                           .true_bytes = get_le64 (row + 8),
                                           .stored_bytes = get_le64 (row + 16)};
    }
    self->digest = get_le64 (value + USAGE_DIGEST);
    return true;
}

static int count_entries (index_t *self, kv_txn_t *txn, dfs_error_t *err)
{
    kv_cursor_t *cursor;
    MDB_val k, v;
    int rc = kv_cursor_open (txn, INDEX_CHUNKS, &cursor);

    if (rc != 0)
        return kv_fail (err, rc, "count the entries of the index");
    self->cursor = cursor;
    for (rc = kv_cursor_get (cursor, &k, &v, MDB_FIRST); rc == 0;
         rc = kv_cursor_get (cursor, &k, &v, MDB_NEXT)) {
        copykey_t key;
        entry_t entry;

        if (k.mv_size != COPYKEY_LEN ||
            entry_unpack (v.mv_data, v.mv_size, k.mv_data, &entry) < 0)
            break;
        copykey_unpack (k.mv_data, &key);
        index_usage_count (self, &key, &entry, 1);
        self->unsaved = true;
    }
    kv_cursor_close (cursor);
    self->cursor = NULL;
    if (rc == 0)
        return fail (err, DFS_EDAMAGED, "index entry is damaged");
    return rc == MDB_NOTFOUND ? DFS_OK
                              : kv_fail (err, rc, "count the entries of the index");
}

int index_usage_load (index_t *self, kv_txn_t *txn, dfs_error_t *err)
{
    const void *value;
    size_t len;
    int rc = kv_get (self->kv, txn, INDEX_META, USAGE_KEY, strlen (USAGE_KEY), &value,
                     &len, err);

    if (rc < 0)
        return rc;
    if (rc == 1 && unpack_usage (self, value, len))
        return DFS_OK;
    return count_entries (self, txn, err);
}
