/* SPDX-License-Identifier: MPL-2.0 */
/* Searches all inodes only if neither the key's record nor the client knows all
 * directories that have the key. */
#include "broker/namespace/query/shred_check.h"

#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/readers.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/dirkey.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/key_roots.h"
#include "common/units.h"

/* Returns 1 and the key that the shred would destroy, or a negative code. Returns 0 if
 * the operation will destroy nothing, or makes all necessary checks itself. */
static int find_key (view_t *view, arena_t *arena, shred_check_t *check,
                     last_name_t *target, Dfs__DirKey **key)
{
    view_t then = *view;
    uint64_t id = 0, outer = 0;

    if (!principal_is_admin (view->catalog, check->user))
        return 0;
    int rc = last_name_of_inode (view, arena, &check->where, check->inode, target,
                                 &check->err);
    if (rc < 0)
        return rc == DFS_EINVAL ? 0 : rc;
    then.at = target->at;
    rc = dirkey_of_inode (&then, arena, target->dentry->inode, &id, &check->err);
    if (rc == 0)
        rc = dirkey_of_inode (&then, arena, target->dir, &outer, &check->err);
    if (rc == DFS_EPRUNED && check->inode)
        return 0;
    if (rc == 0 && id && id != outer)
        rc = dirkey_read (view, arena, id, key, &check->err);
    return rc <= 0 ? rc : (*key)->n_generations > 0;
}

static int search (view_t *view, arena_t *scratch, shred_check_t *check,
                   const last_name_t *target, size_t max)
{
    for (; max > 0; max--) {
        uint8_t key[KEY_MAX];
        MDB_val found, value;
        int rc = table_seek (view, T_INODE, key, key_id (key, check->next), &found,
                             &value, &check->err);
        if (rc <= 0)
            return rc;
        const uint64_t inode = get_be64 (found.mv_data);
        rc =
            key_roots_check_dir (view, scratch, target, check->key, inode, &check->err);
        if (rc < 0)
            return rc;
        check->next = inode + 1;
    }
    return 1;
}

int shred_check_step (namespace_reader_t *reader, shred_check_t *check, size_t max)
{
    snapshot_t snapshot;
    last_name_t target;
    Dfs__DirKey *key = NULL;
    int rc = reader_take (reader, 0, &snapshot, &check->err);

    if (rc < 0)
        return rc;
    arena_t *scratch = arena_new (16 * MIB);
    rc = find_key (&snapshot.view, reader_scratch (reader), check, &target, &key);
    if (rc > 0) {
        check->next = check->key == key->id ? check->next : 0;
        check->key = key->id;
        rc = key_roots_check (&snapshot.view, scratch, &target, check->inode, key,
                              &check->err);
        if (rc == 0 && !key->roots_complete && !check->inode)
            rc = search (&snapshot.view, scratch, check, &target, max);
    }
    arena_destroy (&scratch);
    reader_give (reader, &snapshot, false);
    return rc;
}
