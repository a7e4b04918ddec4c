/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the table `expiry`. Its rows have no values. */
#include "broker/namespace/records/expiry_table.h"

#include <string.h>

#include "broker/namespace/db/tables.h"

#define UPLOAD_LINK_START "bucket=" /* see lifecycle/expiry_upload.c */

static void make_key (uint8_t key[EXPIRY_KEY_LEN], uint64_t kind, uint64_t first,
                      uint64_t second)
{
    put64 (put64 (put64 (key, kind), first), second);
}

/* Reads the first row of KIND whose first number is at least *FIRST. */
static int seek (view_t *view, uint64_t kind, uint64_t *first, uint64_t *second,
                 dfs_error_t *err)
{
    uint8_t key[EXPIRY_KEY_LEN];
    MDB_val k, v;

    make_key (key, kind, *first, 0);
    const int rc = table_seek (view, T_EXPIRY, key, sizeof key, &k, &v, err);
    if (rc <= 0)
        return rc;
    if (k.mv_size != sizeof key)
        return broken (view, err, DFS_EDAMAGED, "an expiry record is malformed",
                       *first);
    const uint8_t *found = k.mv_data;
    *first = get_be64 (found + 8);
    *second = get_be64 (found + 16);
    return get_be64 (found) == kind;
}

int expiry_first (view_t *view, uint64_t *due, uint64_t *inode, dfs_error_t *err)
{
    *due = 0;
    return seek (view, EXPIRY_BY_TIME, due, inode, err);
}

int expiry_get (view_t *view, uint64_t inode, uint64_t *due, dfs_error_t *err)
{
    uint64_t found = inode;
    const int rc = seek (view, EXPIRY_BY_INODE, &found, due, err);

    if (rc <= 0 || found != inode)
        *due = EXPIRY_NEVER;
    return rc < 0 ? rc : 0;
}

static int change_rows (op_t *op, uint64_t inode, uint64_t due, bool add,
                        dfs_error_t *err)
{
    uint8_t keys[2][EXPIRY_KEY_LEN];
    int rc = 0;

    make_key (keys[0], EXPIRY_BY_TIME, due, inode);
    make_key (keys[1], EXPIRY_BY_INODE, inode, due);
    for (int i = 0; rc == 0 && due != EXPIRY_NEVER && i < 2; i++)
        rc = add ? table_store (op, T_EXPIRY, keys[i], EXPIRY_KEY_LEN, "", 0, PUT_NEW,
                                err)
                 : table_del (op, T_EXPIRY, keys[i], EXPIRY_KEY_LEN, err);
    return rc;
}

int expiry_set (op_t *op, uint64_t inode, uint64_t due, dfs_error_t *err)
{
    uint64_t old;
    int rc = expiry_get (op->view, inode, &old, err);

    if (rc < 0 || old == due)
        return rc;
    rc = change_rows (op, inode, old, false, err);
    return rc < 0 ? rc : change_rows (op, inode, due, true, err);
}

/* --- notes --- */

static void add_note (op_t *op, uint64_t inode, bool rescan)
{
    const expiry_note_t *last = op->notes;

    if (inode == 0 || (last && last->inode == inode && last->rescan == rescan))
        return;
    /* Jobs replace op->scratch with arenas that end before the entry. */
    expiry_note_t *note = arena_need (op->ns->scratch, sizeof *note);
    *note = (expiry_note_t){inode, rescan, op->notes};
    op->notes = note;
}

void expiry_note_inode (op_t *op, uint64_t id, const Dfs__RecInode *rec)
{
    const size_t len = strlen (UPLOAD_LINK_START);

    if ((rec->bucket && rec->type == DFS__FILE_TYPE__FILE_REGULAR) ||
        (rec->target.len > len &&
         memcmp (rec->target.data, UPLOAD_LINK_START, len) == 0))
        add_note (op, id, false);
}

void expiry_note_key (op_t *op, uint64_t dir)
{
    add_note (op, dir, false);
}

void expiry_note_rescan (op_t *op, uint64_t dir)
{
    add_note (op, dir, true);
}
