/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "admin policy assign" for a file or a directory tree, on the main thread.
 * A recursive assignment lists the tree first and then changes one entry at a time, so
 * it is not atomic. Entries are changed by inode, so that a directory which is
 * replaced by a symlink meanwhile cannot lead out of the tree. */
#include <stdlib.h>

#include "client/cli/history/retention.h"
#include "client/cli/verbs.h"
#include "client/lib/dfs_admin.h"
#include "client/lib/dfs_encryption.h"
#include "client/lib/internal.h"
#include "client/tool/admin/buckets.h"
#include "client/tool/paths.h"
#include "common/memory.h"
#include "common/units.h"

typedef struct tree {
    struct {
        char *path;
        uint64_t inode;
        uint32_t policy;
        bool directory;
    } * entries;
    size_t n, cap;
    const char *top;
} tree_t;

/* Takes ownership of PATH. */
static void add_entry (tree_t *tree, char *path, uint64_t inode, uint32_t policy,
                       bool directory)
{
    if (tree->n == tree->cap) {
        tree->cap = tree->cap ? 2 * tree->cap : 256;
        tree->entries =
            memory_realloc (tree->entries, tree->cap * sizeof *tree->entries);
    }
    tree->entries[tree->n].inode = inode;
    tree->entries[tree->n].policy = policy;
    tree->entries[tree->n].directory = directory;
    tree->entries[tree->n++].path = path;
}

static int add_path (const char *rel, const dfs_stat_t *st, void *arg)
{
    tree_t *tree = arg;

    if (st->type == DFS_FILE || st->type == DFS_DIRECTORY)
        add_entry (tree, path_join (tree->top, rel), st->inode, st->policy,
                   st->type == DFS_DIRECTORY);
    return 0;
}

static int add_version (const bucket_version_t *version, void *arg)
{
    if (!version->info.latest || version->info.marker)
        add_entry (arg, memory_strdup (version->path), version->attr->inode,
                   version->attr->policy, false);
    return 0;
}

/* Adds the noncurrent versions and the markers at and below PATH, if it is or lies in
 * a bucket. Returns 1 in that case, else 0 or a negative code. */
static int add_versions_at (dfs_t *dfs, const char *path, tree_t *tree,
                            dfs_error_t *err)
{
    bucket_path_t at;
    int rc = bucket_find (dfs, path, &at, err);

    if (rc <= 0) /* a path that maps to no key has no versions */
        return rc == DFS_EINVAL ? 0 : rc;
    if (at.settings.versioning != DFS_VERSIONING_OFF)
        rc = bucket_versions (dfs, &at, true, add_version, tree, err);
    bucket_path_clear (&at);
    return rc < 0 ? rc : 1;
}

/* Adds the versions of the bucket around the tree, or of the buckets in it. */
static int add_versions (dfs_t *dfs, tree_t *tree, dfs_error_t *err)
{
    int rc = add_versions_at (dfs, tree->top, tree, err);

    for (size_t i = 0, n = rc == 0 ? tree->n : 0; rc >= 0 && i < n; i++) {
        const uint64_t inode = tree->entries[i].inode;
        dfs_bucket_t bucket;
        if (!tree->entries[i].directory)
            continue;
        rc = dfs_bucket_get (dfs, (dfs_at_t){inode, ""}, &bucket, err);
        if (rc == 0) {
            if (bucket.inode == inode)
                rc = add_versions_at (dfs, tree->entries[i].path, tree, err);
            dfs_bucket_clear (&bucket);
        } else if (rc == DFS_ENOENT || rc == DFS_ESTALE || rc == DFS_EVERSION)
            rc = 0;
    }
    return rc;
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
    retention_warn_of_schedule (dfs, path, st.policy, policy);
    if (recursive && st.type == DFS_DIRECTORY &&
        dfs_list (dfs, path, &options, add_path, &tree, &err) < 0)
        status = tool_fail (path, &err);
    if (recursive && status == 0 && add_versions (dfs, &tree, &err) < 0)
        status = tool_fail (path, &err);
    for (size_t i = 0; i < tree.n; i++) {
        /* An entry that was deleted since the listing needs no policy. */
        int rc = client_policy_assign (dfs, tree.entries[i].path, tree.entries[i].inode,
                                       policy, &err);
        if (rc == 0)
            retention_warn_of_schedule (dfs, tree.entries[i].path,
                                        tree.entries[i].policy, policy);
        else if (rc != DFS_ENOENT && rc != DFS_ESTALE)
            tool_worst (&status, tool_fail (tree.entries[i].path, &err));
        free (tree.entries[i].path);
    }
    free (tree.entries);
    return status;
}
