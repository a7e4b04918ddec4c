/* SPDX-License-Identifier: MPL-2.0 */
/* Grants, revokes and reports the permissions that are set on a directory, on the
 * storage thread. The shares of a directory are sorted by principal. Every change that
 * may take a permission away is recorded, so that clients drop their caches. */
#include <string.h>

#include "broker/namespace/access/decision.h"
#include "broker/namespace/access/mirror.h"
#include "broker/namespace/access/public.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dir_path.h"
#include "broker/namespace/records/expiry_table.h"
#include "broker/namespace/records/inode.h"
#include "msgs/transport/envelope.h"

enum { SHARES_MAX = 256 }; /* users and groups on one directory */
/* A page ends after it has examined this many rows of `acl`, or reported this many. */
enum { PAGE_EXAMINED = 10000, PAGE_DIRS = 16 };

/* --- changing permissions --- */

static int find_principal (const catalog_t *catalog, const char *name, uint32_t *who,
                           dfs_error_t *err)
{
    const Dfs__User *user = principal_find (catalog, name);

    *who = user ? user->id : 0;
    return user || principal_is_everyone (name)
               ? 0
               : fail_reason (err, DFS_ENOENT, REASON_NO_PRINCIPAL, name);
}

/* Returns true if the principal of SHARE was removed, so that it has no effect. */
static bool is_obsolete (const catalog_t *catalog, const Dfs__Share *share)
{
    const Dfs__User *user = share->who ? catalog_user (catalog, share->who) : NULL;

    return share->who && (!user || user->removed);
}

/* Returns 1 if DIR no longer exists, else 0 or a negative code. */
static int is_deleted (view_t *view, arena_t *arena, uint64_t dir, dfs_error_t *err)
{
    Dfs__RecInode *rec;
    const int rc = inode_read (view, arena, dir, &rec, err);

    return rc < 0 ? rc : !rc;
}

/* The path serves only the audit record. A mirror allows this change too, because no
 * round copies the shares of a deleted directory. */
static int revoke_deleted (op_t *op, const Dfs__OpShare *request, dfs_error_t *err)
{
    Dfs__RecAcl acl;
    uint32_t who;
    size_t n = 0;

    if (!request->deleted || !request->who || request->has_right ||
        request->has_closed || request->home || request->has_enforce_modes)
        return refuse (err, DFS_EINVAL);
    int rc = find_principal (&op->ns->catalog, request->who, &who, err);
    if (rc == 0)
        rc = is_deleted (op->view, op->scratch, request->deleted, err);
    if (rc > 0)
        rc = acl_read (op, request->deleted, &acl, err);
    if (rc <= 0)
        return rc < 0 ? rc : refuse (err, DFS_ENOENT);
    for (size_t i = 0; i < acl.n_shares; i++)
        if (acl.shares[i]->who != who)
            acl.shares[n++] = acl.shares[i];
    acl.n_shares = n;
    set_field (op->result, inode, request->deleted);
    rc = acl_write (op, request->deleted, &acl, err);
    return rc < 0 ? rc : acl_note_revoked (op, err);
}

