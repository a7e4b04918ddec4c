/* SPDX-License-Identifier: MPL-2.0 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/tool/output.h"
#include "client/tool/output_health.h"
#include "client/tool/output_storage.h"
#include "client/tool/table.h"
#include "client/tool/tool.h"
#include "common/units.h"
#include "msgs/counters.h"

void out_brokers (const dfs_status_t *s)
{
    table_t *table = table_new ("llllrrrrr", stdout);
    table_row (table, "BROKER", "ROLE", "VOTER", "ENDPOINT", "LOG INDEX", "LAG",
               "APPLIED", "MEMORY", "LAST SEEN", NULL);
    for (size_t i = 0; i < s->n_brokers; i++) {
        const dfs_broker_info_t *b = &s->brokers[i];
        char text[32];
        table_row (table, b->name, b->role, b->voter ? "yes" : "no", b->endpoint, NULL);
        table_add (table, "%" PRIu64, b->log_index);
        table_add (table, "%" PRIu64, b->lag);
        table_add (table, "%" PRIu64, b->applied);
        table_add (table, "%s",
                   b->memory ? units_format_size (text, sizeof text, b->memory) : "-");
        table_add (table, "%s",
                   b->heard_ago_ns
                       ? units_format_duration (text, sizeof text, b->heard_ago_ns)
                       : "-");
    }
    table_destroy (&table);
}

uint64_t out_held (const dfs_worker_info_t *w)
{
    return w->bytes_used > w->bytes_live ? w->bytes_used - w->bytes_live : 0;
}

static void workers_text (const dfs_status_t *s)
{
    table_t *table = table_new ("llldmrrrrrr", stdout);
    table_row (table, "WORKER", "STATE", "DISK", "ENDPOINT", "LOCATION", "CHUNKS",
               "USED", "QUARANTINED", "FREE", "CPU", "LAST SEEN", NULL);
    for (size_t i = 0; i < s->n_workers; i++) {
        const dfs_worker_info_t *w = &s->workers[i];
        char used[32], held[32], left[32], heard[32];
        bool dead = strcmp (w->state, "dead") == 0; /* what it was is not what it is */
        table_row (table, w->name, w->state, w->condition, w->endpoint, w->location,
                   NULL);
        table_add (table, "%" PRIu64, w->chunks);
        if (dfs_worker_storage (s, w)->bucket)
            table_row (table,
                       units_format_size (
                           used, sizeof used,
                           out_worker_usage (s, w, DFS_TIER_BUCKET, OUT_ALL).stored),
                       "-", "(bucket)", NULL);
        else
            table_row (table, units_format_size (used, sizeof used, w->bytes_used),
                       units_format_size (held, sizeof held, out_held (w)),
                       dead ? "-"
                            : units_format_size (left, sizeof left, w->bytes_free),
                       NULL);
        if (dead)
            table_add (table, "-");
        else
            table_add (table, "%u%%", w->cpu_permille / 10);
        table_add (table, "%s",
                   w->heard_ago_ns
                       ? units_format_duration (heard, sizeof heard, w->heard_ago_ns)
                       : "-");
    }
    table_destroy (&table);
}

static void lost_text (const dfs_status_t *s)
{
    printf ("lost: %" PRIu64 " files need chunks that no live worker has%s\n",
            s->files_lost, s->files_lost_known ? "" : " (the scan is not complete)");
    for (size_t i = 0; i < s->n_lost_files; i++) {
        char *shown = tool_shown (s->lost_files[i]);
        printf ("  %s\n", shown);
        free (shown);
    }
    if (s->files_lost > s->n_lost_files)
        printf ("  … and %" PRIu64 " more ('dfs-client analyze' lists all of them)\n",
                s->files_lost - s->n_lost_files);
}

const char *out_eta (const dfs_status_t *s, char *buf, size_t cap)
{
    if (!s->repair_eta_known)
        return "-";
    return units_format_duration (buf, cap, s->repair_eta_seconds * SEC);
}

