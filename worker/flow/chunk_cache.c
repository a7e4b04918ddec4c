/* SPDX-License-Identifier: MPL-2.0 */
/* Implements chunk_cache.h. Each entry reserves 64 KiB or more, so the cache has few
 * entries, and a list is enough. One mutex guards the list and the reference counts. A
 * ready entry never changes, so it is read without the mutex. */
#include "worker/flow/chunk_cache.h"

#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "common/list.h"
#include "common/memory.h"
#include "common/thread/mailbox.h"

struct cached_chunk {
    list_t link; /* a failed entry is in no list */
    chunk_cache_t *cache;
    copykey_t key;
    atomic_int state;
    unsigned refs;
    uint64_t bytes; /* reserved */
    store_info_t info;
    uint8_t *data;
};

struct chunk_cache {
    pthread_mutex_t lock;
    list_t entries; /* the least recently used first */
    uint64_t size, used;
    uint64_t fills;
    mailbox_t *wakeups;
};

chunk_cache_t *chunk_cache_new (uint64_t size)
{
    chunk_cache_t *self = memory_zalloc (sizeof *self);

    pthread_mutex_init (&self->lock, NULL);
    self->size = size;
    self->wakeups = mailbox_new ();
    return self;
}

static void evict (chunk_cache_t *self, cached_chunk_t *entry)
{
    assert (entry->refs == 0);
    list_remove (&entry->link);
    self->used -= entry->bytes;
    free (entry->data);
    free (entry);
}

void chunk_cache_destroy (chunk_cache_t **self_p)
{
    chunk_cache_t *self = *self_p;

    if (!self)
        return;
    LIST_EACH (cached_chunk_t, entry, &self->entries, link)
        evict (self, entry);
    mailbox_destroy (&self->wakeups, NULL);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}

int chunk_cache_fd (const chunk_cache_t *self)
{
    return mailbox_fd (self->wakeups);
}

void chunk_cache_clear_fd (chunk_cache_t *self)
{
    while (mailbox_pop (self->wakeups))
        continue;
}

cached_chunk_t *chunk_cache_find (chunk_cache_t *self, const copykey_t *key)
{
    cached_chunk_t *found = NULL;

    pthread_mutex_lock (&self->lock);
    LIST_EACH (cached_chunk_t, entry, &self->entries, link)
        if (copykey_cmp (&entry->key, key) == 0)
            found = entry;
    if (found) {
        found->refs++;
        list_remove (&found->link);
        list_push (&self->entries, &found->link);
    }
    pthread_mutex_unlock (&self->lock);
    return found;
}

cached_chunk_t *chunk_cache_reserve (chunk_cache_t *self, const copykey_t *key,
                                     uint64_t bytes)
{
    cached_chunk_t *added = NULL;

    pthread_mutex_lock (&self->lock);
    LIST_EACH (cached_chunk_t, entry, &self->entries, link)
        if (entry->refs == 0 && self->used + bytes > self->size)
            evict (self, entry);
    if (self->used + bytes <= self->size) {
        added = memory_zalloc (sizeof *added);
        added->cache = self;
        added->key = *key;
        added->refs = 1;
        added->bytes = bytes;
        self->used += bytes;
        list_push (&self->entries, &added->link);
    }
    pthread_mutex_unlock (&self->lock);
    return added;
}

void cached_chunk_fill (cached_chunk_t *self, const store_info_t *info, uint8_t *data)
{
    chunk_cache_t *cache = self->cache;

    assert (info->stored_len <= self->bytes);
    pthread_mutex_lock (&cache->lock);
    self->info = *info;
    self->info.disk = UINT32_MAX;
    self->info.seq = ++cache->fills;
    self->data = data;
    atomic_store (&self->state, CACHED_READY);
    pthread_mutex_unlock (&cache->lock);
    mailbox_push (cache->wakeups, cache);
}

void cached_chunk_fail (cached_chunk_t *self, bool damaged)
{
    chunk_cache_t *cache = self->cache;

    if (cached_chunk_state (self) != CACHED_PENDING)
        return;
    pthread_mutex_lock (&cache->lock);
    list_remove (&self->link);
    cache->used -= self->bytes;
    self->bytes = 0;
    atomic_store (&self->state, damaged ? CACHED_DAMAGED : CACHED_FAILED);
    pthread_mutex_unlock (&cache->lock);
    mailbox_push (cache->wakeups, cache);
}

void cached_chunk_release (cached_chunk_t **self_p)
{
    cached_chunk_t *self = *self_p;

    if (!self)
        return;
    chunk_cache_t *cache = self->cache;
    pthread_mutex_lock (&cache->lock);
    if (--self->refs == 0 && cached_chunk_state (self) >= CACHED_FAILED)
        evict (cache, self);
    pthread_mutex_unlock (&cache->lock);
    *self_p = NULL;
}

enum cached_state cached_chunk_state (const cached_chunk_t *self)
{
    return (enum cached_state)atomic_load (&self->state);
}

const store_info_t *cached_chunk_info (const cached_chunk_t *self)
{
    return &self->info;
}

const uint8_t *cached_chunk_data (const cached_chunk_t *self)
{
    return self->data;
}
