/* SPDX-License-Identifier: MPL-2.0 */
/* trees: how the trees that are in two clusters get on. A copy tells that by itself; of
 * a home the other cluster knows it. */
#include "client/cli/remote/mirror_status.h"

#include <assert.h>
#include <getopt.h>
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
#include "common/units.h"

#define SILENT   (60 * SEC) /* no dfs-link is there */
#define OTHER_MS 3000       /* for the answer of the other cluster */

static bool is_silent (const mirror_record_t *tree)
{
    return !tree->home && !tree->late && clock_wall () > tree->seen_ns + SILENT;
}

const char *mirror_status_state (const mirror_record_t *tree)
{
    return tree->spread       ? "spread"
           : tree->home       ? "home"
           : tree->late       ? "late"
           : is_silent (tree) ? "no dfs-link"
           : tree->trouble    ? "stuck"
           : tree->people     ? "users"
           : tree->version    ? "follower"
                              : "first copy";
}

/* --- the other side of a home --- */

typedef struct row {
    const mirror_record_t *tree;
    mirror_record_t copy;     /* of a home, as the other cluster has it */
    bool follows;    /* COPY is one of this home */
    dfs_error_t err; /* why that is not known */
    pthread_t thread;
} row_t;

static bool has_other (const row_t *row)
{
    return row->tree->home && !row->tree->spread;
}

static void *ask (void *arg)
{
    row_t *row = arg;
    dfs_options_t options = tool_options (OTHER_MS);
    char *config = clusters_config (NULL);

    options.trace = NULL; /* it is for one call at a time */
    dfs_t *there = remote_clusters_open (config, row->tree->cluster, &options, &row->err);
    if (there && mirror_record_load (there, row->tree->source, &row->copy, &row->err) == 0)
        row->follows = !row->copy.home && !row->copy.late &&
                       strcmp (row->copy.source, row->tree->path) == 0;
    if (row->err.code == DFS_ENOENT && there)
        row->err.code = 0; /* nothing is said of it there */
    dfs_close (&there);
    free (config);
    return NULL;
}

/* All at once: one that is silent holds up nobody. */
static row_t *ask_all (const mirror_records_t *trees)
{
    row_t *rows = calloc (trees->n + 1, sizeof *rows);

    assert (rows);
    for (size_t i = 0; i < trees->n; i++) {
        rows[i].tree = &trees->all[i];
        int rc = has_other (&rows[i])
                     ? pthread_create (&rows[i].thread, NULL, ask, &rows[i])
                     : 0;
        assert (rc == 0);
        (void)rc;
    }
    for (size_t i = 0; i < trees->n; i++)
        if (has_other (&rows[i]))
            pthread_join (rows[i].thread, NULL);
    return rows;
}

/* Who knows how far the copy is; NULL: nobody. */
static const mirror_record_t *copy_of (const row_t *row)
{
    return !row->tree->home ? row->tree : row->follows ? &row->copy : NULL;
}

/* --- telling --- */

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

/* JSON keeps the values of mirror_status_state. The table uses the terms of the manual. */
static const char *state_text (const mirror_record_t *tree)
{
    static const char *const terms[][2] = {{"home", "primary"},
                                           {"late", "old primary"},
                                           {"follower", "mirror"},
                                           {"first copy", "initial sync"}};
    const char *state = mirror_status_state (tree);

    for (size_t i = 0; i < sizeof terms / sizeof *terms; i++)
        if (strcmp (state, terms[i][0]) == 0)
            return terms[i][1];
    return state;
}

static void show (table_t *table, const row_t *row)
{
    const mirror_record_t *tree = row->tree, *copy = copy_of (row);
    char of[32] = "-", behind[32] = "-", left[64] = "-", bytes[32], rate[48] = "-";
    uint64_t now = clock_wall ();

    if (copy && copy->time_ns) {
        clock_text (copy->time_ns, of, sizeof of);
        units_format_duration (behind, sizeof behind,
                               now > copy->time_ns ? (now - copy->time_ns) / SEC * SEC
                                                   : 0);
    }
    if (copy && copy->files_left)
        snprintf (left, sizeof left, "%" PRIu64 " files, %s", copy->files_left,
                  units_format_size (bytes, sizeof bytes, copy->bytes_left));
    if (copy && copy->rate)
        snprintf (rate, sizeof rate, "%s/s",
                  units_format_size (bytes, sizeof bytes, copy->rate));
    char *path = tool_shown (tree->path), *source = tool_shown (tree->source);
    table_add (table, "%s", path);
    table_add (table, "%s", state_text (tree));
    if (tree->spread || tree->people)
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
    const mirror_record_t *tree = row->tree, *copy = copy_of (row);
    char text[64];
    const mirror_record_t *far = copy ? copy : &none;
    json_t *o = json_pack (
        "{s:o, s:s, s:o, s:o, s:o, s:o, s:o, s:o}", "path", out_text (tree->path),
        "here", mirror_status_state (tree), "cluster", out_text (tree->cluster), "source",
        out_text (tree->source), "version", out_number (tree->version), "files_left",
        out_number (far->files_left), "bytes_left", out_number (far->bytes_left),
        "bytes_per_second", out_number (far->rate));

    if (far->time_ns)
        json_object_set_new (
            o, "as_of", json_string (out_time_json (far->time_ns, text, sizeof text)));
    if (has_other (row))
        json_object_set_new (o, "other",
                             json_string (row->err.code    ? "silent"
                                          : copy           ? mirror_status_state (copy)
                                          : row->copy.late ? "late"
                                                           : "home"));
    json_object_set_new (o, "omitted", out_number (far->omitted));
    if (far->trouble)
        json_object_set_new (o, "trouble", out_text (far->trouble));
    if (tree->bandwidth)
        json_object_set_new (o, "bandwidth", out_number (tree->bandwidth));
    if (tree->hours)
        json_object_set_new (o, "hours", out_text (tree->hours));
    return o;
}