static void reads_text (const dfs_status_t *s)
{
    uint64_t hits = 0, looks = 0;
    for (size_t i = 0; i < s->n_workers; i++) {
        hits += s->workers[i].cache_hits;
        looks += s->workers[i].cache_hits + s->workers[i].cache_misses;
    }
    if (s->reads == 0 && looks == 0)
        return;
    printf ("reads: %" PRIu64 " pieces, %" PRIu64
            " hedged (sent to a second worker), %" PRIu64 " reassigned to idle workers",
            s->reads, s->reads_hedged, s->reads_stolen);
    if (looks)
        printf ("; cache hit rate %.0f %% of %" PRIu64 " lookups",
                100.0 * (double)hits / (double)looks, looks);
    putchar ('\n');
}

const char *out_chunk_counts (const dfs_status_t *s, char *buf, size_t cap)
{
    const dfs_health_t *health = dfs_status_health (s);

    for (size_t i = 0; i < health->n_conditions; i++)
        if (strcmp (health->conditions[i].code, "NO_QUORUM") == 0 ||
            strcmp (health->conditions[i].code, "LEADER_UNREACHABLE") == 0)
            return "not checked, because no leader is available";
    snprintf (buf, cap,
              "%" PRIu64 " under-replicated, %" PRIu64 " lost, %" PRIu64
              " over-replicated, %" PRIu64 " to move",
              s->chunks_under_replicated, s->chunks_lost, s->chunks_surplus,
              s->chunks_moving);
    return buf;
}

static void backup_text (const dfs_status_t *s)
{
    uint64_t n, age;
    char text[32];

    if (!dfs_counter (s, "backups_scheduled", 0, &n))
        return;
    if (n == 0)
        puts ("backup: none scheduled");
    else if (!dfs_counter (s, "file_backup_age_ns", 0, &age))
        printf ("backup: %" PRIu64 " scheduled, no success yet\n", n);
    else
        printf ("backup: %" PRIu64 " scheduled, last success %s ago\n", n,
                units_format_duration (text, sizeof text, age / SEC * SEC));
}

void out_status (const dfs_status_t *s)
{
    char a[32], b[32], c[32], d[32], counts[160];
    printf ("cluster %s: %s\n", s->cluster, s->health);
    printf (
        "  uptime %s, epoch %s, security %s, replicas %u (minimum %u), chunk size %s\n",
        units_format_duration (a, sizeof a, s->uptime_ns), s->epoch, s->security,
        s->replicas, s->min_replicas, units_format_size (b, sizeof b, s->chunk_size));
    printf ("  %" PRIu64 " files, %" PRIu64 " directories, %" PRIu64
            " chunks; %s of file data, %s after deduplication, %s on workers, %s "
            "inline in metadata\n\n",
            s->files, s->directories, s->chunks,
            units_format_size (a, sizeof a, s->bytes_logical),
            units_format_size (b, sizeof b, s->bytes_unique),
            units_format_size (c, sizeof c, s->bytes_stored),
            units_format_size (d, sizeof d, s->inline_bytes));
    out_conditions (s);
    if (dfs_status_health (s)->n_conditions > 0)
        putchar ('\n');
    out_brokers (s);
    putchar ('\n');
    workers_text (s);
    putchar ('\n');
    if (out_usage (s, OUT_ALL, OUT_ALL).copies > 0) {
        out_storage_table (s);
        putchar ('\n');
    }
    out_storage_summary (s);
    out_conversions (s);
    printf ("chunks: %s\n", out_chunk_counts (s, counts, sizeof counts));
    if (s->chunks_lost)
        lost_text (s);
    if (s->repair_queued || s->repair_active)
        printf ("repair: %" PRIu64 " queued, %" PRIu64 " active, %s/s, ETA %s\n",
                s->repair_queued, s->repair_active,
                units_format_size (a, sizeof a, s->repair_bytes_per_second),
                out_eta (s, b, sizeof b));
    if (s->repair_waiting)
        printf ("repair: %" PRIu64 " more chunks are waiting for %s\n",
                s->repair_waiting,
                s->repair_no_room > s->repair_no_worker ? "free space" : "workers");
    if (s->chunks_free || s->chunks_condemned || s->copies_dropping)
        printf ("reclaim: %" PRIu64 " unused chunks, %" PRIu64
                " marked for deletion, %" PRIu64 " replicas being deleted\n",
                s->chunks_free, s->chunks_condemned, s->copies_dropping);
    backup_text (s);
    reads_text (s);
    for (size_t i = dfs_status_health (s)->first_note; i < s->n_notes; i++)
        printf ("note: %s\n", s->notes[i]);
}

