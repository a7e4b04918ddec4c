/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "admin policy assign" for a file or a directory tree, on the main thread.
 * A recursive assignment lists the tree first and then changes one entry at a time, so
 * it is not atomic. Entries are changed by inode, so that a directory which is
 * replaced by a symlink meanwhile cannot lead out of the tree. */
#include <assert.h>
#include <stdlib.h>

#include "client/cli/verbs.h"
#include "client/lib/dfs_admin.h"
#include "client/lib/dfs_encryption.h"
#include "client/lib/internal.h"
#include "client/tool/paths.h"
#include "common/units.h"

typedef struct tree {
    struct {
        char *path;
        uint64_t inode;
    } * entries;
    size_t n, cap;
    const char *top;
} tree_t;

static int add_path (const char *rel, const dfs_stat_t *st, void *arg)
{
    tree_t *tree = arg;

    if (st->type != DFS_FILE && st->type != DFS_DIRECTORY)
        return 0;
    if (tree->n == tree->cap) {
        tree->cap = tree->cap ? 2 * tree->cap : 256;
        tree->entries = realloc (tree->entries, tree->cap * sizeof *tree->entries);
        assert (tree->entries);
    }
    tree->entries[tree->n].inode = st->inode;
    tree->entries[tree->n++].path = path_join (tree->top, rel);
    return 0;
}

/* A bucket stores chunks as they are, and usually belongs to somebody else. */
static void warn_of_bucket (dfs_t *dfs, const char *path, uint32_t policy)
{
    dfs_policy_storage_t storage;
    dfs_key_info_t key;
    dfs_error_t err;

    if (dfs_policy_storage (dfs, policy, &storage, &err) == 0 && storage.bucket &&
        dfs_key_info (dfs, (dfs_at_t){0, path}, &key, &err) == 0 &&
        key.kind == DFS_KEY_NONE)
        tool_error (path,
                    "warning: the path is not encrypted, so anyone who can read the "
                    "bucket can read its files (see 'dfs-client mkdir --encrypt')");
}

/* A policy that was created for its replica count also brings its own retention. */
static void warn_of_retention (dfs_t *dfs, const char *path, uint32_t from, uint32_t to)
{
    dfs_policy_t *all = NULL, before = {0}, after = {0};
    char shorter[32], longer[32];
    dfs_error_t err;
    size_t n;

    if (dfs_policies (dfs, &all, &n, &err) < 0)
        return;
    for (size_t i = 0; i < n; i++)
        if (all[i].id == to)
            after = all[i];
        else if (all[i].id == from)
            before = all[i];
    free (all);
    if (after.history_ns < before.history_ns)
        tool_error (path,
                    "warning: policy %s retains the history for %s, but the previous "
                    "policy %s retains it for %s (see 'admin policy set --history')",
                    after.name,
                    units_format_duration (shorter, sizeof shorter, after.history_ns),
                    before.name,
                    units_format_duration (longer, sizeof longer, before.history_ns));
}

int admin_assign (dfs_t *dfs, const char *path, uint32_t policy, bool recursive)
{
    dfs_list_options_t options = {.recursive = true};
    tree_t tree = {.top = path};
    dfs_error_t err = {0};
    dfs_stat_t st = {0};
    int status = 0;

    dfs_confine (dfs); /* the inodes of another cluster mean nothing here */
    if (dfs_stat (dfs, path, true, &st, &err) < 0)
        return tool_fail (path, &err);
    dfs_stat_clear (&st);
    if (client_policy_assign (dfs, path, st.inode, policy, &err) < 0)
        return tool_fail (path, &err);
    warn_of_bucket (dfs, path, policy);
    warn_of_retention (dfs, path, st.policy, policy);
    if (recursive && st.type == DFS_DIRECTORY &&
        dfs_list (dfs, path, &options, add_path, &tree, &err) < 0)
        status = tool_fail (path, &err);
    for (size_t i = 0; i < tree.n; i++) {
        /* An entry that was deleted since the listing needs no policy. */
        int rc = client_policy_assign (dfs, tree.entries[i].path, tree.entries[i].inode,
                                       policy, &err);
        if (rc < 0 && rc != DFS_ENOENT && rc != DFS_ESTALE)
            tool_worst (&status, tool_fail (tree.entries[i].path, &err));
        free (tree.entries[i].path);
    }
    free (tree.entries);
    return status;
}
