/* SPDX-License-Identifier: MPL-2.0 */
/* conflicts: files that two clusters changed in different ways while they did not see
 * each other. Both are there; the name of one says where it is from
 * (client/link/merge.c). */
#include <assert.h>
#include <fnmatch.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/verbs.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "common/error.h"

#define MARK    " (from "
#define WHEN    ", [0-9][0-9][0-9][0-9]-[0-9][0-9]-[0-9][0-9] [0-9][0-9].[0-9][0-9])"
#define PATTERN "*" MARK "*" WHEN "*"

/* "a/f (from b, 2026-12-24 14.05).txt" gives "a/f.txt", with ADD before the end: owned.
 * NULL: it is no such name, even if somebody has written "(from anna)" into it. */
static char *plain_name (const char *path, const char *add)
{
    const char *mark = NULL, *next = strrchr (path, '/');
    char *out = NULL;

    for (next = next ? next : path; (next = strstr (next, MARK)); next++)
        mark = next;
    const char *end = mark ? strchr (mark, ')') : NULL;
    char *text = end ? strndup (mark, (size_t)(end + 1 - mark)) : NULL;
    assert (text || !end);
    bool dated = text && fnmatch (MARK "*" WHEN, text, 0) == 0;
    free (text);
    if (dated &&
        asprintf (&out, "%.*s%s%s", (int)(mark - path), path, add, end + 1) < 0)
        abort ();
    return out;
}

/* --- showing --- */

typedef struct listing {
    const char *top;
    out_array_t json;
} listing_t;

static int show (const char *rel, const dfs_stat_t *st, void *arg)
{
    listing_t *self = arg;
    char *path = path_join (self->top, rel), *plain = plain_name (path, "");

    (void)st;
    if (plain && tool_common.json)
        out_array_add (&self->json, json_pack ("{s:o, s:o}", "path", out_text (path),
                                               "other", out_text (plain)));
    else if (plain) {
        char *shown = tool_shown (path);
        printf ("%s\n", shown);
        free (shown);
    }
    free (path);
    free (plain);
    return 0;
}

static int list (dfs_t *dfs, const char *top)
{
    const dfs_list_options_t options = {
        .recursive = true, .brief = true, .pattern = PATTERN};
    listing_t self = {.top = top};
    dfs_error_t err = {0};
    int rc = dfs_list (dfs, top, &options, show, &self, &err);

    if (tool_common.json)
        out_array_end (&self.json);
    return rc < 0 ? tool_fail (top, &err) : 0;
}

/* --- ending one --- */

/* It gets a name of its own: "f 2.txt", or the next that is free. */
static int keep_both (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    int rc = DFS_EEXIST;

    for (int i = 2; rc == DFS_EEXIST && i < 1000; i++) {
        char add[16];
        snprintf (add, sizeof add, " %d", i);
        char *name = plain_name (path, add);
        rc = dfs_rename (dfs, path, name, true, err);
        free (name);
    }
    return rc;
}

/* PATH gets the name PLAIN. A directory and a file cannot take each other's place. */
static int keep_this (dfs_t *dfs, const char *path, const char *plain, dfs_error_t *err)
{
    int rc = dfs_rename (dfs, path, plain, false, err);

    if (rc != DFS_EISDIR && rc != DFS_ENOTDIR && rc != DFS_ENOTEMPTY)
        return rc;
    rc = dfs_unlink (dfs, plain, true, err);
    return rc < 0 ? rc : dfs_rename (dfs, path, plain, true, err);
}

/* PATH goes, as long as there is the other one. */
static int keep_that (dfs_t *dfs, const char *path, const char *plain, dfs_error_t *err)
{
    dfs_stat_t st = {0};
    int rc = dfs_stat (dfs, plain, false, &st, err);

    dfs_stat_clear (&st);
    if (rc == DFS_ENOENT)
        return fail (err, rc,
                     "the other file of the conflict, %.380s, no longer exists", plain);
    return rc < 0 ? rc : dfs_unlink (dfs, path, true, err);
}

static int keep (dfs_t *dfs, const char *path, const char *which, dfs_error_t *err)
{
    char *plain = plain_name (path, "");
    dfs_stat_t st = {0};
    int rc = dfs_stat (dfs, path, false, &st, err);

    dfs_stat_clear (&st);
    if (rc == 0 && !plain)
        rc = fail (err, DFS_EINVAL,
                   "not a conflict file; 'dfs-client conflicts' lists those");
    else if (rc == 0 && strcmp (which, "both") == 0)
        rc = keep_both (dfs, path, err);
    else if (rc == 0)
        rc = strcmp (which, "this") == 0 ? keep_this (dfs, path, plain, err)
                                         : keep_that (dfs, path, plain, err);
    free (plain);
    return rc;
}

int verb_conflicts (int argc, char **argv)
{
    dfs_error_t err = {0};

    while (tool_next (argc, argv, NULL) != -1)
        ;
    tool_check (argc, argv);
    int n = argc - optind;
    bool keeps = n > 0 && strcmp (argv[optind], "keep") == 0;
    if (keeps && strcmp (argv[optind + 2], "this") != 0 &&
        strcmp (argv[optind + 2], "that") != 0 &&
        strcmp (argv[optind + 2], "both") != 0)
        tool_usage ("the last operand must be 'this' (keep PATH), 'that' (keep the "
                    "other file) or 'both'");
    char *path = path_remote (keeps ? argv[optind + 1] : n ? argv[optind] : "/");
    dfs_t *dfs = tool_open ();
    int status =
        keeps ? (keep (dfs, path, argv[optind + 2], &err) < 0 ? tool_fail (path, &err)
                                                              : 0)
              : list (dfs, path);
    dfs_close (&dfs);
    free (path);
    return status;
}
