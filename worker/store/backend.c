/* SPDX-License-Identifier: MPL-2.0 */
/* Passes each call of store.h to the implementation that owns the object. The rules
 * for threads are those of store.h. The calls that use disks are counted, so that a
 * disk can be replaced without a lock that a hung call would hold. */
#include "worker/store/backend.h"

#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>

static atomic_uint calls[2], phase;

static unsigned begin_call (void)
{
    for (;;) {
        const unsigned began = phase;

        calls[began]++;
        if (phase == began)
            return began;
        calls[began]--;
    }
}

static void end_call (const unsigned *began)
{
    calls[*began]--;
}

#define COUNT_CALL()                                                                   \
    const unsigned call __attribute__ ((cleanup (end_call), unused)) = begin_call ()

void store_wait_for_calls (void)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

    pthread_mutex_lock (&lock);
    const unsigned ended = atomic_fetch_xor (&phase, 1);
    while (calls[ended] > 0)
        usleep (2000);
    pthread_mutex_unlock (&lock);
}

static const store_backend_t *backend_of (const void *object)
{
    const store_backend_t *backend = *(const store_backend_t *const *)object;

    return backend ? backend : &disks_backend;
}

void store_close (store_t **self_p)
{
    if (*self_p)
        backend_of (*self_p)->close (self_p);
}

store_append_t *store_begin (store_t *self, const store_new_t *what, uint64_t cookie,
                             dfs_error_t *err)
{
    COUNT_CALL ();
    return backend_of (self)->begin (self, what, cookie, err);
}

int store_write (store_append_t *append, uint64_t offset, const void *data, size_t len,
                 const uint32_t *crcs, dfs_error_t *err)
{
    return backend_of (append)->write (append, offset, data, len, crcs, err);
}

void store_seal (store_append_t **append_p)
{
    if (*append_p)
        backend_of (*append_p)->seal (append_p);
}

void store_abort (store_append_t **append_p)
{
    if (*append_p)
        backend_of (*append_p)->abort (append_p);
}

int store_put (store_t *self, const store_new_t *what, const void *data,
               const uint32_t *crcs, uint64_t cookie, dfs_error_t *err)
{
    COUNT_CALL ();
    return backend_of (self)->put (self, what, data, crcs, cookie, err);
}

int store_find (store_t *self, const copykey_t *key, store_info_t *info,
                dfs_error_t *err)
{
    COUNT_CALL ();
    return backend_of (self)->find (self, key, info, err);
}

store_chunk_t *store_open_chunk (store_t *self, const copykey_t *key, dfs_error_t *err)
{
    COUNT_CALL ();
    return backend_of (self)->open_chunk (self, key, err);
}

void store_close_chunk (store_chunk_t **chunk_p)
{
    if (*chunk_p)
        backend_of (*chunk_p)->close_chunk (chunk_p);
}

const store_info_t *store_chunk_info (const store_chunk_t *chunk)
{
    return backend_of (chunk)->chunk_info (chunk);
}

bool store_mark_read (store_chunk_t *chunk)
{
    return backend_of (chunk)->mark_read (chunk);
}

int store_read (store_chunk_t *chunk, uint64_t offset, void *buf, size_t len,
                uint32_t *crcs, bool check, dfs_error_t *err)
{
    return backend_of (chunk)->read (chunk, offset, buf, len, crcs, check, err);
}

bool store_prefetch (store_chunk_t *chunk, uint64_t offset, uint64_t len)
{
    const store_backend_t *backend = backend_of (chunk);

    return backend->prefetch ? backend->prefetch (chunk, offset, len) : true;
}

void store_read_ahead (store_chunk_t *chunk, uint64_t offset, uint64_t len)
{
    const store_backend_t *backend = backend_of (chunk);

    if (backend->read_ahead)
        backend->read_ahead (chunk, offset, len);
}

void store_outdated (store_t *self)
{
    const store_backend_t *backend = backend_of (self);

    if (backend->outdated)
        backend->outdated (self);
}

void store_tune (store_t *self, uint64_t scrub_rate, uint64_t cache_size)
{
    backend_of (self)->tune (self, scrub_rate, cache_size);
}

void store_cache_counts (store_t *self, uint64_t *hits, uint64_t *misses)
{
    const store_backend_t *backend = backend_of (self);

    *hits = *misses = 0;
    if (backend->cache_counts)
        backend->cache_counts (self, hits, misses);
}

int store_verify (store_t *self, const copykey_t *key, uint64_t *bytes,
                  dfs_error_t *err)
{
    COUNT_CALL ();
    return backend_of (self)->verify (self, key, bytes, err);
}

int store_drop (store_t *self, const copykey_t *key, uint64_t birth_limit,
                dfs_error_t *err)
{
    COUNT_CALL ();
    return backend_of (self)->drop (self, key, birth_limit, err);
}

int store_restore (store_t *self, const copykey_t *key, dfs_error_t *err)
{
    COUNT_CALL ();
    return backend_of (self)->restore (self, key, err);
}

int store_reclaim (store_t *self, uint64_t before, dfs_error_t *err)
{
    COUNT_CALL ();
    return backend_of (self)->reclaim (self, before, err);
}

int store_compact (store_t *self, unsigned live_percent, dfs_error_t *err)
{
    COUNT_CALL ();
    const store_backend_t *backend = backend_of (self);

    return backend->compact ? backend->compact (self, live_percent, err) : DFS_OK;
}

void store_acknowledge (store_t *self, uint32_t disk, uint64_t seq)
{
    COUNT_CALL ();
    const store_backend_t *backend = backend_of (self);

    if (backend->acknowledge)
        backend->acknowledge (self, disk, seq);
}

int store_move (store_t *self, dfs_error_t *err)
{
    const store_backend_t *backend = backend_of (self);

    return backend->move ? backend->move (self, err) : 0;
}

int store_scrub (store_t *self, uint64_t budget, uint64_t since, dfs_error_t *err)
{
    COUNT_CALL ();
    return backend_of (self)->scrub (self, budget, since, err);
}

void store_scrub_pass (store_t *self)
{
    COUNT_CALL ();
    backend_of (self)->scrub_pass (self);
}

void store_scrub_state (store_t *self, store_scrub_t *out)
{
    COUNT_CALL ();
    backend_of (self)->scrub_state (self, out);
}

int store_changes (store_t *self, uint32_t disk, uint64_t first, store_change_t *out,
                   size_t max, dfs_error_t *err)
{
    COUNT_CALL ();
    return backend_of (self)->changes (self, disk, first, out, max, err);
}

int store_inventory (store_t *self, uint32_t disk, const copykey_t *after,
                     store_info_t *out, size_t max, uint64_t *seq, dfs_error_t *err)
{
    COUNT_CALL ();
    return backend_of (self)->inventory (self, disk, after, out, max, seq, err);
}

size_t store_disks (store_t *self, store_disk_t *out, size_t max)
{
    COUNT_CALL ();
    return backend_of (self)->disks (self, out, max);
}

bool store_give_up (store_t *self)
{
    COUNT_CALL ();
    const store_backend_t *backend = backend_of (self);

    return backend->give_up ? backend->give_up (self) : false;
}

uint64_t store_heal (store_t *self)
{
    const store_backend_t *backend = backend_of (self);

    return backend->heal ? backend->heal (self) : 0;
}
