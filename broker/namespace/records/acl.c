/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the access to the table `acl`, and keeps the numbers of private and
 * enforcing directories in row 0 up to date. */
#include "broker/namespace/records/acl.h"

#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/time_index.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/inode.h"
#include "common/map.h"
#include "msgs/features.h"
#include "msgs/transport/envelope.h"

int acl_read (op_t *op, uint64_t dir, Dfs__RecAcl *out, dfs_error_t *err)
{
    Dfs__RecAcl *found;
    int rc = acl_get (op->view, op->scratch, dir, &found, err);

    dfs__rec_acl__init (out);
    if (rc > 0)
        *out = *found;
    return rc;
}

static int put_row (op_t *op, uint64_t dir, const Dfs__RecAcl *row, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];

    return table_write (op, T_ACL, key, key_id (key, dir), &row->base, PUT_ANY, err);
}

static int count_enforcing (op_t *op, int by, dfs_error_t *err)
{
    Dfs__RecAcl all;
    const int rc = by ? acl_read (op, 0, &all, err) : 0;

    if (rc < 0 || !by)
        return rc;
    const uint64_t count = all.enforcing + (uint64_t)by;
    message_tell (&all, enforcing, count);
    return put_row (op, 0, &all, err);
}

int acl_write (op_t *op, uint64_t dir, const Dfs__RecAcl *row, dfs_error_t *err)
{
    Dfs__RecAcl old;
    int rc = acl_read (op, dir, &old, err);

    if (rc >= 0)
        rc = count_enforcing (op, row->enforce_modes - old.enforce_modes, err);
    return rc < 0 ? rc : put_row (op, dir, row, err);
}

int acl_delete (op_t *op, uint64_t dir, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    Dfs__RecAcl acl;
    int rc = acl_read (op, dir, &acl, err);

    if (rc <= 0)
        return rc;
    rc = table_del (op, T_ACL, key, key_id (key, dir), err);
    if (rc == 0)
        rc = count_enforcing (op, -acl.enforce_modes, err);
    if (rc == 0 && acl.anonymous)
        rc = table_del (op, T_PUBLIC, key, key_id (key, dir), err);
    return rc < 0 || !acl.closed ? rc : acl_update_totals (op, -1, false, err);
}

int acl_unpublish (op_t *op, uint64_t dir, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    Dfs__RecAcl acl;
    int rc = acl_read (op, dir, &acl, err);

    if (rc < 0 || !acl.anonymous)
        return rc < 0 ? rc : 0;
    acl.has_anonymous = false;
    rc = acl_write (op, dir, &acl, err);
    if (rc == 0)
        rc = table_del (op, T_PUBLIC, key, key_id (key, dir), err);
    return rc < 0 ? rc : acl_update_totals (op, 0, true, err);
}

int acl_check_request (op_t *op, uint64_t dir, dfs_error_t *err)
{
    uint64_t sent = 0;
    Dfs__RecAcl acl;
    int rc;

    if (!op->late || op->view->level < FEATURE_LOCK_FENCING)
        return 0;
    if ((rc = acl_read (op, dir, &acl, err)) < 0 ||
        (rc = time_index_find (op->view, op->late->time_ns, op->index, &sent, err)) < 0)
        return rc;
    return acl.lost > sent ? fail_reason (err, DFS_ESTALE, REASON_FILE_SAVED_AGAIN) : 0;
}

int acl_note_request (op_t *op, uint64_t dir, dfs_error_t *err)
{
    Dfs__RecAcl acl;
    const int rc = acl_read (op, dir, &acl, err);

    if (rc < 0 || op->view->level < FEATURE_LOCK_FENCING)
        return rc < 0 ? rc : 0;
    set_field (&acl, lost, op->index);
    return put_row (op, dir, &acl, err);
}

int acl_update_totals (op_t *op, int by, bool lost, dfs_error_t *err)
{
    Dfs__RecAcl all;
    int rc = acl_read (op, 0, &all, err);

    if (rc < 0 || (rc > 0 && by == 0 && !lost))
        return rc < 0 ? rc : 0;
    set_field (&all, privates, all.privates + (uint64_t)by);
    if (lost) {
        set_field (&all, lost, op->index);
        op->ns->touched.all = true; /* clients drop their caches */
        /* The reactor refuses older read handles, and revokes download links. */
        op->ns->directory = op->ns->directory_asked = true;
    }
    return acl_write (op, 0, &all, err);
}

int acl_note_revoked (op_t *op, dfs_error_t *err)
{
    return acl_update_totals (op, 0, true, err);
}

/* Replaces *DIR by the nearest directory, itself or an ancestor, that has shares or is
 * private (*CLOSED), or by 0 if there is none. */
static int find_nearest_acl (op_t *op, uint64_t *dir, bool *closed, dfs_error_t *err)
{
    int rc = 0;

    *closed = false;
    for (unsigned depth = 0; rc == 0 && *dir; depth++) {
        Dfs__RecAcl acl;
        rc = acl_read (op, *dir, &acl, err);
        *closed = rc > 0 && acl.closed;
        if (rc < 0 || *closed || acl.n_shares > 0 || acl.anonymous)
            return rc < 0 ? rc : 0;
        rc = acl_to_parent (op->view, op->scratch, dir, err);
        if (depth == DEPTH_MAX)
            *dir = 0;
    }
    return rc;
}

