/* SPDX-License-Identifier: MPL-2.0 */
/* Bytes that were written go to workers: whole chunks as soon as they are there, so
 * that some are always on their way, and the rest with the commit that needs them. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/file/file.h"
#include "client/lib/put/put.h"
#include "client/lib/session/async.h"
#include "common/thread/thread.h"
#include "common/units.h"

#define LOOK_AGAIN (100 * MS) /* whether a thread that waits was interrupted */

/* Runs on their way, with their bytes shared. */
typedef struct load {
    size_t n;
    dfs_put_item_t *items;
    put_extra_t *extras;
} load_t;

static bool fits_inline (const dfs_file_t *self, const file_place_t *place,
                         uint64_t length)
{
    const conn_facts_t facts = client_facts (self->dfs);

    return !place->no_inline && length <= facts.inline_max && place->replicas > 0 &&
           place->replicas <= facts.replicas;
}

static void stored (run_t *run, enum extent_kind kind, const uint8_t digest[32],
                    uint64_t index, uint32_t policy)
{
    run->extent = (extent_t){.kind = kind,
                             .offset = run->offset,
                             .length = run->length,
                             .chunk_length = run->length};
    memcpy (run->extent.digest, digest, 32);
    run->index = index;
    run->policy = policy;
    run->stored = true;
}

static load_t new_load (const overlay_t *runs)
{
    load_t load = {.items = calloc (runs->n + 1, sizeof *load.items),
                   .extras = calloc (runs->n + 1, sizeof *load.extras)};

    assert (load.items && load.extras);
    return load;
}

static void add (load_t *load, run_t *run)
{
    run->leaving = true;
    load->items[load->n].dest = "/";
    load->extras[load->n++] = (put_extra_t){.data = overlay_share (run->data),
                                            .size = run->length,
                                            .shared = true,
                                            .no_file = true};
}

static int bring (dfs_file_t *self, load_t *load, const file_place_t *place,
                  dfs_error_t *err)
{
    dfs_put_options_t options = {.chunk_size = CHUNK_SIZE_MAX, /* a run is one chunk */
                                 .policy = place->policy,
                                 .replicas = place->replicas};

    return load->n == 0 ? 0
                        : put_until (self->dfs, load->items, load->extras, load->n,
                                     &options, err);
}

/* With the lock: what is still as it was is stored now, unless that has failed. */
static void arrive (dfs_file_t *self, load_t *load, uint32_t policy)
{
    size_t next = 0, later = 0;

    for (size_t i = 0; i < load->n; i++) {
        const put_extra_t *extra = &load->extras[i];
        run_t *run = overlay_find (&self->sending, extra->data, extra->size, &next);
        if (!run)
            run = overlay_find (&self->dirty, extra->data, extra->size, &later);
        if (run && run->leaving) {
            run->leaving = false;
            if (load->items[i].code == 0 && extra->index > 0)
                stored (run, EXTENT_CHUNK, extra->digest, extra->index, policy);
        }
        overlay_unshare (extra->data);
    }
    pthread_cond_broadcast (&self->calm);
    free (load->items);
    free (load->extras);
}

/* --- before the commit --- */

static bool is_whole (const dfs_file_t *self, const run_t *run)
{
    return run->kind == RUN_DATA && !run->stored && !run->leaving &&
           run->length == self->chunk_size;
}

/* What fails here is tried again by the commit, which tells of it. */
static int store_whole (dfs_t *dfs, void *arg, dfs_error_t *err)
{
    dfs_file_t *self = arg;
    (void)dfs;
    pthread_mutex_lock (&self->lock);
    const file_place_t place = {.policy = self->attr.policy,
                                .replicas = self->attr.replicas};
    load_t load = new_load (&self->dirty);
    self->store_queued = false;
    for (size_t i = 0; i < self->dirty.n; i++)
        if (is_whole (self, &self->dirty.runs[i]))
            add (&load, &self->dirty.runs[i]);
    pthread_mutex_unlock (&self->lock);
    int rc = bring (self, &load, &place, err);
    pthread_mutex_lock (&self->lock);
    arrive (self, &load, place.policy);
    pthread_mutex_unlock (&self->lock);
    file_unref (&self);
    return rc;
}

void file_store_early (dfs_file_t *self)
{
    const file_place_t place = {.replicas = self->attr.replicas};

    if (self->store_queued || fits_inline (self, &place, self->chunk_size))
        return;
    file_ref (self);
    self->store_queued = async_run (self->dfs, store_whole, self);
    if (!self->store_queued)
        file_unref (&(dfs_file_t *){self});
}

/* --- with the commit --- */

/* With the lock: waits for those of SENDING that are on their way already. */
static int wait_for_others (dfs_file_t *self, dfs_error_t *err)
{
    for (size_t i = 0; i < self->sending.n; i++)
        while (self->sending.runs[i].leaving) {
            if (client_interrupted (self->dfs))
                return fail (err, DFS_ECANCELED, "canceled");
            thread_cond_wait (&self->calm, &self->lock, LOOK_AGAIN);
        }
    return 0;
}

/* Only the thread that commits changes SENDING, once nothing of it is on its way. */
int file_store (dfs_file_t *self, const file_place_t *place, dfs_error_t *err)
{
    uint8_t digest[32];

    pthread_mutex_lock (&self->lock);
    int rc = wait_for_others (self, err);
    pthread_mutex_unlock (&self->lock);
    if (rc < 0)
        return rc;
    load_t load = new_load (&self->sending);
    for (size_t i = 0; i < self->sending.n; i++) {
        run_t *run = &self->sending.runs[i];
        if (run->kind != RUN_DATA || (run->stored && run->policy == place->policy))
            continue;
        if (fits_inline (self, place, run->length)) {
            digest_sha256 (run->data, run->length, digest);
            stored (run, EXTENT_INLINE, digest, UINT64_MAX, place->policy);
        } else
            add (&load, run);
    }
    rc = bring (self, &load, place, err);
    pthread_mutex_lock (&self->lock);
    arrive (self, &load, place->policy);
    pthread_mutex_unlock (&self->lock);
    return rc;
}
