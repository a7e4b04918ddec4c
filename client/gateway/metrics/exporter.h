/* SPDX-License-Identifier: MPL-2.0 */
#ifndef CLIENT_GATEWAY_METRICS_EXPORTER_H
#define CLIENT_GATEWAY_METRICS_EXPORTER_H

#include <stdio.h>

#include "client/gateway/cluster/status_cache.h"
#include "client/gateway/metrics/request_stats.h"
#include "msgs/config/cluster.h"

/* All that /metrics shows. */
void exporter_write (const cluster_t *cluster, status_cache_t *status_cache,
                     request_stats_t *stats, FILE *file);
/* Whether a copy can be put on WORKER now. */
bool exporter_accepts_replicas (const dfs_worker_info_t *worker);

#endif
