/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the table `successor`, and moves the settings of a directory between the
 * tables `acl` and `dirstat` when the directory is deleted or restored. */
#include "broker/namespace/records/dir_settings.h"

#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/heir_table.h"
#include "broker/namespace/history/past.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/inode.h"
#include "msgs/features.h"
#include "msgs/transport/envelope.h"

/* --- successors --- */

/* A row of the table `successor`. */
typedef struct lineage {
    uint64_t successor;    /* 0: none */
    uint64_t predecessors; /* the number of rows that name this directory */
} lineage_t;

static int read_lineage (view_t *view, uint64_t dir, lineage_t *out, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    const void *value;
    size_t len;
    int rc = table_fetch (view, T_SUCCESSOR, key, key_id (key, dir), &value, &len, err);

    *out = (lineage_t){0};
    if (rc <= 0)
        return rc;
    if (len != 16)
        return broken (view, err, DFS_EDAMAGED,
                       "a record of table successor is malformed", dir);
    *out = (lineage_t){get_be64 (value), get_be64 ((const uint8_t *)value + 8)};
    return 0;
}

/* An empty ROW deletes the stored one, which must exist. */
static int write_lineage (op_t *op, uint64_t dir, lineage_t row, dfs_error_t *err)
{
    uint8_t key[KEY_MAX], value[16];
    size_t len = key_id (key, dir);

    op->ns->view.ways_epoch++;
    put64 (put64 (value, row.successor), row.predecessors);
    return row.successor || row.predecessors
               ? table_store (op, T_SUCCESSOR, key, len, value, sizeof value, PUT_ANY,
                              err)
               : table_del (op, T_SUCCESSOR, key, len, err);
}

/* The loop ends because the chain has no cycles. A directory exists at the time when it
 * becomes a successor, so it does not yet have a successor itself. */
int dir_settings_resolve (view_t *view, uint64_t *dir, dfs_error_t *err)
{
    for (;;) {
        lineage_t row;
        int rc = read_lineage (view, *dir, &row, err);
        if (rc < 0 || !row.successor)
            return rc;
        *dir = row.successor;
    }
}

int dir_settings_latest (view_t *view, arena_t *arena, uint64_t *id,
                         Dfs__RecInode **rec, dfs_error_t *err)
{
    uint64_t end;
    const int rc = dir_settings_resolve (view, id, err);

    return rc < 0 ? rc : inode_latest (view, arena, *id, rec, &end, err);
}

int dir_settings_set_successor (op_t *op, uint64_t dir, uint64_t successor,
                                dfs_error_t *err)
{
    const heir_row_t waits = heir_table_name (dir, successor, HEIR_SUCCESSOR, 1,
                                              op->index, HEIR_OWN | HEIR_DIRECTORY);
    lineage_t old, new;
    int rc = read_lineage (op->view, dir, &old, err);

    if (rc == 0)
        rc = read_lineage (op->view, successor, &new, err);
    if (rc < 0)
        return rc;
    old.successor = successor;
    new.predecessors++;
    rc = write_lineage (op, dir, old, err);
    if (rc == 0)
        rc = write_lineage (op, successor, new, err);
    if (rc == 0)
        rc = heir_table_put (op, &waits, err);
    if (rc == 0)
        rc = acl_delete (op, dir, err);
    return rc < 0 ? rc : acl_update_totals (op, 0, true, err);
}

int dir_settings_prune (op_t *op, uint64_t id, dfs_error_t *err)
{
    if (table_size (op->view, T_ACL) == 0)
        return 0;
    for (;;) {
        lineage_t row, next;
        Dfs__RecAcl acl;
        int rc = read_lineage (op->view, id, &row, err);
        if (rc < 0 || row.predecessors)
            return rc;
        if (!row.successor && (rc = acl_read (op, id, &acl, err)) <= 0)
            return rc;
        if ((rc = past_inode_has_records (op->view, id, err)) != 0)
            return rc < 0 ? rc : 0;
        if (!row.successor)
            return acl_delete (op, id, err);
        rc = write_lineage (op, id, (lineage_t){0}, err);
        id = row.successor;
        if (rc == 0)
            rc = read_lineage (op->view, id, &next, err);
        if (rc < 0)
            return rc;
        next.predecessors--;
        if ((rc = write_lineage (op, id, next, err)) < 0)
            return rc;
    }
}

/* --- moves --- */

void dir_settings_note_move (const op_t *op, Dfs__RecInode *rec, uint64_t to)
{
    if (rec->type != DFS__FILE_TYPE__FILE_DIRECTORY || rec->parent == to ||
        namespace_level (op->ns) < FEATURE_KEY_HISTORY)
        return;
    message_tell (rec, moved_before, rec->moved);
    set_field (rec, moved, op->index);
    set_field (rec, moved_from, rec->parent);
}