static json_t *counter_json (const dfs_status_t *s, const counter_row_t *row,
                             size_t node)
{
    uint64_t value;

    if (!dfs_counter (s, row->name, node, &value) && row->optional)
        return json_null ();
    if (row->unit == UNIT_FLAG)
        return json_boolean (value);
    return out_number (row->unit == UNIT_MILLIS         ? value / MS
                       : row->unit == UNIT_SECONDS      ? value / SEC
                       : row->unit == UNIT_SECONDS_LEFT ? (value + SEC - 1) / SEC
                                                        : value);
}

/* Adds the counters of the cluster or of one NODE to O, and returns O. */
static json_t *add_counters (json_t *o, const dfs_status_t *s, enum counter_scope scope,
                             size_t node)
{
    for (const counter_row_t *row = counter_table; row < counter_table + N_COUNTERS;
         row++)
        if (row->scope == scope && row->key[0])
            out_set (o, row->key, counter_json (s, row, node));
    return o;
}

static json_t *text_or_null (const char *text)
{
    return text[0] ? out_text (text) : json_null ();
}

static json_t *broker_json (const dfs_status_t *s, size_t i)
{
    const dfs_broker_info_t *b = &s->brokers[i];
    json_t *o = json_pack ("{so so so}", "name", out_text (b->name), "endpoint",
                           out_text (b->endpoint), "role", out_text (b->role));

    return add_counters (o, s, OF_BROKER, i);
}

static json_t *worker_json (const dfs_status_t *s, size_t i)
{
    const dfs_worker_info_t *w = &s->workers[i];
    json_t *o =
        json_pack ("{so so so so so so}", "name", out_text (w->name), "endpoint",
                   out_text (w->endpoint), "state", out_text (w->state), "condition",
                   out_text (w->condition), "location", out_text (w->location),
                   "trouble", text_or_null (w->trouble));

    out_worker_storage_json (s, w, add_counters (o, s, OF_WORKER, i));
    return o;
}

static json_t *unmet_json (const dfs_unmet_t *rule)
{
    return json_pack ("{so so so}", "level", out_number (rule->level), "example",
                      out_text (rule->example), "chunks", out_number (rule->chunks));
}

/* Sets KEY to an array with the value of ELEMENT for each i below N. */
#define SET_ARRAY(o, key, n, element)                                                  \
    do {                                                                               \
        out_set (o, key, json_array ());                                               \
        for (size_t i = 0; i < (n); i++)                                               \
            json_array_append_new (json_object_get (o, key), element);                 \
    } while (0)

json_t *out_status_json (const dfs_status_t *s)
{
    const char *ended = s->rebalance_end == 1 ? "even" : "as-even-as-possible";
    json_t *o = json_object ();

    out_set (o, "cluster", out_text (s->cluster));
    out_set (o, "health", out_text (s->health));
    out_health_json (s, o);
    out_set (o, "epoch", out_text (s->epoch));
    out_set (o, "security", out_text (s->security));
    SET_ARRAY (o, "brokers", s->n_brokers, broker_json (s, i));
    SET_ARRAY (o, "workers", s->n_workers, worker_json (s, i));
    out_set (o, "storage", out_storage_json (s));
    add_counters (o, s, OF_CLUSTER, 0);
    out_set (o, "repair.held", json_boolean (s->repair_held_ns > 0));
    out_set (o, "reclaim.why",
             s->reclaim_held ? out_text (s->reclaim_why) : json_null ());
    out_set (o, "rebalance.farthest_worker", text_or_null (s->fill_farthest_worker));
    out_set (o, "rebalance.ended", text_or_null (s->rebalance_end ? ended : ""));
    out_set_number (o, "replicas", s->replicas);
    out_set_number (o, "min_replicas", s->min_replicas);
    out_set_number (o, "chunk_size", s->chunk_size);
    SET_ARRAY (o, "lost_files", s->n_lost_files, out_text (s->lost_files[i]));
    SET_ARRAY (o, "notes", s->n_notes, out_text (s->notes[i]));
    SET_ARRAY (o, "placement_unmet", s->n_unmet, unmet_json (&s->unmet[i]));
    return o;
}

json_t *out_status_part (const dfs_status_t *status, const char *key)
{
    json_t *all = out_status_json (status);
    json_t *part = json_incref (json_object_get (all, key));

    json_decref (all);
    return part;
}
