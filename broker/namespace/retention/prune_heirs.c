/* SPDX-License-Identifier: MPL-2.0 */
/* Moves the protection that a history record gives to older versions (access/heirs.c)
 * into the table `heir` when the record is deleted. The rows of an inode go with its
 * last history record, and pass to the inodes that it protects. Equal rows merge, so
 * their number does not grow with the number of saves. */
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/heir_table.h"
#include "broker/namespace/history/planted.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/retention/prune.h"
#include "common/memory.h"
#include "msgs/posix_acl.h"

enum { WAITERS_MAX = 256 }; /* that learn of one deleted name */

/* The inodes whose rows may have become unnecessary. */
typedef struct released {
    uint64_t *ids;
    size_t n, cap;
} released_t;

static void add_pending (released_t *self, uint64_t id)
{
    ARRAY_GROW (self->ids, self->cap, self->n);
    self->ids[self->n++] = id;
}

/* Makes REC the value of ROW, without the attributes that describe its content. */
static void pack (arena_t *arena, Dfs__RecInode rec, heir_row_t *row)
{
    Dfs__RecXattr *acl = NULL;

    for (size_t i = 0; i < rec.n_xattrs; i++)
        if (rec.xattrs[i]->name.len == strlen (XATTR_ACL_ACCESS) &&
            memcmp (rec.xattrs[i]->name.data, XATTR_ACL_ACCESS,
                    rec.xattrs[i]->name.len) == 0)
            acl = rec.xattrs[i];
    if (rec.type != DFS__FILE_TYPE__FILE_DIRECTORY) {
        rec.xattrs = &acl;
        rec.n_xattrs = acl != NULL;
    }
    row->record.mv_data = arena_need (arena, dfs__rec_inode__get_packed_size (&rec));
    row->record.mv_size = dfs__rec_inode__pack (&rec, row->record.mv_data);
}

/* Returns the row that stands for the deleted heir REC. */
static heir_row_t make_guard (arena_t *arena, const Dfs__RecInode *rec)
{
    Dfs__RecInode guard = DFS__REC_INODE__INIT;
    heir_row_t row = {.kind = HEIR_GUARD};

    if (rec->type == DFS__FILE_TYPE__FILE_DIRECTORY) /* its shares go with it */
        return (heir_row_t){.kind = HEIR_LOST};
#define COPY(field) (guard.has_##field = rec->has_##field, guard.field = rec->field)
    COPY (uid), COPY (gid), COPY (user), COPY (owner_gid), COPY (rdev);
    guard.type = rec->type;
    guard.mode = rec->mode;
    guard.xattrs = rec->xattrs;
    guard.n_xattrs = rec->n_xattrs;
    set_field (&guard, parent, rec->orphan ? rec->last_parent : rec->parent);
    pack (arena, guard, &row);
    row.id = digest_crc32c (0, row.record.mv_data, row.record.mv_size);
    return row;
}

/* Gives OLDER the protection that it has had through the inode ID. GONE is the last
 * record of that inode, or NULL if it still exists. */
static int pass_on (op_t *op, uint64_t id, const Dfs__RecInode *gone, uint64_t older,
                    dfs_error_t *err)
{
    heir_row_t row = {.owner = id},
               copy = {.owner = older, .kind = HEIR_INODE, .id = id};
    int rc = gone ? heir_table_delete (op, &copy, err) : 0;

    if (gone)
        copy = make_guard (op->ns->leaf, gone);
    while (rc == 0) {
        copy.owner = older;
        if ((!(row.flags & HEIR_BACKUP) &&
             (rc = heir_table_protect (op, copy, err)) < 0) ||
            (rc = heir_table_next (op->view, &row, HEIR_LOST, err)) <= 0)
            break;
        copy = row;
        copy.flags &= HEIR_DIRECTORY;
        copy.record.mv_data = arena_need (op->ns->leaf, row.record.mv_size + 1);
        if (row.record.mv_size)
            memcpy (copy.record.mv_data, row.record.mv_data, row.record.mv_size);
        rc = 0;
    }
    return rc;
}

/* Returns 1 if the history has the record of NAME in DIR that ended at END. */
static int has_old_name (view_t *view, uint64_t dir, const void *name, size_t len,
                         uint64_t end, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    uint64_t found = 0;
    const int rc =
        len ? past_end (view, T_PAST_DENTRY, key, key_dentry (key, dir, name, len),
                        end - 1, &found, err)
            : 0;

    return rc <= 0 ? rc : found == end;
}

