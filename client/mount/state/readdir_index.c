/* SPDX-License-Identifier: MPL-2.0 */
/* The names are stored in blocks of a fixed count, so a number identifies its block. */
#include "client/mount/state/readdir_index.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/memory.h"
#include "common/units.h"

#define BLOCK_NAMES 1024
#define MEMORY_MAX  (256 * KIB) /* for full blocks; further blocks go to the file */

/* Up to BLOCK_NAMES names, each with its NUL. */
typedef struct block {
    char *names;  /* NULL if the block is in the file */
    off_t offset; /* the position in the file */
    size_t len, cap;
} block_t;

struct readdir_index {
    block_t *blocks;
    size_t n_blocks, cap_blocks;
    uint64_t count;
    size_t memory;
    FILE *file; /* NULL until a block overflows */
    off_t file_size;
    char *loaded; /* the block that was last read from the file */
    size_t loaded_block;
    uint64_t cursor;  /* the number that was read last */
    size_t cursor_at; /* the position of that name in its block */
};

readdir_index_t *readdir_index_new (void)
{
    return memory_zalloc (sizeof (readdir_index_t));
}

void readdir_index_destroy (readdir_index_t **self_p)
{
    readdir_index_t *self = *self_p;

    if (!self)
        return;
    for (size_t i = 0; i < self->n_blocks; i++)
        free (self->blocks[i].names);
    if (self->file)
        fclose (self->file);
    free (self->blocks);
    free (self->loaded);
    free (self);
    *self_p = NULL;
}

uint64_t readdir_index_count (const readdir_index_t *self)
{
    return self->count;
}

/* BLOCK stays in memory if the file cannot be written. */
static void move_to_file (readdir_index_t *self, block_t *block)
{
    if (!self->file)
        self->file = tmpfile ();
    if (!self->file || pwrite (fileno (self->file), block->names, block->len,
                               self->file_size) != (ssize_t)block->len)
        return;
    block->offset = self->file_size;
    self->file_size += (off_t)block->len;
    free (block->names);
    block->names = NULL;
}

void readdir_index_add (readdir_index_t *self, const char *name)
{
    size_t len = strlen (name) + 1;

    if (self->count % BLOCK_NAMES == 0) {
        ARRAY_GROW (self->blocks, self->cap_blocks, self->n_blocks);
        self->blocks[self->n_blocks++] = (block_t){0};
    }
    block_t *block = &self->blocks[self->n_blocks - 1];
    while (block->cap < block->len + len)
        ARRAY_GROW (block->names, block->cap, block->cap);
    memcpy (block->names + block->len, name, len);
    block->len += len;
    if (++self->count % BLOCK_NAMES == 0 && (self->memory += block->len) > MEMORY_MAX)
        move_to_file (self, block);
}

static const char *load (readdir_index_t *self, size_t index)
{
    const block_t *block = &self->blocks[index];

    if (block->names || (self->loaded && self->loaded_block == index))
        return block->names ? block->names : self->loaded;
    free (self->loaded);
    self->loaded = memory_zalloc (block->len);
    self->loaded_block = index;
    if (pread (fileno (self->file), self->loaded, block->len, block->offset) !=
        (ssize_t)block->len) {
        free (self->loaded);
        self->loaded = NULL;
    }
    return self->loaded;
}

const char *readdir_index_get (readdir_index_t *self, uint64_t number)
{
    const char *names = load (self, number / BLOCK_NAMES);

    if (!names)
        return NULL;
    if (self->cursor > number || self->cursor / BLOCK_NAMES != number / BLOCK_NAMES) {
        self->cursor = number - number % BLOCK_NAMES;
        self->cursor_at = 0;
    }
    for (; self->cursor < number; self->cursor++)
        self->cursor_at += strlen (names + self->cursor_at) + 1;
    return names + self->cursor_at;
}
