/* SPDX-License-Identifier: MPL-2.0 */
/* The right that each operation needs, and the operation that gives rights. */
#include <string.h>

#include "broker/namespace/access/mirror.h"
#include "broker/namespace/access/multipart.h"
#include "broker/namespace/access/permissions.h"
#include "broker/namespace/access/program_keys.h"
#include "broker/namespace/access/users.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/past.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/restore/restore.h"

/* --- operations --- */

/* One path, or two, and what is done with each. */
typedef struct need {
    enum use use;
    where_t where;
    enum use other;
    where_t to;
    unsigned flags; /* enum walk_flags, for the first */
    unsigned to_flags;
    uint64_t at;    /* the first is a path of then */
} need_t;

#define AT(msg, what)                                                                  \
    (need_t) { .use = (what), .where = {(msg)->path_base, (msg)->path.data, (msg)->path.len} }
#define FROM_TO(msg, what, then)                                                       \
    (need_t) { .use = (what), .where = {(msg)->from_base, (msg)->from.data, (msg)->from.len}, \
        .other = (then), .to = {(msg)->to_base, (msg)->to.data, (msg)->to.len} }

/* The name of an object may be that of a file or directory already, which make way. */
static unsigned object (bool is)
{
    return is ? WALK_LIFT : 0;
}

static enum use missing (bool is_object)
{
    return is_object ? USE_ADD : USE_ENSURE;
}

/* An operation without a row here is an error of the build. */
#pragma GCC diagnostic push
#pragma GCC diagnostic error "-Wswitch"
static need_t need_of (const Dfs__Op *op)
{
    need_t need = {.use = USE_ADMIN};

    switch (op->op_case) {
    case DFS__OP__OP_COMMIT:
        need = AT (op->commit, op->commit->replace || op->commit->append
                                   ? USE_PUT
                                   : missing (op->commit->object));
        need.flags = object (op->commit->object);
        return need;
    case DFS__OP__OP_MKDIR:
        need = AT (op->mkdir, multipart_is_root (&op->mkdir->path, op->mkdir->path_base)
                                  ? USE_NOTHING
                                  : missing (op->mkdir->object));
        need.flags =
            (op->mkdir->parents ? WALK_FOLLOW : 0) | object (op->mkdir->object);
        return need;
    case DFS__OP__OP_MAKE:
        return AT (op->make, USE_ENSURE);
    case DFS__OP__OP_SYMLINK:
        return AT (op->symlink, op->symlink->replace ? USE_PUT : USE_ENSURE);
    case DFS__OP__OP_WRITE:
        need = AT (op->write, USE_CHANGE);
        need.flags = WALK_FOLLOW;
        return need;
    case DFS__OP__OP_SETATTR:
        return AT (op->setattr, USE_CHANGE);
    case DFS__OP__OP_RMDIR:
        return AT (op->rmdir, USE_REMOVE);
    case DFS__OP__OP_UNLINK:
        need = AT (op->unlink, op->unlink->recursive ? USE_REMOVE_TREE : USE_REMOVE);
        need.flags = object (op->unlink->object);
        return need;
    case DFS__OP__OP_RENAME:
        return FROM_TO (op->rename, USE_REMOVE,
                        op->rename->no_replace ? USE_ENSURE : USE_PUT);
    case DFS__OP__OP_CLONE:
        need = FROM_TO (op->clone, USE_READ,
                        op->clone->no_replace ? missing (op->clone->object) : USE_PUT);
        need.flags = WALK_FOLLOW;
        need.to_flags = object (op->clone->object);
        need.at = op->clone->at;
        return need;
    case DFS__OP__OP_LINK: /* by its other name it can be changed */
        return FROM_TO (op->link, USE_CHANGE, USE_ENSURE);
    case DFS__OP__OP_RESTORE:
        need = AT (op->restore, USE_RESTORE_FROM);
        need.other = USE_RESTORE_TO;
        need.to = (where_t){op->restore->to_base, op->restore->to.data,
                            op->restore->to.len};
        return need;
    case DFS__OP__OP_LOCK:
        need.use = op->lock->lock->type == DFS__LOCK_TYPE__LOCK_WRITE  ? USE_CHANGE
                   : op->lock->lock->type == DFS__LOCK_TYPE__LOCK_READ ? USE_READ
                                                                       : USE_NOTHING;
        need.where = (where_t){op->lock->inode, "", 0};
        return need;
    case DFS__OP__OP_SHARE:
        need = AT (op->share, USE_MANAGE);
        need.flags = WALK_FOLLOW;
        return need;
    case DFS__OP__OP_QUOTA_SET:
        if (op->quota_set->who)
            return need;
        need = AT (op->quota_set, USE_SET_QUOTA);
        need.flags = WALK_FOLLOW;
        return need;
    case DFS__OP__OP_KEY_EDIT: /* everybody's own */
    case DFS__OP__OP_LOGOUT:
    case DFS__OP__OP_STAGE: /* of the session itself */
    case DFS__OP__OP_UPLOAD_DROP:
    case DFS__OP__OP_RELEASE:
    case DFS__OP__OP_JOIN: /* its session is good for nothing else */
        need.use = USE_NOTHING;
        return need;
    case DFS__OP__OP_SNAPSHOT:
        need.use = op->snapshot->reader ? USE_NOTHING : USE_ADMIN;
        return need;
    case DFS__OP__OP__NOT_SET:
    case DFS__OP__OP_SNAPSHOT_REMOVE:
    case DFS__OP__OP_POLICY_PAST:
    case DFS__OP__OP_ERASE:
    case DFS__OP__OP_USER_EDIT:
    case DFS__OP__OP_GROUP_EDIT:
    case DFS__OP__OP_SEED:
    case DFS__OP__OP_POLICY_SET:
    case DFS__OP__OP_MEMBER_SET:
    case DFS__OP__OP_USER_SET:
    case DFS__OP__OP_SESSION_EXPIRE:
    case DFS__OP__OP_JOB_STEP:
    case DFS__OP__OP_PRUNE:
    case DFS__OP__OP_CONDEMN:
    case DFS__OP__OP_DROP:
    case DFS__OP__OP_DROPPED:
    case DFS__OP__OP_FORGET:
    case DFS__OP__OP_RECLAIM_HOLD:
    case DFS__OP__OP_UNCONDEMN:
    case DFS__OP__OP_POLICY_REMOVE:
    case DFS__OP__OP_LEVEL:
        return need;
    case _DFS__OP__OP__CASE_IS_INT_SIZE:
        return need;
    }
    return need;
}
#pragma GCC diagnostic pop

