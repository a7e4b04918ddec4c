/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "vault", which manages the keys of end-to-end encrypted directories on
 * this machine. The command runs on the main thread. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/util/cluster_path.h"
#include "client/tool/token_input.h"
#include "client/cli/verbs.h"
#include "client/lib/internal.h"
#include "client/link/remote_clusters.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/table.h"
#include "common/memory.h"
#include "msgs/auth/text_token.h"
#include "msgs/config/cluster.h"

typedef struct vault_row {
    char *path;
    uint64_t id;
    uint32_t generation; /* the newest one */
    bool released;
} vault_row_t;

typedef struct vault_rows {
    const char *only;    /* the path whose keys are wanted, or NULL */
    const char *cluster; /* the other cluster whose keys are being added, or NULL */
    vault_row_t *all;
    size_t n, cap;
} vault_rows_t;

static void add_row (const vault_file_t *file, void *arg)
{
    vault_rows_t *rows = arg;

    if (rows->only && strcmp (rows->only, file->path) != 0)
        return;
    char *path = rows->cluster ? memory_printf ("%s:%s", rows->cluster, file->path)
                               : memory_strdup (file->path);
    for (vault_row_t *row = rows->all; row < rows->all + rows->n; row++)
        if (row->id == file->id && strcmp (row->path, path) == 0) {
            if (file->generation > row->generation)
                row->generation = file->generation;
            row->released &= file->released;
            free (path);
            return;
        }
    ARRAY_GROW (rows->all, rows->cap, rows->n);
    rows->all[rows->n++] =
        (vault_row_t){path, file->id, file->generation, file->released};
}

static void clear_rows (vault_rows_t *rows)
{
    for (size_t i = 0; i < rows->n; i++)
        free (rows->all[i].path);
    free (rows->all);
}

static int compare_rows (const void *a, const void *b)
{
    return strcmp (((const vault_row_t *)a)->path, ((const vault_row_t *)b)->path);
}

/* A vault behind a remote link has its key among the keys for that cluster. */
static int collect_all (dfs_t *dfs, vault_rows_t *rows, dfs_error_t *err)
{
    char *config = cluster_find (tool_common.config, err);

    if (!config)
        return err->code;
    char **names = remote_clusters_names (config);
    int rc = vault_files_list (dfs, NULL, add_row, rows, err);

    for (size_t i = 0; (rows->cluster = names[i]); i++)
        if (vault_files_list (dfs, names[i], add_row, rows, err) < 0)
            rc = err->code;
    remote_clusters_free_names (names);
    free (config);
    return rc;
}

static int list_vaults (dfs_t *dfs, dfs_error_t *err)
{
    vault_rows_t rows = {0};
    int rc = collect_all (dfs, &rows, err);
    json_t *array = tool_common.json ? json_array () : NULL;
    table_t *table = array ? NULL : table_new ("llr", stdout);

    if (rows.n > 0)
        qsort (rows.all, rows.n, sizeof *rows.all, compare_rows);
    if (table)
        table_row (table, "PATH", "KEY ID", "GENERATION", NULL);
    for (vault_row_t *row = rows.all; row < rows.all + rows.n; row++) {
        char id[17], *shown = tool_shown (row->path);
        snprintf (id, sizeof id, "%016" PRIx64, row->id);
        if (array)
            json_array_append_new (array, json_pack ("{s:o, s:s, s:o, s:b}", "path",
                                                     out_text (row->path), "key_id", id,
                                                     "generation",
                                                     out_number (row->generation),
                                                     "released", row->released));
        else {
            table_add (table, "%s%s", shown, row->released ? " (released)" : "");
            table_add (table, "%s", id);
            table_add (table, "%u", row->generation);
        }
        free (shown);
    }
    if (array)
        out_json (array);
    else
        table_destroy (&table);
    clear_rows (&rows);
    return rc;
}

static int export_token (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    char *token = dfs_vault_export (dfs, path, err);

    if (!token)
        return err->code;
    if (tool_common.json)
        out_json (json_pack ("{s:o, s:s}", "path", out_text (path), "token", token));
    else
        printf ("%s\n", token);
    explicit_bzero (token, strlen (token));
    free (token);
    return 0;
}

static void report (const char *action, const char *path)
{
    char *shown = tool_shown (path);

    if (tool_common.json)
        out_json (json_pack ("{s:o}", "path", out_text (path)));
    else
        tool_say ("%s %s\n", action, shown);
    free (shown);
}

