/* SPDX-License-Identifier: MPL-2.0 */
/* Decides the operations that change which protection covers a file, on the storage
 * thread. A move needs the permissions to delete its whole source, and to create it
 * with its settings at the destination. doc/design/access.md has the reasons. */
#include "broker/namespace/access/transfer.h"

#include "broker/namespace/db/principal.h"
#include "broker/namespace/history/planted.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/inode.h"

typedef struct check {
    op_t *op;
    view_t *now, latest; /* LATEST includes deleted directories */
    arena_t *arena;
    dfs_error_t *err;
    subject_t subject;
    bool restricted; /* the rules of FEATURE_TRANSFER_RULES apply to the subject */
    bool inner;      /* the new parent is the twin of the old one */
    enum transfer_effect kind;
    const place_t *from;
    uint64_t parent, to;      /* the old and the new directory */
    access_reason_t obstacle; /* the last protected directory that was checked */
} check_t;

/* Decides ACTION in DIR, regardless of modes. */
static int may (check_t *self, enum access_action action, uint64_t dir)
{
    return access_decide (&self->latest, self->arena, self->subject, INSIDE (dir),
                          action | ACCESS_NO_MODES, NULL, self->err);
}

/* Adds EXPOSED to the result, unless it is a negative code. */
static int report (const check_t *self, int exposed)
{
    Dfs__OpResult *result = self->op->result;

    if (exposed > 0)
        set_field (result, exposed, result->exposed | (uint32_t)exposed);
    return exposed < 0 ? exposed : 0;
}

/* --- the source --- */

/* A new directory at the path of DIR would lack its protection. */
static int check_protected (void *arg, uint64_t dir, const Dfs__RecAcl *acl)
{
    check_t *self = arg;
    int rc = acl->closed ? may (self, ACCESS_WRITE_IN, dir) : 1;

    self->obstacle = rc == 0 ? (access_reason_t){.cause = CAUSE_PRIVATE, .inode = dir}
                             : (access_reason_t){.cause = CAUSE_NO_SHARE};
    if (rc == 0)
        return fail_reason (self->err, DFS_EPERM, REASON_TRANSFER_PRIVATE);
    if (rc > 0 && acl->enforce_modes &&
        !access_everywhere (self->now, self->arena, self->subject, ACCESS_OWN) &&
        (rc = acl_enforces (self->now, self->arena, self->parent, self->err)) == 0 &&
        (rc = may (self, ACCESS_MANAGE_IN, dir)) == 0)
        return fail_reason (self->err, DFS_EPERM, REASON_TRANSFER_MODES);
    return rc < 0 ? rc : 0;
}

static int check_removal (check_t *self)
{
    if (!self->restricted || !place_is_directory (self->from) ||
        access_everywhere (self->now, self->arena, self->subject, ACCESS_REMOVE_TREE))
        return 0;
    return tree_settings_each (self->now, self->arena, self->from->inode,
                               check_protected, self, self->err);
}

int transfer_may_remove (view_t *view, arena_t *arena, subject_t subject,
                         const place_t *at, access_reason_t *why, dfs_error_t *err)
{
    check_t self = {.now = view,
                    .latest = *view,
                    .arena = arena,
                    .err = err,
                    .subject = subject,
                    .restricted = view->level >= FEATURE_TRANSFER_RULES,
                    .from = at,
                    .parent = at->parent};
    const int rc = check_removal (&self);

    view->broken |= self.latest.broken;
    *why = self.obstacle;
    return rc == DFS_EPERM ? 0 : rc < 0 ? rc : 1;
}

/* Returns 1 if modes are enforced only at the source, else 0 or a negative code. */
static int leaves_modes (const check_t *self)
{
    const place_t name = {.parent = self->from->parent, .inode = self->from->inode};
    Dfs__RecAcl *acl;

    if (name.parent == self->to || !acl_any_enforces (self->now, self->arena))
        return 0;
    int rc = acl_get (self->now, self->arena, name.inode, &acl, self->err);
    if (rc < 0 || (rc > 0 && acl->enforce_modes))
        return rc < 0 ? rc : 0;
    /* The source of a copy may be deleted. */
    rc = modes_cover (self->now, self->arena,
                      self->kind == TRANSFER_COPY ? INSIDE (self->parent) : &name,
                      self->err);
    if (rc <= 0)
        return rc;
    rc = acl_enforces_or (self->now, self->arena, self->to, false, self->err);
    return rc < 0 ? rc : !rc;
}

/* As on Linux, a directory that gets another parent must be writable. */
static int check_modes (const check_t *self)
{
    int rc = place_is_directory (self->from) && self->parent != self->to && !self->inner
                 ? access_require (self->now, self->arena, self->subject, self->from,
                                   ACCESS_MODE_WRITE, self->err)
                 : 0;

    if (rc == 0 && (rc = leaves_modes (self)) > 0)
        return fail_reason (self->err, DFS_EXDEV, REASON_LEAVES_MODES);
    return rc;
}

