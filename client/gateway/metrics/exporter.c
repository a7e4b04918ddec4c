/* SPDX-License-Identifier: MPL-2.0 */
/* The cluster metrics come from the status cache, and are written under its lock. */
#include "client/gateway/metrics/exporter.h"

#include <stdlib.h>
#include <string.h>

#include "client/tool/output_storage.h"
#include "client/tool/tool.h"
#include "common/memory.h"
#include "common/metrics/metrics.h"
#include "common/units.h"
#include "config.h"
#include "msgs/counters.h"

static const char *const healths[] = {"ok", "degraded", "critical"};
static const char *const states[] = {"joining", "up",       "suspect",
                                     "dead",    "draining", "removed"};

#define COUNT(a) (sizeof (a) / sizeof (a)[0])

static bool accepts_replicas (const dfs_worker_info_t *worker)
{
    return strcmp (worker->state, "up") == 0 && strcmp (worker->condition, "ok") == 0;
}

/* Writes the samples of ROW. A row without a help text continues the last family. */
static void write_counter (const dfs_status_t *s, const counter_row_t *row, FILE *file)
{
    const bool workers = row->scope == OF_WORKER, nodes = row->scope != OF_CLUSTER;
    const double divisor = row->unit >= UNIT_MILLIS     ? SEC
                           : row->unit == UNIT_PERMILLE ? 1000
                                                        : 1;
    const char *values[METRIC_LABELS_MAX + 1] = {0};
    const metric_t metric = counters_metric (row, values);
    uint64_t value;

    if (row->help[0])
        metrics_family (file, &metric);
    for (size_t i = 0; i < (workers ? s->n_workers : nodes ? s->n_brokers : 1); i++) {
        if (nodes)
            values[0] = workers ? s->workers[i].name : s->brokers[i].name;
        if (dfs_counter (s, row->name, i, &value) || !row->optional)
            metrics_sample (file, &metric, "", values, NULL, (double)value / divisor);
    }
}

/* Series are also written if they are zero, so that alerts can rely on them. */
static void write_usage (const dfs_status_t *status, FILE *file)
{
    enum { PIECES, DATA, STORED, SAVED, METRICS };
    static const metric_t *const families[METRICS] = {
        [PIECES] = &metric_dfs_storage_objects,
        [DATA] = &metric_dfs_storage_data_bytes,
        [STORED] = &metric_dfs_storage_stored_bytes,
        [SAVED] = &metric_dfs_storage_saved_bytes,
    };

    for (int f = 0; f < METRICS; f++) {
        metrics_family (file, families[f]);
        for (int tier = 0; tier < OUT_TIERS; tier++)
            for (int form = 0; form < OUT_FORMS; form++) {
                out_usage_t usage = out_usage (status, tier, form);
                const double values[METRICS] = {[PIECES] = (double)usage.copies,
                                                [DATA] = (double)usage.data,
                                                [STORED] = (double)usage.stored,
                                                [SAVED] = (double)out_saved (&usage)};

                metrics_value (file, families[f], values[f], out_tier_names[tier],
                               out_form_names[form], NULL);
            }
    }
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
}

static void write_workers (const dfs_status_t *s, FILE *file)
{
    metrics_family (file, &metric_dfs_worker_state);
    for (size_t i = 0; i < s->n_workers; i++)
        for (size_t k = 0; k < COUNT (states); k++)
            metrics_value (file, &metric_dfs_worker_state,
                           strcmp (s->workers[i].state, states[k]) == 0,
                           s->workers[i].name, states[k], NULL);
    metrics_family (file, &metric_dfs_worker_free_bytes);
    for (const dfs_worker_info_t *w = s->workers; w < s->workers + s->n_workers; w++)
        metrics_value (file, &metric_dfs_worker_free_bytes,
                       accepts_replicas (w) ? (double)w->bytes_free : 0, w->name, NULL);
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
    for (size_t i = 0; i < N_COUNTERS; i++)
        if (counter_table[i].metric[0])
            write_counter (s, &counter_table[i], file);
    write_usage (s, file);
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
