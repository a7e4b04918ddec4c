/* SPDX-License-Identifier: MPL-2.0 */
/* Reads the settings from the attributes that a lookup or a listing returns. */
#include "client/tool/admin/folders.h"

#include <libgen.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_admin.h"
#include "client/lib/internal.h"
#include "common/error.h"
#include "common/memory.h"
#include "msgs/features.h"

#define TREE_MAX 4096 /* directories that folder_remove_tree removes */

int folder_read (dfs_t *dfs, const char *path, folder_t *out, dfs_error_t *err)
{
    char *own = memory_strdup (path), *copy = memory_strdup (path);
    dfs_stat_t st = {0};
    tree_entry_t extra = {0};
    dfs_attr_t parent = {0};
    int code;

    for (size_t len = strlen (own); len > 1 && own[len - 1] == '/'; len--)
        own[len - 1] = 0;
    int rc =
        stat_with_extra (dfs, &(const char *){own}, 1, false, &st, &extra, &code, err);
    if (rc == DFS_ENOTDIR || (rc == 0 && st.type != DFS_DIRECTORY))
        rc = fail (err, DFS_ENOENT, "no such directory");
    if (rc == 0)
        rc = dfs_at_stat (dfs, (dfs_at_t){0, dirname (copy)}, true, &parent, err);
    if (rc == DFS_ENOTDIR) /* it was removed in between */
        rc = fail (err, DFS_ENOENT, "no such directory");
    *out = (folder_t){.inode = st.inode,
                      .key_id = extra.key_id,
                      .mode = st.mode,
                      .implicit = extra.implicit,
                      .is_private = extra.is_private || extra.enforces_modes,
                      .is_bucket = extra.is_bucket,
                      .confidential = extra.is_private || extra.enforces_modes ||
                                      extra.key_id != parent.key_id};
    out->has_settings = out->confidential || extra.shares || extra.quota_bytes ||
                        extra.quota_files || extra.is_bucket ||
                        st.policy != parent.policy;
    dfs_stat_clear (&st);
    free (copy);
    free (own);
    return rc;
}

int folder_make_implicit (dfs_t *dfs, const folder_t *folder, dfs_error_t *err)
{
    const dfs_attr_t attr = {.mode = folder->mode | MODE_IMPLICIT};
    dfs_level_t level = {0};
    int rc = dfs_programs (dfs, &level, NULL, NULL, err);

    if (rc == 0 && level.now < FEATURE_IMPLICIT_SETTINGS)
        rc = fail (err, DFS_EINUSE, "the directory has settings of its own");
    return rc < 0 || folder->implicit
               ? rc
               : dfs_at_setattr (dfs, (dfs_at_t){folder->inode, ""}, &attr,
                                 DFS_ATTR_MODE, NULL, err);
}

typedef struct tree {
    folder_t top;
    bool confidential, occupied;
    char *paths[TREE_MAX]; /* relative to the top, parents first */
    size_t n;
} tree_t;

static int collect (const char *path, const dfs_stat_t *st, const tree_entry_t *extra,
                    void *arg)
{
    tree_t *self = arg;

    if (st->type != DFS_DIRECTORY || !extra->implicit || self->n == TREE_MAX) {
        self->occupied = true;
        return 1;
    }
    self->confidential |=
        extra->is_private || extra->enforces_modes || extra->key_id != self->top.key_id;
    self->paths[self->n] = memory_strdup (path);
    self->n++;
    return 0;
}

int folder_remove_tree (dfs_t *dfs, const char *path, bool with_key, dfs_error_t *err)
{
    const dfs_list_options_t options = {.recursive = true};
    tree_t tree = {0};
    int rc = folder_read (dfs, path, &tree.top, err);

    if (rc == 0)
        rc = list_with_extra (dfs, path, &options, collect, &tree, err);
    tree.confidential |= with_key ? tree.top.is_private : tree.top.confidential;
    if (tree.occupied)
        rc = fail (err, DFS_ENOTEMPTY, "the directory is not empty");
    else if (rc == 0 && tree.confidential)
        rc = fail (err, DFS_EINUSE, "a directory is private or has its own key");
    /* This attempt checks the permission before anything is removed. */
    if (rc == 0)
        rc = dfs_rmdir (dfs, path, err);
    const bool prune = rc == DFS_ENOTEMPTY && !tree.occupied;
    if (prune)
        rc = 0;
    while (tree.n > 0) {
        char *below = tree.paths[--tree.n];
        if (rc == 0 && prune)
            rc = dfs_at_remove (dfs, (dfs_at_t){tree.top.inode, below}, true, err);
        free (below);
    }
    return rc < 0 || !prune ? rc : dfs_rmdir (dfs, path, err);
}

int folder_remove_key (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    folder_t folder;
    int rc = folder_read (dfs, path, &folder, err);

    if (rc == 0 && !folder.has_settings)
        rc = dfs_at_remove (dfs, (dfs_at_t){0, path}, true, err);
    if (rc == DFS_ENOTEMPTY || (rc == 0 && folder.has_settings))
        rc = folder_make_implicit (dfs, &folder, err);
    return rc;
}
