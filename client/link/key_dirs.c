/* SPDX-License-Identifier: MPL-2.0 */
/* Only an empty directory can get a key, so an existing one may have to be refused. */
#include "client/link/key_dirs.h"

#include <stdlib.h>

#include "client/link/planner/list_stream.h"
#include "common/error.h"

/* The state of a destination directory, which may not exist yet. */
typedef struct destination {
    dfs_key_info_t key;
    bool is_root, is_empty;
} destination_t;

static int note_entry (const char *path, const dfs_stat_t *st, void *arg)
{
    (void)path;
    (void)st;
    ((destination_t *)arg)->is_empty = false;
    return 1;
}

static int examine (dfs_t *dfs, const char *path, bool is_top, destination_t *out,
                    dfs_error_t *err)
{
    const dfs_list_options_t options = {.brief = true};
    uint64_t outer = 0;
    int rc = dfs_key_info (dfs, (dfs_at_t){0, path}, &out->key, err);

    out->is_empty = true;
    if (rc == 0)
        rc = dfs_list (dfs, path, &options, note_entry, out, err);
    if (rc >= 0 && out->key.id)
        rc = link_parent_key (dfs, path, is_top, &outer, err);
    out->is_root = rc >= 0 && out->key.id != outer;
    return rc >= 0 || rc == DFS_ENOENT ? 0 : rc;
}

/* Returns true if the files of DIR, whose key is of the kind WANTED, may be encrypted
 * with the key that DEST has. A mirror must have the key roots of its primary. */
static bool is_acceptable (const link_key_dir_t *dir, enum dfs_key_kind wanted,
                           const destination_t *dest, bool is_mirror)
{
    if (dest->key.kind == DFS_KEY_END_TO_END)
        return !is_mirror;
    if (wanted != DFS_KEY_MANAGED || dest->key.kind != DFS_KEY_MANAGED)
        return wanted == DFS_KEY_NONE;
    return !dir->is_root || dest->is_root ||
           (!dest->is_empty && (!is_mirror || !*dir->path));
}

static int refuse (enum dfs_key_kind wanted, const destination_t *dest,
                   dfs_error_t *err)
{
    return fail (
        err, DFS_ENOKEY, "%s: use a new directory as the destination",
        dest->key.kind == DFS_KEY_END_TO_END
            ? "the destination is in a vault whose key the source does not have"
        : wanted == DFS_KEY_END_TO_END
            ? "the source is in a vault, but the destination cannot get its key"
            : "the source is encrypted, but the destination is not encrypted "
              "and not empty");
}

static int create_managed (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    const dfs_encrypt_options_t options = {
        .kind = DFS_KEY_MANAGED, .mode = 0755, .parents = true};

    return dfs_mkdir_encrypted (dfs, path, &options, NULL, err) < 0
               ? wrap (err, "the source is encrypted, but the destination cannot be")
               : 0;
}

int link_key_dir_prepare (const link_tree_t *from, const link_key_dir_t *dir, dfs_t *to,
                          const char *dest, bool is_mirror, dfs_error_t *err)
{
    char *source = link_path_join (from->path, dir->path);
    dfs_key_info_t wanted = {0};
    destination_t have = {0};
    int rc = dir->key_id ? remote_key_describe (from->dfs, source, &wanted, err) : 0;

    if (rc == 0)
        rc = examine (to, dest, !*dir->path, &have, err);
    const bool is_vault = wanted.kind == DFS_KEY_END_TO_END;
    const bool has_vault_key = is_vault && have.key.id == wanted.id;
    const bool in_other_vault = have.key.kind == DFS_KEY_END_TO_END && !has_vault_key;
    if (rc < 0 ||
        (!has_vault_key && is_acceptable (dir, wanted.kind, &have, is_mirror)))
        ;
    else if (has_vault_key || (have.is_empty && !have.is_root && !in_other_vault))
        rc = is_vault ? remote_key_import (from->dfs, source, to, dest, err)
                      : create_managed (to, dest, err);
    else if (!is_mirror || !*dir->path || (in_other_vault && !have.is_root))
        rc = refuse (wanted.kind, &have, err);
    else if ((rc = dfs_unlink (to, dest, true, err)) == 0)
        rc = 1;
    free (source);
    return rc;
}

int link_key_dirs_refresh (const link_tree_t *from, const link_tree_t *to,
                           dfs_error_t *err)
{
    dfs_key_info_t key;
    int rc = remote_key_describe (from->dfs, from->path, &key, err);

    return rc == 0 && key.kind == DFS_KEY_END_TO_END
               ? remote_key_import (from->dfs, from->path, to->dfs, to->path, err)
               : rc;
}