int op_share (op_t *op, const Dfs__OpShare *request, dfs_error_t *err)
{
    if (request->has_deleted)
        return revoke_deleted (op, request, err);
    place_t at;
    Dfs__RecAcl acl;
    Dfs__Share share = DFS__SHARE__INIT;
    size_t n = 0;
    int rc =
        walk_existing (op->view, op->scratch, WHERE (request), WALK_FOLLOW, &at, err);

    if (rc == 0 && at.type != DFS__FILE_TYPE__FILE_DIRECTORY)
        rc = fail_reason (err, DFS_ENOTDIR, REASON_SHARE_NOT_DIRECTORY);
    if (rc == 0 && request->closed && at.inode == ROOT_INODE)
        rc = fail_reason (err, DFS_EINVAL, REASON_ROOT_PRIVATE);
    if (rc == 0 && request->has_enforce_modes &&
        !principal_is_admin (&op->ns->catalog, op->user))
        rc = fail_reason (err, DFS_EPERM, REASON_ADMIN_ONLY);
    if (rc == 0 && request->has_enforce_modes &&
        (request->who || request->has_closed || request->home))
        rc = refuse (err, DFS_EINVAL); /* the audit record names only one change */
    if (rc == 0 && request->enforce_modes && at.inode == ROOT_INODE)
        rc = fail_reason (err, DFS_EINVAL, REASON_ROOT_MODES);
    if (rc == 0 && request->who)
        rc = find_principal (&op->ns->catalog, request->who, &share.who, err);
    if (rc == 0 && principal_program_key (&op->ns->catalog, share.who))
        rc = fail_reason (
            err, DFS_EINVAL, REASON_SHARE_WITH_KEY, request->who,
            principal_name (&op->ns->catalog,
                            principal_owner (&op->ns->catalog, share.who)));
    if (rc == 0 && principal_is_gateway (&op->ns->catalog, share.who))
        rc = fail_reason (err, DFS_EINVAL, REASON_SHARE_WITH_GATEWAY, request->who);
    if (rc == 0)
        rc = acl_read (op, at.inode, &acl, err);
    if (rc < 0)
        return rc;
    bool was_private = acl.closed, lost = false;
    int right = request->has_right ? (int)request->right : 0;
    Dfs__Share **shares =
        arena_alloc (op->scratch, (acl.n_shares + 1) * sizeof *shares);
    if (!shares)
        return refuse (err, DFS_ENOMEM);
    for (size_t i = 0; i < acl.n_shares; i++) {
        if (request->who && acl.shares[i]->who == share.who)
            lost = (int)acl.shares[i]->right > right;
        else if (!is_obsolete (&op->ns->catalog, acl.shares[i]))
            shares[n++] = acl.shares[i];
    }
    /* A user who makes a directory private keeps the manage permission on it. */
    bool keeps_manage = request->closed && !request->who &&
                        !principal_is_admin (&op->ns->catalog, op->user);
    if (keeps_manage) {
        share.who = principal_owner (&op->ns->catalog, op->user);
        size_t kept = 0;
        for (size_t i = 0; i < n; i++)
            if (shares[i]->who != share.who)
                shares[kept++] = shares[i];
        n = kept;
    }
    if (keeps_manage || (request->who && request->has_right)) {
        if (n >= SHARES_MAX)
            return fail_reason (err, DFS_ETOOBIG, REASON_SHARE_LIMIT, SHARES_MAX);
        share.right = keeps_manage ? DFS__RIGHT__RIGHT_MANAGE : request->right;
        set_field (&share, by, op->user);
        set_field (&share, time_ns, op->time);
        size_t to = n++;
        for (; to > 0 && shares[to - 1]->who > share.who; to--)
            shares[to] = shares[to - 1];
        shares[to] = &share;
    }
    acl.shares = shares;
    acl.n_shares = n;
    if (request->has_closed) {
        acl.has_closed = acl.closed = request->closed;
        lost |= request->closed;
    }
    if (request->has_enforce_modes) {
        lost |= request->enforce_modes && !acl.enforce_modes;
        message_tell (&acl, enforce_modes, request->enforce_modes);
    }
    if (acl.home && request->home && !*request->home)
        expiry_note_rescan (op, at.inode); /* lifecycle rules apply after a takeover */
    rc = request->home ? mirror_set_primary (op, request->home, &acl, err) : 0;
    if (rc >= 0 && request->closed)
        rc = access_transfer_op (op, TRANSFER_ENCLOSE, &at, 0, err);
    if (rc < 0)
        return rc;
    set_field (op->result, inode, at.inode);
    inode_touch (op, at.inode); /* mirrors record permissions */
    rc = acl_write (op, at.inode, &acl, err);
    return rc < 0 ? rc : acl_update_totals (op, acl.closed - was_private, lost, err);
}

/* --- reporting permissions --- */

/* Reports the permission of WHO at AT, lowered to what enforced modes allow. */
static int describe_right (namespace_t *self, uint32_t who, const place_t *at,
                           Dfs__RightsReply *out, dfs_error_t *err)
{
    view_t *view = &self->view;
    access_verdict_t verdict;
    int rc = access_decide (view, self->scratch, SUBJECT (who), at, ACCESS_READ,
                            &verdict, err);

    if (rc > 0 && verdict.right > READ &&
        (rc = access_decide (view, self->scratch, SUBJECT (who), at,
                             ACCESS_CHANGE | ACCESS_ONLY_MODES, NULL, err)) == 0)
        verdict.right = READ;
    message_tell (out, right, (Dfs__Right)verdict.right);
    if (rc >= 0)
        rc = modes_cover (view, self->scratch, at, err);
    message_tell (out, modes_apply, rc > 0);
    return rc < 0 ? rc : 0;
}

/* Returns true if SHARE has an effect on WHO, or on anyone if WHO is 0. */
static bool is_listed (const catalog_t *catalog, const Dfs__Share *share, uint32_t who)
{
    return !is_obsolete (catalog, share) &&
           (!who || principal_includes (catalog, share->who, who));
}

/* Returns the *N shares of ACL, or with FILTER those that count for WHO. Returns NULL
 * if ARENA is full. */
static Dfs__RightsRow **describe_shares (const catalog_t *catalog,
                                         const Dfs__RecAcl *acl, uint32_t who,
                                         bool filter, arena_t *arena, size_t *n)
{
    Dfs__RightsRow **rows = arena_alloc (arena, (acl->n_shares + 1) * sizeof *rows);

    for (size_t i = 0; rows && i < acl->n_shares; i++) {
        const Dfs__Share *share = acl->shares[i];
        const char *name = principal_name (catalog, share->who);
        const char *by = share->by ? principal_name (catalog, share->by) : NULL;
        if (!is_listed (catalog, share, filter ? who : 0))
            continue;
        Dfs__RightsRow *row = arena_alloc (arena, sizeof *row);
        if (!row) {
            *n = 0;
            return NULL;
        }
        dfs__rights_row__init (row);
        row->who = arena_dup (arena, name, strlen (name));
        row->right = share->right;
        set_field (row, id, share->who);
        row->by = by ? arena_dup (arena, by, strlen (by)) : NULL;
        row->has_time_ns = share->has_time_ns;
        row->time_ns = share->time_ns;
        set_field (row, counts, principal_includes (catalog, share->who, who));
        rows[(*n)++] = row;
    }
    return rows;
}

