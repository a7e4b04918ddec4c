/* SPDX-License-Identifier: MPL-2.0 */
/* The names form a ring, so the oldest name is replaced first. A search starts at the
 * newest name, because a listing usually continues near it. */
#include "client/mount/state/offset_names.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "common/map.h"
#include "common/memory.h"

#define SLOTS 16384

typedef struct slot {
    uint64_t dir;
    uint32_t tag;
    char *name;
} slot_t;

struct offset_names {
    pthread_mutex_t lock;
    size_t added;
    slot_t slots[SLOTS];
};

offset_names_t *offset_names_new (void)
{
    offset_names_t *self = memory_zalloc (sizeof *self);

    pthread_mutex_init (&self->lock, NULL);
    return self;
}

void offset_names_destroy (offset_names_t **self_p)
{
    offset_names_t *self = *self_p;

    if (!self)
        return;
    for (size_t i = 0; i < SLOTS; i++)
        free (self->slots[i].name);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}

uint32_t offset_names_tag (const char *name)
{
    return (uint32_t)(map_hash_bytes (name, strlen (name)) % UINT32_MAX) + 1;
}

uint32_t offset_names_add (offset_names_t *self, uint64_t dir, const char *name)
{
    const slot_t new = {dir, offset_names_tag (name), memory_strdup (name)};

    pthread_mutex_lock (&self->lock);
    slot_t *slot = &self->slots[self->added++ % SLOTS];
    free (slot->name);
    *slot = new;
    pthread_mutex_unlock (&self->lock);
    return new.tag;
}

char *offset_names_find (offset_names_t *self, uint64_t dir, uint32_t tag)
{
    char *name = NULL;

    pthread_mutex_lock (&self->lock);
    for (size_t age = 1; !name && age <= SLOTS; age++) {
        const slot_t *slot = &self->slots[(self->added - age) % SLOTS];
        if (slot->dir == dir && slot->tag == tag)
            name = memory_strdup (slot->name);
    }
    pthread_mutex_unlock (&self->lock);
    return name;
}

void offset_names_handover (offset_names_t *self, handover_t *state)
{
    for (size_t i = 0, n = handover_number (state, SLOTS); i < n; i++) {
        const slot_t *slot = &self->slots[(self->added + i) % SLOTS];
        const uint64_t dir = handover_number (state, slot->dir);
        char *name = handover_text (state, slot->name);
        if (name && state->loading)
            offset_names_add (self, dir, name);
        free (name);
    }
}
