/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps the last ROWS changes in a ring buffer. The rows of each directory form a
 * linked list from the newest to the oldest. */
#include "broker/namespace/records/recent_changes.h"

#include <stdlib.h>
#include <string.h>

#include "broker/namespace/records/dirstat.h"
#include "common/map.h"
#include "common/memory.h"
#include "msgs/transport/envelope.h"

#define ROWS          16384
#define ALWAYS_LISTED 512 /* up to this many names never force a full listing */
#define ROW_BYTES     32  /* the packed size of a row without its name */

typedef struct row {
    uint64_t index, dir, inode;
    uint64_t before; /* the number of the directory's previous row; 0: none */
    size_t len;
    char *name;
} row_t;

struct changed {
    row_t *rows;    /* row N is at N modulo ROWS; numbers start at 1 */
    uint64_t count; /* the number of the newest row */
    uint64_t from;  /* the ring has all changes after this log index */
    map_t *last;    /* the newest row of each directory */
};

recent_changes_t *recent_changes_new (uint64_t index)
{
    recent_changes_t *self = memory_zalloc (sizeof *self);

    self->rows = memory_zalloc (ROWS * sizeof *self->rows);
    self->last = map_new (0);
    self->from = index;
    return self;
}

void recent_changes_destroy (recent_changes_t **self_p)
{
    recent_changes_t *self = *self_p;

    if (!self)
        return;
    for (size_t i = 0; i < ROWS; i++)
        free (self->rows[i].name);
    map_destroy (&self->last, NULL);
    free (self->rows);
    free (self);
    *self_p = NULL;
}

/* Frees the slot ROW for reuse. */
static void evict (recent_changes_t *self, row_t *row)
{
    if (!row->name)
        return;
    self->from = row->index;
    if (map_get (self->last, row->dir) == row)
        map_remove (self->last, row->dir);
    free (row->name);
}

void recent_changes_put (recent_changes_t *self, uint64_t index, uint64_t dir,
                         const void *name, size_t len, uint64_t inode)
{
    const uint64_t number = ++self->count;
    row_t *row = &self->rows[number % ROWS], *before;
    evict (self, row);
    before = map_get (self->last, dir);
    *row = (row_t){.index = index, .dir = dir, .inode = inode, .len = len};
    if (before) /* BEFORE is in the ring, so its slot determines its number */
        row->before = number - (uint64_t)(row - before + ROWS) % ROWS;
    row->name = memory_zalloc (len);
    memcpy (row->name, name, len);
    map_put (self->last, dir, row);
}

void recent_changes_add (op_t *op, uint64_t dir, const void *name, size_t len,
                         uint64_t inode)
{
    if (!op->untold && len > 0)
        recent_changes_put (op->ns->changed, op->ns->applied + 1, dir, name, len,
                            inode);
}

/* Returns the newest row of DIR, or NULL. */
static const row_t *newest_row (const recent_changes_t *self, uint64_t dir)
{
    return map_get (self->last, dir);
}

static const row_t *before (const recent_changes_t *self, const row_t *row)
{
    bool present = row->before && row->before + ROWS > self->count;

    return present ? &self->rows[row->before % ROWS] : NULL;
}

/* Counts the changes in DIR after log index AFTER, and their size in *BYTES. Stops as
 * soon as the size exceeds ROOM. */
static size_t count_after (const recent_changes_t *self, uint64_t dir, uint64_t after,
                           size_t room, size_t *bytes)
{
    size_t n = 0;

    *bytes = 0;
    for (const row_t *row = newest_row (self, dir);
         row && row->index > after && *bytes <= room; row = before (self, row)) {
        *bytes += row->len + ROW_BYTES;
        n++;
    }
    return n;
}

/* Returns true if N names are such a large part of DIR that a full listing takes no
 * longer than a lookup of each name. */
static bool listing_is_cheaper (view_t *view, uint64_t dir, size_t n)
{
    dirstat_t below;

    if (n <= ALWAYS_LISTED)
        return false;
    return !view->counted || dirstat_read (view, dir, &below, NULL) <= 0 ||
           below.n[D_FILES] + below.n[D_DIRECTORIES] + below.n[D_OTHERS] < 2 * n;
}

void recent_changes_list (namespace_t *self, bool versions, uint64_t dir,
                          uint64_t after, size_t *room, arena_t *arena,
                          Dfs__StatResult *out)
{
    const recent_changes_t *changed = versions ? self->changed_versions : self->changed;
    size_t bytes;

    if (after < changed->from)
        return;
    size_t n = count_after (changed, dir, after, *room, &bytes);
    if (bytes > *room || (!versions && listing_is_cheaper (&self->view, dir, n)))
        return;
    *room -= bytes;
    out->changed = arena_need (arena, (n + 1) * sizeof *out->changed);
    for (const row_t *row = newest_row (changed, dir); out->n_changed < n;
         row = before (changed, row)) {
        Dfs__ChangedName *name = message_new (arena, changed_name);
        name->name.data = arena_dup (arena, row->name, row->len);
        name->name.len = row->len;
        name->inode = row->inode;
        out->changed[out->n_changed++] = name;
    }
    out->has_all_changed = out->all_changed = true;
}
