/* SPDX-License-Identifier: MPL-2.0 */
/* Queries the health of this cluster and of all known clusters. The command "clusters"
 * prints the results, and clusters_choose places new directories by them. Each cluster
 * is queried by its own thread, so that an unreachable one does not delay the others. A
 * thread writes only to its own row, and the caller reads the rows after the join. */
#include <assert.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/remote/clusters.h"
#include "client/cli/util/status_query.h"
#include "client/cli/verbs.h"
#include "client/link/remote_clusters.h"
#include "client/tool/output.h"
#include "client/tool/table.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/config/cluster.h"

#define CHOOSE_TIMEOUT_MS 3000 /* for the reply of a candidate cluster */
#define SIMILAR_PARTS     5    /* free space within a fifth counts as similar */

typedef struct row {
    char *name, *config, *user; /* USER is NULL for this cluster */
    bool local, skipped;
    pthread_t thread;
    uint32_t timeout_ms; /* 0 selects the default of status_of */
    /* The thread stores its results in the following members. */
    bool replied;
    dfs_status_t status;
    uint64_t latency_ns; /* duration of one status request */
    dfs_error_t err;
} row_t;

static void *query (void *arg)
{
    row_t *row = arg;
    dfs_options_t options = tool_options (row->timeout_ms);
    dfs_status_t again = {0};

    options.config = row->config;
    options.user = row->local ? tool_common.user : row->user;
    options.trace = NULL; /* tracing supports only one call at a time */
    dfs_t *dfs = status_of (&options, &row->status, &row->err);
    row->replied = dfs != NULL;
    uint64_t begun = clock_mono ();
    if (dfs && dfs_status (dfs, &again, &row->err) == 0)
        row->latency_ns = clock_mono () - begun;
    dfs_status_clear (&again);
    dfs_close (&dfs);
    return NULL;
}

/* --- output --- */

typedef struct sums {
    const char *leader; /* borrowed, or NULL */
    size_t up;
    uint64_t cpu, disk, used, left; /* averages in thousandths; totals in bytes */
} sums_t;

static sums_t summarize (const dfs_status_t *status)
{
    sums_t sums = {0};

    for (size_t i = 0; i < status->n_brokers; i++)
        if (strcmp (status->brokers[i].role, "leader") == 0)
            sums.leader = status->brokers[i].name;
    for (size_t i = 0; i < status->n_workers; i++) {
        const dfs_worker_info_t *worker = &status->workers[i];
        if (strcmp (worker->state, "up") != 0)
            continue;
        sums.up++;
        sums.cpu += worker->cpu_permille;
        sums.disk += worker->disk_permille;
        sums.used += worker->bytes_used;
        sums.left += worker->bytes_free;
    }
    if (sums.up) {
        sums.cpu /= sums.up;
        sums.disk /= sums.up;
    }
    return sums;
}

static void show (table_t *table, const row_t *row)
{
    const dfs_status_t *status = &row->status;
    sums_t sums = summarize (status);
    uint64_t size = sums.used + sums.left;
    char available[32];

    table_add (table, "%s%s", row->name, row->local ? " (local)" : "");
    if (!row->replied) {
        table_row (table, "unreachable", "-", "-", "-", "-", "-", "-", "-", NULL);
        return;
    }
    table_row (table, status->health, sums.leader ? sums.leader : "-", NULL);
    table_add (table, "%zu/%zu", sums.up, status->n_workers);
    table_add (table, "%" PRIu64 "%%", sums.cpu / 10);
    table_add (table, "%" PRIu64 "%%", sums.disk / 10);
    table_add (table, "%u%%",
               size ? (unsigned)((double)sums.used / (double)size * 100) : 0);
    table_row (table, units_format_size (available, sizeof available, df_room (status)),
               NULL);
    table_add (table, "%.1f ms", (double)row->latency_ns / (double)MS);
}

static json_t *as_json (const row_t *row)
{
    const dfs_status_t *status = &row->status;
    json_t *o = json_object ();

    json_object_set_new (o, "name", out_text (row->name));
    json_object_set_new (o, "here", json_boolean (row->local));
    json_object_set_new (o, "health",
                         out_text (row->replied ? status->health : "silent"));
    if (!row->replied) {
        json_object_set_new (o, "reason", out_text (row->err.text));
        return o;
    }
    sums_t sums = summarize (status);
    json_object_set_new (o, "leader",
                         sums.leader ? out_text (sums.leader) : json_null ());
    json_object_set_new (o, "workers", out_number (status->n_workers));
    json_object_set_new (o, "workers_up", out_number (sums.up));
    json_object_set_new (o, "cpu_permille", out_number (sums.cpu));
    json_object_set_new (o, "disk_permille", out_number (sums.disk));
    json_object_set_new (o, "bytes_used", out_number (sums.used));
    json_object_set_new (o, "bytes_free", out_number (sums.left));
    json_object_set_new (o, "bytes_available", out_number (df_room (status)));
    json_object_set_new (o, "answer_ns", out_number (row->latency_ns));
    return o;
}

