/* SPDX-License-Identifier: MPL-2.0 */
/* Caches the latest cluster status and the throughput of the last hour. A background
 * thread polls the brokers, so readers never wait for a broker. Any thread may read the
 * cache. */
#ifndef CLIENT_GATEWAY_CLUSTER_STATUS_CACHE_H
#define CLIENT_GATEWAY_CLUSTER_STATUS_CACHE_H

#include <stdbool.h>

#include "client/lib/dfs.h"
#include "client/tool/look.h"

#define STATUS_CACHE_STEP    10  /* seconds covered by one sample */
#define STATUS_CACHE_SAMPLES 360 /* samples kept, which make one hour */

typedef struct status_cache status_cache_t;

/* The bytes per second that all workers received and sent, averaged over one sample. */
typedef struct status_cache_sample {
    uint64_t wall; /* end of the sample, in ns since 1970 */
    double in, out;
    /* The mean latency of status requests and of client requests; 0: there were none.
     */
    uint64_t broker_ns, request_ns;
} status_cache_sample_t;

/* Borrows CLUSTER, which is the name of the cluster. */
status_cache_t *status_cache_new (const char *cluster);
/* Returns false if a status request is still in flight, so that its thread could not be
 * stopped. The program should then call _exit. */
bool status_cache_destroy (status_cache_t **self_p);

/* status_cache_read calls USE with the cached status. FRESH is true if a broker replied
 * within the last seconds. Otherwise STATUS has only the condition CLUSTER_UNREACHABLE
 * and the last known brokers. USE runs under the cache's lock, so it must return
 * quickly. */
typedef void (status_cache_read_f) (const dfs_status_t *status, bool fresh, void *arg);
void status_cache_read (status_cache_t *self, status_cache_read_f *use, void *arg);
/* Returns true if the leader and enough workers have responded recently. */
bool status_cache_can_serve (void);
/* True if the last probe of the workers has failed. */
extern _Atomic bool status_cache_lacks_workers;
/* The time of the cluster minus the boot clock, or 0. */
extern _Atomic uint64_t status_cache_offset;
/* Returns the time of the cluster in ns since 1970, or that of this host until a broker
 * has replied. */
uint64_t status_cache_now (void);
/* Adds the latency of a client's request to the sample in progress. */
void status_cache_add_latency (status_cache_t *self, uint64_t ns);
/* Copies the samples, oldest first, and returns their number. */
size_t status_cache_samples (status_cache_t *self,
                             status_cache_sample_t samples[STATUS_CACHE_SAMPLES]);

#endif