/* TEXT about SHOWN, and the command that ends it: SOURCE follows HOME. */
static void tell_return (const char *shown, const char *text, const char *home,
                         const char *source)
{
    char *from = tool_quoted (home), *to = tool_quoted (source);

    printf ("%s: %s: dfs-client admin tree follow %s %s\n", shown, text, from, to);
    free (from);
    free (to);
}

/* The other side was the home, and does not follow yet. PATH is that of the row, as it
 * is shown. */
static void tell_apart (const row_t *row, const char *path)
{
    const mirror_record_t *tree = row->tree;
    char *own = clusters_own_name (), *home = NULL, *text = NULL;

    if (asprintf (&home, "%s:%s", own, tree->path) < 0 ||
        asprintf (&text,
                  "cluster %s is not mirroring this directory, and accepts %s. To "
                  "merge its changes and make it a mirror, run this there",
                  tree->cluster,
                  row->copy.late ? "no changes" : "changes of its own") < 0)
        abort ();
    tell_return (path, text, home, tree->source);
    free (text);
    free (home);
    free (own);
}

/* This one was the home. */
static void tell_late (const mirror_record_t *tree, const char *path)
{
    char *home = NULL, *text = NULL;

    if (asprintf (&home, "%s:%s", tree->cluster, tree->source) < 0 ||
        asprintf (&text,
                  "cluster %s became the primary while this cluster was unreachable. "
                  "To merge the local changes and become its mirror, run this here",
                  tree->cluster) < 0)
        abort ();
    tell_return (path, text, home, tree->path);
    free (text);
    free (home);
}

/* What the table has no room for: why it is stuck, and what the line is given. */
static void tell_more (dfs_t *dfs, const row_t *row)
{
    const mirror_record_t *tree = row->tree, *copy = copy_of (row);
    char *path = tool_shown (tree->path), size[32];
    char *trouble = copy && copy->trouble ? tool_shown (copy->trouble) : NULL;

    if (trouble)
        printf ("%s: %s\n", path, trouble);
    free (trouble);
    if (copy && copy->omitted)
        printf ("%s: the mirror omits %" PRIu64
                " director%s that it has no permission to read\n",
                path, copy->omitted, copy->omitted == 1 ? "y" : "ies");
    if (tree->omitted && !tree->home)
        mirror_settings_print_omitted (dfs, tree);
    if (has_other (row) && row->err.code)
        printf ("%s: cannot get the state of the mirror: %s\n", path, row->err.text);
    else if (has_other (row) && !copy)
        tell_apart (row, path);
    if (tree->late)
        tell_late (tree, path);
    if (tree->bandwidth && !tree->home)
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
        tell_more (dfs, &rows[i]);
}

/* --- status --- */

/* Why TREE gets nowhere; NULL: it does. */
static const char *stuck_by (const mirror_record_t *tree)
{
    if (tree->late)
        return "another cluster became the primary while this cluster was unreachable";
    if (!tree->home && clock_wall () <= tree->time_ns + SILENT)
        return NULL;
    return is_silent (tree) ? "no dfs-link is running for this mirror" : tree->trouble;
}

json_t *mirror_status_stuck (dfs_t *dfs)
{
    json_t *array = json_array ();
    mirror_records_t trees;

    if (mirror_records_load (dfs, &trees, NULL) < 0) /* who may not read them is told nothing */
        return array;
    for (size_t i = 0; i < trees.n; i++) {
        const char *why = stuck_by (&trees.all[i]);
        if (why)
            json_array_append_new (array, json_pack ("{s:o, s:o}", "path",
                                                     out_text (trees.all[i].path),
                                                     "trouble", out_text (why)));
    }
    mirror_records_clear (&trees);
    return array;
}

void mirror_status_print_stuck (const json_t *stuck)
{
    const json_t *tree;
    size_t i;

    json_array_foreach (stuck, i, tree)
        printf ("tree %s: %s (see 'dfs-client trees')\n",
                json_string_value (json_object_get (tree, "path")),
                json_string_value (json_object_get (tree, "trouble")));
}

/* --- the verb --- */

int verb_trees (int argc, char **argv)
{
    dfs_error_t err = {0};
    mirror_records_t trees;

    while (tool_next (argc, argv, NULL) != -1)
        ;
    tool_operands (argc, 0, 0);
    dfs_t *dfs = tool_open ();
    int status = mirror_records_load (dfs, &trees, &err) < 0 ? tool_fail (NULL, &err) : 0;
    row_t *rows = ask_all (&trees);
    if (status == 0 && tool_common.json) {
        json_t *array = json_array ();
        for (size_t i = 0; i < trees.n; i++)
            json_array_append_new (array, as_json (&rows[i]));
        out_json (array);
    } else if (status == 0 && trees.n > 0)
        print_text (dfs, rows, trees.n);
    for (size_t i = 0; i < trees.n; i++)
        mirror_record_clear (&rows[i].copy);
    free (rows);
    mirror_records_clear (&trees);
    dfs_close (&dfs);
    return status;
}
