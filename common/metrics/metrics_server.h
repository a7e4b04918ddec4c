/* SPDX-License-Identifier: MPL-2.0 */
/* Figures of a daemon for Prometheus, at http://HOST:PORT/metrics. A thread of its own
 * answers, and asks nobody: it does so also while the daemon hangs. */
#ifndef COMMON_METRICS_METRICS_SERVER_H
#define COMMON_METRICS_METRICS_SERVER_H

#include "common/error.h"
#include "common/metrics/histogram.h"

typedef struct figures_family {
    const char *name, *help;
    histogram_t *histogram;
} figures_family_t;

typedef struct figures figures_t;

/* Serves FAMILIES, ended by name NULL and borrowed, at ADDRESS, "HOST:PORT"; NULL: not
 * wanted, *SELF_P is NULL. The log has the port. */
int figures_start (figures_t **self_p, const char *address,
                   const figures_family_t *families, dfs_error_t *err);
void figures_stop (figures_t **self_p);

#endif
