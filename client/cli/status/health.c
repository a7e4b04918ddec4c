/* SPDX-License-Identifier: MPL-2.0 */
/* status and df. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/access/quota.h"
#include "client/cli/remote/mirror_status.h"
#include "client/cli/status/check.h"
#include "client/cli/util/status_query.h"
#include "client/cli/verbs.h"
#include "client/lib/dfs_past.h"
#include "client/tool/admin/node_versions.h"
#include "client/tool/output.h"
#include "client/tool/output_storage.h"
#include "client/tool/paths.h"
#include "client/tool/table.h"
#include "common/units.h"
#include "msgs/features.h"

static bool has_old_leader (const dfs_status_t *status, const node_versions_t *programs)
{
    for (size_t i = 0; i < status->n_brokers; i++)
        for (size_t k = 0; k < programs->n; k++)
            if (strcmp (status->brokers[i].role, "leader") == 0 &&
                strcmp (status->brokers[i].name, programs->all[k].node) == 0)
                return programs->all[k].level < FEATURE_NODE_REPORTS;
    return false;
}

/* Returns the stuck mirrors under a leader of an earlier release. As that release's
 * client did, it makes them a warning in STATUS, which owns the health. */
static json_t *check_old_mirrors (dfs_t *dfs, dfs_status_t *status)
{
    dfs_health_t *health = (dfs_health_t *)(uintptr_t)dfs_status_health (status);
    json_t *stuck = mirror_status_stuck_records (dfs);

    if (json_array_size (stuck) > 0 && strcmp (status->health, "ok") == 0) {
        snprintf (status->health, sizeof status->health, "degraded");
        health->state = DFS_SEVERITY_WARNING;
        health->summary =
            "DFS WARNING - a mirror is stuck (see 'dfs-client mirror list')";
    }
    return stuck;
}

typedef struct status_args {
    bool check;
} status_args_t;

const tool_option_t status_options[] = {
    {0, "check", NULL,
     "print one line, and exit as a monitoring plugin does: 0 (OK), 1 (WARNING), 2 "
     "(CRITICAL) or 3 (UNKNOWN)",
     TOOL_FLAG (status_args_t, check)},
    {0},
};

int verb_status (tool_call_t *call)
{
    dfs_status_t status;
    dfs_error_t err = {0};
    const bool check = TOOL_ARGS (call, status_args_t)->check;
    int exit_status = 0;
    dfs_t *dfs = status_ask (&status, &err);
    if (!dfs)
        return check ? check_print_error (&err) : tool_fail (NULL, &err);
    node_versions_t programs;
    node_versions_query (dfs, &programs,
                         &err); /* the rest is worth showing without them */
    const bool old = has_old_leader (&status, &programs);
    json_t *stuck = old ? check_old_mirrors (dfs, &status) : mirror_status_stuck (&status);
    if (check)
        exit_status = check_print_status (&status);
    else if (tool_common.json) {
        json_t *o = out_status_json (&status);
        node_versions_add_json (&programs, o);
        json_object_set (o, "trees_stuck", stuck);
        out_json (o);
    } else {
        out_status (&status);
        node_versions_print (&programs);
        if (old && json_array_size (stuck) > 0)
            puts ("note: a mirror is stuck (see 'dfs-client mirror list')");
    }
    json_decref (stuck);
    node_versions_clear (&programs);
    dfs_status_clear (&status);
    dfs_close (&dfs);
    return exit_status;
}

/* --- df --- */

static void df_row (table_t *table, const char *name, const char *state, uint64_t used,
                    uint64_t held, uint64_t left)
{
    char a[32], b[32], c[32], d[32];
    uint64_t size = used + left;
    if (strcmp (state, "dead") == 0) { /* it has room for nothing */
        table_row (table, name, state, "-", units_format_size (b, sizeof b, used), "-",
                   "-", "-", NULL);
        return;
    }
    table_row (table, name, state, units_format_size (a, sizeof a, size),
               units_format_size (b, sizeof b, used),
               units_format_size (d, sizeof d, held),
               units_format_size (c, sizeof c, left), NULL);
    table_add (table, "%u%%", size ? (unsigned)((double)used / (double)size * 100) : 0);
}

