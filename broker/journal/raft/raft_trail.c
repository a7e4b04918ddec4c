/* SPDX-License-Identifier: MPL-2.0 */
/* Maintains the part of the library's trail that precedes the snapshot. The trail is a
 * circular buffer with the last index of each term in the log. The library can fill it
 * only from an array of all entries, and can shorten it only with a new snapshot. A
 * long retained log allows neither, so this file edits the trail directly. */
#include <inttypes.h>
#include <stdlib.h>

#include "broker/journal/raft/raft_private.h"
#include "common/memory.h"

typedef struct term_run {
    uint64_t last, term;
} term_run_t;

static uint64_t stored_term (const raft_driver_t *self, uint64_t index)
{
    const raft_driver_ops_t *ops = &self->config.ops;
    enum record_type type;
    uint64_t term;

    return ops->look (index, &term, &type, ops->arg) ? term : 0;
}

/* Returns the run of entries that starts at FIRST and ends at LAST or before it. */
static term_run_t find_run (const raft_driver_t *self, uint64_t first, uint64_t last)
{
    const uint64_t term = stored_term (self, first);

    while (first < last) {
        const uint64_t middle = last - (last - first) / 2;
        if (stored_term (self, middle) == term)
            first = middle;
        else
            last = middle - 1;
    }
    return (term_run_t){first, term};
}

void driver_extend_trail (raft_driver_t *self, uint64_t first)
{
    struct raft_trail *trail = &self->r.trail;
    term_run_t *runs = NULL;
    size_t n = 0, cap = 0;

    if (self->failed.code || first > trail->offset)
        return;
    for (uint64_t index = first; index <= trail->offset; index = runs[n++].last + 1) {
        ARRAY_GROW (runs, cap, n);
        runs[n] = find_run (self, index, trail->offset);
        if (runs[n].term == 0)
            driver_fail (self, DFS_EDAMAGED, "log entry %" PRIu64 " is missing", index);
    }
    for (unsigned i = trail->front; i != trail->back; i = (i + 1) % trail->size) {
        n -= runs[n - 1].term == trail->records[i].term;
        ARRAY_GROW (runs, cap, n);
        runs[n++] = (term_run_t){trail->records[i].index, trail->records[i].term};
    }
    raft_free (trail->records);
    trail->size = (unsigned)n + 1;
    trail->records = raft_calloc (trail->size, sizeof *trail->records);
    for (size_t i = 0; i < n; i++) {
        trail->records[i].index = runs[i].last;
        trail->records[i].term = runs[i].term;
    }
    trail->front = 0;
    trail->back = (unsigned)n;
    trail->offset = first - 1;
    free (runs);
}

uint64_t raft_driver_first (const raft_driver_t *self)
{
    return self->r.trail.offset + 1;
}

void raft_driver_trim (raft_driver_t *self, uint64_t index)
{
    struct raft_trail *trail = &self->r.trail;

    if (index > self->point.index)
        index = self->point.index;
    if (self->failed.code || self->r.snapshot.installing || index <= trail->offset)
        return;
    while (trail->front != trail->back && trail->records[trail->front].index <= index)
        trail->front = (trail->front + 1) % trail->size;
    trail->offset = index;
    raft_tail_evict (&self->tail, index, 0);
    self->config.ops.trim (index, self->config.ops.arg);
}
