/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the table `dirstat`. Each row names its parent, so an update of the
 * ancestors reads an inode only for a directory that has no row. */
#include "broker/namespace/records/dirstat.h"

#include <string.h>

#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/inode.h"
#include "msgs/features.h"

/* The order of the fields in a row. The row ends after SHORT_ROW fields if the others
 * are 0, as they always are below format level 4. */
static const enum dirstat_field stored[D_COUNT] = {
    D_BYTES,       D_CHUNKS,      D_FILES,         D_DIRECTORIES, D_OTHERS,  D_PARENT,
    D_QUOTA_BYTES, D_QUOTA_FILES, D_VERSION_BYTES, D_VERSIONS,    D_MARKERS, D_BUCKETS,
    D_LOCKED_BUCKETS};
enum { SHORT_ROW = 8 };

sums_t sums_of (const Dfs__RecInode *rec)
{
    sums_t out = {{0}};

    if (rec->hidden) {
        out.n[rec->marker ? D_MARKERS : D_VERSIONS] =
            rec->type == DFS__FILE_TYPE__FILE_REGULAR;
        out.n[D_VERSION_BYTES] = rec->size;
        return out;
    }
    switch (rec->type) {
    case DFS__FILE_TYPE__FILE_DIRECTORY:
        out.n[D_DIRECTORIES] = 1;
        break;
    case DFS__FILE_TYPE__FILE_REGULAR:
        out.n[D_FILES] = 1;
        out.n[D_BYTES] = rec->size;
        out.n[D_CHUNKS] = rec->has_chunks ? rec->chunks : rec->extents;
        break;
    default:
        out.n[D_OTHERS] = 1;
    }
    return out;
}

void sums_add (sums_t *to, const sums_t *by)
{
    for (int i = 0; i < D_SUMS; i++)
        to->n[i] += by->n[i];
}

void sums_subtract (sums_t *from, const sums_t *by)
{
    for (int i = 0; i < D_SUMS; i++)
        from->n[i] -= by->n[i];
}

static bool is_zero (const sums_t *sums)
{
    uint64_t any = 0;

    for (int i = 0; i < D_SUMS; i++)
        any |= sums->n[i];
    return any == 0;
}

static sums_t below (const dirstat_t *row)
{
    sums_t out;

    memcpy (out.n, row->n, sizeof out.n);
    return out;
}

int dirstat_read (view_t *view, uint64_t dir, dirstat_t *out, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    const void *value;
    size_t len;
    int rc = table_fetch (view, T_DIRSTAT, key, key_id (key, dir), &value, &len, err);

    memset (out, 0, sizeof *out);
    if (rc <= 0)
        return rc;
    if (len != 8 * (size_t)D_COUNT && len != 8 * (size_t)SHORT_ROW)
        return broken (view, err, DFS_EDAMAGED,
                       "the usage record of a directory is malformed", dir);
    for (size_t i = 0; i < len / 8; i++)
        out->n[stored[i]] = get_be64 ((const uint8_t *)value + i * 8);
    return 1;
}

int dirstat_read_with_parent (view_t *view, arena_t *arena, uint64_t dir,
                              dirstat_t *out, dfs_error_t *err)
{
    Dfs__RecInode *rec;
    int rc = dirstat_read (view, dir, out, err);

    if (rc != 0 || dir == ROOT_INODE)
        return rc < 0 ? rc : 0;
    rc = inode_must (view, arena, dir, &rec, err);
    if (rc == 0)
        out->n[D_PARENT] = rec->parent;
    return rc;
}

int dirstat_is_within (view_t *view, arena_t *arena, uint64_t dir, uint64_t top,
                       dfs_error_t *err)
{
    while (dir && dir != top) {
        dirstat_t row;
        int rc = dirstat_read_with_parent (view, arena, dir, &row, err);
        if (rc < 0)
            return rc;
        dir = row.n[D_PARENT];
    }
    return dir != 0;
}

/* Returns 1 if ROW has a quota, else 0, for use in the counter C_QUOTAS. */
static uint64_t has_quota (const dirstat_t *row)
{
    return row->n[D_QUOTA_BYTES] || row->n[D_QUOTA_FILES];
}