int namespace_rights (namespace_t *self, const Dfs__Rights *request, uint32_t asker,
                      arena_t *arena, Dfs__RightsReply *out, dfs_error_t *err)
{
    const catalog_t *catalog = &self->catalog;
    uint32_t who = asker;
    Dfs__RecAcl *acl;
    place_t at;

    int rc = state_begin (self, err);
    dfs__rights_reply__init (out);
    arena_reset (self->scratch);
    if (rc == 0)
        rc = access_check (&self->view, self->scratch, SUBJECT (asker), WHERE (request),
                           WALK_FOLLOW, ACCESS_READ, &at, err);
    if (rc == 0 && request->who)
        rc = find_principal (catalog, request->who, &who, err);
    if (rc == 0 && request->who && who == 0)
        who = PRINCIPAL_ANYONE;
    if (rc == 0)
        rc = describe_right (self, who, &at, out, err);
    if (rc == 0)
        rc = mirror_contains (&self->view, self->scratch, at.inode, err);
    message_tell (out, in_mirror, rc > 0);
    if (rc >= 0)
        rc = acl_get (&self->view, self->scratch, at.inode, &acl, err);
    if (rc < 0)
        return rc;
    set_field (out, admin, who != 0 && principal_is_admin (catalog, who));
    if (rc == 0)
        return 0;
    set_field (out, closed, acl->closed);
    message_tell (out, enforce_modes, acl->enforce_modes);
    rc = acl->closed
             ? caller_any_guest_enters (&self->view, self->scratch, at.inode, err)
             : 0;
    if (rc < 0)
        return rc;
    message_tell (out, open_to_mounts, rc);
    rc = public_describe (&self->view, at.inode, acl, request->policy, arena, out, err);
    if (rc < 0)
        return rc;
    out->rows = describe_shares (catalog, acl, who, false, arena, &out->n_rows);
    return out->rows ? 0 : refuse (err, DFS_ENOMEM);
}

/* Adds DIR to OUT if it has shares. Unless WHO is 0, only those of WHO count. */
static int add_deleted (namespace_t *self, uint64_t dir, const Dfs__RecAcl *acl,
                        uint32_t who, arena_t *arena, Dfs__RightsReply *out,
                        dfs_error_t *err)
{
    Dfs__DeletedShares shares = DFS__DELETED_SHARES__INIT;
    bool any = false;

    for (size_t i = 0; i < acl->n_shares; i++)
        any |= is_listed (&self->catalog, acl->shares[i], who);
    int rc = any ? is_deleted (&self->view, self->scratch, dir, err) : 0;
    if (rc <= 0)
        return rc;
    shares.inode = dir;
    shares.rows =
        describe_shares (&self->catalog, acl, who, true, arena, &shares.n_rows);
    if ((rc = dir_path_last (self, arena, dir, &shares.path, err)) < 0)
        return rc;
    Dfs__DeletedShares *copy = arena_dup (arena, &shares, sizeof shares);
    if (!shares.rows || !copy)
        return refuse (err, DFS_ENOMEM);
    out->deleted[out->n_deleted++] = copy;
    return 0;
}

int namespace_deleted_shares (namespace_t *self, const Dfs__Rights *request,
                              uint32_t asker, arena_t *arena, Dfs__RightsReply *out,
                              dfs_error_t *err)
{
    uint64_t dir = request->deleted_after;
    uint32_t who = 0;
    Dfs__RecAcl *acl;
    int rc = state_begin (self, err);

    dfs__rights_reply__init (out);
    if (rc < 0 || !principal_is_admin (&self->catalog, asker) || dir == UINT64_MAX)
        return rc;
    if (request->who &&
        (rc = find_principal (&self->catalog, request->who, &who, err)) < 0)
        return rc;
    if (request->who && who == 0)
        who = PRINCIPAL_ANYONE;
    if (!(out->deleted = arena_alloc (arena, PAGE_DIRS * sizeof *out->deleted)))
        return refuse (err, DFS_ENOMEM);
    for (int i = 0; i < PAGE_EXAMINED && out->n_deleted < PAGE_DIRS; i++) {
        arena_reset (self->scratch);
        if ((rc = acl_next (&self->view, self->scratch, &dir, &acl, err)) <= 0 ||
            (rc = add_deleted (self, dir, acl, who, arena, out, err)) < 0)
            return rc;
    }
    set_field (out, deleted_next, dir);
    return 0;
}
