/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the table `link`, and moves the size of a file between the totals of
 * directories when its parent changes. */
#include "broker/namespace/records/hardlinks.h"

#include <string.h>

#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dirstat.h"
#include "msgs/features.h"

void hardlinks_set_parent (const op_t *op, Dfs__RecInode *rec, uint64_t dir)
{
    bool has_parent = rec->type == DFS__FILE_TYPE__FILE_DIRECTORY ||
                      namespace_level (op->ns) >= FEATURE_TOTALS;

    rec->has_parent = has_parent && dir != 0;
    rec->parent = has_parent ? dir : 0;
}

/* Makes DIR the parent of REC, and moves the file's totals from its old parent to
 * DIR. */
static int account_in (op_t *op, Dfs__RecInode *rec, uint64_t dir, dfs_error_t *err)
{
    const sums_t sums = sums_of (rec);
    sums_t negated = {{0}};
    uint64_t old = rec->parent;

    if (old == dir)
        return 0;
    hardlinks_set_parent (op, rec, dir);
    sums_subtract (&negated, &sums);
    int rc = dirstat_change (op, old, &negated, err);
    return rc < 0 ? rc : dirstat_change (op, dir, &sums, err);
}

/* Adds BY to the number of names that file ID has in DIR. *LEFT gets the new number. */
static int adjust_count (op_t *op, uint64_t id, uint64_t dir, int by, uint64_t *left,
                         dfs_error_t *err)
{
    uint8_t key[KEY_MAX], value[8];
    size_t n = key_pair (key, id, dir), len;
    const void *found;
    int rc = table_fetch (op->view, T_LINK, key, n, &found, &len, err);

    if (rc < 0)
        return rc;
    if (rc > 0 && len != sizeof value)
        return broken (op->view, err, DFS_EDAMAGED, "a hard link record is malformed",
                       id);
    *left = (rc > 0 ? get_be64 (found) : 0) + (uint64_t)by;
    if (*left == 0)
        return table_del (op, T_LINK, key, n, err);
    put64 (value, *left);
    return table_store (op, T_LINK, key, n, value, sizeof value, PUT_ANY, err);
}

/* Sets *DIR to a directory in which file ID has a name, or to 0 if `link` has none. */
static int find_any_dir (op_t *op, uint64_t id, uint64_t *dir, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    MDB_val k, v;
    int rc = table_seek (op->view, T_LINK, key, key_id (key, id), &k, &v, err);

    *dir = rc > 0 && k.mv_size == 16 && memcmp (k.mv_data, key, 8) == 0
               ? get_be64 ((const uint8_t *)k.mv_data + 8)
               : 0;
    return rc < 0 ? rc : 0;
}

int hardlinks_add (op_t *op, uint64_t id, Dfs__RecInode *rec, uint64_t dir,
                   dfs_error_t *err)
{
    uint64_t left;
    int rc = 0;

    if (namespace_level (op->ns) < FEATURE_TOTALS)
        return 0;
    if (rec->nlink == 1 && rec->parent)
        rc = adjust_count (op, id, rec->parent, 1, &left, err);
    if (rc == 0 && rec->nlink > 0)
        rc = adjust_count (op, id, dir, 1, &left, err);
    return rc < 0 || rec->parent ? rc : account_in (op, rec, dir, err);
}

int hardlinks_remove (op_t *op, uint64_t id, Dfs__RecInode *rec, uint64_t dir,
                      dfs_error_t *err)
{
    uint64_t left = 0, other = rec->parent;
    int rc = 0;

    if (namespace_level (op->ns) < FEATURE_TOTALS)
        return 0;
    if (rec->nlink <= 1)
        return account_in (op, rec, 0, err);
    if (!op->uncounted)
        rc = adjust_count (op, id, dir, -1, &left, err);
    if (rc == 0 && (rec->nlink == 2 || (dir == rec->parent && left == 0)))
        rc = find_any_dir (op, id, &other, err);
    if (rc == 0 && rec->nlink == 2 && other) /* REC->parent locates the last name */
        rc = adjust_count (op, id, other, -1, &left, err);
    return rc < 0 ? rc : account_in (op, rec, other, err);
}

int hardlinks_move (op_t *op, uint64_t id, Dfs__RecInode *rec, uint64_t from,
                    uint64_t to, dfs_error_t *err)
{
    uint64_t left = 1;
    int rc = 0;

    if (namespace_level (op->ns) < FEATURE_TOTALS || (from == to && !op->uncounted))
        return 0;
    if (rec->nlink == 1)
        return account_in (op, rec, to, err);
    rc = adjust_count (op, id, to, 1, &left, err);
    if (rc == 0 && !op->uncounted)
        rc = adjust_count (op, id, from, -1, &left, err);
    bool moves = !rec->parent || (rec->parent == from && left == 0);
    return rc < 0 || !moves ? rc : account_in (op, rec, to, err);
}

int hardlinks_backfill (op_t *op, uint64_t id, Dfs__RecInode *rec, uint64_t dir,
                        dfs_error_t *err)
{
    uint64_t left;
    int rc = rec->nlink > 1 ? adjust_count (op, id, dir, 1, &left, err) : 0;

    return rc < 0 || rec->parent ? rc : account_in (op, rec, dir, err);
}

int hardlinks_within (view_t *view, arena_t *arena, uint64_t id,
                      const Dfs__RecInode *rec, uint64_t top,
                      enum hardlinks_which which, dfs_error_t *err)
{
    uint64_t dir = 0;

    if (rec->nlink <= 1)
        return dirstat_is_within (view, arena, rec->parent, top, err);
    for (int i = 0; i < 1000; i++) {
        int rc = hardlinks_next (view, id, &dir, err);
        if (rc <= 0)
            return rc < 0 ? rc : which == HARDLINKS_ALL;
        rc = dirstat_is_within (view, arena, dir, top, err);
        if (rc < 0 || rc == (which != HARDLINKS_ALL))
            return rc;
    }
    return which == HARDLINKS_ANY;
}

int hardlinks_next (view_t *view, uint64_t id, uint64_t *dir, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    MDB_val k, v;
    const int rc =
        table_seek (view, T_LINK, key, key_pair (key, id, *dir + 1), &k, &v, err);

    if (rc <= 0 || k.mv_size != 16 || get_be64 (k.mv_data) != id)
        return rc < 0 ? rc : 0;
    *dir = get_be64 ((const uint8_t *)k.mv_data + 8);
    return 1;
}

/* A file in too many directories counts as enforced. */
int hardlinks_enforce (view_t *view, arena_t *arena, uint64_t id, uint64_t dir,
                       dfs_error_t *err)
{
    enum { DIRS_MAX = 100 };
    int rc = acl_enforces (view, arena, dir, err);

    dir = 0;
    for (int i = 0; rc == 0 && (rc = hardlinks_next (view, id, &dir, err)) > 0; i++) {
        if (i == DIRS_MAX)
            return acl_any_enforces (view, arena);
        rc = acl_enforces (view, arena, dir, err);
    }
    return rc;
}
