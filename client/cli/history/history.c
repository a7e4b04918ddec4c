/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the commands that show past changes: "history", "ls --deleted" and "diff".
 * They run on the main thread and only read. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "client/cli/history/diff.h"
#include "client/cli/history/history.h"
#include "client/cli/verbs.h"
#include "client/lib/dfs_past.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/table.h"
#include "common/units.h"

typedef struct printer {
    table_t *table;
    out_array_t json;
    const char *path; /* the operand, as a path in the cluster */
    bool first;
} printer_t;

static int print_event (const dfs_event_t *event, void *arg)
{
    printer_t *printer = arg;
    char time[64], size[32];
    if (tool_common.json) {
        out_array_add (&printer->json, out_event_json (event));
        return 0;
    }
    if (!printer->table) {
        printer->table = table_new ("rllrl", stdout);
        table_row (printer->table, "VERSION", "TIME", "USER", "SIZE", "CHANGE", NULL);
    }
    bool sized = event->size || event->what == DFS_WHAT_WRITTEN;
    table_add (printer->table, "%" PRIu64, event->version);
    table_add (printer->table, "%s",
               event->time_ns ? out_time (event->time_ns, time, sizeof time) : "-");
    table_add (printer->table, "%s", *event->user ? event->user : "-");
    table_add (printer->table, "%s",
               sized ? units_format_size (size, sizeof size, event->size) : "");
    if (event->path) {
        char *path = tool_shown (event->path);
        table_add (printer->table, "%s %s", out_event_name (event->what), path);
        free (path);
    } else if (printer->first && event->what == DFS_WHAT_REMOVED) {
        char *path = tool_quoted (printer->path);
        table_add (printer->table, "removed; to restore it: dfs-client restore %s",
                   path);
        free (path);
    } else
        table_add (printer->table, "%s", out_event_name (event->what));
    printer->first = false;
    return 0;
}

typedef struct history_args {
    bool by_name;
    size_t max;
} history_args_t;

const tool_option_t history_options[] = {
    {0, "name", NULL,
     "show the changes under this path, instead of following the file through renames",
     TOOL_FLAG (history_args_t, by_name)},
    {'n', "lines", "N", "show only the last N changes (default: 1000)",
     TOOL_NUMBER (history_args_t, max, 0, 10000)},
    {0},
};

int verb_history (tool_call_t *call)
{
    const history_args_t *args = TOOL_ARGS (call, history_args_t);
    dfs_t *dfs = tool_open ();
    char *path = path_remote (call->operands[0]);
    printer_t printer = {.path = path, .first = true};
    dfs_error_t err = {0};
    int rc =
        dfs_history (dfs, path, args->by_name, args->max, print_event, &printer, &err);
    int status = 0;
    table_destroy (&printer.table);
    if (rc == 0) {
        if (tool_common.json)
            out_array_end (&printer.json);
    } else
        status = tool_fail (path, &err);
    free (path);
    dfs_close (&dfs);
    return status;
}

static int store_last_version (const dfs_event_t *event, void *arg)
{
    *(uint64_t *)arg = event->version - 1;
    return 1;
}

int history_find_removal (dfs_t *dfs, const char *path, uint64_t *at, dfs_error_t *err)
{
    dfs_stat_t st = {0};

    if (dfs_stat (dfs, path, false, &st, NULL) < 0)
        return dfs_history (dfs, path, true, 1, store_last_version, at, err);
    dfs_stat_clear (&st);
    return fail (err, DFS_EEXIST,
                 "the path exists; use --at to choose the point in time to restore");
}

static int count_lost (const char *path, const dfs_stat_t *st, void *arg)
{
    (void)path;
    (void)st;
    (*(uint64_t *)arg)++;
    return 0;
}

uint64_t history_count_lost (dfs_t *dfs, const char *path)
{
    const dfs_list_options_t options = {.recursive = true, .lost = true};
    dfs_error_t err = {0};
    uint64_t n = 0;
    const int rc = dfs_list (dfs, path, &options, count_lost, &n, &err);

    if (rc < 0 && rc != DFS_ENOENT && rc != DFS_ENOTDIR)
        tool_error (path, "warning: cannot check for lost chunks: %s", err.text);
    return n;
}

void history_print_undo (const char *command)
{
    tool_say ("; to undo this: dfs-client %s ", command);
    if (!tool_common.config)
        return;
    char *config = tool_quoted (tool_common.config);
    tool_say ("--config %s ", config);
    free (config);
}

