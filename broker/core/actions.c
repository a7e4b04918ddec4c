/* SPDX-License-Identifier: MPL-2.0 */
#include "broker/core/actions.h"

#include <assert.h>
#include <stdlib.h>

#include "common/arena.h"
#include "common/list.h"
#include "common/memory.h"

struct actions {
    action_t *items;
    size_t n;
    size_t cap;
    arena_t *arena; /* what they point to */
};

actions_t *actions_new (void)
{
    actions_t *self = memory_zalloc (sizeof *self);

    self->arena = arena_new (SIZE_MAX);
    return self;
}

void actions_destroy (actions_t **self_p)
{
    if (!*self_p)
        return;
    arena_destroy (&(*self_p)->arena);
    free ((*self_p)->items);
    free (*self_p);
    *self_p = NULL;
}

size_t actions_count (const actions_t *self)
{
    return self->n;
}

const action_t *actions_at (const actions_t *self, size_t i)
{
    return &self->items[i];
}

void actions_reset (actions_t *self)
{
    self->n = 0;
    arena_reset (self->arena);
}

action_t *actions_add (actions_t *self, enum action_type type)
{
    ARRAY_GROW (self->items, self->cap, self->n);
    self->items[self->n] = (action_t){.type = type};
    return &self->items[self->n++];
}

void *actions_alloc (actions_t *self, size_t size)
{
    return arena_need (self->arena, size);
}

void *actions_dup (actions_t *self, const void *data, size_t size)
{
    void *copy = arena_dup (self->arena, data, size);

    assert (copy);
    return copy;
}
