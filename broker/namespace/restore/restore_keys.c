/* SPDX-License-Identifier: MPL-2.0 */
/* Checks a restore against the directory keys, on the storage thread. Restored inodes
 * keep the key that they had, because the broker cannot encrypt or decrypt. A restore
 * never turns an encrypted directory into one with another key or with none. */
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/dirkey.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/restore/restore_private.h"
#include "msgs/features.h"

/* Returns 1 if inode ID is a key root in VIEW, 0 if not, or a negative code. */
static int is_key_root (restore_t *r, view_t *view, uint64_t id,
                        const Dfs__RecInode *rec, uint64_t parent, dfs_error_t *err)
{
    uint64_t outer = 0;

    if (!rec->key_id || rec->type != DFS__FILE_TYPE__FILE_DIRECTORY)
        return 0;
    int rc = id == ROOT_INODE
                 ? 0
                 : dirkey_of_inode (view, r->arena, parent ? parent : rec->parent,
                                    &outer, err);
    return rc < 0 ? rc : outer != rec->key_id;
}

/* A copy of a managed key root would give its owner the future generations of the key.
 */
static int check_source_key (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    const side_t *want = &pair->want;
    Dfs__DirKey *key;
    int rc = dirkey_read_usable (r->op->view, r->arena, want->rec->key_id, &key, err);

    /* A target that stays has the key already. */
    int stays =
        side_is_directory (&pair->have) && pair->have.rec->key_id == want->rec->key_id;
    if (rc == 0 && stays && !pair->top && pair->have.id != want->id &&
        (stays = restore_is_newer (r, pair->have.id, err)) < 0)
        return stays;
    if (rc < 0 ||
        (r->state->in_place && (stays || r->then.level < FEATURE_RESTORE_READERS)) ||
        key->kind != DFS__DIR_KEY_KIND__DIR_KEY_MANAGED ||
        principal_is_admin (&r->op->ns->catalog, r->state->user) ||
        (rc = is_key_root (r, pair->below_current ? r->op->view : &r->then, want->id,
                           want->rec, pair->source_dir, err)) <= 0)
        return rc;
    if (!r->state->in_place)
        return fail_reason (err, DFS_EPERM, REASON_RESTORE_KEY_DENIED);
    rc = restore_returns (r, pair, err);
    return rc == 0  ? fail_reason (err, DFS_EPERM, REASON_RESTORE_KEY_MOVED)
           : rc < 0 ? rc
                    : 0;
}

int restore_check_pair_keys (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    const side_t *want = &pair->want, *have = &pair->have;
    int rc = want->rec->key_id && (pair->top || side_is_directory (want))
                 ? check_source_key (r, pair, err)
                 : 0;

    if (rc < 0 || !have->id || have->rec->key_id == want->rec->key_id ||
        (rc = is_key_root (r, r->op->view, have->id, have->rec, 0, err)) <= 0)
        return rc;
    return fail_reason (err, DFS_EXDEV, REASON_RESTORE_NEW_KEY);
}

/* Checks that inode ID, as it was at the restore point in the directory PARENT (0: see
 * its record), may enter a directory with the key OUTER. */
static int check_entry (restore_t *r, uint64_t id, uint64_t parent, uint64_t outer,
                        dfs_error_t *err)
{
    Dfs__RecInode *rec;
    int rc = inode_must (&r->then, r->arena, id, &rec, err);

    if (rc < 0 || rec->key_id == outer ||
        (rc = is_key_root (r, &r->then, id, rec, parent, err)) < 0)
        return rc;
    return dirkey_check_entry (r->op->view, r->arena, rec->key_id, rc > 0, outer, err);
}

int restore_check_target_key (restore_t *r, const where_t *path, const place_t *to,
                              dfs_error_t *err)
{
    view_t *now = r->op->view;
    uint64_t outer, source_key, target_key;
    place_t old;

    if (table_size (now, T_DIRKEY) == 0 || to->name_len == 0)
        return 0;
    int rc = dirkey_of_inode (&r->then, r->arena, r->state->source, &source_key, err);
    if (rc == 0)
        rc = dirkey_of_place (now, r->arena, to, &target_key, err);
    if (rc != 0 || (to->type == DFS__FILE_TYPE__FILE_DIRECTORY &&
                    to->type == r->state->source_type && source_key == target_key))
        return rc; /* the target directory stays */
    rc = dirkey_of_inode (now, r->arena, to->parent, &outer, err);
    const uint64_t first_parent = restore_first_parent (r, path, to);
    if (rc == 0 && first_parent) {
        rc = check_entry (r, first_parent, 0, outer, err);
        if (rc == 0)
            rc = walk (&r->then, r->arena, path, WALK_PARENTS, &old, err);
        if (rc == 0)
            rc = dirkey_of_inode (&r->then, r->arena, old.parent, &outer, err);
    }
    return rc < 0
               ? rc
               : check_entry (r, r->state->source, r->state->source_parent, outer, err);
}