/* Returns 1 if a record or a row needs the rows of inode ID. GONE is as for pass_on. */
static int is_needed (view_t *view, uint64_t id, const Dfs__RecInode *gone,
                      dfs_error_t *err)
{
    heir_row_t row = {.owner = id};
    uint8_t key[KEY_MAX];
    uint64_t end = 0;
    int rc = past_end (view, T_PAST_INODE, key, key_id (key, id), 0, &end, err);

    if (rc == 0)
        rc = heir_table_next (view, HEIR_ROW (id, .kind = HEIR_MOVED), HEIR_MOVED, err);
    if (rc == 0 && gone)
        rc = heir_table_next (view, HEIR_ROW (id, .kind = HEIR_WAITER), HEIR_WAITER,
                              err);
    if (rc == 0 && gone)
        return has_old_name (view, gone->parent, gone->last_name.data,
                             gone->last_name.len, gone->since, err);
    while (rc == 0 && (rc = heir_table_next (view, &row, HEIR_NAME, err)) > 0) {
        if (!(row.flags & HEIR_COPY))
            rc = has_old_name (view, row.id, row.name, row.len, row.after, err);
        if (rc != 0)
            return rc;
    }
    return rc;
}

/* Deletes the rows of inode ID if nothing needs them. An inode that a restore has
 * brought back keeps the rows of the kinds after HEIR_LOST. */
static int release_one (op_t *op, uint64_t id, released_t *pending, dfs_error_t *err)
{
    heir_row_t row = {.owner = id, .kind = HEIR_OF};
    Dfs__RecInode *current, *gone = NULL;
    int rc = heir_table_next (op->view, HEIR_ROW (id), HEIR_RECORD, err);

    if (rc <= 0 || (rc = inode_read (op->view, op->ns->leaf, id, &current, err)) < 0)
        return rc;
    rc = rc == 0           ? heir_table_record (op->view, op->ns->leaf, id, &gone, err)
         : current->orphan ? 0
                           : heir_table_next (op->view, HEIR_ROW (id), HEIR_LOST, err);
    if (rc <= 0 || (rc = is_needed (op->view, id, gone, err)) != 0)
        return rc < 0 ? rc : 0;
    const size_t mark = arena_mark (op->ns->leaf);
    while (rc == 0 && (rc = heir_table_next (op->view, &row, HEIR_OF, err)) > 0) {
        add_pending (pending, row.id);
        rc = pass_on (op, id, gone, row.id, err);
        arena_rewind (op->ns->leaf, mark);
    }
    row = (heir_row_t){.owner = id};
    while (rc == 0 && (rc = heir_table_next (op->view, &row,
                                             gone ? HEIR_GAP : HEIR_LOST, err)) > 0) {
        if (row.kind == HEIR_NAME)
            add_pending (pending, row.id);
        rc = heir_table_delete (op, &row, err);
    }
    if (rc < 0 || !gone || gone->type != DFS__FILE_TYPE__FILE_DIRECTORY)
        return rc;
    rc = dir_settings_prune (op, id, err);
    return rc < 0 ? rc : policies_below_prune (op, id, err);
}

/* Also releases the deleted directories that only the inode ID has needed. */
static int release (op_t *op, uint64_t id, dfs_error_t *err)
{
    released_t pending = {0};
    int rc = 0;

    for (add_pending (&pending, id); rc == 0 && pending.n > 0;) {
        arena_reset (op->ns->leaf);
        rc = release_one (op, pending.ids[--pending.n], &pending, err);
    }
    free (pending.ids);
    return rc;
}

/* A directory that was restored and deleted again needs only its last PARENT. Its
 * earlier parents could otherwise form a cycle that keeps all their rows. */
static int leave_earlier_parents (op_t *op, uint64_t id, uint64_t parent,
                                  dfs_error_t *err)
{
    heir_row_t row = {.owner = id};
    int rc;

    while ((rc = heir_table_next (op->view, &row, HEIR_NAME, err)) > 0)
        if (!row.len && row.id != parent &&
            ((rc = heir_table_delete (op, &row, err)) < 0 ||
             (rc = release (op, row.id, err)) < 0))
            break;
    return rc;
}