/* --- the destination --- */

static int refuse_setting (const check_t *self, int setting, bool at_destination)
{
    return setting <= 0 ? setting
                        : fail_reason (self->err, DFS_EPERM, REASON_TRANSFER_SETTINGS,
                                       (unsigned)setting - 1, at_destination);
}

static int check_new_settings (check_t *self)
{
    const uint64_t dir = self->from->inode;
    int rc = dir_settings_has_permissions (self->now, self->arena, dir, self->err);

    if (rc <= 0 ||
        (rc = access_decide (self->now, self->arena, self->subject, INSIDE (self->to),
                             ACCESS_MANAGE_IN, NULL, self->err)) != 0)
        return rc < 0 ? rc : 0;
    if (self->now->level < FEATURE_TRANSFER_RULES)
        return fail_reason (self->err, DFS_EPERM, REASON_PERMISSIONS_ENTER_BUCKET);
    rc = dir_settings_is_private (self->now, self->arena, dir, self->err);
    return rc < 0 ? rc
                  : refuse_setting (self, rc ? SETTING_PRIVATE : SETTING_SHARES, true);
}

/* Checks that the settings of a tree may pass to other managers. */
static int check_moved_settings (check_t *self)
{
    const uint64_t top = self->from->inode;
    const uint32_t person = principal_owner (self->now->catalog, self->subject.user);
    const int there = may (self, ACCESS_MANAGE_IN, self->to);
    int here = there < 0 ? there : may (self, ACCESS_MANAGE_IN, self->parent);

    if (here == 0)
        here = may (self, ACCESS_MANAGE_IN, top);
    if (here < 0 || (here && there))
        return here < 0 ? here : 0;
    int rc = tree_settings_find (&self->latest, self->arena, top, self->err);
    if (rc == 0 && there)
        rc = tree_settings_find_keys (&self->latest, self->arena, top, person,
                                      self->err);
    return refuse_setting (self, rc, !there);
}

/* Returns 1 if the subject may perform ACTION only at the destination. A key can make
 * that difference between directories with the same permissions. */
static int gains (check_t *self, enum access_action action)
{
    const int rc = may (self, action, self->parent);

    return rc == 0 ? may (self, action, self->to) : rc < 0 ? rc : 0;
}

/* Returns 1 if the subject may write the source without the one-day rule. That rule
 * covers neither the content of a directory, nor the time for which a link lasts. */
static int writes_source (check_t *self)
{
    access_verdict_t verdict;

    if (self->from->parent)
        return may (self, ACCESS_WRITE_IN, self->parent);
    const int rc = access_decide (self->now, self->arena, self->subject, self->from,
                                  ACCESS_CHANGE, &verdict, self->err);
    return rc <= 0 ? rc : verdict.right >= WRITE;
}

/* The kernel of a mount moves an entry that its caller cannot read, so the mode of REC
 * is checked here. An older mount sends no groups, so only those of dfs count then. The
 * kernel has checked the path. In a move name by name, only the top counts, as in a
 * single rename. */
static int caller_reads (check_t *self, const Dfs__RecInode *rec)
{
    const Dfs__Caller local = {.uid = self->op->caller_uid,
                               .n_gids = self->op->n_caller_gids,
                               .gids = self->op->caller_gids};

    if (!self->subject.caller || self->inner ||
        (!local.n_gids && self->now->level < FEATURE_OUTSIDERS))
        return 1;
    const decision_t caller =
        decision_begin (self->now, self->arena,
                        (subject_t){.user = self->subject.caller, .local = &local},
                        self->from, ACCESS_READ, self->err);
    if (caller.exempt || modes_grant (&caller, rec, MODE_R))
        return 1;
    const int rc = modes_cover (self->now, self->arena, self->from, self->err);
    return rc < 0 ? rc : !rc;
}

static int reads_source (check_t *self, const Dfs__RecInode *rec)
{
    const int rc = access_decide (
        place_is_directory (self->from) ? &self->latest : self->now, self->arena,
        self->subject, self->from, ACCESS_READ, NULL, self->err);

    return rc > 0 ? caller_reads (self, rec) : rc;
}

