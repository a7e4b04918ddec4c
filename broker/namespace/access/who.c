/* SPDX-License-Identifier: MPL-2.0 */
/* Reports who can access a path, and why, on the storage thread. Each row is made of
 * verdicts of access_decide, so the report cannot disagree with the checks. The change
 * feed asks here who may learn of a change. */
#include <string.h>

#include "broker/namespace/access/decision.h"
#include "broker/namespace/access/mirror.h"
#include "broker/namespace/access/public.h"
#include "broker/namespace/access/transfer.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/dir_path.h"
#include "broker/namespace/records/file_link.h"
#include "broker/namespace/records/hardlinks.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/open_files.h"
#include "common/units.h"
#include "msgs/auth/names.h"
#include "msgs/transport/envelope.h"

enum {
    PAGE_BYTES = 256 * KIB,
    PAGE_WORK = 1024, /* principals, times the names of the file */
    NAME_WORK = 64,   /* the search for another name */
};

typedef struct roster {
    namespace_t *ns;
    arena_t *arena; /* holds the reply */
    dfs_error_t *err;
    uint32_t asker;
    uint64_t now;
    place_t at;
    ProtobufCBinaryData path; /* of AT, without symbolic links */
    bool reads, manages;      /* the asker's permission there */
    bool checks_callers;      /* a mount narrows its key there */
    bool partial;
    uint64_t names, work;
    uint64_t other_dir; /* the directory of OTHER_NAME */
    ProtobufCBinaryData other_name;
} roster_t;

static int decide (roster_t *s, subject_t subject, const place_t *at, unsigned action,
                   access_verdict_t *verdict)
{
    arena_reset (s->ns->scratch);
    return access_decide (&s->ns->view, s->ns->scratch, subject, at, action, verdict,
                          s->err);
}

static char *copy_text (roster_t *s, const char *text)
{
    return memcpy (arena_need (s->arena, strlen (text) + 1), text, strlen (text) + 1);
}

/* Adds WHY as the reason for the actions MAY. PATH is empty, or stands for why.inode.
 */
static int add_reason (roster_t *s, Dfs__AccessRow *row, uint32_t may,
                       access_reason_t why, ProtobufCBinaryData path)
{
    int rc = 0;

    if (why.inode == s->at.inode)
        path = s->path;
    else if (why.inode &&
             (rc = dir_path_get (s->ns, s->arena, why.inode, &path, s->err)) < 0)
        return rc;
    for (size_t i = 0; i < row->n_reasons; i++) {
        Dfs__AccessReason *old = row->reasons[i];

        if (old->cause == why.cause && old->path.len == path.len &&
            (!path.len || memcmp (old->path.data, path.data, path.len) == 0)) {
            old->actions |= may;
            return 0;
        }
    }
    Dfs__AccessReason *reason =
        message_add (s->arena, row, reasons, message_new (s->arena, access_reason));
    reason->cause = why.cause;
    reason->actions = may;
    reason->has_path = path.len > 0;
    reason->path = path;
    if ((reason->has_right = why.right > 0))
        reason->right = (Dfs__Right)why.right;
    if (why.inode && why.right)
        reason->who = copy_text (s, principal_name (&s->ns->catalog, why.who));
    return 0;
}

static int add_cause (roster_t *s, Dfs__AccessRow *row, uint32_t may,
                      enum access_cause cause)
{
    return add_reason (s, row, may, (access_reason_t){.cause = cause},
                       (ProtobufCBinaryData){0});
}

/* The other name and its share are shown only to an asker who may list its directory.
 */
static int add_other_name (roster_t *s, Dfs__AccessRow *row, uint32_t may,
                           const access_verdict_t *verdict)
{
    int rc =
        decide (s, SUBJECT (s->asker), INSIDE (verdict->dir), ACCESS_READ_IN, NULL);

    if (rc <= 0)
        return rc < 0 ? rc : add_cause (s, row, may, CAUSE_OTHER_NAME);
    if (s->other_dir != verdict->dir) {
        s->other_dir = verdict->dir;
        s->work += NAME_WORK;
        rc = dir_path_of_link (s->ns, s->arena, verdict->dir, s->at.inode,
                               &s->other_name, s->err);
    }
    if (rc >= 0)
        rc = add_reason (s, row, may, (access_reason_t){.cause = CAUSE_OTHER_NAME},
                         s->other_name);
    return rc < 0 ? rc
                  : add_reason (s, row, may, verdict->grant, (ProtobufCBinaryData){0});
}