int permissions_check_op (op_t *op, const Dfs__Op *what, dfs_error_t *err)
{
    view_t then = *op->view;
    need_t need = need_of (what);
    int rc = 0;

    op->proves = false;
    if (principal_is_gateway (op->view->catalog, op->user) &&
        what->op_case != DFS__OP__OP_JOIN)
        return fail (err, DFS_EPERM, "a gateway changes only what others ask it to");
    if (what->op_case == DFS__OP__OP_RESTORE && restore_is_decided (op, what->restore))
        return 0;
    rc = mirror_check_writable (op, &need.where, need.flags, need.use, err);
    if (rc == 0)
        rc = mirror_check_writable (op, &need.to, need.to_flags, need.other, err);
    if (rc < 0)
        return rc;
    if (principal_is_admin (op->view->catalog, op->user))
        return 0;
    /* A gateway has seen what it names: it hashed that, or read it for who asks. */
    op->proves =
        !principal_is_gateway (op->view->catalog, op->asker) &&
        !permissions_everywhere (op->view, op->scratch, op->asker, DFS__RIGHT__RIGHT_READ);
    if (need.at)
        rc = history_view (op->view, need.at, op->index, &then, err);
    if (rc == 0)
        rc = permissions_check_at (need.at ? &then : op->view, op->scratch, op->user,
                              &need.where, need.flags, need.use, op->time, err);
    return rc < 0 || need.other == USE_NOTHING
               ? rc
               : permissions_check_at (op->view, op->scratch, op->user, &need.to,
                                  need.to_flags, need.other, op->time, err);
}

/* --- what is said at a directory --- */

int permissions_note_revoked (op_t *op, dfs_error_t *err)
{
    return acl_update_totals (op, 0, true, err);
}

/* *DIR becomes the directory above it; 0: there is none. */
static int go_up (op_t *op, uint64_t *dir, dfs_error_t *err)
{
    Dfs__RecInode *rec;
    int rc = *dir == ROOT_INODE ? 0 : inode_read (op->view, op->scratch, *dir, &rec, err);

    *dir = rc > 0 ? rec->parent : 0;
    return rc < 0 ? rc : 0;
}

