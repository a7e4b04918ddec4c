/* SPDX-License-Identifier: MPL-2.0 */
/* Maintains the reference counts of simulated chunks as clients commit and remove
 * files, and as a diverged leader miscounts them. */
#include <stdlib.h>

#include "t/sim/core/world_private.h"

void world_refer (world_t *self, const copykey_t *key, uint64_t refs)
{
    size_t id = world_chunk (self, key);
    sim_chunk_t *chunk = &self->chunks[id];

    if (refs > chunk->refs) {
        world_take (self, id);
    } else if (refs == 0 && chunk->refs > 0) {
        chunk->refs = 1;
        world_drop (self, id);
    }
    chunk->refs = refs;
    world_touch (self, chunk);
}

void world_take_file (world_t *self, size_t c)
{
    const sim_client_t *client = &self->clients[c];
    const world_files_t *files = self->config.files;
    copykey_t *keys = calloc (client->n + 1, sizeof *keys);

    for (size_t i = 0; i < client->n; i++) {
        keys[i] = world_key (client->chunks[i]);
        if (!files)
            world_take (self, client->chunks[i]);
    }
    if (files)
        files->commit (files->arg, self, c, keys, client->n);
    free (keys);
}

void world_drop_file (world_t *self, size_t c)
{
    const sim_client_t *client = &self->clients[c];
    const world_files_t *files = self->config.files;

    for (size_t i = 0; !files && i < client->n; i++)
        world_drop (self, client->chunks[i]);
    if (files)
        files->remove (files->arg, self, c);
}

/* --- a diverged leader --- */

typedef struct vote {
    uint64_t core, index;
} vote_t;

static void count_votes (world_t *self, void *arg)
{
    const vote_t *vote = arg;
    event_t event = {.type = EVENT_CONFIRMED, .u.confirmed = vote->index};

    if (self->diverged && vote->index >= self->diverged)
        event.u.confirmed = self->diverged - 1;
    if (vote->core == self->leader.id)
        world_feed (self, &event);
}

void world_confirm (world_t *self, uint64_t index)
{
    vote_t *vote = malloc (sizeof *vote);

    *vote = (vote_t){self->asks->id, index};
    world_at (self, self->now + world_delay (self, 50 * MS), count_votes, vote);
}

void world_diverge (world_t *self)
{
    self->diverged = ++self->log_index;
    for (size_t id = 0; id < self->n_chunks; id++) {
        const copykey_t key = world_key (id);

        if (rng_below (&self->rng, 8) > 0)
            continue;
        self->chunks[id].missed_refs = self->chunks[id].refs;
        world_refer (self, &key, 0);
    }
}

size_t world_outvote (world_t *self)
{
    size_t n = 0;

    for (size_t id = 0; id < self->n_chunks; id++) {
        sim_chunk_t *chunk = &self->chunks[id];

        if (chunk->missed_refs == 0)
            continue;
        world_touch (self, chunk);
        chunk->recorded = true;
        chunk->refs = chunk->missed_refs;
        chunk->missed_refs = chunk->freed = chunk->condemned = 0;
        for (size_t w = 0; w < self->config.workers; w++)
            if (chunk->dropped_at[w] >= self->diverged) {
                chunk->limit[w] = 0;
                n++;
            }
    }
    self->diverged = 0;
    world_new_leader (self, 0);
    return n;
}
