/* SPDX-License-Identifier: MPL-2.0 */
/* Maintains the reference counts of simulated chunks as clients commit and remove
 * files. */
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
