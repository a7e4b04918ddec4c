/* SPDX-License-Identifier: MPL-2.0 */
/* Writes the Prometheus metrics of the cluster and of this gateway. The module has no
 * state, and never waits for a broker. */
#ifndef CLIENT_GATEWAY_METRICS_EXPORTER_H
#define CLIENT_GATEWAY_METRICS_EXPORTER_H

#include <stdio.h>

#include "client/gateway/cluster/status_cache.h"
#include "client/gateway/metrics/request_stats.h"
#include "msgs/config/cluster.h"

/* Writes the body of /metrics to FILE. */
void exporter_write (const cluster_t *cluster, status_cache_t *status_cache,
                     request_stats_t *stats, FILE *file);

#endif
