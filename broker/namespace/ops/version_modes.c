/* SPDX-License-Identifier: MPL-2.0 */
/* Compares the users who may enter a directory with the owners of its versions. Under
 * enforced modes, no other user can read a version. */
#include "broker/namespace/ops/version_modes.h"

#include "broker/namespace/access/access.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/ops/tree_walk.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/xattrs.h"
#include "broker/namespace/versions/version.h"

enum { ENTRIES_CHECKED = 10000 };

uint32_t version_modes_owner (const catalog_t *catalog, const Dfs__RecInode *rec)
{
    const uint32_t uid = inode_ids (catalog, rec).uid;
    const Dfs__User *mapped = catalog_by_posix_id (catalog, false, uid);

    return uid == UINT32_MAX ? inode_owner (rec)
           : mapped          ? mapped->id
                             : PRINCIPAL_ANYONE;
}

static int excludes (op_t *op, arena_t *arena, uint32_t user, const place_t *at,
                     dfs_error_t *err)
{
    const size_t mark = arena_mark (arena);
    int rc = access_decide (op->view, arena, SUBJECT (user), INSIDE (at->parent),
                            ACCESS_FOLLOW, NULL, err);

    if (rc > 0 &&
        (rc = access_decide (op->view, arena, SUBJECT (user), INSIDE (at->inode),
                             ACCESS_READ_VERSIONS | ACCESS_ONLY_MODES, NULL, err)) >= 0)
        rc = !rc;
    arena_rewind (arena, mark);
    return rc;
}

int version_modes_exclude (op_t *op, arena_t *arena, const place_t *at,
                           dfs_error_t *err)
{
    const catalog_t *catalog = op->view->catalog;
    Dfs__RecInode *rec;
    int rc = op->view->level < FEATURE_VERSION_MODES
                 ? 0
                 : acl_enforces (op->view, arena, at->inode, err);

    if (rc <= 0 || (rc = inode_must (op->view, arena, at->inode, &rec, err)) < 0 ||
        ((rec->mode & 055) == 055 && !xattrs_acl (op->view, rec, XATTR_ACL_ACCESS).len))
        return rc;
    for (size_t i = 0; rc == 0 && i < catalog->n_users; i++)
        if (!catalog->users[i]->removed && !catalog->users[i]->owner)
            rc = excludes (op, arena, catalog->users[i]->id, at, err);
    return rc;
}

int version_modes_protect (op_t *op, const place_t *at, dfs_error_t *err)
{
    const size_t mark = arena_mark (op->scratch);
    uint32_t admitted = 0;
    version_key_t key;
    tree_walk_t walk;
    uint64_t top;
    int rc = op->view->level < FEATURE_VERSION_MODES
                 ? 0
                 : version_key_of_place (op->view, op->scratch, at, NULL, &key, err);

    if (rc <= 0 || (rc = version_dir (op->view, op->scratch, &key, &top, err)) <= 0 ||
        (rc = version_modes_exclude (op, op->scratch, at, err)) <= 0)
        return rc;
    rc = tree_walk_resume (&walk, op, top, &(ProtobufCBinaryData){0}, err);
    for (int i = 0; rc == 0 && i < ENTRIES_CHECKED; i++) {
        Dfs__RecInode *rec;
        place_t entry;

        arena_rewind (op->scratch, mark);
        if ((rc = tree_walk_next (&walk, op->scratch, &entry, &rec, err)) <= 0)
            return rc;
        const uint32_t owner = version_modes_owner (op->view->catalog, rec);
        rc = 0;
        if (rec->type == DFS__FILE_TYPE__FILE_REGULAR && !rec->marker &&
            owner != admitted)
            rc = excludes (op, op->scratch, admitted = owner, at, err);
    }
    return rc < 0 ? rc : 1;
}
