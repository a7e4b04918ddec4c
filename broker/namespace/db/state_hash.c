/* SPDX-License-Identifier: MPL-2.0 */
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "broker/namespace/db/format_level.h"
#include "broker/namespace/db/state_hash.h"
#include "broker/namespace/db/tables.h"

unsigned __int128 state_hash_record (enum table table, const void *key, size_t key_len,
                                     const void *value, size_t len)
{
    uint64_t seed = XXH3_64bits_withSeed (key, key_len, (uint64_t)table);
    XXH128_hash_t h = XXH3_128bits_withSeed (value, len, seed);
    return (unsigned __int128)h.high64 << 64 | h.low64;
}

void state_hash_whole (const namespace_t *ns, uint8_t hash[16])
{
    uint8_t packed[8 * C_COUNT];
    uint8_t *p = packed;
    size_t n = format_level_n_counters (namespace_level (ns));
    for (size_t i = 0; i < n; i++)
        p = put64 (p, ns->counters[i]);
    unsigned __int128 sum = ns->sum + state_hash_record (T_META, "counters", 8, packed,
                                                         (size_t)(p - packed));
    put64 (put64 (hash, (uint64_t)(sum >> 64)), (uint64_t)sum);
}

void state_hash_remember (namespace_t *ns)
{
    hash_slot_t *slot = &ns->ring[ns->applied % HASH_RING];
    slot->index = ns->applied;
    state_hash_whole (ns, slot->hash);
}

void state_hash_said (namespace_t *ns, uint64_t index, const uint8_t hash[16])
{
    const hash_slot_t *slot = &ns->ring[index % HASH_RING];
    if (index == 0 || slot->index != index)
        return;
    ns->check.index = index;
    memcpy (ns->check.own, slot->hash, sizeof ns->check.own);
    memcpy (ns->check.said, hash, sizeof ns->check.said);
}

bool namespace_checked (namespace_t *self, namespace_check_t *out)
{
    *out = self->check;
    self->check.index = 0;
    return out->index > 0;
}

unsigned __int128 state_hash_stored (enum table table, const MDB_val *key,
                                     const MDB_val *value)
{
    if (table == T_META && key->mv_size == 5 && memcmp (key->mv_data, "state", 5) == 0)
        return 0;
    return state_hash_record (table, key->mv_data, key->mv_size, value->mv_data,
                              value->mv_size);
}

static int sum_table (view_t *view, enum table table, unsigned __int128 *sum,
                      dfs_error_t *err)
{
    if (!table_exists (view, table))
        return 0;
    kv_cursor_t *cursor = table_cursor (view, table, err);
    if (!cursor)
        return err->code;
    MDB_val k, v;
    int rc;
    while ((rc = kv_cursor_get (cursor, &k, &v, MDB_NEXT)) == 0)
        *sum += state_hash_stored (table, &k, &v);
    return table_end_scan (view, table, cursor, rc, err);
}

int state_hash_sum (view_t *view, unsigned __int128 *sum, dfs_error_t *err)
{
    int rc = 0;
    *sum = 0;
    for (int table = 0; rc == 0 && table < T_COUNT; table++)
        rc = sum_table (view, (enum table)table, sum, err);
    return rc;
}
