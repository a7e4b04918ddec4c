/* SPDX-License-Identifier: MPL-2.0 */
/* How long things take, counted by duration, for Prometheus. Any thread adds, without a
 * lock, while another writes them out. */
#ifndef COMMON_METRICS_HISTOGRAM_H
#define COMMON_METRICS_HISTOGRAM_H

#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>

#define HISTOGRAM_BOUNDS 15

typedef struct histogram {
    _Atomic uint64_t buckets[HISTOGRAM_BOUNDS + 1]; /* the last: longer than all */
    _Atomic uint64_t ns;                            /* added up */
} histogram_t;

void histogram_add (histogram_t *self, uint64_t ns);
/* Writes the figures of the family NAME with LABELS: pairs of name and value, ended by
 * NULL. */
void histogram_write (histogram_t *self, FILE *file, const char *name,
                      const char *const *labels);

/* Those of a daemon; each has one process to itself. */
extern histogram_t histogram_journal_sync; /* a group written and synced */
extern histogram_t histogram_commit;       /* from the proposal to a majority */
extern histogram_t histogram_store_sync;   /* one volume synced */

#endif