/* A bucket has no fixed size, and is not part of the total. */
static void df_bucket_row (table_t *table, const dfs_status_t *s,
                           const dfs_worker_info_t *w)
{
    uint64_t stored = out_worker_usage (s, w, DFS_TIER_BUCKET, OUT_ALL).stored;
    char used[32];

    table_row (table, w->name, w->state, "(bucket)",
               units_format_size (used, sizeof used, stored), "-", "-", "-", NULL);
}

/* Whether two live workers are on one host, by their endpoints. */
static bool df_share (const dfs_status_t *s)
{
    for (size_t i = 0; i < s->n_workers; i++)
        for (size_t k = 0; k < i; k++) {
            const dfs_worker_info_t *a = &s->workers[i], *b = &s->workers[k];
            const char *port = strrchr (a->endpoint, ':');
            size_t len = port ? (size_t)(port + 1 - a->endpoint) : 0;
            if (len && strncmp (a->endpoint, b->endpoint, len) == 0 &&
                strcmp (a->state, "up") == 0 && strcmp (b->state, "up") == 0 &&
                !dfs_worker_storage (s, a)->bucket &&
                !dfs_worker_storage (s, b)->bucket)
                return true;
        }
    return false;
}

/* What the workers' disks are used for: the lines add up to their size. Files and their
 * past share what copies take by what each has, as equal contents are stored once. */
typedef struct df_parts {
    uint64_t files, history, snapshots, back, left;
    uint64_t reader_holds;
} df_parts_t;

static df_parts_t df_split (dfs_t *dfs, uint64_t used, uint64_t held, uint64_t left)
{
    dfs_past_space_t space = {0};
    dfs_error_t err;
    df_parts_t parts = {.back = held, .left = left};
    uint64_t live = used > held ? used - held : 0;

    dfs_past_space (dfs, &space, &err);
    parts.reader_holds = space.reader_holds;
    double all = (double)(space.files + space.history + space.snapshots);
    if (all > 0) {
        parts.history = (uint64_t)((double)live * ((double)space.history / all));
        parts.snapshots = (uint64_t)((double)live * ((double)space.snapshots / all));
    }
    parts.files = live - parts.history - parts.snapshots;
    return parts;
}

/* How long the past stays, as the default policy says. */
static void df_print_history (dfs_t *dfs, char text[128])
{
    dfs_policy_past_t past = {0};
    char a[32], b[32];
    dfs_error_t err;

    if (dfs_policy_past (dfs, 1, &past, &err) < 0)
        snprintf (text, 128, "old versions and deleted files");
    else if (past.history_max_ns > past.history_ns)
        snprintf (text, 128, "old versions, kept for %s (up to %s if space allows)",
                  units_format_duration (a, sizeof a, past.history_ns),
                  units_format_duration (b, sizeof b, past.history_max_ns));
    else
        snprintf (text, 128, "old versions, kept for %s",
                  units_format_duration (a, sizeof a, past.history_ns));
}

static void df_print_parts (dfs_t *dfs, const df_parts_t *parts)
{
    char history[128];

    df_print_history (dfs, history);
    const struct {
        const char *name, *what;
        uint64_t bytes;
    } rows[] = {
        {"files", "", parts->files},
        {"history", history, parts->history},
        {"snapshots", "data that only snapshots refer to", parts->snapshots},
        {"quarantined", "deleted replicas (freed within reclaim-grace) and overhead",
         parts->back},
        {"free", "", parts->left},
    };
    char size[32];

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        printf ("%-12s %9s  %s\n", rows[i].name,
                units_format_size (size, sizeof size, rows[i].bytes), rows[i].what);
    if (parts->reader_holds > 0)
        printf ("the snapshots include %" PRIu64
                " temporary hold%s for long reads; a hold ends within an hour of the "
                "read\n",
                parts->reader_holds, parts->reader_holds == 1 ? "" : "s");
}