/* *DIR becomes the nearest directory at which rights are said, itself or above it; 0:
 * there is none. */
static int find_said (op_t *op, uint64_t *dir, bool *closed, dfs_error_t *err)
{
    int rc = 0;

    *closed = false;
    for (unsigned depth = 0; rc == 0 && *dir; depth++) {
        Dfs__RecAcl acl;
        rc = acl_read (op, *dir, &acl, err);
        *closed = rc > 0 && acl.closed;
        if (rc < 0 || *closed || acl.n_shares > 0)
            return rc < 0 ? rc : 0;
        rc = go_up (op, dir, err);
        if (depth == DEPTH_MAX)
            *dir = 0;
    }
    return rc;
}

int permissions_note_move (op_t *op, uint64_t from, uint64_t to, dfs_error_t *err)
{
    bool closed;

    if (from == to || table_size (op->view, T_ACL) == 0)
        return 0;
    int rc = find_said (op, &from, &closed, err);
    if (rc == 0)
        rc = find_said (op, &to, &closed, err);
    /* What is only said there gives more; what is said above it holds as well. */
    while (rc == 0 && to && to != from && !closed) {
        rc = go_up (op, &to, err);
        if (rc == 0)
            rc = find_said (op, &to, &closed, err);
    }
    return rc < 0 || to == from ? rc : permissions_note_revoked (op, err);
}

static int find_who (const catalog_t *catalog, const char *name, uint32_t *who,
                     dfs_error_t *err)
{
    const Dfs__User *user = principal_find (catalog, name);

    *who = user ? user->id : 0;
    return user || principal_is_everyone (name)
               ? 0
               : fail (err, DFS_ENOENT, "no user or group '%.63s'", name);
}

/* A share with one who was removed says nothing any more. */
static bool is_void (const catalog_t *catalog, const Dfs__Share *share)
{
    const Dfs__User *user = share->who ? catalog_user (catalog, share->who) : NULL;

    return share->who && (!user || user->removed);
}

int op_share (op_t *op, const Dfs__OpShare *ask, dfs_error_t *err)
{
    place_t at;
    Dfs__RecAcl acl;
    Dfs__Share share = DFS__SHARE__INIT;
    size_t n = 0;
    int rc = walk_existing (op->view, op->scratch, WHERE (ask), WALK_FOLLOW, &at, err);

    if (rc == 0 && at.type != DFS__FILE_TYPE__FILE_DIRECTORY)
        rc = fail (err, DFS_ENOTDIR, "rights belong to directories");
    if (rc == 0 && ask->closed && at.inode == ROOT_INODE)
        rc = fail (err, DFS_EINVAL, "nothing is above the root");
    if (rc == 0 && ask->who)
        rc = find_who (&op->ns->catalog, ask->who, &share.who, err);
    if (rc == 0 && principal_program_key (&op->ns->catalog, share.who))
        rc = fail (err, DFS_EINVAL, "%s is a key of %s, and may what %s may", ask->who,
                   principal_name (&op->ns->catalog, principal_owner (&op->ns->catalog, share.who)),
                   principal_name (&op->ns->catalog, principal_owner (&op->ns->catalog, share.who)));
    if (rc == 0 && principal_is_gateway (&op->ns->catalog, share.who))
        rc = fail (err, DFS_EINVAL, "%s is a gateway, and only speaks for others",
                   ask->who);
    if (rc == 0)
        rc = acl_read (op, at.inode, &acl, err);
    if (rc < 0)
        return rc;
    bool was_private = acl.closed, lost = false;
    int right = ask->has_right ? (int)ask->right : 0;
    Dfs__Share **shares =
        arena_alloc (op->scratch, (acl.n_shares + 1) * sizeof *shares);
    if (!shares)
        return refuse (err, DFS_ENOMEM);
    for (size_t i = 0; i < acl.n_shares; i++) {
        if (ask->who && acl.shares[i]->who == share.who)
            lost = (int)acl.shares[i]->right > right;
        else if (!is_void (&op->ns->catalog, acl.shares[i]))
            shares[n++] = acl.shares[i];
    }
    /* Who makes something private goes on with what they could do there. */
    bool keeps = ask->closed && !ask->who && !principal_is_admin (&op->ns->catalog, op->user);
    if (keeps) {
        share.who = op->user;
        size_t kept = 0;
        for (size_t i = 0; i < n; i++)
            if (shares[i]->who != op->user)
                shares[kept++] = shares[i];
        n = kept;
    }
    if (keeps || (ask->who && ask->has_right)) {
        if (n >= SHARES_MAX)
            return fail (err, DFS_ETOOBIG, "it is shared with %d already", SHARES_MAX);
        share.right = keeps ? DFS__RIGHT__RIGHT_MANAGE : ask->right;
        set_field (&share, by, op->user);
        set_field (&share, time_ns, op->time);
        size_t to = n++;
        for (; to > 0 && shares[to - 1]->who > share.who; to--)
            shares[to] = shares[to - 1];
        shares[to] = &share;
    }
    acl.shares = shares;
    acl.n_shares = n;
    if (ask->has_closed) {
        acl.has_closed = acl.closed = ask->closed;
        lost |= ask->closed;
    }
    rc = ask->home ? mirror_set_primary (op, ask->home, &acl, err) : 0;
    if (rc < 0)
        return rc;
    set_field (op->result, inode, at.inode);
    inode_touch (op, at.inode); /* mirrors record permissions */
    rc = acl_write (op, at.inode, &acl, err);
    return rc < 0 ? rc : acl_update_totals (op, acl.closed - was_private, lost, err);
}

