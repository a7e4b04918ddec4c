/* SPDX-License-Identifier: MPL-2.0 */
/* The record of a mirror contains its own progress. For a primary, a helper thread
 * reads the mirror's record from the other cluster. */
#include "client/cli/remote/mirror_status.h"

#include <assert.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cli/remote/clusters.h"
#include "client/cli/remote/mirror_settings.h"
#include "client/cli/verbs.h"
#include "client/link/remote_clusters.h"
#include "client/tool/output.h"
#include "client/tool/table.h"
#include "client/tool/tool.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"

#define QUERY_TIMEOUT_MS 3000 /* for the reply of the other cluster */

/* --- querying the mirror of a primary --- */

typedef struct row {
    const mirror_record_t *tree;
    mirror_record_t mirror; /* for a primary: the record in the other cluster */
    bool is_mirrored;       /* MIRROR follows this primary */
    dfs_error_t err;        /* why the record could not be read */
    pthread_t thread;
} row_t;

static bool is_primary (const row_t *row)
{
    return row->tree->is_primary && !row->tree->spread;
}

static void *query (void *arg)
{
    row_t *row = arg;
    dfs_options_t options = tool_options (QUERY_TIMEOUT_MS);
    char *config = clusters_config (NULL);

    options.trace = NULL; /* tracing supports only one call at a time */
    dfs_t *remote =
        remote_clusters_open (config, row->tree->cluster, &options, &row->err);
    if (remote &&
        mirror_record_load (remote, row->tree->source, &row->mirror, &row->err) == 0)
        row->is_mirrored = !row->mirror.is_primary && !row->mirror.fenced &&
                           strcmp (row->mirror.source, row->tree->path) == 0;
    if (row->err.code == DFS_ENOENT && remote)
        row->err.code = 0; /* the other cluster has no record of this tree */
    dfs_close (&remote);
    free (config);
    return NULL;
}

/* Queries the clusters in parallel, so that an unreachable one does not delay the
 * others. */
static row_t *query_all (const mirror_records_t *trees)
{
    row_t *rows = memory_calloc (trees->n + 1, sizeof *rows);

    for (size_t i = 0; i < trees->n; i++) {
        rows[i].tree = &trees->all[i];
        int rc = is_primary (&rows[i])
                     ? pthread_create (&rows[i].thread, NULL, query, &rows[i])
                     : 0;
        assert (rc == 0);
        (void)rc;
    }
    for (size_t i = 0; i < trees->n; i++)
        if (is_primary (&rows[i]))
            pthread_join (rows[i].thread, NULL);
    return rows;
}

/* Returns the record that has the progress of the mirror, or NULL if there is none. */
static const mirror_record_t *mirror_of (const row_t *row)
{
    return !row->tree->is_primary ? row->tree : row->is_mirrored ? &row->mirror : NULL;
}

/* --- output --- */

static void clock_text (uint64_t ns, char *out, size_t cap)
{
    time_t second = (time_t)(ns / SEC), now = (time_t)(clock_wall () / SEC);
    struct tm tm, today;

    snprintf (out, cap, "-");
    if (ns && localtime_r (&second, &tm) && localtime_r (&now, &today))
        strftime (out, cap,
                  tm.tm_yday == today.tm_yday && tm.tm_year == today.tm_year
                      ? "%H:%M:%S"
                      : "%Y-%m-%d %H:%M",
                  &tm);
}

/* JSON keeps the values of mirror_record_state. The table uses the terms of the manual.
 */
static const char *state_text (const mirror_record_t *tree)
{
    static const char *const terms[][2] = {{"home", "primary"},
                                           {"late", "old primary"},
                                           {"follower", "mirror"},
                                           {"first copy", "initial sync"}};
    const char *state = mirror_record_state (tree);

    for (size_t i = 0; i < sizeof terms / sizeof *terms; i++)
        if (strcmp (state, terms[i][0]) == 0)
            return terms[i][1];
    return state;
}

