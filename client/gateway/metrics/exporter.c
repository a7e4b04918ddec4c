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
        const char *name, *help;
        uint64_t value;
    } totals[] = {
        {"dfs_files", "Number of files in the namespace.", s->files},
        {"dfs_chunks", "Number of unique chunks.", s->chunks},
        {"dfs_logical_bytes",
         "Total size of all files, before deduplication and replication.",
         s->bytes_logical},
        {"dfs_unique_bytes",
         "Size of the data after deduplication and before replication.",
         s->bytes_unique},
        {"dfs_stored_bytes", "Space that replicas use on all workers.",
         s->bytes_stored},
        {"dfs_chunks_lost", "Number of chunks that have no replica on a live worker.",
         s->chunks_lost},
        {"dfs_files_lost",
         "Number of files with a chunk that has no replica on a live worker.",
         s->files_lost},
        {"dfs_chunks_short_of_copies", "Number of under-replicated chunks.",
         s->chunks_under_replicated},
        {"dfs_repair_queued_chunks", "Number of chunks that are queued for repair.",
         s->repair_queued},
        {"dfs_repair_bytes_per_second",
         "Current repair throughput in bytes per second.", s->repair_bytes_per_second},
    };
    for (size_t i = 0; i < COUNT (totals); i++)
        metrics_single (file, totals[i].name, "gauge", totals[i].help,
                        (double)totals[i].value);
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
        const char *family = leads ? "dfs_broker_leads" : "dfs_broker_up";
        metrics_family (
            file, family, "gauge",
            leads ? "1 if the broker is the leader, otherwise 0."
                  : "1 if the broker is in contact with the cluster, otherwise 0.");
        for (size_t i = 0; i < n; i++) {
            const char *role = fresh && s->n_brokers ? s->brokers[i].role : "down";
            metrics_value (
                file, family,
                leads ? strcmp (role, "leader") == 0 : strcmp (role, "down") != 0,
                "broker",
                s->n_brokers ? s->brokers[i].name : page->cluster->brokers[i].name,
                NULL);
        }
    }
    metrics_family (file, "dfs_broker_lag_entries", "gauge",
                    "Number of metadata log entries that the broker has not "
                    "acknowledged to the leader.");
    for (size_t i = 0; i < s->n_brokers && fresh; i++)
        metrics_value (file, "dfs_broker_lag_entries", (double)s->brokers[i].lag,
                       "broker", s->brokers[i].name, NULL);
}

static void write_workers (const dfs_status_t *s, FILE *file)
{
    metrics_family (file, "dfs_worker_state", "gauge",
                    "1 for the current state of the worker, 0 for the other states.");
    for (size_t i = 0; i < s->n_workers; i++)
        for (size_t k = 0; k < COUNT (states); k++)
            metrics_value (file, "dfs_worker_state",
                           strcmp (s->workers[i].state, states[k]) == 0, "worker",
                           s->workers[i].name, "state", states[k], NULL);
    enum { USED, FREE, BUSY, SENT, RECEIVED, DAMAGED, METRICS };
    static const char *const families[METRICS][3] = {
        {"dfs_worker_used_bytes", "gauge",
         "Space that replicas use on the worker, including quarantined replicas."},
        {"dfs_worker_free_bytes", "gauge",
         "Space available for new replicas on the worker; 0 while the worker accepts "
         "none."},
        {"dfs_worker_disk_busy_ratio", "gauge",
         "Fraction of time that the worker's disks are busy, from 0 to 1."},
        {"dfs_worker_sent_bytes_total", "counter",
         "Bytes that the worker has sent since it started."},
        {"dfs_worker_received_bytes_total", "counter",
         "Bytes that the worker has received since it started."},
        {"dfs_scrub_damaged_chunks_total", "counter",
         "Corrupt replicas that scrubbing has found since the worker started."},
    };
    for (int f = 0; f < METRICS; f++) {
        metrics_family (file, families[f][0], families[f][1], families[f][2]);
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
            metrics_value (file, families[f][0], values[f], "worker", w->name, NULL);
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
    metrics_single (file, "dfs_cluster_state", "gauge",
                    "The most severe condition that is not muted: 0 none, 1 warning, 2 "
                    "critical, 3 unknown.",
                    health->state);
    metrics_family (file, "dfs_condition", "gauge",
                    "1 for each current health condition.");
    for (size_t i = 0; i < health->n_conditions; i++) {
        const dfs_condition_t *c = &health->conditions[i];
        char *code = tool_shown (c->code), *objects = objects_label (c);

        if (!is_repeated (health, c))
            metrics_value (file, "dfs_condition", 1, "code", code, "severity",
                           dfs_severity_name (c->severity), "objects", objects, "muted",
                           c->muted_until_ns ? "true" : "false", NULL);
        free (code);
        free (objects);
    }
}

/* Without a fresh status, only the health and the brokers are reported. */
static void write_cluster (const dfs_status_t *s, bool fresh, void *arg)
{
    const metrics_page_t *page = arg;
    FILE *file = page->file;
    metrics_family (
        file, "dfs_cluster_health", "gauge",
        "1 for the current health state of the cluster, 0 for the other states.");
    for (size_t i = 0; i < COUNT (healths); i++)
        metrics_value (file, "dfs_cluster_health", strcmp (s->health, healths[i]) == 0,
                       "state", healths[i], NULL);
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
    metrics_family (
        file, "dfs_build_info", "gauge",
        "Always 1. The version label holds the dfs version of this gateway.");
    metrics_value (file, "dfs_build_info", 1, "version", PACKAGE_VERSION, NULL);
    status_cache_read (status_cache, write_cluster, &(metrics_page_t){cluster, file});
    request_stats_write (stats, file);
    metrics_process (file);
}
