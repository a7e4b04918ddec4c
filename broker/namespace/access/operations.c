/* SPDX-License-Identifier: MPL-2.0 */
/* Checks the permission that each operation needs, on the storage thread, before the
 * operation is applied. The functions and macros named need_ are the values of that
 * column in msgs/operation_table.h. */
#include <string.h>

#include "broker/namespace/access/decision.h"
#include "broker/namespace/access/mirror.h"
#include "broker/namespace/access/multipart.h"
#include "broker/namespace/access/public.h"
#include "broker/namespace/access/restore_gate.h"
#include "broker/namespace/access/version_path.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/history_view.h"
#include "broker/namespace/records/file_locks.h"
#include "broker/namespace/records/inode.h"
#include "msgs/operation_table.h"

/* The one or two paths of an operation, and the use of each. */
typedef struct need {
    enum access_action use;
    where_t where;
    enum access_action other;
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

static enum access_action use_for_create (bool is_object)
{
    return is_object ? ACCESS_ADD : ACCESS_ENSURE;
}

#define need_admin(body)   ((need_t){.use = ACCESS_ADMIN})
#define need_nothing(body) ((need_t){.use = ACCESS_NOTHING})
#define need_ensure(body)  AT (body, ACCESS_ENSURE)
#define need_remove(body)  AT (body, ACCESS_REMOVE)
#define need_write(body)   with_flags (AT (body, ACCESS_CHANGE), WALK_FOLLOW)
#define need_manage(body)  with_flags (AT (body, ACCESS_MANAGE), WALK_FOLLOW)
/* The new name would allow changes to the file. */
#define need_link(body) FROM_TO (body, ACCESS_CHANGE, ACCESS_ENSURE)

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
    return of_version (AT (request, ACCESS_REMOVE), &request->version_id);
}

static need_t need_object_lock (const Dfs__OpObjectLock *request)
{
    return of_version (AT (request, ACCESS_CHANGE), &request->version_id);
}

static need_t need_commit (const Dfs__OpCommit *commit)
{
    const enum access_action use = commit->replace || commit->append
                                       ? ACCESS_PUT
                                       : use_for_create (commit->object);

    return with_flags (AT (commit, use), object_flags (commit->object));
}

static need_t need_mkdir (const Dfs__OpMkdir *mkdir)
{
    const enum access_action use = multipart_is_root (&mkdir->path, mkdir->path_base)
                                       ? ACCESS_NOTHING
                                       : use_for_create (mkdir->object);

    return with_flags (AT (mkdir, use), (mkdir->parents ? WALK_FOLLOW : 0) |
                                            object_flags (mkdir->object));
}

static need_t need_symlink (const Dfs__OpSymlink *symlink)
{
    return AT (symlink, symlink->replace ? ACCESS_REPLACE : ACCESS_ENSURE);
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
        return AT (request, ACCESS_ADMIN);
    return request->has_version_id
               ? of_version (AT (request, ACCESS_CHANGE), &request->version_id)
               : AT (request, ACCESS_CHANGE);
}

static need_t need_unlink (const Dfs__OpUnlink *unlink)
{
    return with_flags (
        AT (unlink, unlink->recursive ? ACCESS_REMOVE_TREE : ACCESS_REMOVE),
        object_flags (unlink->object));
}

static need_t need_rename (const Dfs__OpRename *rename)
{
    if (rename->exchange)
        return FROM_TO (rename, ACCESS_REMOVE, ACCESS_REMOVE);
    return FROM_TO (rename, ACCESS_REMOVE,
                    rename->no_replace ? ACCESS_ENSURE : ACCESS_REPLACE);
}

static need_t need_clone (const Dfs__OpClone *clone)
{
    need_t need =
        FROM_TO (clone, ACCESS_READ,
                 clone->no_replace ? use_for_create (clone->object) : ACCESS_PUT);

    need.to_flags = object_flags (clone->object);
    need.at = clone->at;
    return with_flags (need, WALK_FOLLOW);
}

static need_t need_restore (const Dfs__OpRestore *restore)
{
    need_t need = AT (restore, ACCESS_RESTORE_FROM);

    need.other = ACCESS_RESTORE_TO;
    need.to = *WHERE_TO (restore);
    return need;
}

static need_t need_lock (const Dfs__OpLock *request)
{
    const Dfs__LockType type = request->lock->type;

    return (need_t){.use = type == DFS__LOCK_TYPE__LOCK_WRITE  ? ACCESS_CHANGE
                           : type == DFS__LOCK_TYPE__LOCK_READ ? ACCESS_READ
                                                               : ACCESS_NOTHING,
                    .where = {request->inode, "", 0}};
}

static need_t need_dir_key (const Dfs__OpDirKey *request)
{
    switch (request->step) {
    case DFS__DIR_KEY_STEP__DIR_KEY_CREATE:
        return AT (request, ACCESS_PUT);
    case DFS__DIR_KEY_STEP__DIR_KEY_REUSE:
        return AT (request, ACCESS_ADD);
    case DFS__DIR_KEY_STEP__DIR_KEY_REKEY:
        return with_flags (AT (request, ACCESS_MANAGE), WALK_FOLLOW);
    default:
        return AT (request, ACCESS_ADMIN);
    }
}

