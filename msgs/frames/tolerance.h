/* SPDX-License-Identifier: MPL-2.0 */
/* Compares the fault tolerance of a stripe with that of replicas, on each level of the
 * failure domains. R replicas in a cluster with D domains on a level survive the loss
 * of min (R, D) - 1 of them, and a stripe that replaces them must survive as many.
 * Brokers and clients share this module, so that placement and reports agree. It has no
 * state, and any thread may call it. */
#ifndef MSGS_FRAMES_TOLERANCE_H
#define MSGS_FRAMES_TOLERANCE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "msgs/frames/stripe.h"

/* The levels below TOLERANCE_WORKERS are the components of a location. */
enum { TOLERANCE_WORKERS = 8, TOLERANCE_LEVELS };

/* The domains of a worker. A short location is also its domain on the deeper levels. */
typedef struct tolerance_site {
    uint64_t domain[TOLERANCE_LEVELS];
} tolerance_site_t;

/* The workers that can hold shards. The caller owns SITES. */
typedef struct tolerance_cluster {
    tolerance_site_t *sites;
    size_t n;
    uint32_t domains[TOLERANCE_LEVELS];
} tolerance_cluster_t;

/* A stripe, and the replicas that it has to match. */
typedef struct tolerance_stripe {
    const tolerance_cluster_t *cluster;
    uint32_t k, m, replicas;
    const tolerance_site_t *shards[STRIPE_SHARDS_MAX]; /* NULL: not placed */
} tolerance_stripe_t;

/* The outermost level on which a stripe is weaker than the replicas. */
typedef struct tolerance_gap {
    uint32_t level;
    uint32_t stripe, replicas; /* the losses that each form survives */
} tolerance_gap_t;

/* The effect of one more shard in a domain, from best to worst. */
enum tolerance_fit {
    TOLERANCE_EVEN,    /* every domain could have as many shards */
    TOLERANCE_UNEVEN,  /* only some domains can have as many */
    TOLERANCE_CROWDED, /* the stripe may become weaker than the replicas */
};

tolerance_site_t tolerance_site (const char *location, uint32_t worker);
/* Sorts the sites of CLUSTER, and counts its domains. */
void tolerance_count (tolerance_cluster_t *cluster);

/* Returns whether the placed shards are too close together, and then fills GAP unless
 * it is NULL. The other shards are assumed to survive. */
bool tolerance_is_lower (const tolerance_stripe_t *stripe, tolerance_gap_t *gap);
enum tolerance_fit tolerance_fit (const tolerance_stripe_t *stripe,
                                  const tolerance_site_t *site);
/* Returns whether the cluster can hold the empty STRIPE without a loss of tolerance.
 * Otherwise GAP, unless it is NULL, describes a good placement. */
bool tolerance_is_possible (tolerance_stripe_t stripe, tolerance_gap_t *gap);

#endif