/* A protected directory in the tree also keeps the name in place. */
static int decide_tree (roster_t *s, subject_t subject, access_reason_t *why)
{
    int rc = transfer_may_remove (&s->ns->view, s->ns->scratch, subject, &s->at, why,
                                  s->err);
    const place_t obstacle = {.inode = why->inode, .type = s->at.type};

    s->work += table_size (&s->ns->view, T_ACL) / NAME_WORK;
    if (rc != 0 || !why->inode)
        return rc;
    if ((rc = decide (s, SUBJECT (s->asker), &obstacle, ACCESS_STAT, NULL)) == 0)
        *why = (access_reason_t){.cause = CAUSE_NO_SHARE};
    return rc < 0 ? rc : 0;
}

/* Public grants name paths, so each other name of the file needs its own decision. */
static int decide_public_names (roster_t *s, subject_t subject, uint32_t may,
                                enum access_action action, access_verdict_t *verdict)
{
    place_t name = {.inode = s->at.inode, .type = s->at.type};
    ProtobufCBinaryData path;
    uint64_t n = 0;
    int rc = 0;

    for (bool near = false; rc == 0 && n < MODE_LINKS_MAX; n++) {
        if ((rc = hardlinks_next (&s->ns->view, name.inode, &name.parent, s->err)) <=
            0) {
            s->partial |= near && n < s->names; /* a directory has several names */
            break;
        }
        if ((rc = decide (s, SUBJECT (subject.user), &name, ACCESS_STAT, NULL)) <= 0)
            continue;
        const size_t mark = arena_mark (s->arena);
        near = true;
        s->work += NAME_WORK;
        if ((rc = dir_path_of_link (s->ns, s->arena, name.parent, name.inode, &path,
                                    s->err)) >= 0 &&
            (rc = public_covers (s->ns, s->arena, subject.user, &name, &path, may,
                                 s->err)) > 0)
            rc = decide (s, subject, &name, action, verdict);
        arena_rewind (s->arena, mark);
    }
    return rc;
}

/* Decides ACTION on AT for the principal of ROW, and records the result as MAY. */
static int add_action (roster_t *s, Dfs__AccessRow *row, uint32_t may,
                       const place_t *at, enum access_action action)
{
    view_t *view = &s->ns->view;
    const uint64_t dir = place_is_directory (at) ? at->inode : at->parent;
    const subject_t subject = {.user = row->id,
                               .now = s->now,
                               .live = true,
                               .granted = row->holder == HOLDER_PUBLIC};
    access_verdict_t verdict = {.limit.cause = CAUSE_KEY_SCOPE}, other;
    int rc = subject.granted ? public_covers (s->ns, s->arena, row->id, &s->at,
                                              &s->path, may, s->err)
                             : 1;

    if (rc > 0)
        rc = decide (s, subject, at, action, &verdict);
    if (rc > 0 && may == MAY_REMOVE && place_is_directory (at))
        rc = decide_tree (s, subject, &verdict.limit);
    const bool by_link = rc == 0 && s->names > 1 && may != MAY_REMOVE;
    if (by_link && subject.granted)
        rc = decide_public_names (s, subject, may, action, &other);
    else if (by_link)
        rc = decide (s, subject, &(place_t){.inode = at->inode, .type = at->type},
                     action, &other);
    if (rc <= 0)
        return rc < 0
                   ? rc
                   : add_reason (s, row, may, verdict.limit, (ProtobufCBinaryData){0});
    if (access_rules[action].flags & WRITES &&
        (rc = mirror_refuses (view, s->ns->scratch, dir, row->id, s->err)) != 0)
        return rc < 0 ? rc : add_cause (s, row, may, CAUSE_MIRROR);
    row->actions |= may;
    return by_link ? add_other_name (s, row, may, &other)
                   : add_reason (s, row, may, verdict.grant, (ProtobufCBinaryData){0});
}

static enum access_holder holder_of (const Dfs__User *user)
{
    if (!user->owner)
        return user->group ? HOLDER_GROUP : HOLDER_USER;
    if (user->anonymous)
        return HOLDER_PUBLIC;
    if (!user->access)
        return user->mount ? HOLDER_MOUNT : HOLDER_KEY;
    return names_is_download_link (user->name) ? HOLDER_LINK : HOLDER_ACCESS_KEY;
}