static need_t need_share (const Dfs__OpShare *request)
{
    return request->has_deleted ? need_admin (request) : need_manage (request);
}

static need_t need_quota_set (const Dfs__OpQuotaSet *request)
{
    return request->who ? need_admin (request)
                        : with_flags (AT (request, ACCESS_SET_QUOTA), WALK_FOLLOW);
}

static need_t need_snapshot (const Dfs__OpSnapshot *request)
{
    return request->reader ? need_nothing (request) : need_admin (request);
}

static need_t need_event_queue (const Dfs__OpEventQueue *request)
{
    return (need_t){.use = request->remove ? ACCESS_ADMIN : ACCESS_DELIVER};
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

/* Refuses WHERE if it is a current or former inode of a version tree. */
static int refuse_hidden (view_t *view, arena_t *arena, const where_t *where,
                          dfs_error_t *err)
{
    Dfs__RecInode *rec;
    uint64_t end;

    if (!where->base || where->len > 0 || table_size (view, T_BUCKET) == 0)
        return 0;
    const int rc = inode_latest (view, arena, where->base, &rec, &end, err);
    if (rc <= 0 || !rec->hidden)
        return rc < 0 ? rc : 0;
    return fail_reason (err, DFS_EPERM, REASON_VERSION_READ_ONLY);
}

/* By its inode number, a noncurrent version can only be read, or get other attributes.
 */
static int check_hidden (op_t *op, const Dfs__Op *what, const need_t *need,
                         dfs_error_t *err)
{
    const bool allowed = need->use == ACCESS_NOTHING || need->use == ACCESS_READ ||
                         need->version_id || what->op_case == DFS__OP__OP_SETATTR;
    const int rc =
        allowed ? 0 : refuse_hidden (op->view, op->scratch, &need->where, err);

    return rc < 0 ? rc : refuse_hidden (op->view, op->scratch, &need->to, err);
}

/* Checks a change of the version ID of KEY. Where modes are enforced, only the owner
 * may delete a version. */
static int check_version_of_key (op_t *op, const version_key_t *key,
                                 const ProtobufCBinaryData *id, bool deletes,
                                 dfs_error_t *err)
{
    const subject_t subject = SUBJECT_OF (op);
    access_verdict_t verdict;
    version_t found;
    place_t at;
    int rc = version_key_place (op->view, op->scratch, key, &at, err);

    if (rc < 0 || (rc = access_decide (op->view, op->scratch, subject, &at,
                                       ACCESS_ADD_IN, &verdict, err)) <= 0)
        return rc < 0 ? rc : refuse (err, DFS_EPERM);
    if (verdict.right >= WRITE &&
        access_everywhere (op->view, op->scratch, subject, ACCESS_OWN))
        return 0;
    rc = version_find (op->view, op->scratch, key, id->data, id->len, &found, err);
    if (rc <= 0)
        return rc < 0 || verdict.right >= WRITE ? rc : refuse (err, DFS_EPERM);
    at = (place_t){.inode = found.inode};
    rc = access_decide (op->view, op->scratch, subject, &at, ACCESS_OWN, NULL, err);
    op->not_owner = rc == 0;
    if (op->not_owner)
        rc = access_require (op->view, op->scratch, subject, &at,
                             deletes ? ACCESS_OWN : ACCESS_MODE_WRITE, err);
    if (rc < 0 || verdict.right >= WRITE)
        return rc < 0 ? rc : 0;
    /* The add permission covers the user's own recent files. */
    return deletes && bucket_is_versioned (&key->bucket)
               ? refuse (err, DFS_EPERM)
               : access_check (op->view, op->scratch, subject,
                               &(where_t){found.inode, "", 0}, 0, ACCESS_CHANGE, NULL,
                               err);
}

static int check_version (op_t *op, const need_t *need, dfs_error_t *err)
{
    view_t asked = *op->view;
    version_key_t key;

    if (principal_is_anonymous (asked.catalog, op->user))
        return refuse (err, DFS_EPERM);
    asked.asker = op->user;
    int rc = version_path_resolve (&asked, op->scratch, &need->where, &key, err);
    op->view->broken |= asked.broken;
    if (asked.broken || rc == DFS_EAGAIN)
        return rc;
    return rc > 0 ? check_version_of_key (op, &key, need->version_id,
                                          need->use == ACCESS_REMOVE, err)
                  : access_check_operand (op, op->view, &need->where, WALK_LIFT,
                                          need->use, err);
}

/* A grant can allow deletions alone, but a rename also reveals its source, and an
 * exchange replaces it. */
static int check_moved (op_t *op, const where_t *where, bool exchange, dfs_error_t *err)
{
    const Dfs__User *key = principal_program_key (op->view->catalog, op->user);

    if (!key || (!key->n_grants && !op->view->token))
        return 0;
    const int rc = access_check (op->view, op->scratch, SUBJECT_OF (op), where, 0,
                                 ACCESS_READ_IN | ACCESS_NO_MODES, NULL, err);
    return rc < 0 || !exchange ? rc
                               : access_check (op->view, op->scratch, SUBJECT_OF (op),
                                               where, 0, ACCESS_REPLACE, NULL, err);
}

/* Renaming a tree needs no write mode on its subdirectories, so neither does the move
 * of a name into the twin of its directory. op_rename verifies that relation. */
static int check_inner (op_t *op, const need_t *need, dfs_error_t *err)
{
    int rc = access_check (op->view, op->scratch, SUBJECT_OF (op), &need->where, 0,
                           ACCESS_READ_IN, NULL, err);

    if (rc == 0)
        rc = access_check_operand (op, op->view, &need->where, 0,
                                   ACCESS_REMOVE | ACCESS_NO_MODES, err);
    return rc < 0 ? rc
                  : access_check_operand (op, op->view, &need->to, 0,
                                          ACCESS_ADD | ACCESS_NO_MODES, err);
}

static int check_need (op_t *op, const Dfs__Op *what, const need_t *need,
                       dfs_error_t *err)
{
    view_t then = *op->view;
    int rc =
        what->op_case == DFS__OP__OP_LOCK
            ? mirror_check_lockable (op, &need->where, need->use, err)
            : mirror_check_writable (op, &need->where, need->flags, need->use, err);

    if (rc == 0)
        rc = mirror_check_writable (op, &need->to, need->to_flags, need->other, err);
    if (rc == 0)
        rc = check_hidden (op, what, need, err);
    if (rc < 0 ||
        access_everywhere (op->view, op->scratch, SUBJECT_OF (op), ACCESS_ADMIN))
        return rc;
    if (need->version_id)
        return check_version (op, need, err);
    /* A user who may not read everything must prove possession of the content. A
     * gateway is exempt, because it has hashed the content itself or read it for the
     * user. */
    op->proves =
        !principal_is_gateway (op->view->catalog, op->asker) &&
        !access_everywhere (op->view, op->scratch, SUBJECT (op->asker), ACCESS_READ);
    if (what->op_case == DFS__OP__OP_RENAME &&
        (rc = check_moved (op, &need->where, what->rename->exchange, err)) == 0 &&
        what->rename->exchange)
        rc = check_moved (op, &need->to, true, err);
    if (rc == 0 && what->op_case == DFS__OP__OP_RENAME && what->rename->inner)
        return check_inner (op, need, err);
    uint64_t at = need->at;
    const int removed = what->op_case == DFS__OP__OP_LOCK
                            ? file_locks_find_removed (op, what->lock->inode, &at, err)
                            : 0;
    if (removed < 0)
        return removed;
    if (at)
        rc = history_view (op->view, at, op->index, &then, err);
    if (rc == 0)
        rc = access_check_operand (op, at ? &then : op->view, &need->where, need->flags,
                                   need->use, err);
    return rc < 0 ? rc
                  : access_check_operand (op, op->view, &need->to, need->to_flags,
                                          need->other, err);
}

int access_check_op (op_t *op, const Dfs__Op *what, bool old_gateway, dfs_error_t *err)
{
    const need_t need = need_of (what);
    int rc = 0;

    op->proves = false;
    op->checked = NULL;
    op->copies =
        op->copies && need.other == ACCESS_NOTHING &&
        access_check (op->view, op->scratch, SUBJECT_OF (op), &need.where, need.flags,
                      ACCESS_MANAGE_IN, NULL, &(dfs_error_t){0}) == 0;
    if (op->view->token && (rc = token_check_op (op, what, err)) < 0)
        return rc;
    if (need.use == ACCESS_DELIVER)
        return access_require (op->view, op->scratch, SUBJECT_OF (op),
                               INSIDE (ROOT_INODE), need.use, err);
    if (principal_is_gateway (op->view->catalog, op->user) &&
        what->op_case != DFS__OP__OP_JOIN && what->op_case != DFS__OP__OP_ACCOUNT)
        return fail_reason (err, DFS_EPERM, REASON_GATEWAY_ALONE);
    if (need.use != ACCESS_NOTHING && what->op_case != DFS__OP__OP_COMMIT &&
        access_link_of_kind (op->view->catalog, op->user, LINK_UPLOAD))
        return refuse (err, DFS_EPERM); /* only a commit counts against its limits */
    if (public_acl_is_revocation (op, what) &&
        access_check_operand (op, op->view, &need.where, 0, ACCESS_MANAGE, err) == 0)
        return 0;
    if (what->op_case != DFS__OP__OP_RESTORE ||
        !restore_gate_is_decided (op, what->restore))
        rc = check_need (op, what, &need, err);
    if (rc == 0 && old_gateway)
        rc = version_check_old_gateway (op->view, op->scratch, op->user, &need.where,
                                        err);
    if (rc == 0 && old_gateway)
        rc = version_check_old_gateway (op->view, op->scratch, op->user, &need.to, err);
    return rc;
}
