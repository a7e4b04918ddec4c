/* SPDX-License-Identifier: MPL-2.0 */
/* All watches share one ring of events, which is sorted by sequence number. */
#include "broker/namespace/events/event_watch.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/memory.h"
#include "common/units.h"

#define WATCH_LIFE (30 * SEC)

enum {
    WATCHES_MAX = 256,
    RING_EVENTS = 32768,
    RING_BYTES = 16 << 20,
    PATHS_SEARCHED = 1024,
};

typedef struct watch {
    uint64_t dir, since, renewed_ns;
} watch_t;

typedef struct event_watches {
    watch_t all[WATCHES_MAX];
    size_t n;
    watched_event_t *ring[RING_EVENTS];
    uint64_t first, end; /* positions in the ring */
    size_t bytes;
} watches_t;

static watched_event_t *event_at (const watches_t *self, uint64_t position)
{
    return self->ring[position % RING_EVENTS];
}

static void free_event (watches_t *self, uint64_t position)
{
    watched_event_t *event = event_at (self, position);

    self->bytes -= event->len;
    free (event->path);
    free (event);
}

static watch_t *find_watch (watches_t *self, uint64_t dir)
{
    for (size_t i = 0; self && i < self->n; i++)
        if (self->all[i].dir == dir)
            return &self->all[i];
    return NULL;
}

bool event_watch_has (const namespace_t *ns, uint64_t dir)
{
    return find_watch (ns->watches, dir);
}

static void expire (watches_t *self, uint64_t now)
{
    for (size_t i = self->n; i-- > 0;)
        if ((uint64_t)llabs ((int64_t)(now - self->all[i].renewed_ns)) > WATCH_LIFE)
            self->all[i] = self->all[--self->n];
}

int event_watch_renew (namespace_t *ns, uint64_t dir, uint64_t now, uint64_t *since,
                       dfs_error_t *err)
{
    if (!ns->watches)
        ns->watches = memory_zalloc (sizeof *ns->watches);
    watches_t *self = ns->watches;
    watch_t *watch = find_watch (self, dir);

    if (!watch) {
        expire (self, now);
        if (self->n == WATCHES_MAX)
            return fail (err, DFS_ETOOBIG, "clients already watch %d directories",
                         WATCHES_MAX);
        watch = &self->all[self->n++];
        *watch = (watch_t){.dir = dir, .since = event_sequence_at (ns->applied + 1)};
    }
    watch->renewed_ns = now;
    *since = watch->since;
    return 0;
}

void event_watch_add (namespace_t *ns, const watched_event_t *where, const char *path,
                      Dfs__ObjectEvent *event)
{
    watches_t *self = ns->watches;
    const uint64_t last =
        self->first < self->end ? event_at (self, self->end - 1)->sequence : 0;

    while (self->end - self->first == RING_EVENTS || self->bytes > RING_BYTES) {
        const watched_event_t *oldest = event_at (self, self->first);
        watch_t *watch = find_watch (self, oldest->top);

        if (watch)
            watch->since = MAX (watch->since, oldest->sequence);
        free_event (self, self->first++);
    }
    event->sequence = MAX (last, event_sequence_at (ns->applied + 1)) + 1;
    watched_event_t *row =
        memory_alloc (sizeof *row + dfs__object_event__get_packed_size (event));
    *row = *where;
    row->sequence = event->sequence;
    row->path = memory_strdup (path);
    row->len = dfs__object_event__pack (event, row->packed);
    self->bytes += row->len;
    self->ring[self->end++ % RING_EVENTS] = row;
}

const watched_event_t *event_watch_next (const namespace_t *ns, uint64_t top,
                                         uint64_t after)
{
    const watches_t *self = ns->watches;
    uint64_t low = self->first;

    for (uint64_t high = self->end; low < high;) {
        const uint64_t middle = low + (high - low) / 2;

        if (event_at (self, middle)->sequence <= after)
            low = middle + 1;
        else
            high = middle;
    }
    while (low < self->end && event_at (self, low)->top != top)
        low++;
    return low < self->end ? event_at (self, low) : NULL;
}

const char *event_watch_path (const namespace_t *ns, uint64_t top, uint64_t inode)
{
    const watches_t *self = ns->watches;

    for (uint64_t i = self->end; i-- > self->first && self->end - i <= PATHS_SEARCHED;)
        if (event_at (self, i)->inode == inode && event_at (self, i)->top == top)
            return event_at (self, i)->path;
    return "";
}

void event_watch_finish (const op_t *op, bool refused)
{
    watches_t *self = op->ns->watches;
    const uint64_t start = event_sequence_at (op->ns->applied + 1);

    if (!self)
        return;
    while (refused && self->first < self->end &&
           event_at (self, self->end - 1)->sequence > start)
        free_event (self, --self->end);
    expire (self, op->time);
    if (self->n == 0)
        event_watch_destroy (op->ns);
}

void event_watch_destroy (namespace_t *ns)
{
    while (ns->watches && ns->watches->first < ns->watches->end)
        free_event (ns->watches, ns->watches->first++);
    free (ns->watches);
    ns->watches = NULL;
}