static void show (table_t *table, const row_t *row)
{
    const mirror_record_t *tree = row->tree, *mirror = mirror_of (row);
    char of[32] = "-", behind[32] = "-", left[64] = "-", bytes[32], rate[48] = "-";
    uint64_t now = clock_wall ();

    if (mirror && mirror->time_ns) {
        clock_text (mirror->time_ns, of, sizeof of);
        units_format_duration (
            behind, sizeof behind,
            now > mirror->time_ns ? (now - mirror->time_ns) / SEC * SEC : 0);
    }
    if (mirror && mirror->files_left)
        snprintf (left, sizeof left, "%" PRIu64 " files, %s", mirror->files_left,
                  units_format_size (bytes, sizeof bytes, mirror->bytes_left));
    if (mirror && mirror->rate)
        snprintf (rate, sizeof rate, "%s/s",
                  units_format_size (bytes, sizeof bytes, mirror->rate));
    char *path = tool_shown (tree->path), *source = tool_shown (tree->source);
    table_add (table, "%s", path);
    table_add (table, "%s", state_text (tree));
    if (tree->spread || tree->syncs_users)
        table_add (table, "%s", tree->cluster);
    else
        table_add (table, "%s:%s", tree->cluster, source);
    free (path);
    free (source);
    table_row (table, of, behind, left, rate, NULL);
}

static json_t *as_json (const row_t *row)
{
    static const mirror_record_t none;
    const mirror_record_t *tree = row->tree, *mirror = mirror_of (row);
    char text[64];
    const mirror_record_t *state = mirror ? mirror : &none;
    json_t *o = json_pack (
        "{s:o, s:s, s:o, s:o, s:o, s:o, s:o, s:o}", "path", out_text (tree->path),
        "here", mirror_record_state (tree), "cluster", out_text (tree->cluster),
        "source", out_text (tree->source), "version", out_number (tree->version),
        "files_left", out_number (state->files_left), "bytes_left",
        out_number (state->bytes_left), "bytes_per_second", out_number (state->rate));

    if (state->time_ns)
        json_object_set_new (
            o, "as_of",
            json_string (out_time_json (state->time_ns, text, sizeof text)));
    if (is_primary (row))
        json_object_set_new (o, "other",
                             json_string (row->err.code ? "silent"
                                          : mirror      ? mirror_record_state (mirror)
                                          : row->mirror.fenced ? "late"
                                                               : "home"));
    json_object_set_new (o, "omitted", out_number (state->omitted));
    if (state->error)
        json_object_set_new (o, "trouble", out_text (state->error));
    if (tree->bandwidth)
        json_object_set_new (o, "bandwidth", out_number (tree->bandwidth));
    if (tree->hours)
        json_object_set_new (o, "hours", out_text (tree->hours));
    return o;
}

/* Prints TEXT about the path SHOWN, and the command that makes SOURCE a mirror of
 * PRIMARY. */
static void print_follow_hint (const char *shown, const char *text, const char *primary,
                               const char *source, bool merge)
{
    char *from = tool_quoted (primary), *to = tool_quoted (source);

    printf ("%s: %s: dfs-client mirror create %s%s %s\n", shown, text,
            merge ? "--merge " : "", from, to);
    free (from);
    free (to);
}

/* Explains that the other cluster is the old primary, and has not become a mirror yet.
 * PATH is the row's path, escaped for display. */
static void print_not_mirrored (const row_t *row, const char *path)
{
    const mirror_record_t *tree = row->tree;
    char *own = clusters_own_name (), *primary = NULL, *text = NULL;

    primary = memory_printf ("%s:%s", own, tree->path);
    text = memory_printf (
        "cluster %s is not mirroring this directory, and accepts %s. To "
        "merge its changes and make it a mirror, run this there",
        tree->cluster, row->mirror.fenced ? "no changes" : "changes of its own");
    print_follow_hint (path, text, primary, tree->source,
                       !tree->must_fence && !row->mirror.fenced);
    free (text);
    free (primary);
    free (own);
}

/* Explains that this cluster is the old primary. */
static void print_old_primary (const mirror_record_t *tree, const char *path)
{
    char *primary = NULL, *text = NULL;

    primary = memory_printf ("%s:%s", tree->cluster, tree->source);
    text = memory_printf (
        "cluster %s became the primary while this cluster was unreachable. "
        "To merge the local changes and become its mirror, run this here",
        tree->cluster);
    print_follow_hint (path, text, primary, tree->path, false);
    free (text);
    free (primary);
}

/* Prints the details that do not fit in the table, such as errors and bandwidth
 * limits. */