/* An old token is accepted because it opens old data, but the user must know that. */
static void warn_unless_current (dfs_t *dfs, const char *path)
{
    dfs_key_info_t info;

    if (dfs_key_info (dfs, (dfs_at_t){0, path}, &info, NULL) < 0 ||
        info.kind != DFS_KEY_END_TO_END)
        tool_error (path, "warning: this cluster has no vault at this path; if the "
                          "vault was moved, run 'dfs-client vault move'");
    else if (!info.available)
        tool_error (path,
                    "warning: the vault's key is at generation %u, but the token has "
                    "another generation, so this machine cannot write to the vault, "
                    "and may not be able to read all its files",
                    info.generation);
}

static int import_token (dfs_t *dfs, const char *token, const char *path)
{
    dfs_error_t err = {0};
    char *stored;
    int status = 0;

    if (dfs_vault_import (dfs, token, path, &stored, &err) < 0)
        status = tool_fail (stored, &err);
    else {
        report ("imported the key of", stored);
        warn_unless_current (dfs, stored);
    }
    free (stored);
    return status;
}

/* Imports every token in TEXT. */
static int import_text (dfs_t *dfs, char *text, const char *path)
{
    int status = 0;

    do {
        const char *first = text_token_find (VAULT_TOKEN_PREFIX, text);
        const char *next =
            first ? text_token_find (VAULT_TOKEN_PREFIX, first + 1) : NULL;
        char *end = text + (next ? (size_t)(next - text) : strlen (text)), saved = *end;
        *end = 0;
        tool_worst (&status, import_token (dfs, text, path));
        *end = saved;
        text = end;
    } while (*text);
    return status;
}

int verb_vault_import (tool_call_t *call)
{
    char *operand = call->operands[0], *text;
    char *path = call->n > 1 ? path_remote (call->operands[1]) : NULL;
    dfs_error_t err = {0};

    if (strcmp (operand, "-") == 0)
        text = token_input_read (operand, &err);
    else {
        text = memory_strdup (operand);
        memset (operand, 'x', strlen (operand)); /* for the process list */
    }
    dfs_t *dfs = tool_open ();
    int status = text ? import_text (dfs, text, path) : tool_fail (NULL, &err);
    dfs_close (&dfs);
    token_input_free (text);
    free (path);
    return status;
}

/* --- moving and forgetting --- */

/* Sets *ID to the key of the vault at PATH, or to 0 if there is certainly none. */
static int find_vault (dfs_t *dfs, const char *path, uint64_t *id, dfs_error_t *err)
{
    dfs_key_info_t info;
    int rc = dfs_key_info (dfs, (dfs_at_t){0, path}, &info, err);

    *id = rc == 0 && info.kind == DFS_KEY_END_TO_END ? info.id : 0;
    return rc == 0 || rc == DFS_ENOTDIR || rc == DFS_ENOKEY
               ? 0
               : wrap (err, "cannot check whether the vault still exists");
}

/* Returns true if this machine has the key ID (0: any key) for PATH. */
static bool holds_key (dfs_t *dfs, const char *path, uint64_t id)
{
    vault_rows_t rows = {.only = path};
    dfs_error_t ignored;
    bool found = false;

    vault_files_list (dfs, NULL, add_row, &rows, &ignored);
    for (size_t i = 0; i < rows.n; i++)
        found |= !id || rows.all[i].id == id;
    clear_rows (&rows);
    return found;
}

static int move_keys (dfs_t *dfs, const char *from, const char *to, dfs_error_t *err)
{
    uint64_t old, new;
    int rc = find_vault (dfs, to, &new, err);

    /* The user may have lost the permission for the old path, if the new one is right.
     */
    const bool moved = new &&holds_key (dfs, from, new);
    if (rc < 0 || ((rc = find_vault (dfs, from, &old, err)) < 0 && !moved))
        return rc;
    if (old && holds_key (dfs, from, old))
        return fail (
            err, DFS_EEXIST,
            "the vault is still at this path, and would lose its protection: to "
            "use a key at another path too, run 'dfs-client vault import - PATH'");
    rc = dfs_vault_move (dfs, from, to, err);
    if (rc == 0)
        return fail (err, DFS_ENOENT,
                     "this machine has no key for a vault at this path");
    if (rc > 0 && moved)
        rc = vault_files_change (dfs, to, new, VAULT_PROTECT, err);
    if (rc >= 0)
        report ("moved the keys to", to);
    return rc;
}

/* The vault of a key may exist under another name or in the history, so only FORCE
 * deletes a key. If PATH is a vault, the keys of its predecessors stay even then. */