static int fill_row (roster_t *s, const Dfs__User *user, Dfs__AccessRow *row)
{
    const place_t *at = &s->at;
    const bool directory = place_is_directory (at);

    row->id = user->id;
    row->name = copy_text (s, user->name);
    row->holder = holder_of (user);
    if (user->owner)
        row->owner = copy_text (s, principal_name (&s->ns->catalog, user->owner));
    if (row->holder == HOLDER_LINK &&
        (user->link || user->most == DFS__RIGHT__RIGHT_READ) &&
        !access_allows_links (s->ns, user->owner))
        return add_cause (s, row, MAY_READ, CAUSE_EXPIRED);
    s->work += s->names;
    int rc = directory
                 ? add_action (s, row, MAY_READ, INSIDE (at->inode), ACCESS_READ_IN)
                 : add_action (s, row, MAY_READ, at, ACCESS_READ);
    if (rc == 0 && directory)
        rc = add_action (s, row, MAY_ADD, INSIDE (at->inode), ACCESS_ADD);
    if (rc == 0)
        rc = add_action (s, row, MAY_CHANGE, at,
                         at->type == DFS__FILE_TYPE__FILE_REGULAR ? ACCESS_PUT
                                                                  : ACCESS_CHANGE);
    if (rc == 0 && directory)
        rc = add_action (s, row, MAY_REMOVE_INSIDE, INSIDE (at->inode), ACCESS_REMOVE);
    if (rc == 0 && at->inode != ROOT_INODE)
        rc = add_action (s, row, MAY_REMOVE, at, ACCESS_REMOVE);
    if (rc == 0)
        rc = add_action (s, row, MAY_MANAGE, at, ACCESS_MANAGE);
    if (rc == 0 && user->mount && row->actions && !s->checks_callers)
        rc = add_cause (s, row, row->actions, CAUSE_ANY_CALLER);
    return rc;
}

static bool may_see (const roster_t *s, const Dfs__User *user)
{
    return s->manages || user->id == s->asker || user->owner == s->asker ||
           (s->reads &&
            (!user->owner || user->anonymous || holder_of (user) == HOLDER_LINK));
}

static int report_one (roster_t *s, char *name, Dfs__RightsReply *out)
{
    const Dfs__User everyone = {.id = PRINCIPAL_ANYONE, .name = name, .group = true};
    const Dfs__User *user = principal_is_everyone (name)
                                ? &everyone
                                : principal_find (&s->ns->catalog, name);

    if (!user)
        return fail_reason (s->err, DFS_ENOENT, REASON_NO_PRINCIPAL, name);
    if (!may_see (s, user))
        return fail (
            s->err, DFS_EPERM,
            "you may not see the access of %s: ask a manager of this directory", name);
    return fill_row (
        s, user,
        message_add (s->arena, out, access, message_new (s->arena, access_row)));
}

static int report_page (roster_t *s, uint32_t after, Dfs__RightsReply *out)
{
    const catalog_t *catalog = &s->ns->catalog;
    size_t bytes = 0;

    for (size_t i = 0; i < catalog->n_users; i++) {
        const Dfs__User *user = catalog->users[i];

        if (user->id <= after || user->removed || user->group || !may_see (s, user))
            continue;
        if (bytes >= PAGE_BYTES || s->work >= PAGE_WORK) {
            set_field (out, next, user->id - 1);
            break;
        }
        Dfs__AccessRow *row = message_new (s->arena, access_row);
        const int rc = fill_row (s, user, row);
        if (rc < 0)
            return rc;
        bytes += dfs__access_row__get_packed_size (row) + s->path.len;
        if (row->actions)
            message_add (s->arena, out, access, row);
    }
    return 0;
}

