/* SPDX-License-Identifier: MPL-2.0 */
/* Reads and writes directory keys, and checks key boundaries. */
#include "broker/namespace/records/dirkey.h"

#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/inode.h"
#include "msgs/features.h"

int dirkey_read (view_t *view, arena_t *arena, uint64_t id, Dfs__DirKey **out,
                 dfs_error_t *err)
{
    uint8_t key[KEY_MAX];

    return table_read (view, T_DIRKEY, key, key_id (key, id), &dfs__dir_key__descriptor,
                       arena, out, err);
}

static int read_existing (view_t *view, arena_t *arena, uint64_t id, Dfs__DirKey **out,
                          dfs_error_t *err)
{
    int rc = dirkey_read (view, arena, id, out, err);

    if (rc == 0)
        return broken (view, err, DFS_EDAMAGED, "a directory key is missing", id);
    return rc < 0 ? rc : 0;
}

int dirkey_read_usable (view_t *view, arena_t *arena, uint64_t id, Dfs__DirKey **out,
                        dfs_error_t *err)
{
    int rc = read_existing (view, arena, id, out, err);

    if (rc == 0 && (*out)->n_generations == 0)
        return fail_reason (err, DFS_ENOKEY, REASON_DIRKEY_SHREDDED);
    return rc;
}

int dirkey_write (op_t *op, const Dfs__DirKey *rec, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];

    op->ns->altered = op->index; /* reads of the history use the current key */
    return table_write (op, T_DIRKEY, key, key_id (key, rec->id), &rec->base, PUT_ANY,
                        err);
}

int dirkey_add (op_t *op, const Dfs__DirKey *key, uint64_t dir, dfs_error_t *err)
{
    Dfs__DirKey rec = *key;

    set_field (&rec, root, dir);
    set_field (&rec, created, op->index);
    set_field (&rec, roots_complete, true);
    rec.n_policies = rec.n_roots = 0;
    return dirkey_write (op, &rec, err);
}

int dirkey_of_inode (view_t *view, arena_t *arena, uint64_t inode, uint64_t *id,
                     dfs_error_t *err)
{
    Dfs__RecInode *rec;

    *id = 0;
    if (table_size (view, T_DIRKEY) == 0)
        return 0;
    int rc = inode_must (view, arena, inode, &rec, err);
    if (rc == 0)
        *id = rec->key_id;
    return rc;
}

int dirkey_is_reencrypted (view_t *view, arena_t *arena, const Dfs__RecInode *rec,
                           dfs_error_t *err)
{
    Dfs__DirKey *key;

    if (!rec->key_id || rec->layout <= rec->version)
        return 0;
    if (rec->has_merged_generation)
        return rec->merged_generation > 1;
    int rc = read_existing (view, arena, rec->key_id, &key, err);
    return rc < 0 ? rc : key->n_generations > 1;
}

int dirkey_of_place (view_t *view, arena_t *arena, const place_t *at, uint64_t *id,
                     dfs_error_t *err)
{
    return dirkey_of_inode (view, arena, at->inode ? at->inode : at->parent, id, err);
}

int dirkey_check_entry (view_t *view, arena_t *arena, uint64_t id, bool is_root,
                        uint64_t parent, dfs_error_t *err)
{
    Dfs__DirKey *outer;

    if (id == parent)
        return 0;
    if (!is_root)
        return fail_reason (err, DFS_EXDEV, REASON_ACROSS_KEYS);
    if (parent == 0)
        return 0;
    int rc = read_existing (view, arena, parent, &outer, err);
    if (rc == 0 && outer->kind == DFS__DIR_KEY_KIND__DIR_KEY_END_TO_END)
        return fail_reason (err, DFS_EXDEV, REASON_KEY_INSIDE_VAULT);
    return rc;
}

int dirkey_check_name (op_t *op, const Dfs__RecInode *rec, uint64_t from,
                       const place_t *to, dfs_error_t *err)
{
    uint64_t source = rec->key_id, target;
    int rc = dirkey_of_inode (op->view, op->scratch,
                              to->parent ? to->parent : to->inode, &target, err);

    if (rc == 0 && from && rec->key_id != target)
        rc = dirkey_of_inode (op->view, op->scratch, from, &source, err);
    return rc < 0 ? rc
                  : dirkey_check_entry (op->view, op->scratch, rec->key_id,
                                        rec->key_id != source, target, err);
}

int dirkey_check_use (op_t *op, uint64_t id, const Dfs__KeyUse *used, dfs_error_t *err)
{
    Dfs__DirKey *key;

    op->generations = 0;
    if (namespace_level (op->ns) <
        FEATURE_ENCRYPTION) /* an older broker ignores USED */
        return 0;
    if (id && !used)
        return fail_reason (err, DFS_EVERSION, REASON_CLIENT_LACKS_ENCRYPTION);
    if (used && used->id != id)
        return fail_reason (err, DFS_EPOLICY, REASON_DIRKEY_CHANGED);
    if (id == 0)
        return 0;
    int rc = dirkey_read (op->view, op->scratch, id, &key, err);
    if (rc == 0) /* a staged page names its key itself */
        return fail_reason (err, DFS_EINVAL, REASON_NO_DIRKEY);
    if (rc < 0 || (rc = dirkey_read_usable (op->view, op->scratch, id, &key, err)) < 0)
        return rc;
    if (used->has_generation && used->generation != key->n_generations)
        return fail_reason (err, DFS_EPOLICY, REASON_DIRKEY_REPLACED);
    op->generations = (uint32_t)key->n_generations;
    return 0;
}

int dirkey_add_policy (op_t *op, uint64_t id, uint32_t policy, dfs_error_t *err)
{
    Dfs__DirKey *key;
    int rc = id ? read_existing (op->view, op->scratch, id, &key, err) : 0;

    if (rc < 0 || id == 0)
        return rc;
    uint32_t *policies =
        arena_need (op->scratch, (key->n_policies + 1) * sizeof *policies);
    for (size_t i = 0; i < key->n_policies; i++)
        if ((policies[i] = key->policies[i]) == policy)
            return 0;
    policies[key->n_policies++] = policy;
    key->policies = policies;
    return dirkey_write (op, key, err);
}
