/* SPDX-License-Identifier: MPL-2.0 */
/* Each duration counts in one bucket. histogram_write makes the counts cumulative, as
 * Prometheus requires. */
#include "common/metrics/histogram.h"

#include "common/units.h"

histogram_t histogram_journal_sync, histogram_commit, histogram_store_sync;

static const double bounds[HISTOGRAM_BOUNDS] = {0.0001, 0.00025, 0.0005, 0.001, 0.0025,
                                                0.005,  0.01,    0.025,  0.05,  0.1,
                                                0.25,   0.5,     1,      5,     30};

void histogram_add (histogram_t *self, uint64_t ns)
{
    double seconds = (double)ns / (double)SEC;
    int i = 0;
    while (i < HISTOGRAM_BOUNDS && seconds > bounds[i])
        i++;
    atomic_fetch_add_explicit (&self->buckets[i], 1, memory_order_relaxed);
    atomic_fetch_add_explicit (&self->ns, ns, memory_order_relaxed);
}

void histogram_write (histogram_t *self, FILE *file, const metric_t *metric,
                      const char *const *labels)
{
    uint64_t n = 0;
    for (int i = 0; i <= HISTOGRAM_BOUNDS; i++) {
        char le[16] = "+Inf";

        n += atomic_load_explicit (&self->buckets[i], memory_order_relaxed);
        if (i < HISTOGRAM_BOUNDS)
            snprintf (le, sizeof le, "%g", bounds[i]);
        metrics_sample (file, metric, "_bucket", labels, le, (double)n);
    }
    metrics_sample (file, metric, "_sum", labels, NULL,
                    (double)atomic_load (&self->ns) / (double)SEC);
    metrics_sample (file, metric, "_count", labels, NULL, (double)n);
}
