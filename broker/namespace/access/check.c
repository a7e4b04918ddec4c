/* SPDX-License-Identifier: MPL-2.0 */
/* Resolves a path for a decision, and hands the checked place to the request. */
#include <string.h>

#include "broker/namespace/access/decision.h"
#include "broker/namespace/access/public.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/principal.h"
#include "msgs/path.h"

/* The text for a missing permission depends only on the user, and not on the path. */
static int deny (view_t *view, arena_t *arena, uint32_t user,
                 const access_verdict_t *verdict, dfs_error_t *err)
{
    const enum access_cause cause = verdict->limit.cause;
    uint64_t *visible;
    size_t n = 1;
    const int rc = cause == CAUSE_MODE || cause == CAUSE_DISABLED ||
                           cause == CAUSE_EXPIRED ||
                           principal_is_admin (view->catalog, user)
                       ? 0
                       : access_visible_dirs (view, arena, user, &visible, &n, err);

    if (rc < 0 || n > 0)
        return rc < 0 ? rc : decision_refuse (verdict, err);
    return fail_reason (err, DFS_EPERM, REASON_NOTHING_SHARED,
                        principal_name (view->catalog, user));
}

/* Returns 1 if the action is allowed on path->place, 0 if it needs no check, or a
 * negative code. A bad path is decided where its walk has ended, so that only a user
 * with permission learns of the fault. */
static int check_path (view_t *view, arena_t *arena, subject_t subject,
                       checked_path_t *path, enum access_action action,
                       dfs_error_t *err)
{
    place_t *at = &path->place;
    access_verdict_t verdict = {0};
    int rc;

    if (action == ACCESS_NOTHING)
        return 0;
    if (action == ACCESS_ADMIN)
        return principal_is_admin (view->catalog, subject.user)
                   ? 0
                   : fail_reason (err, DFS_EPERM, REASON_ADMIN_ONLY);
    if (principal_is_anonymous (view->catalog, subject.user)) {
        if ((rc = public_check (view, arena, subject.user, &path->where, path->flags,
                                action, err)) < 0)
            return rc;
        subject.granted = rc;
    }
    if (access_everywhere (view, arena, subject, action))
        return 0;
    view_t asked = *view;
    asked.checked = NULL;
    asked.asker =
        subject.granted ? principal_owner (view->catalog, subject.user) : subject.user;
    rc = walk (&asked, arena, &path->where, path->flags | WALK_PARENTS, at, err);
    if (rc == 0 && path->flags & WALK_LIFT && place_is_directory (at)) {
        const where_t data = {at->inode, OBJECT_PLAIN, strlen (OBJECT_PLAIN)};
        rc = walk (&asked, arena, &data, WALK_PARENTS, at, err);
    }
    view->broken |= asked.broken && !view->at;
    path->resolved = rc == 0;
    /* Another cluster or a later attempt decides, or the walk could not start. */
    if (rc == DFS_EELSEWHERE || rc == DFS_EAGAIN ||
        (rc < 0 && !at->parent && !at->inode))
        return rc;
    /* The request would follow a symbolic link at which this walk has stopped. */
    rc = rc == DFS_EPERM && view->level >= FEATURE_POSIX_ACLS
             ? 0
             : access_decide (view, arena, subject, at, action, &verdict, err);
    return rc == 0 ? deny (view, arena, asked.asker, &verdict, err) : rc;
}

int access_check (view_t *view, arena_t *arena, subject_t subject, const where_t *where,
                  unsigned flags, enum access_action action, place_t *out,
                  dfs_error_t *err)
{
    checked_path_t path = {.where = *where, .flags = flags};
    const int checked = check_path (view, arena, subject, &path, action, err);

    if (checked < 0 || !out)
        return checked < 0 ? checked : 0;
    *out = path.place;
    if (path.resolved)
        return out->inode ? 0 : refuse (err, DFS_ENOENT);
    /* After a check, this walk only reports the fault of the path. */
    const int rc = walk_existing (view, arena, where, flags, out, err);
    return rc == 0 && checked ? refuse (err, DFS_EPERM) : rc;
}

int access_check_operand (op_t *op, view_t *view, const where_t *where, unsigned flags,
                          enum access_action action, dfs_error_t *err)
{
    checked_path_t path = {.where = *where,
                           .flags = flags,
                           .at = view->at,
                           .undo = &op->ns->undo,
                           .next = op->checked};
    const place_t *at = &path.place;
    int rc = check_path (view, op->scratch, SUBJECT_OF (op), &path, action, err);

    if (rc <= 0)
        return rc;
    if (!(op->checked = arena_dup (op->scratch, &path, sizeof path)))
        return refuse (err, DFS_ENOMEM);
    if (at->inode &&
        (action == ACCESS_CHANGE ||
         (action == ACCESS_PUT && at->type == DFS__FILE_TYPE__FILE_REGULAR))) {
        rc = access_decide (view, op->scratch, SUBJECT_OF (op), at, ACCESS_OWN, NULL,
                            err);
        op->not_owner = rc == 0;
    }
    return rc < 0 ? rc : 0;
}
