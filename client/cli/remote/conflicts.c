/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "conflicts", which lists and resolves the files that two clusters changed
 * in different ways while they were disconnected. The merge (client/link/merge.c) keeps
 * both files, and adds a marker with the cluster and the date to the name of one. That
 * marker is the only record of a conflict. The command runs on the main thread. */
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/verbs.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "common/error.h"
#include "common/memory.h"

#define MARKER  " (from "
#define WHEN    ", [0-9][0-9][0-9][0-9]-[0-9][0-9]-[0-9][0-9] [0-9][0-9].[0-9][0-9])"
#define PATTERN "*" MARKER "*" WHEN "*"

/* Turns "a/f (from b, 2026-12-24 14.05).txt" into "a/f.txt", with ADD in place of the
 * marker. The caller frees the result. Returns NULL if PATH has no marker; text without
 * a date, such as "(from anna)", does not count. */
static char *original_name (const char *path, const char *add)
{
    const char *marker = NULL, *next = strrchr (path, '/');
    char *out = NULL;

    for (next = next ? next : path; (next = strstr (next, MARKER)); next++)
        marker = next;
    const char *end = marker ? strchr (marker, ')') : NULL;
    char *text = end ? memory_strndup (marker, (size_t)(end + 1 - marker)) : NULL;
    bool dated = text && fnmatch (MARKER "*" WHEN, text, 0) == 0;
    free (text);
    if (dated)
        out = memory_printf ("%.*s%s%s", (int)(marker - path), path, add, end + 1);
    return out;
}

/* --- listing --- */

typedef struct listing {
    const char *top;
    out_array_t json;
} listing_t;

static int show (const char *rel, const dfs_stat_t *st, void *arg)
{
    listing_t *self = arg;
    char *path = path_join (self->top, rel), *original = original_name (path, "");

    (void)st;
    if (original && tool_common.json)
        out_array_add (&self->json, json_pack ("{s:o, s:o}", "path", out_text (path),
                                               "other", out_text (original)));
    else if (original) {
        char *shown = tool_shown (path);
        printf ("%s\n", shown);
        free (shown);
    }
    free (path);
    free (original);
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

/* --- resolving --- */

/* Renames PATH to "f 2.txt", or to the next free number. */
static int keep_both (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    int rc = DFS_EEXIST;

    for (int i = 2; rc == DFS_EEXIST && i < 1000; i++) {
        char add[16];
        snprintf (add, sizeof add, " %d", i);
        char *name = original_name (path, add);
        rc = dfs_rename (dfs, path, name, true, err);
        free (name);
    }
    return rc;
}

/* Renames PATH to ORIGINAL. If a rename cannot replace ORIGINAL because a directory is
 * involved, ORIGINAL is deleted first. */
static int keep_this (dfs_t *dfs, const char *path, const char *original,
                      dfs_error_t *err)
{
    int rc = dfs_rename (dfs, path, original, false, err);

    if (rc != DFS_EISDIR && rc != DFS_ENOTDIR && rc != DFS_ENOTEMPTY)
        return rc;
    rc = dfs_unlink (dfs, original, true, err);
    return rc < 0 ? rc : dfs_rename (dfs, path, original, true, err);
}

/* Deletes PATH, provided that ORIGINAL still exists. */
static int keep_that (dfs_t *dfs, const char *path, const char *original,
                      dfs_error_t *err)
{
    dfs_stat_t st = {0};
    int rc = dfs_stat (dfs, original, false, &st, err);

    dfs_stat_clear (&st);
    if (rc == DFS_ENOENT)
        return fail (err, rc,
                     "the other file of the conflict, %.380s, no longer exists",
                     original);
    return rc < 0 ? rc : dfs_unlink (dfs, path, true, err);
}

static int keep (dfs_t *dfs, const char *path, const char *which, dfs_error_t *err)
{
    char *original = original_name (path, "");
    dfs_stat_t st = {0};
    int rc = dfs_stat (dfs, path, false, &st, err);

    dfs_stat_clear (&st);
    if (rc == 0 && !original)
        rc = fail (err, DFS_EINVAL,
                   "not a conflict file; 'dfs-client conflict list' lists those");
    else if (rc == 0 && strcmp (which, "both") == 0)
        rc = keep_both (dfs, path, err);
    else if (rc == 0)
        rc = strcmp (which, "this") == 0 ? keep_this (dfs, path, original, err)
                                         : keep_that (dfs, path, original, err);
    free (original);
    return rc;
}

int verb_conflict_resolve (tool_call_t *call)
{
    const char *which = call->operands[1];
    dfs_error_t err = {0};

    if (strcmp (which, "this") != 0 && strcmp (which, "that") != 0 &&
        strcmp (which, "both") != 0)
        tool_usage ("the last operand must be 'this' (keep PATH), 'that' (keep the "
                    "other file) or 'both'");
    char *path = path_remote (call->operands[0]);
    dfs_t *dfs = tool_cluster (call);
    int status = keep (dfs, path, which, &err) < 0 ? tool_fail (path, &err) : 0;
    free (path);
    return status;
}

int verb_conflict_list (tool_call_t *call)
{
    char *path = path_remote (call->n ? call->operands[0] : "/");
    const int status = list (tool_cluster (call), path);

    free (path);
    return status;
}
