/* SPDX-License-Identifier: MPL-2.0 */
/* ls and find. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/history/history.h"
#include "client/cli/namespace/list_sort.h"
#include "client/cli/verbs.h"
#include "client/lib/internal.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/table.h"
#include "common/memory.h"
#include "common/name_search.h"
#include "common/units.h"

typedef struct lister {
    dfs_t *dfs;
    bool details, whole_paths, itself, deleted;
    bool human; /* sizes */
    bool raw;   /* paths for a program, each ended by a NUL */
    dfs_list_options_t options;
    const char *owner; /* only what is theirs; NULL: all */
    bool by_words, found;
    const name_search_t *words; /* replaces the pattern; or NULL */
    const char *top;   /* listed now */
    bool sort;         /* otherwise than by name: shown at the end */
    list_sort_t sorted;
    table_t *table;
    out_array_t json;
    int status;
} lister_t;

/* NAME is what a person sees of PATH. */
static void show (lister_t *lister, const char *path, const char *name,
                  const dfs_stat_t *st)
{
    if (tool_common.json) {
        out_array_add (&lister->json, out_stat_json (path, st));
        return;
    }
    if (lister->raw) {
        fwrite (path, 1, strlen (path) + 1, stdout);
        return;
    }
    char *shown = tool_shown (name);
    if (lister->details) {
        char mode[11], time[32], size[32];
        table_add (lister->table, "%s", out_mode (st, mode));
        if (st->type == DFS_FILE)
            table_add (lister->table, "%u", st->replicas);
        else
            table_add (lister->table, "-");
        table_add (lister->table, "%s", *st->owner ? st->owner : "-");
        if (lister->human)
            table_add (lister->table, "%s",
                       units_format_size (size, sizeof size, st->size));
        else
            table_add (lister->table, "%" PRIu64, st->size);
        table_add (lister->table, "%s", out_time (st->mtime_ns, time, sizeof time));
        table_add (lister->table, "%" PRIu64, st->version);
        if (st->type == DFS_SYMLINK && st->target) {
            char *target = tool_shown (st->target);
            table_add (lister->table, "%s -> %s", shown, target);
            free (target);
        } else
            table_add (lister->table, "%s%s", shown,
                       st->type == DFS_DIRECTORY ? "/" : "");
    } else
        printf ("%s%s\n", shown,
                st->type == DFS_DIRECTORY && name[strlen (name) - 1] != '/' ? "/" : "");
    free (shown);
}

static void show_sorted (const list_sort_entry_t *entry, void *arg)
{
    show (arg, entry->path, entry->name, &entry->st);
}

static void meet (lister_t *lister, const char *path, const char *name,
                  const dfs_stat_t *st)
{
    if (lister->sort)
        list_sort_add (&lister->sorted, path, name, st);
    else
        show (lister, path, name, st);
}

static int each (const char *rel, const dfs_stat_t *st, void *arg)
{
    lister_t *lister = arg;
    if (lister->words &&
        !name_search_matches (lister->words, path_last (rel), strlen (path_last (rel))))
        return 0;
    lister->found = true;
    if (lister->owner && strcmp (st->owner, lister->owner) != 0)
        return 0;
    char *path = path_join (lister->top, rel);
    meet (lister, path, lister->whole_paths ? path : rel, st);
    free (path);
    return ferror (stdout) ? DFS_EIO : 0;
}

static void list_one (lister_t *lister, const char *operand)
{
    char *path = path_remote (operand);
    dfs_stat_t st = {0};
    dfs_error_t err = {0};
    /* As ls(1): "dir/" and a symlink to a directory list it, unless -l shows the link.
     */
    bool follow = !lister->details || path_means_directory (operand);
    int rc = path_check (lister->dfs, operand, path, true, &err);
    if (rc == 0)
        rc = dfs_stat (lister->dfs, path, follow && !lister->itself, &st, &err);
    lister->top = path;
    if (rc == 0 && (st.type != DFS_DIRECTORY || lister->itself))
        meet (lister, path, path, &st);
    else if (rc == 0)
        rc = dfs_list (lister->dfs, path, &lister->options, each, lister, &err);
    if (rc < 0)
        tool_worst (&lister->status, tool_fail (path, &err));
    dfs_stat_clear (&st);
    free (path);
}

static int run (lister_t *lister, char **operands, int n)
{
    char *owner = lister->owner ? memory_strdup (lister->owner) : NULL;

    lister->dfs = tool_open ();
    if ((lister->owner =
             owner)) /* a caller that cannot list users needs the exact name */
        user_names_respell (lister->dfs, owner, MATCH_ANY | MATCH_REMOVED_FIRST,
                            &(dfs_error_t){0});
    if (lister->details && !tool_common.json)
        lister->table = table_new ("lrlrlrl", stdout);
    for (int i = 0; i < n; i++)
        list_one (lister, operands[i]);
    list_sort_drain (&lister->sorted, show_sorted, lister);
    table_destroy (&lister->table);
    if (tool_common.json)
        out_array_end (&lister->json);
    dfs_close (&lister->dfs);
    free (owner);
    return lister->status;
}

