/* SPDX-License-Identifier: MPL-2.0 */
/* Identifies a domain by a hash that is chained over the components of its path. */
#include "broker/core/cluster/domains.h"

#include <string.h>

#include "common/units.h"

#define DISTANCE_COST (4 * MIB) /* per component that differs */

domain_path_t domains_path (const char *location)
{
    domain_path_t path = {0};
    uint64_t above = 0;
    size_t len;

    location += strspn (location, "/");
    while (path.depth < DOMAIN_DEPTH && (len = strcspn (location, "/")) > 0) {
        above = map_hash (above + map_hash_bytes (location, len));
        path.nodes[path.depth++] = above;
        location += len;
        location += strspn (location, "/");
    }
    return path;
}

uint32_t domains_common (const domain_path_t *a, const domain_path_t *b)
{
    uint32_t n = 0;

    while (n < a->depth && n < b->depth && a->nodes[n] == b->nodes[n])
        n++;
    return n;
}

uint64_t domains_distance (const domain_path_t *a, const domain_path_t *b)
{
    return (DOMAIN_DEPTH - domains_common (a, b)) * DISTANCE_COST;
}

void domains_clear (domains_t *self)
{
    map_destroy (&self->sizes, NULL);
    memset (self, 0, sizeof *self);
}

size_t domains_size (const domains_t *self, uint64_t node)
{
    return self->sizes ? (uintptr_t)map_get (self->sizes, node) : 0;
}

void domains_count (domains_t *self, const domain_path_t *path, int delta)
{
    if (!self->sizes)
        self->sizes = map_new (0);
    for (uint32_t i = 0; i < path->depth; i++) {
        size_t before = domains_size (self, path->nodes[i]);
        uintptr_t after = before + (size_t)delta;

        if (after > 0)
            map_put (self->sizes, path->nodes[i], (void *)after);
        else
            map_remove (self->sizes, path->nodes[i]);
        self->levels[i] += (after > 0) - (before > 0);
    }
}
