/* SPDX-License-Identifier: MPL-2.0 */
/* Maintains and checks DirKey.roots. The list may include deleted directories. */
#include "broker/namespace/records/key_roots.h"

#include "broker/namespace/records/dir_path.h"
#include "broker/namespace/records/dirkey.h"
#include "broker/namespace/records/dirstat.h"
#include "broker/namespace/records/inode.h"
#include "common/units.h"
#include "msgs/features.h"
#include "msgs/path.h"

enum { ROOTS_MAX = 32 };

/* Returns 1 if DIR is PATH_PARTS or lies below it, else 0 or a negative code. */
static int is_in_uploads (view_t *view, arena_t *arena, uint64_t dir, dfs_error_t *err)
{
    const where_t where = {0, PATH_PARTS, sizeof PATH_PARTS - 1};
    last_name_t uploads;
    dfs_error_t why;
    int rc = last_name_of_path (view, arena, &where, 0, false, &uploads, &why);

    if (rc < 0)
        return rc == DFS_ENOENT ? 0 : fail_from (err, rc, &why);
    return dirstat_is_within (view, arena, dir, uploads.dentry->inode, err);
}

int key_roots_add (op_t *op, arena_t *arena, uint64_t id, uint64_t dir, uint64_t parent,
                   dfs_error_t *err)
{
    uint64_t roots[ROOTS_MAX], outer = 0;
    Dfs__DirKey *key;
    size_t n = 0;

    if (!id || namespace_level (op->ns) < FEATURE_KEY_ROOTS)
        return 0;
    int rc = dirkey_of_inode (op->view, arena, parent, &outer, err);
    if (rc < 0 || outer == id ||
        (rc = is_in_uploads (op->view, arena, parent, err)) != 0 ||
        (rc = dirkey_read (op->view, arena, id, &key, err)) <= 0 || key->root == dir)
        return rc < 0 ? rc : 0;
    for (size_t i = 0; i < key->n_roots && n < ROOTS_MAX; i++) {
        Dfs__RecInode *rec;
        if (key->roots[i] == dir)
            return 0;
        if ((rc = inode_read (op->view, arena, key->roots[i], &rec, err)) < 0)
            return rc;
        if (rc > 0)
            roots[n++] = key->roots[i];
    }
    if (n < ROOTS_MAX)
        roots[n++] = dir;
    else
        key->has_roots_complete = key->roots_complete = false;
    Dfs__DirKey changed = *key;
    changed.roots = roots;
    changed.n_roots = n;
    return dirkey_write (op, &changed, err);
}

static int refuse_shared (view_t *view, arena_t *scratch, uint64_t dir,
                          dfs_error_t *err)
{
    const ProtobufCBinaryData no_name = {0, (uint8_t[]){0}};
    arena_t *arena = arena_new (MIB);
    ProtobufCBinaryData path;
    int rc = dir_path_join (view, scratch, arena, dir, &no_name, &path, err);

    if (rc == 0)
        rc = fail_reason (err, DFS_ECONFLICT, REASON_SHRED_SHARED,
                          reason_path (0, path.data, path.len - (path.len > 1)));
    arena_destroy (&arena);
    return rc;
}

int key_roots_check_dir (view_t *view, arena_t *scratch, const last_name_t *target,
                         uint64_t id, uint64_t dir, dfs_error_t *err)
{
    Dfs__RecInode *rec;

    arena_reset (scratch);
    int rc = inode_read (view, scratch, dir, &rec, err);
    if (rc <= 0 || rec->key_id != id || rec->type != DFS__FILE_TYPE__FILE_DIRECTORY ||
        (rc = dirstat_is_within (view, scratch, dir, ROOT_INODE, err)) <= 0)
        return rc < 0 ? rc : 0;
    rc = target->end
             ? 0
             : dirstat_is_within (view, scratch, dir, target->dentry->inode, err);
    if (rc == 0)
        rc = is_in_uploads (view, scratch, dir, err);
    return rc == 0 ? refuse_shared (view, scratch, dir, err) : rc < 0 ? rc : 0;
}

int key_roots_check (view_t *view, arena_t *scratch, const last_name_t *target,
                     uint64_t expected, const Dfs__DirKey *key, dfs_error_t *err)
{
    const uint64_t dir = target->dentry->inode;

    if (expected && expected != dir)
        return fail_reason (err, DFS_ECONFLICT, REASON_SHRED_PATH_CHANGED);
    int rc = key_roots_check_dir (view, scratch, target, key->id, dir, err);
    if (rc == 0)
        rc = key_roots_check_dir (view, scratch, target, key->id, key->root, err);
    for (size_t i = 0; rc == 0 && i < key->n_roots; i++)
        rc = key_roots_check_dir (view, scratch, target, key->id, key->roots[i], err);
    return rc;
}
