/* SPDX-License-Identifier: MPL-2.0 */
/* Writes metrics in the text format of Prometheus. The module has no state, and any
 * thread may call it. */
#ifndef COMMON_METRICS_METRICS_H
#define COMMON_METRICS_METRICS_H

#include <stdio.h>

#define METRIC_LABELS_MAX 4

typedef struct metric {
    const char *name, *type, *help;
    const char *labels[METRIC_LABELS_MAX + 1]; /* ends with NULL */
} metric_t;

#define X(group, name, ...) extern const metric_t metric_##name;
#include "common/metrics/metric_table.h"
#undef X

/* Starts the family of samples of METRIC. */
void metrics_family (FILE *file, const metric_t *metric);
/* Writes one sample. The variable arguments are the values of the labels in the order
 * of their declaration, and end with NULL. */
void metrics_value (FILE *file, const metric_t *metric, double value, ...)
    __attribute__ ((sentinel));
/* Like metrics_value, but takes an array, and appends SUFFIX to the name. LE is the
 * bound of a histogram bucket, or NULL. */
void metrics_sample (FILE *file, const metric_t *metric, const char *suffix,
                     const char *const *labels, const char *le, double value);
/* Writes a family that has one sample without labels. */
void metrics_single (FILE *file, const metric_t *metric, double value);
/* Writes the CPU time, memory, open descriptors and start time of this process. */
void metrics_process (FILE *file);

#endif