static void df_json (const dfs_status_t *s, const df_parts_t *parts, uint64_t used,
                     uint64_t left)
{
    json_t *o = json_object (), *array = json_array ();
    uint32_t copies = s->replicas ? s->replicas : 1;
    json_object_set_new (o, "bytes_total", out_number (used + left));
    json_object_set_new (o, "bytes_used", out_number (used));
    json_object_set_new (o, "bytes_free", out_number (left));
    json_object_set_new (o, "bytes_available", out_number (df_room (s)));
    json_object_set_new (o, "bytes_logical", out_number (s->bytes_logical));
    json_object_set_new (o, "bytes_stored", out_number (s->bytes_stored));
    json_object_set_new (o, "replicas", out_number (copies));
    json_object_set_new (o, "bytes_files", out_number (parts->files));
    json_object_set_new (o, "bytes_history", out_number (parts->history));
    json_object_set_new (o, "bytes_snapshots", out_number (parts->snapshots));
    json_object_set_new (o, "reader_holds", out_number (parts->reader_holds));
    json_object_set_new (o, "bytes_coming_back", out_number (parts->back));
    for (size_t i = 0; i < s->n_workers; i++) {
        const dfs_worker_info_t *w = &s->workers[i];
        json_t *row = json_object ();
        json_object_set_new (row, "name", out_text (w->name));
        json_object_set_new (row, "state", out_text (w->state));
        json_object_set_new (row, "bytes_total",
                             out_number (w->bytes_used + w->bytes_free));
        json_object_set_new (row, "bytes_used", out_number (w->bytes_used));
        json_object_set_new (row, "bytes_free", out_number (w->bytes_free));
        json_object_set_new (row, "bytes_live", out_number (w->bytes_live));
        out_worker_storage_json (s, w, row);
        json_array_append_new (array, row);
    }
    json_object_set_new (o, "workers", array);
    json_object_set_new (o, "storage", out_status_part (s, "storage"));
    out_json (o);
}

int verb_df (tool_call_t *call)
{
    dfs_status_t s;
    uint64_t used = 0, held = 0, left = 0;
    char text[32];
    if (call->n > 0)
        return quota_df (call->operands, call->n);
    dfs_t *dfs = status_need (&s);
    for (size_t i = 0; i < s.n_workers; i++)
        if (strcmp (s.workers[i].state, "up") == 0) {
            used += s.workers[i].bytes_used;
            held += out_held (&s.workers[i]);
            left += s.workers[i].bytes_free;
        }
    df_parts_t parts = df_split (dfs, used, held, left);
    if (tool_common.json)
        df_json (&s, &parts, used, left);
    else {
        table_t *table = table_new ("llrrrrr", stdout);
        table_row (table, "WORKER", "STATE", "SIZE", "USED", "QUARANTINED", "FREE",
                   "USE%", NULL);
        for (size_t i = 0; i < s.n_workers; i++)
            if (!dfs_worker_storage (&s, &s.workers[i])->bucket)
                df_row (table, s.workers[i].name, s.workers[i].state,
                        s.workers[i].bytes_used, out_held (&s.workers[i]),
                        s.workers[i].bytes_free);
        df_row (table, "total", "up", used, held, left);
        for (size_t i = 0; i < s.n_workers; i++)
            if (dfs_worker_storage (&s, &s.workers[i])->bucket)
                df_bucket_row (table, &s, &s.workers[i]);
        table_destroy (&table);
        df_print_parts (dfs, &parts);
        printf ("about %s of file data still fits, with %u replica%s\n",
                units_format_size (text, sizeof text, df_room (&s)), s.replicas,
                s.replicas == 1 ? "" : "s");
        if (df_share (&s))
            printf ("(if workers share a file system, its free space is counted once "
                    "for each of them)\n");
        if (out_usage (&s, OUT_ALL, OUT_ALL).copies > 0)
            putchar ('\n');
        out_storage_table (&s);
        out_storage_summary (&s);
        out_conversions (&s);
    }
    dfs_status_clear (&s);
    dfs_close (&dfs);
    return 0;
}
