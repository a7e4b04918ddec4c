/* SPDX-License-Identifier: MPL-2.0 */
/* Serves a daemon's Prometheus metrics at http://HOST:PORT/metrics. The server has its
 * own thread and never waits for another one, so it replies even while the daemon
 * hangs. */
#ifndef COMMON_METRICS_METRICS_SERVER_H
#define COMMON_METRICS_METRICS_SERVER_H

#include "common/error.h"
#include "common/metrics/histogram.h"

typedef struct metrics_server_family {
    const metric_t *metric;
    histogram_t *histogram;
} metrics_server_family_t;

typedef struct metrics_server metrics_server_t;

/* Serves FAMILIES at ADDRESS, which has the form "HOST:PORT", and logs the port.
 * FAMILIES is borrowed and ends with a NULL metric. If ADDRESS is NULL, no server
 * starts and *SELF_P is NULL. */
int metrics_server_start (metrics_server_t **self_p, const char *address,
                          const metrics_server_family_t *families, dfs_error_t *err);
void metrics_server_stop (metrics_server_t **self_p);

#endif
