/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "vault", which manages the keys of end-to-end encrypted directories on
 * this machine. The command runs on the main thread. */
#include <getopt.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/verbs.h"
#include "client/lib/dfs_encryption.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/table.h"
#include "common/memory.h"

enum { TOKEN_MAX = 16384 };

const tool_option_t vault_forget_options[] = {
    {'f', "force", NULL, "delete the keys even though the vault still exists"},
    {0, NULL, NULL, NULL},
};

typedef struct vault_row {
    char *path;
    uint64_t id;
    uint32_t generation; /* the newest one */
} vault_row_t;

typedef struct vault_rows {
    vault_row_t *all;
    size_t n, cap;
} vault_rows_t;

static int add_row (const char *path, uint64_t id, uint32_t generation, void *arg)
{
    vault_rows_t *rows = arg;

    for (vault_row_t *row = rows->all; row < rows->all + rows->n; row++)
        if (row->id == id && strcmp (row->path, path) == 0) {
            row->generation =
                generation > row->generation ? generation : row->generation;
            return 0;
        }
    ARRAY_GROW (rows->all, rows->cap, rows->n);
    rows->all[rows->n++] = (vault_row_t){memory_strdup (path), id, generation};
    return 0;
}

static int compare_rows (const void *a, const void *b)
{
    return strcmp (((const vault_row_t *)a)->path, ((const vault_row_t *)b)->path);
}

static int list_vaults (dfs_t *dfs, dfs_error_t *err)
{
    vault_rows_t rows = {0};
    int rc = dfs_vaults (dfs, add_row, &rows, err);

    if (rc < 0)
        return rc;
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
            json_array_append_new (array, json_pack ("{s:o, s:s, s:o}", "path",
                                                     out_text (row->path), "key_id", id,
                                                     "generation",
                                                     out_number (row->generation)));
        else {
            table_add (table, "%s", shown);
            table_add (table, "%s", id);
            table_add (table, "%u", row->generation);
        }
        free (shown);
        free (row->path);
    }
    if (array)
        out_json (array);
    else
        table_destroy (&table);
    free (rows.all);
    return 0;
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

/* Reads a token from standard input. Dropping NUL bytes and a byte order mark also
 * decodes UTF-16, in which Windows tools save text. */
static void read_token (char token[TOKEN_MAX])
{
    size_t n = 0;

    for (int c; n + 1 < TOKEN_MAX && (c = getchar ()) != EOF;)
        if (c != 0 && (n > 0 || c < 0x80))
            token[n++] = (char)c;
    token[n] = 0;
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
                    "another generation, so this machine cannot write to the vault",
                    info.generation);
}

static int import_token (dfs_t *dfs, const char *operand, const char *path)
{
    char buffer[TOKEN_MAX], *stored;
    dfs_error_t err = {0};
    int status = 0;

    if (strcmp (operand, "-") == 0) {
        read_token (buffer);
        operand = buffer;
    }
    if (dfs_vault_import (dfs, operand, path, &stored, &err) < 0)
        status = tool_fail (stored, &err);
    else {
        report ("imported the key of", stored);
        warn_unless_current (dfs, stored);
    }
    explicit_bzero (buffer, sizeof buffer);
    free (stored);
    return status;
}

static int move_keys (dfs_t *dfs, const char *from, const char *to, dfs_error_t *err)
{
    int rc = dfs_vault_move (dfs, from, to, err);

    if (rc == 0)
        return fail (err, DFS_ENOENT,
                     "this machine has no key for a vault at this path");
    if (rc > 0)
        report ("moved the keys to", to);
    return rc;
}

/* Sets the ID at ARG to 0 if this machine has a key with that ID. */
static int clear_if_held (const char *path, uint64_t id, uint32_t generation, void *arg)
{
    uint64_t *wanted = arg;

    (void)path;
    (void)generation;
    if (id == *wanted)
        *wanted = 0;
    return *wanted == 0;
}

/* Returns true if this machine has any generation of the key that applies at PATH. */
static bool holds_key_in_use (dfs_t *dfs, const char *path)
{
    dfs_key_info_t info;

    return dfs_key_info (dfs, (dfs_at_t){0, path}, &info, NULL) == 0 &&
           info.kind == DFS_KEY_END_TO_END &&
           dfs_vaults (dfs, clear_if_held, &info.id, NULL) == 0 && info.id == 0;
}

static int forget_keys (dfs_t *dfs, const char *path, bool force, dfs_error_t *err)
{
    if (!force && holds_key_in_use (dfs, path))
        return fail (
            err, DFS_EEXIST,
            "the vault still exists, and is lost if this is its only key: save the "
            "token with 'dfs-client vault export', and then add --force");
    int rc = dfs_vault_forget (dfs, path, err);
    if (rc == 0)
        report ("deleted the keys of", path);
    return rc;
}

int verb_vault (int argc, char **argv)
{
    dfs_error_t err = {0};
    bool force = false;
    int rc, status;

    while (tool_next (argc, argv, NULL) != -1)
        force = true;
    tool_check (argc, argv);
    const char *command = argv[optind];
    const bool importing = strcmp (command, "import") == 0;
    char *path =
        !importing && optind + 1 < argc ? path_remote (argv[optind + 1]) : NULL;
    char *second = optind + 2 < argc ? path_remote (argv[optind + 2]) : NULL;
    dfs_t *dfs = tool_open ();
    if (importing)
        status = import_token (dfs, argv[optind + 1], second);
    else {
        if (!path)
            rc = list_vaults (dfs, &err);
        else if (second)
            rc = move_keys (dfs, path, second, &err);
        else if (strcmp (command, "export") == 0)
            rc = export_token (dfs, path, &err);
        else
            rc = forget_keys (dfs, path, force, &err);
        status = rc < 0 ? tool_fail (path, &err) : 0;
    }
    dfs_close (&dfs);
    free (path);
    free (second);
    return status;
}
