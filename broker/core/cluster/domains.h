/* SPDX-License-Identifier: MPL-2.0 */
/* Failure domains: location paths ("dc1/rack1/host1"), whose components are turned into
 * numbers once. How near two places are is the number of components they share. */
#ifndef BROKER_CORE_CLUSTER_DOMAINS_H
#define BROKER_CORE_CLUSTER_DOMAINS_H

#include "broker/core/types.h"
#include "common/map.h"

#define DOMAIN_DEPTH CORE_DOMAIN_LEVELS /* a longer path is cut */

typedef struct domain_path {
    uint32_t depth;
    uint64_t nodes[DOMAIN_DEPTH]; /* each stands for "all components so far" */
} domain_path_t;

/* Numbers of LOCATION; empty components are skipped. */
domain_path_t domains_path (const char *location);
/* Components that A and B share from the left: 0 when they differ in the first. */
uint32_t domains_common (const domain_path_t *a, const domain_path_t *b);
/* How far apart they are, in bytes: one rather waits for so many than goes there. */
uint64_t domains_distance (const domain_path_t *a, const domain_path_t *b);

/* How many are in each domain. Zeroed: nobody is anywhere. */
typedef struct domains {
    map_t *sizes;                  /* by node; those without anybody are not there */
    uint32_t levels[DOMAIN_DEPTH]; /* domains that have anybody */
} domains_t;

void domains_clear (domains_t *self);
/* One more (DELTA 1) or fewer (-1) in each domain of PATH; how many NODE has now. */
void domains_count (domains_t *self, const domain_path_t *path, int delta);
size_t domains_size (const domains_t *self, uint64_t node);

#endif
