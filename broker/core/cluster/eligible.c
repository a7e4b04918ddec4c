/* SPDX-License-Identifier: MPL-2.0 */
/* The workers that accept new chunks, sorted by location and ID. Each failure domain is
 * thus a contiguous range, which a binary search finds. This file is part of the
 * members module and runs on the storage thread. */
#include <string.h>

#include "broker/core/cluster/members_private.h"

/* Compares the first DEPTH components. */
static int order_paths (const domain_path_t *a, const domain_path_t *b, uint32_t depth)
{
    /* A path is padded with zeros, and no domain has the number 0. */
    for (uint32_t i = 0; i < depth; i++)
        if (a->nodes[i] != b->nodes[i])
            return a->nodes[i] < b->nodes[i] ? -1 : 1;
    return 0;
}

/* Returns the index of the first worker that does not sort before the first DEPTH
 * components of PATH and ID. */
static size_t position (const members_t *self, const domain_path_t *path,
                        uint32_t depth, uint32_t id)
{
    size_t low = 0, high = self->n_eligible;

    while (low < high) {
        size_t middle = (low + high) / 2;
        const worker_t *worker = self->eligible[middle];
        int order = order_paths (&worker->path, path, depth);

        if (order < 0 || (order == 0 && worker->member.id < id))
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

void eligible_add (core_t *core, worker_t *worker)
{
    members_t *self = core->members;
    size_t at = position (self, &worker->path, DOMAIN_DEPTH, worker->member.id);

    ARRAY_GROW (self->eligible, self->cap_eligible, self->n_eligible);
    memmove (self->eligible + at + 1, self->eligible + at,
             (self->n_eligible - at) * sizeof (worker_t *));
    self->eligible[at] = worker;
    self->n_eligible++;
    worker->eligible = true;
    domains_count (&self->eligible_domains, &worker->path, 1);
}

void eligible_remove (core_t *core, worker_t *worker)
{
    members_t *self = core->members;
    size_t at = position (self, &worker->path, DOMAIN_DEPTH, worker->member.id);

    self->n_eligible--;
    memmove (self->eligible + at, self->eligible + at + 1,
             (self->n_eligible - at) * sizeof (worker_t *));
    worker->eligible = false;
    domains_count (&self->eligible_domains, &worker->path, -1);
}

worker_t *const *members_eligible (const core_t *core, size_t *n)
{
    *n = core->members->n_eligible;
    return core->members->eligible;
}

size_t members_eligible_range (const core_t *core, const domain_path_t *path,
                               uint32_t level, size_t *n)
{
    *n = domains_size (&core->members->eligible_domains, path->nodes[level]);
    return position (core->members, path, level + 1, 0);
}