/* Replaces the row OLD of DIR by ROW. EXISTED says whether OLD was stored. */
static int replace (op_t *op, uint64_t dir, bool existed, const dirstat_t *old,
                    const dirstat_t *row, dfs_error_t *err)
{
    uint8_t key[KEY_MAX], value[8 * (size_t)D_COUNT], *p = value;
    size_t len = key_id (key, dir);
    sums_t sums = below (row);
    /* The top of a tree without a name always has a row, which ends the walk upward. */
    bool top = dir != ROOT_INODE && row->n[D_PARENT] == 0;
    unsigned records = op->records;
    int rc = 0;

    if (has_quota (row) != has_quota (old)) {
        op->ns->counters[C_QUOTAS] += has_quota (row) - has_quota (old);
        rc = has_quota (row) ? table_store (op, T_QUOTA, key, len, "", 1, PUT_NEW, err)
                             : table_del (op, T_QUOTA, key, len, err);
        if (rc < 0)
            return rc;
    }
    if (is_zero (&sums) && !has_quota (row) && !top)
        rc = existed ? table_del (op, T_DIRSTAT, key, len, err) : 0;
    else {
        size_t fields = SHORT_ROW;
        for (int i = 0; i < D_COUNT; i++) {
            p = put64 (p, row->n[stored[i]]);
            if (i >= SHORT_ROW && row->n[stored[i]])
                fields = D_COUNT;
        }
        rc = table_store (op, T_DIRSTAT, key, len, value, 8 * fields,
                          existed ? PUT_ANY : PUT_NEW, err);
    }
    /* These rows do not count, so the limit of an entry is independent of the depth. */
    op->records = records;
    return rc;
}

int dirstat_write (op_t *op, uint64_t dir, const dirstat_t *row, dfs_error_t *err)
{
    dirstat_t old;
    int rc = dirstat_read (op->view, dir, &old, err);

    return rc < 0 ? rc : replace (op, dir, rc > 0, &old, row, err);
}

/* Adds BY to the row of *DIR, and replaces *DIR by its parent. */
static int change_one (op_t *op, uint64_t *dir, const sums_t *by, dfs_error_t *err)
{
    dirstat_t old, row;
    Dfs__RecInode *rec;
    int rc = dirstat_read (op->view, *dir, &old, err);
    bool existed = rc > 0;

    row = old;
    if (rc == 0 && *dir != ROOT_INODE) {
        arena_reset (op->ns->item);
        rc = inode_must (op->view, op->ns->item, *dir, &rec, err);
        row.n[D_PARENT] = rc < 0 ? 0 : rec->parent;
    }
    if (rc < 0)
        return rc;
    for (int i = 0; i < D_SUMS; i++)
        row.n[i] += by->n[i];
    rc = replace (op, *dir, existed, &old, &row, err);
    *dir = row.n[D_PARENT];
    return rc;
}

int dirstat_change (op_t *op, uint64_t dir, const sums_t *by, dfs_error_t *err)
{
    int rc = 0;

    if (is_zero (by) || namespace_level (op->ns) < FEATURE_TOTALS)
        return 0;
    while (rc == 0 && dir)
        rc = change_one (op, &dir, by, err);
    return rc;
}

int dirstat_move (op_t *op, uint64_t dir, uint64_t from, uint64_t to, dfs_error_t *err)
{
    sums_t by, negated = {{0}};
    dirstat_t row;

    op->ns->view.ways_epoch++;
    if ((from == to && !op->uncounted) || namespace_level (op->ns) < FEATURE_TOTALS)
        return 0;
    int rc = dirstat_read (op->view, dir, &row, err);
    if (rc < 0)
        return rc;
    by = below (&row);
    by.n[D_DIRECTORIES]++;
    sums_subtract (&negated, &by);
    negated.n[D_DIRECTORIES] += op->uncounted && from;
    row.n[D_PARENT] = to;
    rc = dirstat_change (op, from, &negated, err);
    if (rc == 0)
        rc = dirstat_write (op, dir, &row, err);
    return rc < 0 ? rc : dirstat_change (op, to, &by, err);
}

int dirstat_remove (op_t *op, uint64_t dir, uint64_t parent, dfs_error_t *err)
{
    static const dirstat_t nothing = {.n[D_PARENT] = ROOT_INODE};
    const sums_t negated = {.n[D_DIRECTORIES] = op->uncounted ? 0 : -1ULL};

    if (namespace_level (op->ns) < FEATURE_TOTALS)
        return 0;
    dirstat_t old;
    int rc = dirstat_read (op->view, dir, &old, err);
    if (rc >= 0)
        rc = replace (op, dir, rc > 0, &old, &nothing, err);
    if (rc == 0)
        rc = dir_settings_retire (op, dir, &old, err);
    return rc < 0 || op->detached ? rc : dirstat_change (op, parent, &negated, err);
}