/* --- questions --- */

#define ANYONE UINT32_MAX /* a user of whom nothing is said: what everyone may */

int namespace_rights (namespace_t *self, const Dfs__Rights *ask, uint32_t asker,
                      arena_t *arena, Dfs__RightsReply *out, dfs_error_t *err)
{
    const catalog_t *catalog = &self->catalog;
    uint32_t who = asker;
    uint8_t key[KEY_MAX];
    Dfs__RecAcl *acl;
    place_t at;
    int right = 0;

    int rc = state_begin (self, err);
    dfs__rights_reply__init (out);
    arena_reset (self->scratch);
    if (rc == 0)
        rc = permissions_check (&self->view, self->scratch, asker, WHERE (ask), WALK_FOLLOW,
                           USE_READ, err);
    if (rc == 0)
        rc = walk_existing (&self->view, self->scratch, WHERE (ask), WALK_FOLLOW, &at,
                            err);
    if (rc == 0 && ask->who)
        rc = find_who (catalog, ask->who, &who, err);
    if (rc == 0 && ask->who && who == 0)
        who = ANYONE;
    if (rc == 0)
        rc = permissions_at (&self->view, self->scratch, who,
                        at.type == DFS__FILE_TYPE__FILE_DIRECTORY ? at.inode : at.parent,
                        &right, err);
    if (rc == 0)
        rc = table_read (&self->view, T_ACL, key, key_id (key, at.inode),
                         &dfs__rec_acl__descriptor, self->scratch, &acl, err);
    if (rc < 0)
        return rc;
    out->has_right = right > 0;
    out->right = (Dfs__Right)right;
    set_field (out, admin, who != 0 && principal_is_admin (catalog, who));
    if (rc == 0)
        return 0;
    set_field (out, closed, acl->closed);
    out->rows = arena_alloc (arena, (acl->n_shares + 1) * sizeof *out->rows);
    for (size_t i = 0; out->rows && i < acl->n_shares; i++) {
        const Dfs__Share *share = acl->shares[i];
        const char *name = principal_name (catalog, share->who);
        const char *by = share->by ? principal_name (catalog, share->by) : NULL;
        if (is_void (catalog, share))
            continue;
        Dfs__RightsRow *row = arena_alloc (arena, sizeof *row);
        if (!row)
            return refuse (err, DFS_ENOMEM);
        dfs__rights_row__init (row);
        row->who = arena_dup (arena, name, strlen (name));
        row->right = share->right;
        row->by = by ? arena_dup (arena, by, strlen (by)) : NULL;
        row->has_time_ns = share->has_time_ns;
        row->time_ns = share->time_ns;
        set_field (row, counts, principal_includes (catalog, share->who, who));
        out->rows[out->n_rows++] = row;
    }
    return out->rows ? 0 : refuse (err, DFS_ENOMEM);
}