static int find_object (roster_t *s, const where_t *where)
{
    namespace_t *ns = s->ns;
    place_t *at = &s->at;
    Dfs__RecInode *rec;

    arena_reset (ns->scratch);
    int rc = access_check (&ns->view, ns->scratch, SUBJECT (s->asker), where,
                           WALK_FOLLOW, ACCESS_STAT, at, s->err);
    if (rc < 0 ||
        (rc = inode_must (&ns->view, ns->scratch, at->inode, &rec, s->err)) < 0)
        return rc;
    uint8_t *name =
        memcpy (arena_need (s->arena, at->name_len + 1), at->name, at->name_len);
    at->name = (const char *)name;
    if (place_is_directory (at)) {
        at->parent = rec->parent;
        return dir_path_get (ns, s->arena, at->inode, &s->path, s->err);
    }
    if (!at->parent)
        return fail (s->err, DFS_EINVAL,
                     "the access to a file depends on its name, so give a path");
    s->names = rec->nlink;
    if ((rc = dir_path_get (ns, s->arena, at->parent, &s->path, s->err)) < 0)
        return rc;
    const size_t len = at->parent == ROOT_INODE ? 0 : s->path.len;
    s->path.len = len + 1 + at->name_len;
    s->path.data = memcpy (arena_need (s->arena, s->path.len), s->path.data, len);
    s->path.data[len] = '/';
    memcpy (s->path.data + len + 1, name, at->name_len);
    return 0;
}

int namespace_who (namespace_t *self, const Dfs__Rights *request, uint32_t asker,
                   uint64_t now, arena_t *arena, Dfs__RightsReply *out,
                   dfs_error_t *err)
{
    roster_t s = {
        .ns = self, .arena = arena, .err = err, .asker = asker, .now = now, .names = 1};
    access_verdict_t own;
    int rc = state_begin (self, err);

    dfs__rights_reply__init (out);
    if (rc < 0 || (rc = find_object (&s, WHERE (request))) < 0)
        return rc;
    rc = decide (&s, SUBJECT (asker), &s.at, ACCESS_MANAGE, &own);
    if (rc < 0 || (rc = modes_cover (&self->view, self->scratch, &s.at, err)) < 0)
        return rc;
    s.reads = own.right >= READ;
    s.manages = own.right == MANAGE;
    s.checks_callers = rc > 0 && self->view.level >= FEATURE_MAPPED_CALLERS;
    set_field (out, explained, true);
    message_tell (out, modes_apply, rc > 0);
    s.partial = (!s.manages && !request->who) || s.names > MODE_LINKS_MAX;
    rc = request->who ? report_one (&s, request->who, out)
                      : report_page (&s, request->after, out);
    message_tell (out, partial, s.partial);
    return rc;
}

/* --- the change feed --- */

/* Returns 0 if PERSON has no permission to look up INODE, which may be deleted. */
static int may_learn (view_t *view, arena_t *arena, subject_t person, uint64_t inode)
{
    const unsigned list = ACCESS_READ_IN | ACCESS_NO_MODES;
    view_t latest = *view;
    Dfs__RecInode *rec;
    uint64_t deleted;
    dfs_error_t err;

    if (inode == ROOT_INODE ||
        inode_latest (view, arena, inode, &rec, &deleted, &err) <= 0)
        return 1;
    const place_t at = {.inode = inode, .type = rec->type};
    /* A deleted directory may have led to a share. Old records have no parent. */
    if (deleted ? place_is_directory (&at) : !rec->parent && !rec->last_parent)
        return 1;
    if (!deleted)
        return access_decide (view, arena, person, &at, ACCESS_STAT | ACCESS_NO_MODES,
                              NULL, &err);
    uint64_t dir = rec->hidden ? rec->bucket : rec->parent;
    if (rec->orphan && open_files_orphan_dir (view, arena, rec, &dir, &err) < 0)
        return 1;
    latest.at = INT64_MAX; /* includes deleted directories */
    const int rc =
        access_decide (&latest, arena, person, INSIDE (dir), list, NULL, &err);
    view->broken |= latest.broken;
    return rc;
}

/* Only the person's shares count, because only their loss makes clients drop their
 * caches. An inode stays if the decision fails, so that no cache misses a change. */
size_t namespace_filter_touched (namespace_t *self, uint32_t user, uint64_t *inodes,
                                 size_t n)
{
    const subject_t person = SUBJECT (principal_owner (&self->catalog, user));
    size_t kept = 0;

    if (state_begin (self, NULL) < 0)
        return n;
    self->view.ways = self->ways; /* or each hidden directory scans all shares */
    for (size_t i = 0; i < n; i++) {
        arena_reset (self->scratch);
        if (may_learn (&self->view, self->scratch, person, inodes[i]) != 0)
            inodes[kept++] = inodes[i];
    }
    self->view.ways = NULL;
    return kept;
}
