/* SPDX-License-Identifier: MPL-2.0 */
/* The rules for writing shards: siblings go to different disks, and a shard never
 * replaces a newer one of another stripe.
 *
 * Siblings usually arrive together, before any of them is in an index, so the store
 * remembers its last choices in a ring. The ring is only a hint, and needs no lock. Any
 * thread may call these functions. */
#include "worker/store/disk/store_private.h"
#include "worker/store/write/append.h"

/* A value in the ring has 40 bits of the digest, the disk number and the part. */
static uint64_t ring_value (const disk_t *disk, const copykey_t *key)
{
    copykey_t chunk = *key;

    chunk.part = 0;
    return copykey_hash (&chunk) << 24 | (uint64_t)disk->number << 16 | key->part;
}

void shards_remember (store_t *store, const disk_t *disk, const copykey_t *key)
{
    unsigned slot = atomic_fetch_add (&store->n_recent_shards, 1) % RECENT_SHARDS;

    atomic_store (&store->recent_shards[slot], ring_value (disk, key));
}

int shards_on_disk (store_t *store, disk_t *disk, const copykey_t *key)
{
    uint64_t own = ring_value (disk, key);
    unsigned k, index, siblings = 0;
    copykey_t sibling = *key;
    entry_t entry;

    if (!stripe_split_part (key->part, &k, &index))
        return 0;
    for (size_t i = 0; i < RECENT_SHARDS; i++) {
        uint64_t value = atomic_load (&store->recent_shards[i]);
        if (value == own)
            return -1;
        if (value >> 8 == own >> 8)
            siblings |= 1U << value % STRIPE_SHARDS_MAX;
    }
    if (disk->usable && disk_answers (disk, NULL) == DFS_OK && disk_try (disk)) {
        for (unsigned i = 0; i < k + STRIPE_PARITY_MAX; i++) {
            sibling.part = stripe_part (k, i);
            if (i != index && disk_find (disk, &sibling, &entry, NULL) == 1)
                siblings |= 1U << i;
        }
        pthread_mutex_unlock (&disk->lock);
    }
    return __builtin_popcount (siblings);
}

static bool supersedes (const entry_t *entry, const record_t *rec)
{
    return entry->stripe.id != rec->stripe.id && entry->birth >= rec->birth;
}

int shards_claim (disk_t *disk, const record_t *rec)
{
    const entry_t *queued = entry_table_get (disk->renewing, &rec->key);
    entry_t entry;

    if ((queued && supersedes (queued, rec)) ||
        (disk_find (disk, &rec->key, &entry, NULL) == 1 && supersedes (&entry, rec)))
        return DFS_EEXIST;
    if (!queued || queued->birth < rec->birth)
        entry_table_put (disk->renewing, &rec->key,
                         &(entry_t){.birth = rec->birth, .stripe = rec->stripe});
    return DFS_OK;
}
