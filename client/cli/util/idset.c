/* SPDX-License-Identifier: MPL-2.0 */
#include "client/cli/util/idset.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* The bits that a sample goes by are the same in all: others choose the place. */
static uint64_t *place (const idset_t *self, uint64_t id)
{
    size_t i = (size_t)(id * 0x9e3779b97f4a7c15ULL >> 20) & (self->cap - 1);
    while (self->slots[i] && self->slots[i] != id)
        i = (i + 1) & (self->cap - 1);
    return &self->slots[i];
}

static void grow (idset_t *self)
{
    uint64_t *old = self->slots;
    size_t n = self->cap;
    self->cap = n ? 2 * n : 1024;
    self->slots = calloc (self->cap, sizeof *self->slots);
    assert (self->slots);
    for (size_t i = 0; i < n; i++)
        if (old[i])
            *place (self, old[i]) = old[i];
    free (old);
}

bool idset_has (const idset_t *self, uint64_t id)
{
    id += id == 0; /* 0 is not to be expected either */
    return self->cap && *place (self, id);
}

bool idset_add (idset_t *self, uint64_t id)
{
    if (2 * (self->used + 1) > self->cap)
        grow (self);
    id += id == 0;
    uint64_t *slot = place (self, id);
    if (*slot)
        return false;
    *slot = id;
    self->used++;
    return true;
}

void idset_clear (idset_t *self)
{
    free (self->slots);
    memset (self, 0, sizeof *self);
}

/* FNV-1a, mixed so that all bits depend on all bytes. */
uint64_t idset_text (uint64_t seed, const char *text, size_t len)
{
    uint64_t h = seed ? seed : 0xcbf29ce484222325ULL;
    for (size_t i = 0; i < len; i++)
        h = (h ^ (unsigned char)text[i]) * 0x100000001b3ULL;
    h = (h ^ h >> 32) * 0xd6e8feb86659fd93ULL;
    return h ^ h >> 32;
}