static void print_text (const row_t *rows, size_t n)
{
    table_t *table = table_new ("lllrrrrrr", stdout);

    table_row (table, "CLUSTER", "HEALTH", "LEADER", "WORKERS UP", "CPU", "DISK BUSY",
               "USE%", "AVAILABLE", "LATENCY", NULL);
    for (size_t i = 0; i < n; i++)
        show (table, &rows[i]);
    table_destroy (&table);
    for (size_t i = 0; i < n; i++)
        if (!rows[i].replied)
            printf ("%s: %s\n", rows[i].name, rows[i].err.text);
}

static void print_json (const row_t *rows, size_t n)
{
    json_t *array = json_array ();

    for (size_t i = 0; i < n; i++)
        json_array_append_new (array, as_json (&rows[i]));
    out_json (array);
}

/* --- querying all clusters --- */

/* Returns a row for this cluster, followed by one for each known cluster. The caller
 * owns the rows. */
static row_t *find_all (size_t *n)
{
    dfs_error_t err = {0};
    char *config = clusters_config (NULL), **names = remote_clusters_names (config);
    cluster_t *own = cluster_load_client (config, &err);
    size_t known = 0;

    if (!own)
        exit (tool_fail (NULL, &err));
    while (names[known])
        known++;
    row_t *rows = memory_calloc (known + 1, sizeof *rows);
    rows[0] =
        (row_t){.name = memory_strdup (own->name), .config = config, .local = true};
    for (size_t i = 0; i < known; i++) {
        rows[i + 1].name = names[i];
        rows[i + 1].config = cluster_known (config, names[i]);
        rows[i + 1].user = cluster_user (rows[i + 1].config);
    }
    free (names); /* the rows now own the names */
    cluster_destroy (&own);
    *n = known + 1;
    return rows;
}

static void query_all (row_t *rows, size_t n, uint32_t timeout_ms)
{
    for (size_t i = 0; i < n; i++) {
        rows[i].timeout_ms = timeout_ms;
        int rc = rows[i].skipped
                     ? 0
                     : pthread_create (&rows[i].thread, NULL, query, &rows[i]);
        assert (rc == 0);
        (void)rc;
    }
    for (size_t i = 0; i < n; i++)
        if (!rows[i].skipped)
            pthread_join (rows[i].thread, NULL);
}

static void free_all (row_t *rows, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        dfs_status_clear (&rows[i].status);
        free (rows[i].config);
        free (rows[i].user);
        free (rows[i].name);
    }
    free (rows);
}

/* Returns whether NAME is in the space-separated list NAMES. */
static bool is_among (const char *name, const char *names)
{
    size_t len = strlen (name);

    for (const char *p = names; *p; p += strspn (p, " ")) {
        size_t next = strcspn (p, " ");
        if (next == len && memcmp (p, name, len) == 0)
            return true;
        p += next;
    }
    return false;
}

static bool is_better (const row_t *row, const row_t *best)
{
    uint64_t available = df_room (&row->status),
             best_available = best ? df_room (&best->status) : 0;
    bool healthy = strcmp (row->status.health, "ok") == 0;
    bool best_healthy = best && strcmp (best->status.health, "ok") == 0;

    if (available == 0 || !best || healthy != best_healthy)
        return available > 0 && (!best || healthy);
    if (available > best_available / SIMILAR_PARTS * (SIMILAR_PARTS - 1) &&
        best_available > available / SIMILAR_PARTS * (SIMILAR_PARTS - 1))
        return row->latency_ns < best->latency_ns;
    return available > best_available;
}

char *clusters_choose (const char *names)
{
    const row_t *best = NULL;
    size_t n;
    row_t *rows = find_all (&n);

    for (size_t i = 0; i < n; i++)
        rows[i].skipped = !is_among (rows[i].name, names);
    query_all (rows, n, CHOOSE_TIMEOUT_MS);
    for (size_t i = 0; i < n; i++)
        if (rows[i].replied && is_better (&rows[i], best))
            best = &rows[i];
    char *name = best ? memory_strdup (best->name) : NULL;
    free_all (rows, n);
    return name;
}

int verb_remote_status (tool_call_t *call)
{
    size_t n;

    row_t *rows = find_all (&n);
    (void)call;
    query_all (rows, n, tool_common.timeout_ms);
    if (tool_common.json)
        print_json (rows, n);
    else
        print_text (rows, n);
    int status = rows[0].replied ? 0 : dfs_error_status (rows[0].err.code);
    free_all (rows, n);
    return status;
}