const tool_option_t ls_options[] = {
    {'l', "long", NULL,
     "also show the mode, replica count, owner, size, modification time and version",
     TOOL_FLAG (lister_t, details)},
    {'R', "recursive", NULL, "list subdirectories recursively",
     TOOL_FLAG (lister_t, options.recursive)},
    {'d', "directory", NULL, "list directories themselves, not their contents",
     TOOL_FLAG (lister_t, itself)},
    {'h', "human-readable", NULL, "with -l, show sizes with units, such as 1.5 MiB",
     TOOL_FLAG (lister_t, human)},
    {'t', "", NULL, "sort by modification time, newest first",
     TOOL_SET (lister_t, sorted.by, LIST_SORT_TIME)},
    {'S', "", NULL, "sort by size, largest first",
     TOOL_SET (lister_t, sorted.by, LIST_SORT_SIZE)},
    {'r', "reverse", NULL, "reverse the sort order",
     TOOL_FLAG (lister_t, sorted.reverse)},
    {'a', "all", NULL, NULL, TOOL_IGNORED}, /* nothing is hidden */
    {'A', "almost-all", NULL, NULL, TOOL_IGNORED},
    {'F', "classify", NULL, NULL, TOOL_IGNORED}, /* directories have their slash */
    {'1', "", NULL, NULL, TOOL_IGNORED},
    {0, "at", "WHEN", TOOL_AT_HELP, TOOL_TEXT (tool_common_t, at)},
    {0, "deleted", NULL,
     "list deleted entries, with the version, time and user of the deletion, and their "
     "size",
     TOOL_FLAG (lister_t, deleted)},
    {0, "stale", NULL, TOOL_STALE_HELP, TOOL_FLAG (tool_common_t, stale)},
    {0},
};

int verb_ls (tool_call_t *call)
{
    static char root[] = "/";
    char *nothing[] = {root};
    lister_t lister = *TOOL_ARGS (call, lister_t);

    int n = call->n;
    if (lister.human && !lister.details && n == 0)
        tool_help (); /* alone it says nothing about a list */
    if (lister.deleted && tool_common.at)
        tool_usage ("--deleted cannot be used with --at");
    if (lister.deleted &&
        (lister.itself || lister.sorted.by != LIST_SORT_NAME || lister.sorted.reverse))
        tool_usage ("--deleted cannot be used with -d, -t, -S or -r");
    if (lister.deleted)
        return history_list_deleted (n ? call->operands : nothing, n ? n : 1,
                                     lister.options.recursive);
    lister.whole_paths = n > 1;
    lister.sort = lister.sorted.by != LIST_SORT_NAME || lister.sorted.reverse;
    lister.options.brief = !lister.details && !lister.sort && !tool_common.json;
    return n ? run (&lister, call->operands, n) : run (&lister, nothing, 1);
}

/* A pattern is matched with names, so it has no '/': what begins with one is a
 * directory, on either side of it. Moves the pattern to the front, where a second run
 * on a mirror finds it again. Returns the index of the first directory. */
static int take_pattern (char **operands, int n, const char **pattern)
{
    int at = 0;
    while (at < n && *path_without_colon (operands[at]) == '/')
        at++;
    if (at == n) /* everything in these */
        return 0;
    char *found = operands[at];
    memmove (operands + 1, operands, (size_t)at * sizeof *operands);
    *pattern = operands[0] = found;
    return 1;
}

const tool_option_t find_options[] = {
    {'l', "long", NULL,
     "also show the mode, replica count, owner, size, modification time and version",
     TOOL_FLAG (lister_t, details)},
    {'0', "null", NULL, "print unescaped paths that end in NUL, for xargs -0",
     TOOL_FLAG (lister_t, raw)},
    {0, "words", NULL,
     "match names that contain each word of PATTERN, ignoring case and accents",
     TOOL_FLAG (lister_t, by_words)},
    {'u', "owner", "USER", "list only the entries that USER owns",
     TOOL_TEXT (lister_t, owner)},
    {0, "at", "WHEN", TOOL_AT_HELP, TOOL_TEXT (tool_common_t, at)},
    {TOOL_DEFAULTS (lister_t, .whole_paths = true, .options.recursive = true)},
};

int verb_find (tool_call_t *call)
{
    static char root[] = "/";
    char *nothing[] = {root};
    lister_t lister = *TOOL_ARGS (call, lister_t);

    if (lister.raw && (lister.details || tool_common.json))
        tool_usage ("-0 cannot be used with -l or --json");
    const int first = take_pattern (call->operands, call->n, &lister.options.pattern);
    const int n = call->n - first;
    lister.options.brief = !lister.details && !tool_common.json && !lister.owner;
    const char *pattern = lister.options.pattern;
    name_search_t words;
    dfs_error_t err;
    if (pattern && lister.by_words) {
        if (name_search_init (&words, pattern, strlen (pattern), &err) < 0)
            tool_usage ("%s", err.text);
        lister.words = &words;
        lister.options.pattern = NULL;
    }
    const int status = run (&lister, n ? call->operands + first : nothing, n ? n : 1);
    if (status == 0 && !lister.found && lister.options.pattern &&
        !strpbrk (pattern, "*?[") && !tool_common.quiet)
        tool_error (pattern, "note: nothing has exactly this name; to search within "
                             "names, add --words");
    return status;
}
