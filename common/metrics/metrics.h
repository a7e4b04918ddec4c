/* SPDX-License-Identifier: MPL-2.0 */
/* Writes figures in the text format that Prometheus reads. Plain functions. */
#ifndef COMMON_METRICS_METRICS_H
#define COMMON_METRICS_METRICS_H

#include <stdio.h>

/* Begins the figures called NAME; TYPE is gauge, counter or histogram. */
void metrics_family (FILE *file, const char *name, const char *type, const char *help);
/* One of them. LABELS: pairs of name and value, ended by NULL. */
void metrics_value (FILE *file, const char *name, double value, ...)
    __attribute__ ((sentinel));
/* The same; LABELS is an array. */
void metrics_labelled (FILE *file, const char *name, double value,
                       const char *const *labels);
/* A family of one figure without labels. */
void metrics_one (FILE *file, const char *name, const char *type, const char *help,
                  double value);
/* Time on processors, memory, descriptors and start of this process. */
void metrics_process (FILE *file);

#endif