/* --- ls --deleted --- */

static int print_deleted (const dfs_removed_t *removed, void *arg)
{
    printer_t *printer = arg;
    char time[64], size[32];
    char *path = path_join (printer->path, removed->path);
    if (tool_common.json)
        out_array_add (&printer->json, out_removed_json (path, removed));
    else {
        char *shown = tool_shown (removed->path);
        bool directory = removed->st.type == DFS_DIRECTORY;
        table_add (printer->table, "%" PRIu64, removed->version);
        table_add (printer->table, "%s",
                   removed->time_ns ? out_time (removed->time_ns, time, sizeof time)
                                    : "-");
        table_add (printer->table, "%s", *removed->user ? removed->user : "-");
        table_add (printer->table, "%s",
                   directory ? ""
                             : units_format_size (size, sizeof size, removed->st.size));
        table_add (printer->table, "%s%s", shown, directory ? "/" : "");
        free (shown);
    }
    free (path);
    return ferror (stdout) ? DFS_EIO : 0;
}

int history_list_deleted (char **operands, int n, bool recursive)
{
    int status = 0;
    dfs_t *dfs = tool_open ();
    printer_t printer = {0};
    if (!tool_common.json)
        printer.table = table_new ("rllrl", stdout);
    for (int i = 0; i < n; i++) {
        char *path = path_remote (operands[i]);
        dfs_error_t err = {0};
        printer.path = path;
        if (dfs_removed (dfs, path, recursive, print_deleted, &printer, &err) < 0)
            tool_worst (&status, tool_fail (path, &err));
        free (path);
    }
    table_destroy (&printer.table);
    if (tool_common.json)
        out_array_end (&printer.json);
    dfs_close (&dfs);
    return status;
}

/* --- diff --- */

static dfs_t *open_at (const char *when)
{
    dfs_t *dfs = tool_open_now ();
    dfs_moment_t moment;
    dfs_error_t err = {0};
    if (dfs_moment (dfs, when, &moment, &err) < 0)
        exit (tool_fail (when, &err));
    dfs_read_at (dfs, moment.version);
    return dfs;
}

static void print_difference (const diff_entry_t *d, const char *top,
                              out_array_t *array)
{
    static const char *const names[] = {"new", "gone", "changed", "moved"};
    char *path = path_join (top, d->path);
    char *from = d->from ? path_join (top, d->from) : NULL;
    if (tool_common.json) {
        json_t *o = json_object ();
        json_object_set_new (o, "what", json_string (names[d->kind]));
        json_object_set_new (o, "path", out_text (path));
        json_object_set_new (o, "type", json_string (out_type_name (d->type)));
        if (from)
            json_object_set_new (o, "from", out_text (from));
        if (d->kind != DIFF_DELETED)
            json_object_set_new (o, "size", out_number (d->size));
        if (d->kind != DIFF_ADDED)
            json_object_set_new (o, "size_before", out_number (d->size_before));
        out_array_add (array, o);
    } else {
        char *shown = tool_shown (path), *old = from ? tool_shown (from) : NULL;
        const char *slash = d->type == DFS_DIRECTORY ? "/" : "";
        if (old)
            printf ("%-7s  %s%s -> %s%s\n", names[d->kind], old, slash, shown, slash);
        else
            printf ("%-7s  %s%s\n", names[d->kind], shown, slash);
        free (shown);
        free (old);
    }
    free (path);
    free (from);
}

int verb_diff (tool_call_t *call)
{
    tool_operands (call, 2, 3);
    char *path = path_remote (call->operands[call->n - 1]);
    dfs_t *before = open_at (call->operands[0]);
    dfs_t *after = call->n == 3 ? open_at (call->operands[1]) : tool_open_now ();
    diff_t found;
    out_array_t array = {0};
    dfs_error_t err = {0};
    int status = 0;
    if (diff_trees (before, after, path, DIFF_FOLLOW, &found, &err) < 0)
        status = tool_fail (path, &err);
    for (size_t i = 0; i < found.n && !status; i++)
        print_difference (&found.rows[i], path, &array);
    if (tool_common.json && !status)
        out_array_end (&array);
    tool_worst (&status, found.status);
    diff_clear (&found);
    dfs_close (&before);
    dfs_close (&after);
    free (path);
    return status;
}
