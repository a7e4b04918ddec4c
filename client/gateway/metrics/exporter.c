/* SPDX-License-Identifier: MPL-2.0 */
/* The cluster metrics come from the status cache, and are written under its lock. */
#include "client/gateway/metrics/exporter.h"

#include <stdlib.h>
#include <string.h>

#include "client/gateway/metrics/storage_metrics.h"
#include "client/tool/tool.h"
#include "common/memory.h"
#include "common/metrics/metrics.h"
#include "config.h"

static const char *const healths[] = {"ok", "degraded", "critical"};
static const char *const states[] = {"joining", "up",       "suspect",
                                     "dead",    "draining", "removed"};

#define COUNT(a) (sizeof (a) / sizeof (a)[0])

static bool accepts_replicas (const dfs_worker_info_t *worker)
{
    return strcmp (worker->state, "up") == 0 && strcmp (worker->condition, "ok") == 0;
}

static void write_totals (const dfs_status_t *s, FILE *file)
{
    const struct {
        const metric_t *metric;
        uint64_t value;
    } totals[] = {
        {&metric_dfs_files, s->files},
        {&metric_dfs_chunks, s->chunks},
        {&metric_dfs_logical_bytes, s->bytes_logical},
        {&metric_dfs_unique_bytes, s->bytes_unique},
        {&metric_dfs_stored_bytes, s->bytes_stored},
        {&metric_dfs_chunks_lost, s->chunks_lost},
        {&metric_dfs_files_lost, s->files_lost},
        {&metric_dfs_chunks_short_of_copies, s->chunks_under_replicated},
        {&metric_dfs_repair_queued_chunks, s->repair_queued},
        {&metric_dfs_repair_bytes_per_second, s->repair_bytes_per_second},
    };
    for (size_t i = 0; i < COUNT (totals); i++)
        metrics_single (file, totals[i].metric, (double)totals[i].value);
}

typedef struct metrics_page {
    const cluster_t *cluster;
    FILE *file;
} metrics_page_t;

/* A gateway that has never reached the cluster names the brokers of its configuration,
 * because an alert rule cannot match a series that is absent. */
static void write_brokers (const dfs_status_t *s, bool fresh,
                           const metrics_page_t *page)
{
    const size_t n = s->n_brokers ? s->n_brokers : page->cluster->n_brokers;
    FILE *file = page->file;

    for (int leads = 0; leads < 2; leads++) {
        const metric_t *family =
            leads ? &metric_dfs_broker_leads : &metric_dfs_broker_up;
        metrics_family (file, family);
        for (size_t i = 0; i < n; i++) {
            const char *role = fresh && s->n_brokers ? s->brokers[i].role : "down";
            metrics_value (
                file, family,
                leads ? strcmp (role, "leader") == 0 : strcmp (role, "down") != 0,
                s->n_brokers ? s->brokers[i].name : page->cluster->brokers[i].name,
                NULL);
        }
    }
    metrics_family (file, &metric_dfs_broker_lag_entries);
    for (size_t i = 0; i < s->n_brokers && fresh; i++)
        metrics_value (file, &metric_dfs_broker_lag_entries, (double)s->brokers[i].lag,
                       s->brokers[i].name, NULL);
}

static void write_workers (const dfs_status_t *s, FILE *file)
{
    metrics_family (file, &metric_dfs_worker_state);
    for (size_t i = 0; i < s->n_workers; i++)
        for (size_t k = 0; k < COUNT (states); k++)
            metrics_value (file, &metric_dfs_worker_state,
                           strcmp (s->workers[i].state, states[k]) == 0,
                           s->workers[i].name, states[k], NULL);
    enum { USED, FREE, BUSY, SENT, RECEIVED, DAMAGED, METRICS };
    static const metric_t *const families[METRICS] = {
        [USED] = &metric_dfs_worker_used_bytes,
        [FREE] = &metric_dfs_worker_free_bytes,
        [BUSY] = &metric_dfs_worker_disk_busy_ratio,
        [SENT] = &metric_dfs_worker_sent_bytes_total,
        [RECEIVED] = &metric_dfs_worker_received_bytes_total,
        [DAMAGED] = &metric_dfs_scrub_damaged_chunks_total,
    };
    for (int f = 0; f < METRICS; f++) {
        metrics_family (file, families[f]);
        for (size_t i = 0; i < s->n_workers; i++) {
            const dfs_worker_info_t *w = &s->workers[i];
            const double values[METRICS] = {
                [USED] = (double)w->bytes_used,
                [FREE] = accepts_replicas (w) ? (double)w->bytes_free : 0,
                [BUSY] = w->disk_permille / 1000.0,
                [SENT] = (double)w->bytes_out,
                [RECEIVED] = (double)w->bytes_in,
                [DAMAGED] = (double)w->scrub_damaged,
            };
            metrics_value (file, families[f], values[f], w->name, NULL);
        }
    }
}

/* The token for the metrics gives no permission to see paths. */
static char *objects_label (const dfs_condition_t *c)
{
    char *label = memory_zalloc (1);

    for (size_t i = 0; i < c->n_objects && !c->restricted; i++) {
        char *object = tool_shown (c->objects[i]), *before = label;

        label = memory_printf ("%s%s%s", before, i ? "," : "", object);
        free (before);
        free (object);
    }
    return label;
}

/* Conditions that differ only in their paths share a series. */
static bool is_repeated (const dfs_health_t *health, const dfs_condition_t *c)
{
    for (const dfs_condition_t *other = health->conditions; other < c; other++)
        if ((c->restricted || c->n_objects == 0) &&
            (other->restricted || other->n_objects == 0) &&
            !other->muted_until_ns == !c->muted_until_ns &&
            strcmp (other->code, c->code) == 0)
            return true;
    return false;
}

static void write_conditions (const dfs_health_t *health, FILE *file)
{
    metrics_single (file, &metric_dfs_cluster_state, health->state);
    metrics_family (file, &metric_dfs_condition);
    for (size_t i = 0; i < health->n_conditions; i++) {
        const dfs_condition_t *c = &health->conditions[i];
        char *code = tool_shown (c->code), *objects = objects_label (c);

        if (!is_repeated (health, c))
            metrics_value (
                file, &metric_dfs_condition, 1, code, dfs_severity_name (c->severity),
                objects,
                c->muted_until_ns || c->severity == DFS_SEVERITY_OK ? "true" : "false",
                NULL);
        free (code);
        free (objects);
    }
}

/* Without a fresh status, only the health and the brokers are reported. */
static void write_cluster (const dfs_status_t *s, bool fresh, void *arg)
{
    const metrics_page_t *page = arg;
    FILE *file = page->file;
    metrics_family (file, &metric_dfs_cluster_health);
    for (size_t i = 0; i < COUNT (healths); i++)
        metrics_value (file, &metric_dfs_cluster_health,
                       strcmp (s->health, healths[i]) == 0, healths[i], NULL);
    write_conditions (dfs_status_health (s), file);
    write_brokers (s, fresh, page);
    if (!fresh)
        return;
    write_totals (s, file);
    storage_metrics_write (s, file);
    write_workers (s, file);
}

void exporter_write (const cluster_t *cluster, status_cache_t *status_cache,
                     request_stats_t *stats, FILE *file)
{
    metrics_family (file, &metric_dfs_build_info);
    metrics_value (file, &metric_dfs_build_info, 1, PACKAGE_VERSION, NULL);
    status_cache_read (status_cache, write_cluster, &(metrics_page_t){cluster, file});
    request_stats_write (stats, file);
    metrics_process (file);
}