/* --- permissions --- */

/* Reads the row of DIR, or of its successor. Returns 1, 0 or a negative code. */
static int read_current (view_t *view, arena_t *arena, uint64_t dir, Dfs__RecAcl **acl,
                         dfs_error_t *err)
{
    const int rc = dir_settings_resolve (view, &dir, err);

    return rc < 0 ? rc : acl_get (view, arena, dir, acl, err);
}

int dir_settings_is_private (view_t *view, arena_t *arena, uint64_t dir,
                             dfs_error_t *err)
{
    Dfs__RecAcl *acl;
    const int rc = read_current (view, arena, dir, &acl, err);

    return rc <= 0 ? rc : acl->closed;
}

int dir_settings_has_permissions (view_t *view, arena_t *arena, uint64_t dir,
                                  dfs_error_t *err)
{
    Dfs__RecAcl *acl;
    const int rc = read_current (view, arena, dir, &acl, err);

    return rc <= 0 ? rc : acl->closed || acl->n_shares > 0;
}

int dir_settings_make_private (op_t *op, uint64_t from, uint64_t to, dfs_error_t *err)
{
    Dfs__RecAcl source, acl;
    int rc = dir_settings_resolve (op->view, &from, err);

    if (rc == 0)
        rc = acl_read (op, from, &source, err);
    if (rc >= 0)
        rc = acl_read (op, to, &acl, err);
    if (rc < 0)
        return rc;
    if (rc == 0) {
        acl.shares = source.shares;
        acl.n_shares = source.n_shares;
    }
    set_field (&acl, closed, true);
    rc = acl_write (op, to, &acl, err);
    return rc < 0 ? rc : acl_update_totals (op, 1, true, err);
}

/* --- quotas: in dirstat while the directory exists, and in acl afterwards --- */

int dir_settings_retire (op_t *op, uint64_t dir, const dirstat_t *row, dfs_error_t *err)
{
    unsigned records = op->records;
    Dfs__RecAcl acl;

    if (namespace_level (op->ns) < FEATURE_RESTORE_IN_PLACE ||
        (!row->n[D_QUOTA_BYTES] && !row->n[D_QUOTA_FILES]))
        return 0;
    int rc = acl_read (op, dir, &acl, err);
    message_tell (&acl, quota_bytes, row->n[D_QUOTA_BYTES]);
    message_tell (&acl, quota_files, row->n[D_QUOTA_FILES]);
    if (rc >= 0)
        rc = acl_write (op, dir, &acl, err);
    op->records = records; /* not counted, like the dirstat row that it replaces */
    return rc;
}

static int set_quota (op_t *op, uint64_t dir, uint64_t bytes, uint64_t files,
                      dfs_error_t *err)
{
    dirstat_t row;

    if (!bytes && !files)
        return 0;
    int rc = dirstat_read_with_parent (op->view, op->scratch, dir, &row, err);
    row.n[D_QUOTA_BYTES] = bytes;
    row.n[D_QUOTA_FILES] = files;
    return rc < 0 ? rc : dirstat_write (op, dir, &row, err);
}

/* Writes ACL as the row of the existing directory DIR, and its quota to dirstat. */
static int activate (op_t *op, uint64_t dir, Dfs__RecAcl *acl, dfs_error_t *err)
{
    int rc = set_quota (op, dir, acl->quota_bytes, acl->quota_files, err);

    message_tell (acl, quota_bytes, 0);
    message_tell (acl, quota_files, 0);
    return rc < 0 ? rc : acl_write (op, dir, acl, err);
}

int dir_settings_revive (op_t *op, uint64_t dir, dfs_error_t *err)
{
    Dfs__RecAcl acl;
    int rc = acl_read (op, dir, &acl, err);

    return rc <= 0 ? rc : activate (op, dir, &acl, err);
}

int dir_settings_copy (op_t *op, uint64_t from, uint64_t to, bool shares,
                       dfs_error_t *err)
{
    Dfs__RecAcl acl;
    dirstat_t row;
    int rc = dir_settings_resolve (op->view, &from, err);

    if (rc == 0 && namespace_level (op->ns) >= FEATURE_RESTORE_IN_PLACE &&
        (rc = dirstat_read (op->view, from, &row, err)) > 0)
        rc = set_quota (op, to, row.n[D_QUOTA_BYTES], row.n[D_QUOTA_FILES], err);
    if (rc == 0)
        rc = acl_read (op, from, &acl, err);
    if (rc <= 0)
        return rc;
    if (!shares) {
        acl.n_shares = 0;
        message_tell (&acl, closed, false);
    }
    acl.home = NULL;
    acl.has_keeper = acl.has_anonymous = false;
    rc = activate (op, to, &acl, err);
    return rc < 0 || !acl.closed ? rc : acl_update_totals (op, 1, false, err);
}
