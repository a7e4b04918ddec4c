/* SPDX-License-Identifier: MPL-2.0 */
/* The cluster's state as it was a moment ago, and the speed of the last hour. One
 * thread asks; who wants to know never waits for a broker. Any thread. */
#ifndef CLIENT_GATEWAY_CLUSTER_STATUS_CACHE_H
#define CLIENT_GATEWAY_CLUSTER_STATUS_CACHE_H

#include <stdbool.h>

#include "client/lib/dfs.h"
#include "client/tool/look.h"

#define STATUS_CACHE_STEP    10  /* seconds of a sample */
#define STATUS_CACHE_SAMPLES 360 /* samples kept: an hour */

typedef struct status_cache status_cache_t;

/* Bytes a second that all workers together took in and sent out, mean of
 * STATUS_CACHE_STEP. */
typedef struct status_cache_sample {
    uint64_t wall; /* its end, ns since 1970; 0: there is no such sample */
    double in, out;
} status_cache_sample_t;

status_cache_t *status_cache_new (void);
/* False when a question is in the air: see look_destroy. */
bool status_cache_destroy (status_cache_t **self_p);

/* Calls USE with what is known. FRESH: the brokers have answered within the last
 * seconds; else STATUS is what they said last, all zero when they never did, and WHY
 * says what is wrong. USE must be short: others wait. */
typedef void (status_cache_read_f) (const dfs_status_t *status, bool fresh,
                                    const char *why, void *arg);
void status_cache_read (status_cache_t *self, status_cache_read_f *use, void *arg);
/* The samples, oldest first; returns how many. */
size_t status_cache_samples (status_cache_t *self,
                             status_cache_sample_t samples[STATUS_CACHE_SAMPLES]);

#endif
