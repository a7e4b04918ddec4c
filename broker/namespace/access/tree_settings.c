/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the settings in a tree, on the storage thread. The number of settings in the
 * cluster bounds the cost, however many files the tree has. */
#include <string.h>

#include "broker/namespace/access/transfer.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dirkey.h"
#include "broker/namespace/records/dirstat.h"
#include "broker/namespace/records/inode.h"
#include "msgs/public_grant.h"

enum { SMALL_TREE = 1024 }; /* directories */

/* Appends the subdirectories of DIR to DIRS. Returns 1, 0 if that takes more than
 * *BUDGET names, or a negative code. */
static int list_subdirs (view_t *view, arena_t *arena, uint64_t dir, uint64_t *dirs,
                         size_t *n, size_t *budget, dfs_error_t *err)
{
    const size_t mark = arena_mark (arena);
    uint8_t key[KEY_MAX + 1];
    dirstat_t row;
    MDB_val k, v;
    int rc = dirstat_read (view, dir, &row, err);

    for (size_t len = key_id (key, dir); rc >= 0 && row.n[D_DIRECTORIES] > 0;
         len = k.mv_size + 1, arena_rewind (arena, mark)) {
        Dfs__RecDentry *entry;

        rc = table_seek (view, T_DENTRY, key, len, &k, &v, err);
        if (rc <= 0 || get_be64 (k.mv_data) != dir)
            break;
        if ((*budget)-- == 0 || *n == SMALL_TREE || k.mv_size > KEY_MAX)
            return 0;
        *(uint8_t *)mempcpy (key, k.mv_data, k.mv_size) = 0;
        rc = dentry_read (view, arena, dir, key + 8, k.mv_size - 8, &entry, err);
        if (rc > 0 && entry->type == DFS__FILE_TYPE__FILE_DIRECTORY)
            dirs[(*n)++] = entry->inode;
    }
    return rc < 0 ? rc : 1;
}

/* Lists the tree while that is cheaper than a scan of the table `acl`. */
int tree_settings_each (view_t *view, arena_t *arena, uint64_t top, tree_visit_f *visit,
                        void *arg, dfs_error_t *err)
{
    const size_t mark = arena_mark (arena);
    size_t n = 1, budget = table_size (view, T_ACL);
    uint64_t dirs[SMALL_TREE] = {top};
    int rc = 0, listed = view->counted;
    Dfs__RecAcl *acl;

    for (size_t i = 0; listed > 0 && i < n; i++, arena_rewind (arena, mark)) {
        if ((rc = acl_get (view, arena, dirs[i], &acl, err)) > 0)
            rc = acl->closed || acl->enforce_modes ? visit (arg, dirs[i], acl) : 0;
        if (rc != 0)
            return rc;
        listed = list_subdirs (view, arena, dirs[i], dirs, &n, &budget, err);
    }
    if (listed != 0)
        return listed < 0 ? listed : 0;
    for (uint64_t at = 0; rc == 0 && (rc = acl_next (view, arena, &at, &acl, err)) > 0;
         arena_rewind (arena, mark)) {
        rc = acl->closed || acl->enforce_modes
                 ? acl_is_below (view, arena, at, top, err)
                 : 0;
        if (rc > 0)
            rc = visit (arg, at, acl);
    }
    return rc;
}

/* Returns SETTING if DIR is in the tree TOP, else 0 or a negative code. */
static int if_below (view_t *view, arena_t *arena, uint64_t dir, uint64_t top,
                     enum setting setting, dfs_error_t *err)
{
    const int rc = setting ? acl_is_below (view, arena, dir, top, err) : 0;

    return rc > 0 ? (int)setting : rc;
}

static enum setting setting_of (const Dfs__RecAcl *acl)
{
    return acl->closed                            ? SETTING_PRIVATE
           : acl->n_shares > 0                    ? SETTING_SHARES
           : acl->anonymous                       ? SETTING_PUBLIC
           : acl->enforce_modes                   ? SETTING_MODES
           : acl->quota_bytes || acl->quota_files ? SETTING_QUOTA
                                                  : SETTING_NONE;
}

int tree_settings_find (view_t *view, arena_t *arena, uint64_t top, dfs_error_t *err)
{
    const size_t mark = arena_mark (arena);
    Dfs__RecAcl *acl;
    dirstat_t row;
    int rc = dirstat_read (view, top, &row, err);

    if (rc > 0)
        rc = row.n[D_BUCKETS] ? SETTING_BUCKET : 0;
    for (uint64_t at = 0; rc == 0 && (rc = acl_next (view, arena, &at, &acl, err)) > 0;
         arena_rewind (arena, mark))
        rc = if_below (view, arena, at, top, setting_of (acl), err);
    for (uint64_t at = 0;
         rc == 0 && (rc = table_next_id (view, T_QUOTA, &at, err)) > 0;)
        rc = if_below (view, arena, at, top, SETTING_QUOTA, err);
    return rc;
}

int tree_settings_find_keys (view_t *view, arena_t *arena, uint64_t top,
                             uint32_t person, dfs_error_t *err)
{
    const size_t mark = arena_mark (arena);
    int rc = 0;

    for (uint64_t id = 0;
         rc == 0 && (rc = table_next_id (view, T_DIRKEY, &id, err)) > 0;
         arena_rewind (arena, mark)) {
        Dfs__RecInode *root;
        Dfs__DirKey *key;

        if ((rc = dirkey_read (view, arena, id, &key, err)) > 0 &&
            (rc = inode_latest (view, arena, key->root, &root, &(uint64_t){0}, err)) >
                0)
            rc = inode_owner (root) == person
                     ? 0
                     : if_below (view, arena, key->root, top, SETTING_ENCRYPTION, err);
    }
    for (size_t i = 0; rc == 0 && i < view->catalog->n_users; i++) {
        const Dfs__User *key = view->catalog->users[i];

        if (!key->owner || key->owner == person || key->removed ||
            (key->linked_ns && (!key->link || key->link->kind == LINK_FILE)))
            continue;
        rc = if_below (view, arena, key->dir, top, SETTING_KEY, err);
        for (size_t j = 0; rc == 0 && j < key->n_grants; j++)
            rc = if_below (view, arena, key->grants[j]->dir, top, SETTING_KEY, err);
    }
    return rc;
}
