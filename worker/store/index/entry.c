/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/bytes.h"
#include "common/error.h"
#include "common/hash/digest.h"
#include "common/map.h"
#include "worker/store/index/entry.h"
#include "worker/store/records/record.h"

uint64_t entry_bytes (const entry_t *entry)
{
    return entry->seal_volume ? extent_length (entry->stored_len)
                              : (uint64_t)entry->head_len + entry->stored_len;
}

static uint32_t value_crc (const uint8_t *key, const uint8_t *value, size_t len)
{
    uint32_t crc = digest_crc32c (0, key, COPYKEY_LEN);
    return digest_crc32c (crc, value, len - 4);
}

size_t entry_pack (const entry_t *entry, const uint8_t key[COPYKEY_LEN], uint8_t *out)
{
    size_t len = entry->stripe.id ? ENTRY_PACKED_SHARD : ENTRY_PACKED;

    out[0] = entry->state;
    out[1] = entry->encoding;
    put_le16 (out + 2, entry->flags);
    put_le32 (out + 4, entry->volume);
    put_le64 (out + 8, entry->offset);
    put_le64 (out + 16, entry->seal_offset);
    put_le32 (out + 24, entry->seal_volume);
    put_le32 (out + 28, entry->head_len);
    put_le32 (out + 32, entry->stored_len);
    put_le32 (out + 36, entry->true_len);
    put_le32 (out + 40, entry->crc);
    put_le64 (out + 44, entry->birth);
    put_le64 (out + 52, entry->seq);
    put_le64 (out + 60, entry->last_seq);
    put_le64 (out + 68, entry->dropped);
    put_le64 (out + 76, entry->verified);
    /* Older programs ignore these four bytes, and write zeros. */
    put_le16 (out + 84, entry->history.day);
    out[86] = entry->history.bits;
    out[87] = 0;
    if (entry->stripe.id) {
        put_le64 (out + 88, entry->stripe.id);
        put_le32 (out + 96, entry->stripe.length);
    }
    put_le32 (out + len - 4, value_crc (key, out, len));
    return len;
}

int entry_unpack (const void *data, size_t len, const uint8_t key[COPYKEY_LEN],
                  entry_t *entry)
{
    const uint8_t *p = data;
    if ((len != ENTRY_PACKED && len != ENTRY_PACKED_SHARD) ||
        get_le32 (p + len - 4) != value_crc (key, p, len))
        return DFS_EDAMAGED;
    *entry = (entry_t){
        .state = p[0],
        .encoding = p[1],
        .flags = get_le16 (p + 2),
        .volume = get_le32 (p + 4),
        .offset = get_le64 (p + 8),
        .seal_offset = get_le64 (p + 16),
        .seal_volume = get_le32 (p + 24),
        .head_len = get_le32 (p + 28),
        .stored_len = get_le32 (p + 32),
        .true_len = get_le32 (p + 36),
        .crc = get_le32 (p + 40),
        .birth = get_le64 (p + 44),
        .seq = get_le64 (p + 52),
        .last_seq = get_le64 (p + 60),
        .dropped = get_le64 (p + 68),
        .verified = get_le64 (p + 76),
        .history = {.day = get_le16 (p + 84), .bits = p[86]},
    };
    if (len == ENTRY_PACKED_SHARD)
        entry->stripe = (stripe_label_t){get_le64 (p + 88), get_le32 (p + 96)};
    if (entry->state < ENTRY_LIVE || entry->state > ENTRY_GHOST ||
        entry->stored_len > CHUNK_MAX || entry->head_len > RECORD_HEAD_MAX)
        return DFS_EDAMAGED;
    return 0;
}

typedef struct item {
    copykey_t key;
    entry_t entry;
} item_t;

struct table {
    map_t *items; /* owns each item_t */
};

static bool has_key (const void *item, const void *key)
{
    return copykey_cmp (&((const item_t *)item)->key, key) == 0;
}

entry_table_t *entry_table_new (void)
{
    entry_table_t *self = calloc (1, sizeof *self);
    assert (self);
    self->items = map_new_keyed (has_key);
    return self;
}

void entry_table_destroy (entry_table_t **self_p)
{
    if (!*self_p)
        return;
    map_destroy (&(*self_p)->items, free);
    free (*self_p);
    *self_p = NULL;
}

size_t entry_table_size (const entry_table_t *self)
{
    return map_count (self->items);
}

void entry_table_clear (entry_table_t *self)
{
    map_destroy (&self->items, free);
    self->items = map_new_keyed (has_key);
}

entry_t *entry_table_get (const entry_table_t *self, const copykey_t *key)
{
    item_t *item = map_find (self->items, copykey_hash (key), key);
    return item ? &item->entry : NULL;
}

void entry_table_put (entry_table_t *self, const copykey_t *key, const entry_t *entry)
{
    uint64_t hash = copykey_hash (key);
    item_t *item = map_find (self->items, hash, key);
    if (!item) {
        item = malloc (sizeof *item);
        assert (item);
        item->key = *key;
        map_add (self->items, hash, item);
    }
    item->entry = *entry;
}

void entry_table_del (entry_table_t *self, const copykey_t *key)
{
    free (map_take (self->items, copykey_hash (key), key));
}

bool entry_table_next (const entry_table_t *self, size_t *pos, copykey_t *key,
                       entry_t **entry)
{
    item_t *item = map_next (self->items, pos);
    if (!item)
        return false;
    *key = item->key;
    *entry = &item->entry;
    return true;
}