/* LINKED means that the file keeps another name. */
static int check_crossing (check_t *self, const Dfs__RecInode *rec,
                           const boundary_t *boundary, bool linked)
{
    const bool tree = place_is_directory (self->from);
    int rc = boundary->differs;

    if (rc == 0 && (tree || linked) && (rc = gains (self, ACCESS_WRITE_IN)) == 0)
        rc = gains (self, ACCESS_MANAGE_IN);
    if (rc > 0 && (tree || linked) && (rc = writes_source (self)) == 0)
        return fail_reason (self->err, DFS_EPERM, REASON_TRANSFER_SOURCE, true);
    if (rc > 0 && boundary->exposes && (rc = reads_source (self, rec)) == 0)
        return fail_reason (self->err, DFS_EPERM, REASON_TRANSFER_SOURCE, false);
    return rc > 0 && tree ? check_moved_settings (self) : rc < 0 ? rc : 0;
}

static int report_crossing (const check_t *self, const boundary_t *boundary,
                            bool linked)
{
    const uint64_t id = self->from->inode;
    const bool tree = place_is_directory (self->from);
    int rc = tree ? dir_settings_is_private (self->now, self->arena, id, self->err) : 0;

    if (rc != 0) /* it inherits nothing */
        return rc < 0 ? rc : 0;
    if (boundary->exposes)
        report (self, (boundary->leaves_private ? EXPOSED_PRIVATE : 0) |
                          (tree && self->kind == TRANSFER_MOVE ? EXPOSED_HISTORY : 0));
    if (self->kind == TRANSFER_COPY && tree &&
        access_everywhere (self->now, self->arena, self->subject, ACCESS_OWN))
        return 0; /* this copy keeps its enforced modes */
    if (self->kind == TRANSFER_COPY)
        return (rc = leaves_modes (self)) > 0 ? report (self, EXPOSED_MODES) : rc;
    if (!boundary->enters_private || !(tree || linked))
        return 0;
    return report (self, tree
                             ? exposure_by_links (self->now, self->arena, id, self->err)
                             : EXPOSED_LINKS);
}

/* Decides a move, a link or a copy into another directory. */
static int check_new_parent (check_t *self)
{
    boundary_t boundary;
    Dfs__RecInode *rec;

    if (self->now->level < FEATURE_TRANSFER_RULES || self->parent == self->to)
        return 0;
    int rc = inode_latest (self->now, self->arena, self->from->inode, &rec,
                           &(uint64_t){0}, self->err);
    if (rc <= 0)
        return rc < 0 ? rc : refuse (self->err, DFS_ENOENT);
    if (!self->parent)
        self->parent = rec->hidden   ? rec->bucket
                       : rec->orphan ? rec->last_parent
                                     : rec->parent;
    const bool linked = rec->nlink + (self->kind == TRANSFER_LINK) > 1;
    rc = exposure_compare (self->now, self->arena, self->parent, self->to, &boundary,
                           self->err);
    if (rc == 0 && self->restricted && self->kind != TRANSFER_COPY)
        rc = check_crossing (self, rec, &boundary, linked);
    return rc < 0 ? rc : report_crossing (self, &boundary, linked);
}

/* --- the decision --- */

static int decide (check_t *self)
{
    int rc;

    switch (self->kind) {
    case TRANSFER_MOVE:
    case TRANSFER_LINK:
        if ((rc = check_removal (self)) < 0 || (rc = check_modes (self)) < 0)
            return rc;
        return check_new_parent (self);
    case TRANSFER_COPY: /* a rollback by inode number has no destination */
        return self->to ? check_new_parent (self) : 0;
    case TRANSFER_REMOVE:
        return check_removal (self);
    case TRANSFER_SETTINGS:
        return check_new_settings (self);
    case TRANSFER_ENCLOSE:
        return self->now->level < FEATURE_TRANSFER_RULES
                   ? 0
                   : report (self, exposure_by_links (self->now, self->arena,
                                                      self->from->inode, self->err));
    case TRANSFER_OWNER:
        return principal_is_admin (self->now->catalog, self->subject.user)
                   ? 0
                   : fail_reason (self->err, DFS_EPERM, REASON_CHOWN_DENIED);
    default:
        return refuse (self->err, DFS_EINVAL);
    }
}

int access_transfer (op_t *op, arena_t *arena, subject_t subject,
                     const transfer_t *transfer, dfs_error_t *err)
{
    check_t self = {.op = op,
                    .now = op->view,
                    .latest = *op->view,
                    .arena = arena,
                    .err = err,
                    .subject = subject,
                    .inner = transfer->inner,
                    .kind = transfer->kind,
                    .from = transfer->from,
                    .parent = transfer->from->parent,
                    .to = transfer->to};

    self.latest.at = INT64_MAX;
    self.restricted = op->view->level >= FEATURE_TRANSFER_RULES &&
                      !access_everywhere (op->view, arena, subject, ACCESS_MANAGE) &&
                      !PLANTED_HISTORY (ACCESS_BUG_CHECKS_ONLY_NAME);
    op->transfers |= transfer->kind;
    const int rc = decide (&self);
    op->view->broken |= self.latest.broken;
    return rc;
}
