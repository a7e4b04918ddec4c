/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "snapshot show", which finds the trees that a snapshot covers and adds up
 * their files. A snapshot covers policies and not paths, so the trees come from a
 * listing. The command runs on the main thread. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/util/idset.h"
#include "client/cli/util/omitted.h"
#include "client/cli/verbs.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/table.h"
#include "common/memory.h"
#include "common/units.h"

typedef struct contents {
    const char *name;
    uint64_t version;
    bool covers_all;
    idset_t policies;
    char **trees;
    size_t n, cap;
    uint64_t files, bytes; /* of the tree that is being measured */
} contents_t;

static int find_snapshot (const dfs_snapshot_t *snapshot, void *arg)
{
    contents_t *self = arg;

    if (strcmp (snapshot->name, self->name) != 0)
        return 0;
    self->version = snapshot->version;
    self->covers_all = snapshot->n_policies == 0;
    for (size_t i = 0; i < snapshot->n_policies; i++)
        idset_add (&self->policies, snapshot->policies[i]);
    return 0;
}

/* A snapshot of a policy also covers its variants. */
static int add_variants (dfs_t *dfs, contents_t *self, dfs_error_t *err)
{
    dfs_policy_t *all = NULL;
    size_t n = 0;
    int rc = self->covers_all ? 0 : dfs_policies (dfs, &all, &n, err);

    for (size_t i = 0; rc == 0 && i < n; i++) {
        dfs_policy_past_t past = {0};
        rc = dfs_policy_past (dfs, all[i].id, &past, err);
        if (past.variant_of && idset_has (&self->policies, past.variant_of))
            idset_add (&self->policies, all[i].id);
    }
    free (all);
    return rc;
}

static bool is_covered (const contents_t *self, const dfs_stat_t *st)
{
    return (st->type == DFS_FILE || st->type == DFS_DIRECTORY) &&
           (self->covers_all || idset_has (&self->policies, st->policy));
}

/* Stops the walk if the root is covered, because it contains all other trees. */
static int add_tree (const char *rel, const dfs_stat_t *st, const tree_entry_t *extra,
                     void *arg)
{
    contents_t *self = arg;

    (void)extra;
    if (!is_covered (self, st) ||
        (self->n > 0 && path_is_within (rel, self->trees[self->n - 1] + 1)))
        return 0;
    ARRAY_GROW (self->trees, self->cap, self->n);
    self->trees[self->n++] = path_join ("/", rel);
    return !*rel;
}

static int add_file (const char *rel, const dfs_stat_t *st, const tree_entry_t *extra,
                     void *arg)
{
    contents_t *self = arg;

    (void)rel;
    (void)extra;
    if (st->type == DFS_FILE && is_covered (self, st)) {
        self->files++;
        self->bytes += st->size;
    }
    return 0;
}

/* With STATUS, the walk continues after an expired subdirectory, and notes it there. */
static int walk (dfs_t *dfs, const char *top, list_with_extra_f *each, contents_t *self,
                 int *status, dfs_error_t *err)
{
    const dfs_list_options_t options = {.recursive = true};
    dfs_stat_t st = {0};
    int rc = dfs_stat (dfs, top, false, &st, err);

    if (rc == 0 && each ("", &st, NULL, self) == 0 && st.type == DFS_DIRECTORY)
        rc = status ? omitted_list_retained (dfs, top, each, self, status, err)
                    : list_with_extra (dfs, top, &options, each, self, err);
    dfs_stat_clear (&st);
    return rc;
}

static int find_trees (dfs_t *dfs, contents_t *self, dfs_error_t *err)
{
    dfs_read_at (dfs, self->version);
    int rc = walk (dfs, "/", add_tree, self, NULL, err);

    if (rc != DFS_EPRUNED)
        return rc;
    tool_error (self->name,
                "warning: the directories around the snapshot have expired, so only "
                "trees that still have its policy are found");
    while (self->n > 0)
        free (self->trees[--self->n]);
    dfs_read_at (dfs, 0);
    rc = walk (dfs, "/", add_tree, self, NULL, err);
    dfs_read_at (dfs, self->version);
    return rc;
}

static void print_tree (const contents_t *self, const char *path, table_t *table,
                        out_array_t *json)
{
    char *shown = tool_shown (path), size[32];

    if (table) {
        table_add (table, "%s", units_format_size (size, sizeof size, self->bytes));
        table_add (table, "%" PRIu64, self->files);
        table_add (table, "%s", shown);
    } else
        out_array_add (json, json_pack ("{s:s, s:o, s:o}", "path", shown, "files",
                                        out_number (self->files), "bytes",
                                        out_number (self->bytes)));
    free (shown);
}

static int print_trees (dfs_t *dfs, contents_t *self)
{
    table_t *table = tool_common.json ? NULL : table_new ("rrl", stdout);
    out_array_t json = {0};
    dfs_error_t err = {0};
    int status = 0;

    if (table)
        table_row (table, "SIZE", "FILES", "TREE", NULL);
    for (size_t i = 0; i < self->n; i++) {
        self->files = self->bytes = 0;
        int rc = walk (dfs, self->trees[i], add_file, self, &status, &err);
        if (rc == 0)
            print_tree (self, self->trees[i], table, &json);
        else if (rc != DFS_ENOENT) /* a tree that is newer than the snapshot */
            tool_worst (&status, tool_fail (self->trees[i], &err));
    }
    if (!table)
        out_array_end (&json);
    table_destroy (&table);
    return status;
}

int snapshot_show (const char *name)
{
    contents_t self = {.name = name};
    dfs_error_t err = {0};
    dfs_t *dfs = tool_open ();
    int rc = dfs_snapshots (dfs, find_snapshot, &self, &err);

    if (rc == 0)
        rc = self.version ? add_variants (dfs, &self, &err)
                          : fail (&err, DFS_ENOENT, "no such snapshot");
    if (rc == 0)
        rc = find_trees (dfs, &self, &err);
    int status = rc < 0 ? tool_fail (name, &err) : print_trees (dfs, &self);
    path_free (self.trees, (int)self.n);
    idset_clear (&self.policies);
    dfs_close (&dfs);
    return status;
}
