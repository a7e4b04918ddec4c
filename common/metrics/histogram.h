/* SPDX-License-Identifier: MPL-2.0 */
/* Latency histograms for Prometheus. The counters are atomic, so any thread may add a
 * duration without a lock while another thread writes the histogram out. */
#ifndef COMMON_METRICS_HISTOGRAM_H
#define COMMON_METRICS_HISTOGRAM_H

#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>

#include "common/metrics/metrics.h"

#define HISTOGRAM_BOUNDS 15

typedef struct histogram {
    _Atomic uint64_t buckets[HISTOGRAM_BOUNDS + 1]; /* the last has no upper bound */
    _Atomic uint64_t ns;                            /* sum of all durations */
} histogram_t;

void histogram_add (histogram_t *self, uint64_t ns);
/* Writes the samples of METRIC. LABELS holds the values of its labels, and ends with
 * NULL. */
void histogram_write (histogram_t *self, FILE *file, const metric_t *metric,
                      const char *const *labels);

/* The histograms of the daemons are global, because each daemon is its own process. */
extern histogram_t histogram_journal_sync; /* write and sync of a log batch */
extern histogram_t histogram_commit;       /* from a proposal to its quorum */
extern histogram_t histogram_store_sync;   /* sync of one volume */

#endif