int prune_heirs_inode (op_t *op, uint64_t id, Dfs__RecInode *rec, uint64_t end,
                       dfs_error_t *err)
{
    heir_row_t row = {.owner = id, .kind = HEIR_RECORD};
    Dfs__RecInode *latest;
    uint64_t deleted;
    int rc = inode_latest (op->view, op->ns->leaf, id, &latest, &deleted, err);

    if (rc < 0)
        return rc;
    if ((rc == 0 || (deleted && deleted < end)) &&
        !PLANTED_HISTORY (ACCESS_BUG_FORGETS_LAST_RECORD)) {
        rec->has_root = rec->has_size = rec->has_extents = rec->has_chunks = false;
        rec->has_chain = rec->has_tree = rec->has_hole_bytes = false;
        rec->has_layout = rec->has_recount_from = rec->has_target = false;
        rec->since = end;
        if (rec->type != DFS__FILE_TYPE__FILE_DIRECTORY)
            rec->version = end; /* no version has this content */
        pack (op->ns->leaf, *rec, &row);
        rc = heir_table_put (op, &row, err);
        if (rc == 0)
            rc = leave_earlier_parents (op, id, rec->parent, err);
    }
    return rc < 0 ? rc : release (op, id, err);
}

/* Adds HEIR to the inodes that wait for the name WAITER, also in the directories whose
 * successor its directory is. FLAGS selects files or directories. */
static int notify_waiters (op_t *op, heir_row_t waiter, unsigned flags, heir_row_t heir,
                           int *budget, dfs_error_t *err)
{
    heir_row_t earlier = {.owner = waiter.owner,
                          .kind = HEIR_WAITER,
                          .after = UINT64_MAX,
                          .len = 1,
                          .name = HEIR_SUCCESSOR};
    heir_row_t at = waiter;
    int rc;

    while ((rc = heir_table_previous (op->view, &at, err)) > 0 && --*budget > 0) {
        heir.owner = at.id;
        if ((at.flags & HEIR_DIRECTORY) != flags)
            continue;
        if ((rc = heir_table_protect (op, heir, err)) < 0 || at.flags & HEIR_RELAYS)
            break;
    }
    while (rc >= 0 && *budget > 0 &&
           (rc = heir_table_previous (op->view, &earlier, err)) > 0 && --*budget > 0) {
        waiter.owner = earlier.id;
        rc = notify_waiters (op, waiter, flags, heir, budget, err);
    }
    return rc < 0 ? rc : 0;
}

int prune_heirs_name (op_t *op, const past_row_t *name, const Dfs__RecDentry *dentry,
                      dfs_error_t *err)
{
    const uint64_t end = get_be64 (name->key), dir = get_be64 (name->key + 9),
                   id = dentry->inode;
    heir_row_t waiter =
                   heir_table_name (dir, 0, name->key + 17, name->len - 17, end, 0),
               moved = {.owner = id, .kind = HEIR_MOVED, .id = end};
    int budget = WAITERS_MAX, rc = past_inode_has_records (op->view, id, err);

    waiter.kind = HEIR_WAITER;
    if (rc >= 0 && !PLANTED_HISTORY (ACCESS_BUG_FORGETS_NAMES))
        rc = notify_waiters (
            op, waiter,
            dentry->type == DFS__FILE_TYPE__FILE_DIRECTORY ? HEIR_DIRECTORY : 0,
            (heir_row_t){.kind = rc ? HEIR_INODE : HEIR_LOST, .id = rc ? id : 0},
            &budget, err);
    if (rc >= 0 && budget <= 0)
        rc = prune_heirs_gap (op, dir, GAP_OF (waiter.name, waiter.len), err);
    if (rc >= 0 && (rc = heir_table_get (op->view, &moved, err)) > 0)
        rc = heir_table_delete (op, &moved, err);
    return rc < 0 ? rc : release (op, id, err);
}

int prune_heirs_gap (op_t *op, uint64_t dir, uint64_t gap, dfs_error_t *err)
{
    heir_row_t row = {.owner = dir, .kind = HEIR_GAP, .id = gap};
    int rc = heir_table_get (op->view, &row, err);

    if (rc != 0 || (rc = past_inode_has_records (op->view, dir, err)) <= 0)
        return rc < 0 ? rc : 0;
    return heir_table_put (op, &row, err);
}
