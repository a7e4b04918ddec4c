/* SPDX-License-Identifier: MPL-2.0 */
/* Failure domains. A location such as "dc1/rack1/host1" is converted once into a path
 * of numbers. Two locations are the closer, the more leading components they share. The
 * module has no global state, and a domains_t belongs to one thread. */
#ifndef BROKER_CORE_CLUSTER_DOMAINS_H
#define BROKER_CORE_CLUSTER_DOMAINS_H

#include "broker/core/types.h"
#include "common/map.h"

#define DOMAIN_DEPTH CORE_DOMAIN_LEVELS /* a longer path is truncated */

typedef struct domain_path {
    uint32_t depth;
    uint64_t nodes[DOMAIN_DEPTH]; /* each identifies the path up to that level */
} domain_path_t;

/* Converts LOCATION into a path. Empty components are skipped. */
domain_path_t domains_path (const char *location);
/* Returns the number of leading components that A and B share. */
uint32_t domains_common (const domain_path_t *a, const domain_path_t *b);
/* Returns the distance from A to B as a cost in bytes, which is comparable to the
 * length of a worker's queue. */
uint64_t domains_distance (const domain_path_t *a, const domain_path_t *b);

/* The number of workers in each domain. A zeroed struct is empty. */
typedef struct domains {
    map_t *sizes;                  /* by node; empty domains are absent */
    uint32_t levels[DOMAIN_DEPTH]; /* non-empty domains on each level */
} domains_t;

void domains_clear (domains_t *self);
/* domains_count adds DELTA (1 or -1) to each domain of PATH. domains_size returns the
 * count of the domain NODE. */
void domains_count (domains_t *self, const domain_path_t *path, int delta);
size_t domains_size (const domains_t *self, uint64_t node);

#endif
