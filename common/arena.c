/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "common/arena.h"

#define FIRST_BLOCK (16 * 1024)
#define KEEP_MAX    (256 * 1024) /* what a reset keeps */

typedef struct block {
    struct block *next;
    size_t cap;
    size_t used;
    _Alignas(16) uint8_t data[];
} block_t;

struct arena {
    ProtobufCAllocator allocator;
    block_t *blocks; /* the newest first */
    size_t budget;
    size_t out; /* given since the last reset */
};

static void *allocator_alloc (void *arg, size_t size)
{
    return arena_alloc (arg, size);
}

static void allocator_free (void *arg, void *data)
{
    (void)arg;
    (void)data;
}

arena_t *arena_new (size_t budget)
{
    arena_t *self = calloc (1, sizeof *self);
    assert (self);
    self->budget = budget;
    self->allocator.alloc = allocator_alloc;
    self->allocator.free = allocator_free;
    self->allocator.allocator_data = self;
    return self;
}

void arena_destroy (arena_t **self_p)
{
    arena_t *self = *self_p;
    if (!self)
        return;
    while (self->blocks) {
        block_t *next = self->blocks->next;
        free (self->blocks);
        self->blocks = next;
    }
    free (self);
    *self_p = NULL;
}

void *arena_alloc (arena_t *self, size_t size)
{
    if (size > self->budget)
        return NULL;
    size = (size + 15) & ~(size_t)15;
    if (size > self->budget - self->out)
        return NULL;
    block_t *b = self->blocks;
    if (!b || b->cap - b->used < size) {
        size_t cap = b ? 2 * b->cap : FIRST_BLOCK;
        if (cap > 1024 * 1024)
            cap = 1024 * 1024;
        if (cap < size)
            cap = size;
        b = malloc (sizeof *b + cap);
        assert (b);
        b->cap = cap;
        b->used = 0;
        b->next = self->blocks;
        self->blocks = b;
    }
    void *p = b->data + b->used;
    b->used += size;
    self->out += size;
    return p;
}

size_t arena_size (const arena_t *self)
{
    size_t size = sizeof *self;

    for (const block_t *b = self->blocks; b; b = b->next)
        size += sizeof *b + b->cap;
    return size;
}

void *arena_zalloc (arena_t *self, size_t size)
{
    void *p = arena_alloc (self, size);
    if (p)
        memset (p, 0, size);
    return p;
}

void *arena_need (arena_t *self, size_t size)
{
    void *p = arena_zalloc (self, size);

    assert (p);
    return p;
}

void *arena_more (arena_t *self, void *items, size_t n)
{
    void **more;

    if ((n & (n - 1)) != 0)
        return items; /* it has grown to the next power of two */
    more = arena_need (self, (n > 0 ? 2 * n : 1) * sizeof *more);
    if (n > 0)
        memcpy (more, items, n * sizeof *more);
    return more;
}

void *arena_message (arena_t *self, const ProtobufCMessageDescriptor *kind)
{
    ProtobufCMessage *message = arena_need (self, kind->sizeof_message);

    kind->message_init (message);
    return message;
}

void *arena_dup (arena_t *self, const void *data, size_t len)
{
    uint8_t *p = len < SIZE_MAX ? arena_alloc (self, len + 1) : NULL;
    if (p) {
        if (len)
            memcpy (p, data, len);
        p[len] = 0;
    }
    return p;
}

void arena_reset (arena_t *self)
{
    block_t *keep = NULL;
    while (self->blocks) {
        block_t *b = self->blocks;
        self->blocks = b->next;
        if (b->cap <= KEEP_MAX && (!keep || b->cap > keep->cap)) {
            free (keep);
            keep = b;
        } else
            free (b);
    }
    if (keep) {
        keep->used = 0;
        keep->next = NULL;
    }
    self->blocks = keep;
    self->out = 0;
}

size_t arena_mark (const arena_t *self)
{
    return self->out;
}

void arena_rewind (arena_t *self, size_t mark)
{
    while (self->out > mark) {
        block_t *newest = self->blocks;

        if (newest->used >= self->out - mark) {
            newest->used -= self->out - mark;
            self->out = mark;
        } else {
            self->out -= newest->used;
            self->blocks = newest->next;
            free (newest);
        }
    }
}

void arena_swap (arena_t *a, arena_t *b)
{
    block_t *blocks = a->blocks;
    size_t out = a->out;
    assert (a->budget == b->budget);
    a->blocks = b->blocks;
    a->out = b->out;
    b->blocks = blocks;
    b->out = out;
}

ProtobufCAllocator *arena_allocator (arena_t *self)
{
    return &self->allocator;
}