static void print_notes (dfs_t *dfs, const row_t *row)
{
    const mirror_record_t *tree = row->tree, *mirror = mirror_of (row);
    char *path = tool_shown (tree->path), size[32];
    char *trouble = mirror && mirror->error ? tool_shown (mirror->error) : NULL;

    if (trouble)
        printf ("%s: %s\n", path, trouble);
    free (trouble);
    if (mirror && mirror->omitted)
        printf ("%s: the mirror omits %" PRIu64
                " director%s that it has no permission to read\n",
                path, mirror->omitted, mirror->omitted == 1 ? "y" : "ies");
    if (tree->omitted && !tree->is_primary)
        mirror_settings_print_omitted (dfs, tree);
    if (is_primary (row) && row->err.code)
        printf ("%s: cannot get the state of the mirror: %s\n", path, row->err.text);
    else if (is_primary (row) && !mirror)
        print_not_mirrored (row, path);
    if (tree->fenced)
        print_old_primary (tree, path);
    if (tree->bandwidth && !tree->is_primary)
        printf ("%s: bandwidth is limited to %s/s%s%s\n", path,
                units_format_size (size, sizeof size, tree->bandwidth),
                tree->hours ? " during " : "", tree->hours ? tree->hours : "");
    free (path);
}

static void print_text (dfs_t *dfs, const row_t *rows, size_t n)
{
    table_t *table = table_new ("lllllll", stdout);

    table_row (table, "TREE", "STATE", "REMOTE", "AS OF", "LAG", "REMAINING", "RATE",
               NULL);
    for (size_t i = 0; i < n; i++)
        show (table, &rows[i]);
    table_destroy (&table);
    for (size_t i = 0; i < n; i++)
        print_notes (dfs, &rows[i]);
}

/* --- status --- */

json_t *mirror_status_stuck (const dfs_status_t *status)
{
    const dfs_health_t *health = dfs_status_health (status);
    json_t *array = json_array ();

    for (size_t i = 0; i < health->n_conditions; i++) {
        const dfs_condition_t *c = &health->conditions[i];

        if (strncmp (c->code, "MIRROR_", strlen ("MIRROR_")) == 0 && c->restricted &&
            c->n_objects > 0)
            json_array_append_new (array, json_pack ("{s:o, s:o}", "path",
                                                     out_text (c->objects[0]),
                                                     "trouble", out_text (c->text)));
    }
    return array;
}

static const char *stuck_reason (const mirror_record_t *tree)
{
    if (tree->fenced)
        return "another cluster became the primary while this cluster was unreachable";
    if (!tree->is_primary && clock_wall () <= tree->time_ns + MIRROR_STALE_AFTER)
        return NULL;
    return mirror_record_is_unattended (tree) ? "no dfs-link is running for this mirror"
                                              : tree->error;
}

json_t *mirror_status_stuck_records (dfs_t *dfs)
{
    json_t *array = json_array ();
    mirror_records_t trees;

    if (mirror_records_load (dfs, &trees, NULL) < 0) /* the user may lack permission */
        return array;
    for (size_t i = 0; i < trees.n; i++) {
        const char *why = stuck_reason (&trees.all[i]);
        if (why)
            json_array_append_new (array, json_pack ("{s:o, s:o}", "path",
                                                     out_text (trees.all[i].path),
                                                     "trouble", out_text (why)));
    }
    mirror_records_clear (&trees);
    return array;
}

/* --- the command --- */

int verb_mirror_list (tool_call_t *call)
{
    dfs_error_t err = {0};
    mirror_records_t trees;

    dfs_t *dfs = tool_cluster (call);
    int status =
        mirror_records_load (dfs, &trees, &err) < 0 ? tool_fail (NULL, &err) : 0;
    row_t *rows = query_all (&trees);
    if (status == 0 && tool_common.json) {
        json_t *array = json_array ();
        for (size_t i = 0; i < trees.n; i++)
            json_array_append_new (array, as_json (&rows[i]));
        out_json (array);
    } else if (status == 0 && trees.n > 0)
        print_text (dfs, rows, trees.n);
    for (size_t i = 0; i < trees.n; i++)
        mirror_record_clear (&rows[i].mirror);
    free (rows);
    mirror_records_clear (&trees);
    return status;
}
