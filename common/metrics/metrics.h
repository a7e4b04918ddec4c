/* SPDX-License-Identifier: MPL-2.0 */
/* Writes metrics in the text format of Prometheus. The module has no state, and any
 * thread may call it. */
#ifndef COMMON_METRICS_METRICS_H
#define COMMON_METRICS_METRICS_H

#include <stdio.h>

/* Starts the metric family NAME. TYPE is "gauge", "counter" or "histogram". */
void metrics_family (FILE *file, const char *name, const char *type, const char *help);
/* Writes one sample. The variable arguments are pairs of label name and value, and end
 * with NULL. */
void metrics_value (FILE *file, const char *name, double value, ...)
    __attribute__ ((sentinel));
/* Like metrics_value, but takes the labels as an array. */
void metrics_labeled (FILE *file, const char *name, double value,
                      const char *const *labels);
/* Writes a family that has one sample without labels. */
void metrics_single (FILE *file, const char *name, const char *type, const char *help,
                     double value);
/* Writes the CPU time, memory, open descriptors and start time of this process. */
void metrics_process (FILE *file);

#endif
