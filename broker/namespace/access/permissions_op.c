/* SPDX-License-Identifier: MPL-2.0 */
/* Checks the permission that each operation needs, on the storage thread, before the
 * operation is applied. The functions and macros named need_ are the values of that
 * column in msgs/operation_table.h. */
#include <string.h>

#include "broker/namespace/access/mirror.h"
#include "broker/namespace/access/multipart.h"
#include "broker/namespace/access/permissions.h"
#include "broker/namespace/access/restore_gate.h"
#include "broker/namespace/access/version_access.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/history/history_view.h"
#include "msgs/operation_table.h"

/* The one or two paths of an operation, and the use of each. */
typedef struct need {
    enum use use;
    where_t where;
    enum use other;
    where_t to;
    unsigned flags; /* enum walk_flags for WHERE */
    unsigned to_flags;
    uint64_t at; /* the log index at which WHERE is resolved; 0: now */
    const ProtobufCBinaryData *version_id; /* of the object WHERE, or NULL */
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

#define need_admin(body)   ((need_t){.use = USE_ADMIN})
#define need_nothing(body) ((need_t){.use = USE_NOTHING})
#define need_ensure(body)  AT (body, USE_ENSURE)
#define need_remove(body)  AT (body, USE_REMOVE)
#define need_write(body)   with_flags (AT (body, USE_CHANGE), WALK_FOLLOW)
#define need_share(body)   with_flags (AT (body, USE_MANAGE), WALK_FOLLOW)
/* The new name would allow changes to the file. */
#define need_link(body) FROM_TO (body, USE_CHANGE, USE_ENSURE)

static need_t with_flags (need_t need, unsigned flags)
{
    need.flags = flags;
    return need;
}

static need_t of_version (need_t need, const ProtobufCBinaryData *id)
{
    need.version_id = id;
    return with_flags (need, WALK_LIFT);
}

static need_t need_version_delete (const Dfs__OpVersionDelete *request)
{
    return of_version (AT (request, USE_REMOVE), &request->version_id);
}

static need_t need_object_lock (const Dfs__OpObjectLock *request)
{
    return of_version (AT (request, USE_CHANGE), &request->version_id);
}

static need_t need_commit (const Dfs__OpCommit *commit)
{
    const enum use use =
        commit->replace || commit->append ? USE_PUT : use_for_create (commit->object);

    return with_flags (AT (commit, use), object_flags (commit->object));
}

static need_t need_mkdir (const Dfs__OpMkdir *mkdir)
{
    const enum use use = multipart_is_root (&mkdir->path, mkdir->path_base)
                             ? USE_NOTHING
                             : use_for_create (mkdir->object);

    return with_flags (AT (mkdir, use), (mkdir->parents ? WALK_FOLLOW : 0) |
                                            object_flags (mkdir->object));
}

static need_t need_symlink (const Dfs__OpSymlink *symlink)
{
    return AT (symlink, symlink->replace ? USE_REPLACE : USE_ENSURE);
}

/* The owner is a setting of this cluster, like a quota. A mirror does not copy it, so
 * an administrator may change it there, provided that REQUEST changes nothing else. */
static need_t need_setattr (const Dfs__OpSetattr *request)
{
    const bool changes_more = request->has_mode || request->has_uid ||
                              request->has_gid || request->has_mtime_ns ||
                              request->has_atime_ns || request->has_policy ||
                              request->n_xattrs;

    if (request->owner && !changes_more)
        return AT (request, USE_ADMIN);
    return request->has_version_id
               ? of_version (AT (request, USE_CHANGE), &request->version_id)
               : AT (request, USE_CHANGE);
}

static need_t need_unlink (const Dfs__OpUnlink *unlink)
{
    return with_flags (AT (unlink, unlink->recursive ? USE_REMOVE_TREE : USE_REMOVE),
                       object_flags (unlink->object));
}

static need_t need_rename (const Dfs__OpRename *rename)
{
    if (rename->exchange)
        return FROM_TO (rename, USE_REMOVE, USE_REMOVE);
    return FROM_TO (rename, USE_REMOVE, rename->no_replace ? USE_ENSURE : USE_REPLACE);
}

static need_t need_clone (const Dfs__OpClone *clone)
{
    need_t need = FROM_TO (
        clone, USE_READ, clone->no_replace ? use_for_create (clone->object) : USE_PUT);

    need.to_flags = object_flags (clone->object);
    need.at = clone->at;
    return with_flags (need, WALK_FOLLOW);
}

static need_t need_restore (const Dfs__OpRestore *restore)
{
    need_t need = AT (restore, USE_RESTORE_FROM);

    need.other = USE_RESTORE_TO;
    need.to = *WHERE_TO (restore);
    return need;
}

static need_t need_lock (const Dfs__OpLock *request)
{
    const Dfs__LockType type = request->lock->type;

    return (need_t){.use = type == DFS__LOCK_TYPE__LOCK_WRITE  ? USE_CHANGE
                           : type == DFS__LOCK_TYPE__LOCK_READ ? USE_READ
                                                               : USE_NOTHING,
                    .where = {request->inode, "", 0}};
}

static need_t need_dir_key (const Dfs__OpDirKey *request)
{
    switch (request->step) {
    case DFS__DIR_KEY_STEP__DIR_KEY_CREATE:
        return AT (request, USE_PUT);
    case DFS__DIR_KEY_STEP__DIR_KEY_REUSE:
        return AT (request, USE_ADD);
    case DFS__DIR_KEY_STEP__DIR_KEY_REKEY:
        return with_flags (AT (request, USE_MANAGE), WALK_FOLLOW);
    default:
        return AT (request, USE_ADMIN);
    }
}

static need_t need_quota_set (const Dfs__OpQuotaSet *request)
{
    return request->who ? need_admin (request)
                        : with_flags (AT (request, USE_SET_QUOTA), WALK_FOLLOW);
}

static need_t need_snapshot (const Dfs__OpSnapshot *request)
{
    return request->reader ? need_nothing (request) : need_admin (request);
}

static need_t need_of (const Dfs__Op *op)
{
#define NEED(NAME, field, level, sender, check, admit, content, cost, need, ...)       \
    case DFS__OP__OP_##NAME:                                                           \
        return need (op->field);
    switch (op->op_case) {
        OPERATION_TABLE (NEED)
    default:
        return need_admin (NULL);
    }
}

/* By its inode number, a noncurrent version can only be read, or get other attributes.
 */
static int check_hidden (op_t *op, const Dfs__Op *what, const need_t *need,
                         dfs_error_t *err)
{
    const bool allowed = need->use <= USE_READ || need->version_id ||
                         what->op_case == DFS__OP__OP_SETATTR;
    const int rc =
        allowed ? 0 : version_refuse_hidden (op->view, op->scratch, &need->where, err);

    return rc < 0 ? rc : version_refuse_hidden (op->view, op->scratch, &need->to, err);
}

int permissions_check_op (op_t *op, const Dfs__Op *what, dfs_error_t *err)
{
    view_t then = *op->view;
    need_t need = need_of (what);
    int rc = 0;

    op->proves = false;
    if (principal_is_gateway (op->view->catalog, op->user) &&
        what->op_case != DFS__OP__OP_JOIN && what->op_case != DFS__OP__OP_ACCOUNT)
        return fail_reason (err, DFS_EPERM, REASON_GATEWAY_ALONE);
    if (what->op_case == DFS__OP__OP_RESTORE &&
        restore_gate_is_decided (op, what->restore))
        return 0;
    rc = mirror_check_writable (op, &need.where, need.flags, need.use, err);
    if (rc == 0)
        rc = mirror_check_writable (op, &need.to, need.to_flags, need.other, err);
    if (rc == 0)
        rc = check_hidden (op, what, &need, err);
    if (rc < 0)
        return rc;
    if (principal_is_admin (op->view->catalog, op->user))
        return 0;
    if (need.version_id)
        return version_check_change (op, &need.where, need.version_id,
                                     need.use == USE_REMOVE, err);
    /* A user who may not read everything must prove possession of the content. A
     * gateway is exempt, because it has hashed the content itself or read it for the
     * user. */
    op->proves = !principal_is_gateway (op->view->catalog, op->asker) &&
                 !permissions_everywhere (op->view, op->scratch, op->asker,
                                          DFS__RIGHT__RIGHT_READ);
    if (need.at)
        rc = history_view (op->view, need.at, op->index, &then, err);
    if (rc == 0)
        rc = need.at ? permissions_check_at (&then, op->scratch, op->user, &need.where,
                                             need.flags, need.use, op->time, err)
                     : permissions_check_change (op, &need.where, need.flags, need.use,
                                                 err);
    return rc < 0 || need.other == USE_NOTHING
               ? rc
               : permissions_check_change (op, &need.to, need.to_flags, need.other,
                                           err);
}

int permissions_check_old_gateway (op_t *op, const Dfs__Op *what, dfs_error_t *err)
{
    const need_t need = need_of (what);
    const int rc =
        version_check_old_gateway (op->view, op->scratch, op->user, &need.where, err);

    return rc < 0 ? rc
                  : version_check_old_gateway (op->view, op->scratch, op->user,
                                               &need.to, err);
}
