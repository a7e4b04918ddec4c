/* SPDX-License-Identifier: MPL-2.0 */
/* Checks the permission that each operation needs, on the storage thread, before the
 * operation is applied. An operation needs an administrator unless need_of says
 * otherwise. */
#include <string.h>

#include "broker/namespace/access/mirror.h"
#include "broker/namespace/access/multipart.h"
#include "broker/namespace/access/permissions.h"
#include "broker/namespace/access/restore_gate.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/history/history_view.h"

/* The one or two paths of an operation, and the use of each. */
typedef struct need {
    enum use use;
    where_t where;
    enum use other;
    where_t to;
    unsigned flags; /* enum walk_flags for WHERE */
    unsigned to_flags;
    uint64_t at; /* the log index at which WHERE is resolved; 0: now */
} need_t;

#define AT(msg, what)                                                                  \
    (need_t)                                                                           \
    {                                                                                  \
        .use = (what), .where = {(msg)->path_base, (msg)->path.data, (msg)->path.len } \
    }
#define FROM_TO(msg, what, then)                                                       \
    (need_t)                                                                           \
    {                                                                                  \
        .use = (what), .where = {(msg)->from_base, (msg)->from.data, (msg)->from.len}, \
        .other = (then), .to = {                                                       \
            (msg)->to_base,                                                            \
            (msg)->to.data,                                                            \
            (msg)->to.len                                                              \
        }                                                                              \
    }

/* Returns the walk flags for the path of an S3 object. A file or directory may already
 * have the object's name, and is then rearranged to admit the object. */
static unsigned object_flags (bool is_object)
{
    return is_object ? WALK_LIFT : 0;
}

static enum use use_for_create (bool is_object)
{
    return is_object ? USE_ADD : USE_ENSURE;
}

/* The owner is a setting of this cluster, like a quota. A mirror does not copy it, so
 * an administrator may change it there, provided that REQUEST changes nothing else. */
static enum use use_for_setattr (const Dfs__OpSetattr *request)
{
    const bool changes_more = request->has_mode || request->has_uid ||
                              request->has_gid || request->has_mtime_ns ||
                              request->has_atime_ns || request->has_policy ||
                              request->n_xattrs;

    return request->owner && !changes_more ? USE_ADMIN : USE_CHANGE;
}

static need_t need_of_dir_key (const Dfs__OpDirKey *request)
{
    need_t need = AT (request, USE_ADMIN);

    if (request->step == DFS__DIR_KEY_STEP__DIR_KEY_CREATE)
        need.use = USE_PUT;
    else if (request->step == DFS__DIR_KEY_STEP__DIR_KEY_REUSE)
        need.use = USE_ADD;
    else if (request->step == DFS__DIR_KEY_STEP__DIR_KEY_REKEY) {
        need.use = USE_MANAGE;
        need.flags = WALK_FOLLOW;
    }
    return need;
}

/* The build fails if an operation has no case in this switch. */
#pragma GCC diagnostic push
#pragma GCC diagnostic error "-Wswitch"
static need_t need_of (const Dfs__Op *op)
{
    need_t need = {.use = USE_ADMIN};

    switch (op->op_case) {
    case DFS__OP__OP_COMMIT:
        need = AT (op->commit, op->commit->replace || op->commit->append
                                   ? USE_PUT
                                   : use_for_create (op->commit->object));
        need.flags = object_flags (op->commit->object);
        return need;
    case DFS__OP__OP_MKDIR:
        need = AT (op->mkdir, multipart_is_root (&op->mkdir->path, op->mkdir->path_base)
                                  ? USE_NOTHING
                                  : use_for_create (op->mkdir->object));
        need.flags =
            (op->mkdir->parents ? WALK_FOLLOW : 0) | object_flags (op->mkdir->object);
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
        return AT (op->setattr, use_for_setattr (op->setattr));
    case DFS__OP__OP_RMDIR:
        return AT (op->rmdir, USE_REMOVE);
    case DFS__OP__OP_UNLINK:
        need = AT (op->unlink, op->unlink->recursive ? USE_REMOVE_TREE : USE_REMOVE);
        need.flags = object_flags (op->unlink->object);
        return need;
    case DFS__OP__OP_RENAME:
        return FROM_TO (op->rename, USE_REMOVE,
                        op->rename->no_replace ? USE_ENSURE : USE_PUT);
    case DFS__OP__OP_CLONE:
        need = FROM_TO (op->clone, USE_READ,
                        op->clone->no_replace ? use_for_create (op->clone->object)
                                              : USE_PUT);
        need.flags = WALK_FOLLOW;
        need.to_flags = object_flags (op->clone->object);
        need.at = op->clone->at;
        return need;
    case DFS__OP__OP_LINK: /* the new name would allow changes to the file */
        return FROM_TO (op->link, USE_CHANGE, USE_ENSURE);
    case DFS__OP__OP_RESTORE:
        need = AT (op->restore, USE_RESTORE_FROM);
        need.other = USE_RESTORE_TO;
        need.to =
            (where_t){op->restore->to_base, op->restore->to.data, op->restore->to.len};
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
    case DFS__OP__OP_DIR_KEY:
        return need_of_dir_key (op->dir_key);
    case DFS__OP__OP_QUOTA_SET:
        if (op->quota_set->who)
            return need;
        need = AT (op->quota_set, USE_SET_QUOTA);
        need.flags = WALK_FOLLOW;
        return need;
    case DFS__OP__OP_KEY_EDIT: /* every user manages their own keys and logouts */
    case DFS__OP__OP_LOGOUT:
    case DFS__OP__OP_STAGE: /* these affect only the session itself */
    case DFS__OP__OP_UPLOAD_DROP:
    case DFS__OP__OP_RELEASE:
    case DFS__OP__OP_JOIN: /* an invitation's session can do nothing else */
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
    case DFS__OP__OP_LIMIT_SET:
    case DFS__OP__OP_SEED:
    case DFS__OP__OP_CLUSTER_KEYS:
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
    if (what->op_case == DFS__OP__OP_RESTORE &&
        restore_gate_is_decided (op, what->restore))
        return 0;
    rc = mirror_check_writable (op, &need.where, need.flags, need.use, err);
    if (rc == 0)
        rc = mirror_check_writable (op, &need.to, need.to_flags, need.other, err);
    if (rc < 0)
        return rc;
    if (principal_is_admin (op->view->catalog, op->user))
        return 0;
    /* A user who may not read everything must prove possession of the content. A
     * gateway is exempt, because it has hashed the content itself or read it for the
     * user. */
    op->proves = !principal_is_gateway (op->view->catalog, op->asker) &&
                 !permissions_everywhere (op->view, op->scratch, op->asker,
                                          DFS__RIGHT__RIGHT_READ);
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