int acl_note_move (op_t *op, uint64_t from, uint64_t to, dfs_error_t *err)
{
    bool closed;

    if (from == to || table_size (op->view, T_ACL) == 0)
        return 0;
    int rc = acl_enforces (op->view, op->scratch, to, err);
    if (rc > 0 && (rc = acl_enforces (op->view, op->scratch, from, err)) == 0)
        op->ns->touched.all = true; /* mounts must start to check their callers */
    if (rc >= 0)
        rc = find_nearest_acl (op, &from, &closed, err);
    if (rc == 0)
        rc = find_nearest_acl (op, &to, &closed, err);
    /* Further shares at the target only add permissions, and inherited ones still
     * apply. */
    while (rc == 0 && to && to != from && !closed) {
        rc = acl_to_parent (op->view, op->scratch, &to, err);
        if (rc == 0)
            rc = find_nearest_acl (op, &to, &closed, err);
    }
    return rc < 0 || to == from ? rc : acl_note_revoked (op, err);
}

/* --- lookups --- */

int acl_get (view_t *view, arena_t *arena, uint64_t dir, Dfs__RecAcl **out,
             dfs_error_t *err)
{
    uint8_t key[KEY_MAX];

    return table_read (view, T_ACL, key, key_id (key, dir), &dfs__rec_acl__descriptor,
                       arena, out, err);
}

int acl_next (view_t *view, arena_t *arena, uint64_t *dir, Dfs__RecAcl **out,
              dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    MDB_val k, v;
    const int rc = table_seek (view, T_ACL, key, key_id (key, *dir + 1), &k, &v, err);

    if (rc <= 0)
        return rc;
    *dir = get_be64 (k.mv_data);
    *out = dfs__rec_acl__unpack (arena_allocator (arena), v.mv_size, v.mv_data);
    return *out ? 1
                : broken (view, err, DFS_EDAMAGED,
                          "cannot decode the permissions of a directory", *dir);
}

int acl_to_parent (view_t *view, arena_t *arena, uint64_t *dir, dfs_error_t *err)
{
    const bool latest = view->at && view->level >= FEATURE_RESTORE_IN_PLACE;
    int rc = 0;

    if (*dir == ROOT_INODE)
        *dir = 0;
    else
        rc =
            inode_to_parent (view, arena, latest ? INODE_LATEST : INODE_READ, dir, err);
    return rc < 0 || !view->at ? rc : dir_settings_resolve (view, dir, err);
}

int acl_is_below (view_t *view, arena_t *arena, uint64_t dir, uint64_t above,
                  dfs_error_t *err)
{
    int rc = dir_settings_resolve (view, &above, err);

    if (rc == 0 && view->at)
        rc = dir_settings_resolve (view, &dir, err);
    for (unsigned depth = 0; rc == 0 && dir && dir != above && depth < DEPTH_MAX;
         depth++)
        rc = acl_to_parent (view, arena, &dir, err);
    return rc < 0 ? rc : dir == above;
}

/* If the totals cannot be read, the next read reports that. */
bool acl_any_enforces (view_t *view, arena_t *arena)
{
    Dfs__RecAcl *totals;
    const int rc = acl_get (view, arena, 0, &totals, NULL);

    return rc < 0 || (rc > 0 && totals->enforcing > 0);
}

/* Sets *NEAREST to the first directory on the way whose row affects access. */
static int find_enforcing (view_t *view, arena_t *arena, uint64_t dir, bool if_too_deep,
                           uint64_t *nearest, dfs_error_t *err)
{
    if (!acl_any_enforces (view, arena))
        return 0;
    const size_t mark = arena_mark (arena);
    for (unsigned depth = 0; dir > ROOT_INODE && depth < DEPTH_MAX; depth++) {
        Dfs__RecInode *rec;
        Dfs__RecAcl *row;
        int rc = dir_settings_latest (view, arena, &dir, &rec, err);

        if (rc <= 0 || (rc = acl_get (view, arena, dir, &row, err)) < 0)
            return rc;
        if (rc > 0 && !*nearest && (row->n_shares || row->closed || row->enforce_modes))
            *nearest = dir;
        if (rc > 0 && row->enforce_modes)
            return 1;
        dir = rec->parent;
        arena_rewind (arena, mark);
    }
    return dir > ROOT_INODE && if_too_deep;
}

int acl_enforces_or (view_t *view, arena_t *arena, uint64_t dir, bool if_too_deep,
                     dfs_error_t *err)
{
    return find_enforcing (view, arena, dir, if_too_deep, &(uint64_t){0}, err);
}

int acl_classify (view_t *view, arena_t *arena, uint64_t dir, uint64_t *out,
                  dfs_error_t *err)
{
    uint64_t nearest = 0;
    Dfs__RecAcl *totals;
    int rc = find_enforcing (view, arena, dir, true, &nearest, err);

    if (rc > 0 && (rc = acl_get (view, arena, 0, &totals, err)) > 0) {
        const uint64_t place = nearest && nearest != dir ? ~nearest : dir;
        *out = map_hash (map_hash (place) + totals->lost) >> 2 | 1ULL << 62;
    }
    return rc;
}

int acl_enforces (view_t *view, arena_t *arena, uint64_t dir, dfs_error_t *err)
{
    return acl_enforces_or (view, arena, dir, true, err);
}

int acl_tree_enforces (view_t *view, arena_t *arena, uint64_t dir, dfs_error_t *err)
{
    Dfs__RecAcl *row;
    int rc = acl_enforces (view, arena, dir, err);
    const size_t mark = arena_mark (arena);

    for (uint64_t at = 0; rc == 0 && (rc = acl_next (view, arena, &at, &row, err)) > 0;
         arena_rewind (arena, mark))
        rc = row->enforce_modes ? acl_is_below (view, arena, at, dir, err) : 0;
    return rc;
}