static int forget_keys (dfs_t *dfs, const char *path, bool force, bool dry,
                        dfs_error_t *err)
{
    vault_rows_t rows = {.only = path};
    uint64_t current;

    if (!holds_key (dfs, path, 0))
        return fail (err, DFS_ENOENT,
                     "this machine has no key for a vault at this path");
    int rc = find_vault (dfs, path, &current, err);
    if (rc < 0 && !(force && rc == DFS_EPERM))
        return rc;
    const bool in_use = current && holds_key (dfs, path, current);
    if (in_use && !force)
        return fail (
            err, DFS_EEXIST,
            "the vault still exists, and is lost if this is its only key: save the "
            "token with 'dfs-client vault export', and then add --force");
    json_t *result =
        json_pack ("{s:o, s:[], s:[]}", "path", out_text (path), "deleted", "released");
    char id[17], *shown = tool_shown (path);
    rc = vault_files_list (dfs, NULL, add_row, &rows, err);
    for (const vault_row_t *row = rows.all; rc == 0 && row < rows.all + rows.n; row++) {
        const bool deletes = force && (!in_use || row->id == current);
        if (!dry &&
            (rc = vault_files_change (dfs, path, row->id,
                                      deletes ? VAULT_DELETE : VAULT_RELEASE, err)) < 0)
            break;
        snprintf (id, sizeof id, "%016" PRIx64, row->id);
        json_array_append_new (
            json_object_get (result, deletes ? "deleted" : "released"),
            json_string (id));
        if (deletes)
            tool_say ("%s the key %s of %s\n", dry ? "would delete" : "deleted", id,
                      shown);
        else
            tool_say (
                "%s the path %s; the key %s stays, because its vault may have moved\n",
                dry ? "would release" : "released", shown, id);
    }
    if (rc == 0 && tool_common.json)
        out_json (json_incref (result));
    json_decref (result);
    clear_rows (&rows);
    free (shown);
    return rc;
}

static dfs_t *open_cluster (const char *name)
{
    const dfs_options_t options = tool_options (tool_common.timeout_ms);
    dfs_error_t err = {0};
    char *config = cluster_find (tool_common.config, &err);
    dfs_t *dfs = config ? remote_clusters_open (config, name, &options, &err) : NULL;

    free (config);
    if (!dfs)
        exit (tool_fail (name, &err));
    return dfs;
}

/* Opens the cluster for which the keys of OPERAND are stored, and sets the owned *PATH
 * to the path there. OPERAND may be CLUSTER:/PATH, or lead through a remote link. */
static dfs_t *open_home (const char *operand, char **path)
{
    char *cluster, *there;
    const char *rest = cluster_path_split (operand, &cluster);
    dfs_t *dfs = rest ? open_cluster (cluster) : tool_open ();

    *path = path_remote (rest ? rest : operand);
    if (!rest && !holds_key (dfs, *path, 0) &&
        dfs_where (dfs, *path, &cluster, &there, NULL) > 0) {
        dfs_close (&dfs);
        dfs = open_cluster (cluster);
        free (*path);
        *path = there;
    }
    free (cluster);
    return dfs;
}

typedef struct forget_args {
    bool force, dry_run;
} forget_args_t;

const tool_option_t vault_forget_options[] = {
    {'f', "force", NULL, "delete the keys, even if the vault still exists",
     TOOL_FLAG (forget_args_t, force)},
    {0, "dry-run", NULL, "show the effect, and change nothing",
     TOOL_FLAG (forget_args_t, dry_run)},
    {0},
};

int verb_vault_forget (tool_call_t *call)
{
    const forget_args_t *args = TOOL_ARGS (call, forget_args_t);
    dfs_error_t err = {0};
    char *path;
    dfs_t *dfs = open_home (call->operands[0], &path);
    const int status = forget_keys (dfs, path, args->force, args->dry_run, &err) < 0
                           ? tool_fail (path, &err)
                           : 0;

    dfs_close (&dfs);
    free (path);
    return status;
}

int verb_vault_export (tool_call_t *call)
{
    dfs_error_t err = {0};
    char *path;
    dfs_t *dfs = open_home (call->operands[0], &path);
    const int status = export_token (dfs, path, &err) < 0 ? tool_fail (path, &err) : 0;

    dfs_close (&dfs);
    free (path);
    return status;
}

int verb_vault_list (tool_call_t *call)
{
    dfs_error_t err = {0};
    const int rc = list_vaults (tool_cluster (call), &err);

    return rc < 0 ? tool_fail (NULL, &err) : 0;
}

int verb_vault_move (tool_call_t *call)
{
    char *from = path_remote (call->operands[0]), *to = path_remote (call->operands[1]);
    dfs_error_t err = {0};
    const int status = move_keys (tool_cluster (call), from, to, &err) < 0
                           ? tool_fail (from, &err)
                           : 0;

    free (from);
    free (to);
    return status;
}
