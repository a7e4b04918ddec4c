/* SPDX-License-Identifier: MPL-2.0 */
/* Examines the old records of one name for a listing of deleted entries. It decides
 * whether a record ended with a removal, which point in time restores it, and whether
 * the user may know of it. */
#include <string.h>
#include <sys/param.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/history_view.h"
#include "broker/namespace/history/past.h"
#include "broker/namespace/history/snapshot_table.h"
#include "broker/namespace/query/list_deleted_private.h"
#include "broker/namespace/records/inode.h"

/* Moves GONE to the latest snapshot that has it, if its history has expired. FOUND is 1
 * if gone->rec is valid, or 0. Returns the new value of FOUND, or a negative code. */
static int use_snapshot (deleted_lister_t *r, removal_t *gone, int found)
{
    const history_names_t *names = &gone->dir->names;
    const bool complete =
        found && history_is_complete (&gone->then, r->scratch, gone->rec->policy);
    uint8_t key[KEY_MAX];
    size_t len = key_id (key, gone->end);

    for (const size_t mark = arena_mark (r->scratch);; r->scanned++) {
        view_t then = *r->view;
        snapshot_row_t row;
        Dfs__RecInode *rec;
        MDB_val k, v;

        arena_rewind (r->scratch, mark);
        int rc = table_before (r->view, T_SNAPSHOT, key, len, &k, &v, r->err);
        if (rc <= 0 || (then.at = get_be64 (k.mv_data)) < gone->dentry->since)
            return rc < 0 ? rc : found;
        if ((rc = snapshot_unpack (r->view, r->scratch, &k, &v, &row, r->err)) < 0 ||
            (rc = inode_read (&then, r->scratch, gone->dentry->inode, &rec, r->err)) <
                0)
            return rc;
        len = snapshot_key (key, row.index, row.name);
        if (rc == 0 || row.rec->reader ||
            !snapshot_has_policy (row.rec, past_policy (r->view->catalog, rec->policy)))
            continue;
        /* The history stays complete while snapshots keep all its expired records. */
        uint8_t *tail = put64 (put64 (key, row.index), gone->end);
        const void *value;
        *tail = T_PAST_DENTRY;
        memcpy (tail + 1, names->key, names->len);
        if (complete && (rc = table_fetch (r->view, T_KEPT, key, 17 + names->len,
                                           &value, &len, r->err)) <= 0)
            return rc < 0 ? rc : found;
        gone->then = then;
        gone->snapshot_ns = row.rec->time_ns;
        gone->rec = rec;
        return 1;
    }
}

/* Returns 1 if GONE, which ended with a move, is the last trace of a deleted entry.
 * Only a reader of its later places may learn of that deletion. */
static int is_last_trace (deleted_lister_t *r, removal_t *gone)
{
    const Dfs__RecDentry *dentry = gone->dentry;
    const place_t at = {.parent = get_be64 (gone->dir->names.key),
                        .inode = dentry->inode,
                        .type = dentry->type};
    view_t moved = *r->view;
    Dfs__RecDentry *next;
    Dfs__RecInode *rec;

    moved.at = gone->end;
    int rc = inode_read (r->view, r->scratch, dentry->inode, &rec, r->err);
    if (rc == 0)
        rc = dentry_read (&moved, r->scratch, dentry->to_dir, dentry->to_name.data,
                          dentry->to_name.len, &next, r->err);
    if (rc != 0)
        return MIN (rc, 0);
    rc = access_decide (&gone->then, r->scratch, SUBJECT (r->lister->asker), &at,
                        ACCESS_MODE_READ, NULL, r->err);
    return rc == DFS_EPRUNED ? 0 : rc;
}

int removal_read_older (deleted_lister_t *r, removal_t *gone)
{
    const dir_cursor_t *dir = gone->dir;
    const uint64_t until = gone->until - 1;
    const void *value;
    size_t len;

    arena_reset (r->scratch);
    *gone = (removal_t){.dir = dir, .then = *r->view};
    const int rc = past_last (r->view, T_PAST_DENTRY, dir->names.key, dir->names.len,
                              until, &value, &len, &gone->until, r->err);
    if (rc <= 0)
        return rc;
    gone->dentry = dfs__rec_dentry__unpack (arena_allocator (r->scratch), len, value);
    /* The names in a removed tree end later than the path to them. */
    gone->end = MIN (gone->until, dir->end);
    return gone->dentry
               ? 1
               : broken (r->view, r->err, DFS_EDAMAGED,
                         "a directory entry in the history is damaged", gone->until);
}

int removal_complete (deleted_lister_t *r, removal_t *gone, bool latest)
{
    const Dfs__RecDentry *dentry = gone->dentry;

    if (dentry->since >= gone->end ||
        (!latest && (dentry->has_to_name || dentry->replaced)))
        return 0;
    int rc = latest
                 ? 0
                 : inode_read (r->view, r->scratch, dentry->inode, &gone->rec, r->err);
    if (rc != 0)
        return MIN (rc, 0);
    gone->then.at = gone->end - 1;
    rc = inode_read (&gone->then, r->scratch, gone->dentry->inode, &gone->rec, r->err);
    if (rc >= 0 && (r->asked->restorable || dentry->has_to_name))
        rc = use_snapshot (r, gone, rc);
    return rc <= 0 || !gone->dentry->has_to_name ? rc
           : gone->snapshot_ns                   ? is_last_trace (r, gone)
                                                 : 0;
}

int removal_was_listable (deleted_lister_t *r, removal_t *gone)
{
    if (gone->dir->end == UINT64_MAX || !r->lister->modes)
        return 1;
    const int rc = access_decide (&gone->then, r->scratch, SUBJECT (r->lister->asker),
                                  INSIDE (get_be64 (gone->dir->names.key)),
                                  ACCESS_READ_IN, NULL, r->err);
    return rc == DFS_EPRUNED ? 0 : rc;
}

int removal_name_is_known (deleted_lister_t *r, const dir_cursor_t *dir)
{
    removal_t gone = {.dir = dir, .until = UINT64_MAX};

    if (dir->state != AT_NAME || dir->hidden)
        return 0;
    if (dir->end == UINT64_MAX || !r->lister->modes)
        return 1;
    const int rc = removal_read_older (r, &gone);
    if (rc <= 0 || gone.dentry->since >= gone.end)
        return MIN (rc, 0);
    gone.then.at = gone.end - 1;
    return removal_was_listable (r, &gone);
}
