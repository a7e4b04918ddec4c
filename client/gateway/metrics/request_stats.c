/* SPDX-License-Identifier: MPL-2.0 */
/* One mutex guards a small table that has a row for each combination of labels. */
#include "client/gateway/metrics/request_stats.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "common/metrics/histogram.h"
#include "common/metrics/metrics.h"

#define ROWS 512 /* never reached, because the set of operations is fixed */

typedef struct row {
    const char *interface, *operation;
    unsigned status;
    uint64_t count;
    histogram_t duration;
} row_t;

struct request_stats {
    pthread_mutex_t lock;
    row_t rows[ROWS];
    size_t n;
};

request_stats_t *request_stats_new (void)
{
    request_stats_t *self = memory_zalloc (sizeof *self);
    pthread_mutex_init (&self->lock, NULL);
    return self;
}

void request_stats_destroy (request_stats_t **self_p)
{
    if (!*self_p)
        return;
    pthread_mutex_destroy (&(*self_p)->lock);
    free (*self_p);
    *self_p = NULL;
}

static row_t *find_row (request_stats_t *self, const char *interface,
                        const char *operation, unsigned status)
{
    for (size_t i = 0; i < self->n; i++) {
        row_t *row = &self->rows[i];
        if (row->status == status && strcmp (row->operation, operation) == 0 &&
            strcmp (row->interface, interface) == 0)
            return row;
    }
    if (self->n == ROWS)
        return &self->rows[ROWS - 1];
    row_t *row = &self->rows[self->n++];
    row->interface = interface;
    row->operation = operation;
    row->status = status;
    return row;
}

void request_stats_add (request_stats_t *self, const char *interface,
                        const char *operation, unsigned status, uint64_t ns)
{
    pthread_mutex_lock (&self->lock);
    row_t *row = find_row (self, interface, operation, status);
    row->count++;
    histogram_add (&row->duration, ns);
    pthread_mutex_unlock (&self->lock);
}

void request_stats_write (request_stats_t *self, FILE *file)
{
    char code[16];
    pthread_mutex_lock (&self->lock);
    metrics_family (file, &metric_dfs_http_requests_total);
    for (const row_t *row = self->rows; row < self->rows + self->n; row++) {
        snprintf (code, sizeof code, "%u", row->status);
        metrics_value (file, &metric_dfs_http_requests_total, (double)row->count,
                       row->interface, row->operation, code, NULL);
    }
    const metric_t *duration = &metric_dfs_http_request_duration_seconds;
    metrics_family (file, duration);
    for (row_t *row = self->rows; row < self->rows + self->n; row++) {
        snprintf (code, sizeof code, "%u", row->status);
        const char *const labels[] = {row->interface, row->operation, code, NULL};
        histogram_write (&row->duration, file, duration, labels);
    }
    pthread_mutex_unlock (&self->lock);
}
