/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the access to the table `acl`, and keeps the numbers of private and
 * enforcing directories in row 0 up to date. */
#include "broker/namespace/records/acl.h"

#include "broker/namespace/db/tables.h"
#include "msgs/transport/envelope.h"

int acl_read (op_t *op, uint64_t dir, Dfs__RecAcl *out, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    Dfs__RecAcl *found;
    int rc = table_read (op->view, T_ACL, key, key_id (key, dir),
                         &dfs__rec_acl__descriptor, op->scratch, &found, err);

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
