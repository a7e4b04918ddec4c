/* SPDX-License-Identifier: MPL-2.0 */
/* A bump allocator with a budget, also as a ProtobufCAllocator: unpacking a hostile
 * message fails with NULL at the budget instead of eating memory. One thread. */
#ifndef COMMON_ARENA_H
#define COMMON_ARENA_H

#include <stddef.h>
#include <protobuf-c/protobuf-c.h>

typedef struct arena arena_t;

/* BUDGET: bytes that may be out at once, between two resets. */
arena_t *arena_new (size_t budget);
void arena_destroy (arena_t **self_p);
/* 16-byte aligned, not zeroed; NULL past the budget. */
void *arena_alloc (arena_t *self, size_t size);
void *arena_zalloc (arena_t *self, size_t size);
/* For what is bounded far below the budget: zeroed, and never NULL. */
void *arena_need (arena_t *self, size_t size);
/* Likewise: an empty message of KIND. */
void *arena_message (arena_t *self, const ProtobufCMessageDescriptor *kind);
/* ITEMS, an array of pointers that only this function makes, with room behind the N
 * that are in use. NULL for the first one. */
void *arena_more (arena_t *self, void *items, size_t n);
/* Copies LEN bytes and adds a NUL behind them. */
void *arena_dup (arena_t *self, const void *data, size_t len);
/* Returns the bytes that the arena has taken from the heap. */
size_t arena_size (const arena_t *self);
/* Everything allocated so far is gone; memory is kept for the next use. */
void arena_reset (arena_t *self);
/* Frees everything that was allocated since arena_mark returned MARK. */
size_t arena_mark (const arena_t *self);
void arena_rewind (arena_t *self, size_t mark);
/* Each has what was allocated from the other. Both have the same budget. */
void arena_swap (arena_t *a, arena_t *b);
/* Returns borrowed, valid as long as the arena. Its free does nothing. */
ProtobufCAllocator *arena_allocator (arena_t *self);

#endif
