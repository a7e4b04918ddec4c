/* SPDX-License-Identifier: MPL-2.0 */
/* Compares each inode of the source with its future copy, which belongs to the user and
 * inherits all settings from the destination. doc/reference/semantics.md has the rules.
 *
 * A loss that no program can avoid ends the check. The other losses are collected as
 * needs, and the reason of the refusal tells a client which of them it has to meet. */
#include "broker/namespace/ops/move_check.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/lock.h"
#include "broker/namespace/ops/move_needs.h"
#include "broker/namespace/ops/twin.h"
#include "broker/namespace/quota/quota.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/dirkey.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/usage.h"
#include "broker/namespace/records/xattrs.h"
#include "broker/namespace/versions/bucket.h"
#include "common/map.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/auth/key_grant.h"

#define ABANDONED_NS (10 * SEC) /* clients repeat a request every second */

enum { DEFAULT_POLICY_ID = 1, RENAMED = 1 };

/* An unfinished check. Its slot is free if TOP is 0. */
typedef struct move_progress {
    uint64_t session, request, top, time;
    unmet_t found;
    size_t len;
    uint8_t after[TREE_WALK_PATH_SIZE];
} move_progress_t;

typedef struct check {
    op_t *op;
    const Dfs__Entry *entry;
    arena_t *arena; /* is reset for each inode */
    place_t from, to;
    Dfs__RecInode *top, *source_dir, *dest_dir;
    tracked_t source_bucket, dest_bucket;
    bool admin, manages_dest, into_vault, in_modes, leaves_modes;
    bool by_names;   /* the client renames the files, and creates twins (twin.h) */
    bool drops_key;  /* the top is a key root */
    map_t *key_dirs; /* the directories to which program keys are restricted */
    tree_walk_t walk;
    place_t at; /* the current name */
    unmet_t found;
} check_t;

/* --- findings --- */

/* Writes the current path, from the name of the source on. OUT is empty if the user may
 * not see that path. */
static void show_name (const check_t *self, char out[SHOWN_SIZE])
{
    const tree_walk_t *walk = &self->walk;

    *out = 0;
    if (walk->len > 0 &&
        access_decide (self->op->view, self->arena, SUBJECT_OF (self->op), &self->at,
                       ACCESS_READ_IN, NULL, NULL) <= 0)
        return;
    if (snprintf (out, SHOWN_SIZE, "%.*s%s%.*s", (int)self->from.name_len,
                  self->from.name, walk->len ? "/" : "",
                  (int)(walk->len - tree_walk_enters (walk)), walk->path) >= SHOWN_SIZE)
        memcpy (out + SHOWN_SIZE - sizeof "...", "...", sizeof "...");
}

static int refuse_loss (const check_t *self, enum loss loss, dfs_error_t *err)
{
    char name[SHOWN_SIZE];

    show_name (self, name);
    return fail_reason (err, DFS_EPERM, REASON_MOVE_LOSES, (unsigned)loss,
                        *name ? name : NULL);
}

static int note_need (check_t *self, enum need need, enum loss loss)
{
    if (need > self->found.need) {
        self->found = (unmet_t){.need = need, .loss = loss};
        show_name (self, self->found.name);
    }
    return 0;
}

/* CARRIED says whether 'dfs-client mv' would give the setting to the copy. */
static int note_loss (check_t *self, enum loss loss, bool carried, dfs_error_t *err)
{
    return carried ? note_need (self, NEED_CLIENT, loss)
                   : refuse_loss (self, loss, err);
}

/* --- one inode --- */

static int check_policy (check_t *self, const Dfs__RecInode *rec, dfs_error_t *err)
{
    const uint32_t from = rec->policy, to = self->dest_dir->policy;
    const bool assigned = from != self->source_dir->policy && from != DEFAULT_POLICY_ID;

    if (from == to || rec->type == DFS__FILE_TYPE__FILE_SYMLINK)
        return 0;
    if (lock_check_reassign (self->op, from, to, NULL) < 0)
        return refuse_loss (self, LOSS_LOCK, err);
    return assigned || catalog_is_weaker (self->op->view->catalog, from, to)
               ? note_need (self, NEED_POLICY, LOSS_UNKNOWN)
               : 0;
}

/* An owner matters for that user's quota, and for enforced modes. A privileged program
 * keeps an owner who has a UID, because it copies the UID. */
static int check_owner (check_t *self, const Dfs__RecInode *rec, dfs_error_t *err)
{
    const catalog_t *catalog = self->op->view->catalog;
    const int in_modes =
        self->in_modes || rec->type != DFS__FILE_TYPE__FILE_DIRECTORY
            ? self->in_modes
            : acl_enforces (self->op->view, self->arena, self->at.inode, err);

    if (in_modes < 0)
        return in_modes;
    const Dfs__User *owner =
        catalog_user (catalog, in_modes ? inode_owner (rec) : usage_owner (rec));
    if (!owner || owner->removed || owner->id == principal_creator (self->op))
        return 0;
    const bool carried = owner->uid && inode_ids (catalog, rec).uid == owner->uid &&
                         principal_may_chown (catalog, self->op->user) &&
                         self->entry->caller_uid == 0;
    const bool sets_owner =
        self->admin && self->op->view->level >= FEATURE_CHANGE_OWNER;
    return carried && !self->admin ? 0 : note_loss (self, LOSS_OWNER, sets_owner, err);
}

/* Under enforced modes, the group's permissions must not pass to another group. */
static int check_group (check_t *self, const Dfs__RecInode *rec, dfs_error_t *err)
{
    const catalog_t *catalog = self->op->view->catalog;

    if (!self->in_modes || self->leaves_modes ||
        (rec->mode >> 3 & 7) == (rec->mode & 7))
        return 0;
    const uint32_t given =
        self->dest_dir->mode & S_ISGID
            ? inode_ids (catalog, self->dest_dir).gid
            : principal_gid (catalog_user (catalog, principal_creator (self->op)));
    const uint32_t gid = inode_ids (catalog, rec).gid, caller = self->op->caller;
    const bool may_chgrp =
        !self->entry->caller_uid ||
        (caller && principal_has_gid (catalog, catalog_user (catalog, caller), gid));
    if (gid == given ||
        (!self->admin && principal_may_chown (catalog, self->op->user) && may_chgrp))
        return 0;
    return note_loss (self, LOSS_GROUP, self->admin, err);
}

/* Outside enforced modes, every reader of the destination can read the copy. */
static int check_mode (check_t *self, const Dfs__RecInode *rec, dfs_error_t *err)
{
    const uint32_t open = rec->type == DFS__FILE_TYPE__FILE_DIRECTORY ? 0055 : 0044;

    if (!self->leaves_modes ||
        ((rec->mode & open) == open &&
         xattrs_acl (self->op->view, rec, XATTR_ACL_ACCESS).len == 0))
        return 0;
    return note_loss (self, LOSS_MODES,
                      self->admin && self->from.type == DFS__FILE_TYPE__FILE_DIRECTORY,
                      err);
}

/* Notes a setting of the current directory. Only its manager may repeat it. */
static int note_setting (check_t *self, enum loss loss, dfs_error_t *err)
{
    const int rc =
        access_decide (self->op->view, self->arena, SUBJECT_OF (self->op), &self->at,
                       ACCESS_MANAGE | ACCESS_NO_MODES, NULL, err);

    return rc < 0 ? rc : note_loss (self, loss, rc && self->manages_dest, err);
}

static int check_permissions (check_t *self, dfs_error_t *err)
{
    Dfs__RecAcl *acl;
    int rc = acl_get (self->op->view, self->arena, self->at.inode, &acl, err);

    if (rc <= 0)
        return rc;
    if ((acl->closed || acl->n_shares > 0) &&
        (rc = note_setting (self, acl->closed ? LOSS_PRIVATE : LOSS_SHARES, err)) < 0)
        return rc;
    if (acl->anonymous || acl->home)
        return refuse_loss (self, acl->home ? LOSS_REMOTE : LOSS_PUBLIC, err);
    if (acl->enforce_modes && (rc = note_loss (self, LOSS_MODES, self->admin, err)) < 0)
        return rc;
    if (!(acl->closed || acl->enforce_modes) ||
        !bucket_is_versioned (&self->source_bucket))
        return 0;
    /* The source must stay, because it protects its versions. */
    return self->by_names
               ? note_need (self, NEED_GUARD, LOSS_PRIVATE)
               : refuse_loss (self, acl->closed ? LOSS_PRIVATE : LOSS_MODES, err);
}

/* Refuses a directory at which a move name by name would stop halfway. */
static int check_obstacles (check_t *self, const dirstat_t *row, dfs_error_t *err)
{
    char name[SHOWN_SIZE];
    const int rc = access_decide (self->op->view, self->arena, SUBJECT_OF (self->op),
                                  INSIDE (self->at.inode), ACCESS_READ_IN, NULL, err);

    if (rc < 0 || (rc > 0 && !quota_is_exceeded (row)))
        return rc < 0 ? rc : 0;
    show_name (self, name);
    return fail_reason (err, DFS_EPERM, REASON_MOVE_OBSTACLE, (unsigned)rc,
                        *name ? name : NULL);
}

/* Returns RENAMED for a key root that a client can rename into the copy. A vault
 * protects the content of any key root at least as well as its own key does. */
static int check_directory (check_t *self, const Dfs__RecInode *rec, dfs_error_t *err)
{
    dirstat_t row;
    tracked_t bucket;
    int rc = dirstat_read (self->op->view, self->at.inode, &row, err);

    if (rc < 0)
        return rc;
    if (rec->key_id != self->top->key_id && !self->into_vault) {
        if (self->source_bucket.dir || self->dest_bucket.dir ||
            row.n[D_LOCKED_BUCKETS] || (self->leaves_modes && !self->admin))
            return refuse_loss (self, LOSS_KEY, err);
        note_need (self, self->leaves_modes ? NEED_CLIENT : NEED_RENAMES, LOSS_MODES);
        return RENAMED;
    }
    if ((rc = check_permissions (self, err)) < 0)
        return rc;
    if ((row.n[D_QUOTA_BYTES] || row.n[D_QUOTA_FILES]) &&
        (rc = note_setting (self, LOSS_QUOTA, err)) < 0)
        return rc;
    if (self->by_names && (rc = check_obstacles (self, &row, err)) < 0)
        return rc;
    if (map_get (self->key_dirs, self->at.inode))
        return refuse_loss (self, LOSS_PROGRAM_KEY, err);
    rc = bucket_read (self->op->view, self->op->scratch, self->at.inode, &bucket, err);
    return rc > 0 ? refuse_loss (self, LOSS_BUCKET, err) : rc;
}

/* Returns 0, RENAMED or a negative code. */
static int check_inode (check_t *self, const Dfs__RecInode *rec, dfs_error_t *err)
{
    int rc = rec->elsewhere ? refuse_loss (self, LOSS_REMOTE, err) : 0;

    if (rec->type == DFS__FILE_TYPE__FILE_DIRECTORY)
        rc = check_directory (self, rec, err);
    if (rc == 0 && self->by_names && self->dest_bucket.dir)
        rc = twin_check_key (self->op, self->entry->op->rename, self->to, &self->walk,
                             rec->type, err);
    const bool splits_link = self->dest_bucket.dir && rec->nlink > 1;
    if (rc == 0 && self->by_names) /* only a copy can split hard links */
        return splits_link ? fail_reason (err, DFS_EXDEV, REASON_BUCKET_LINK) : 0;
    /* mv(1) stops at a second name, after it has moved a part of the tree. */
    if (rc == 0 && splits_link && self->from.type == DFS__FILE_TYPE__FILE_DIRECTORY)
        rc = note_need (self, NEED_SPLIT, LOSS_UNKNOWN);
    if (rc == 0)
        rc = check_policy (self, rec, err);
    if (rc == 0)
        rc = check_mode (self, rec, err);
    if (rc == 0)
        rc = check_owner (self, rec, err);
    return rc == 0 ? check_group (self, rec, err) : rc;
}

/* --- the tree --- */

/* Returns the progress of this request, an empty slot, or NULL if all are in use. */
static move_progress_t *find_progress (const check_t *self)
{
    namespace_t *ns = self->op->ns;
    move_progress_t *unused = NULL;

    if (!ns->moves)
        ns->moves = memory_zalloc (MOVE_CHECKS_MAX * sizeof *ns->moves);
    for (move_progress_t *slot = ns->moves; slot < ns->moves + MOVE_CHECKS_MAX;
         slot++) {
        if (slot->top == self->from.inode && slot->session == self->entry->session &&
            slot->request == self->entry->request)
            return slot;
        if (!slot->top || (!unused && self->op->time - slot->time > ABANDONED_NS))
            unused = slot;
    }
    if (unused)
        *unused = (move_progress_t){.found = self->found};
    return unused;
}

/* Returns 1 if names remain, else 0 or a negative code. */
static int check_names (check_t *self, dfs_error_t *err)
{
    for (int i = 0; i < MOVE_CHECK_STEP; i++) {
        Dfs__RecInode *rec;

        arena_reset (self->arena);
        int rc = tree_walk_next (&self->walk, self->arena, &self->at, &rec, err);
        if (rc <= 0)
            return rc;
        if (rec->type == DFS__FILE_TYPE__FILE_DIRECTORY &&
            !tree_walk_enters (&self->walk))
            return refuse_loss (self, LOSS_UNKNOWN, err);
        if ((rc = check_inode (self, rec, err)) < 0)
            return rc;
        if (rc == RENAMED)
            tree_walk_skip (&self->walk);
    }
    return 1;
}

static int check_content (check_t *self, dfs_error_t *err)
{
    move_progress_t *slot = find_progress (self);
    ProtobufCBinaryData after = {0};

    if (slot) {
        after = (ProtobufCBinaryData){slot->len, slot->after};
        self->found = slot->found;
        slot->top = 0;
    }
    int rc = tree_walk_resume (&self->walk, self->op, self->from.inode, &after, err);
    if (rc < 0 || (rc = check_names (self, err)) <= 0)
        return rc;
    if (slot) {
        *slot = (move_progress_t){.session = self->entry->session,
                                  .request = self->entry->request,
                                  .top = self->from.inode,
                                  .time = self->op->time,
                                  .found = self->found,
                                  .len = self->walk.len};
        memcpy (slot->after, self->walk.path, slot->len);
    }
    return fail_reason (err, DFS_EAGAIN, REASON_MOVE_CHECK_CONTINUES);
}

static int find_key_dirs (check_t *self, dfs_error_t *err)
{
    const catalog_t *catalog = self->op->view->catalog;
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < catalog->n_users; i++) {
        Dfs__User *key = catalog->users[i];
        Dfs__KeyGrant grant;

        for (size_t k = 0; rc == 0 && key_grant_at (key, k, &grant); k++)
            if (grant.dir && !key->removed && !key->anonymous &&
                (rc = dir_settings_resolve (self->op->view, &grant.dir, err)) == 0 &&
                !map_get (self->key_dirs, grant.dir))
                map_put (self->key_dirs, grant.dir, key);
    }
    return rc;
}

/* --- the request --- */

static int find_places (check_t *self, const Dfs__OpRename *rename, dfs_error_t *err)
{
    view_t *view = self->op->view;
    arena_t *arena = self->op->scratch;
    int rc = walk_existing (view, arena, WHERE_FROM (rename), 0, &self->from, err);

    if (rc < 0 || (rc = walk (view, arena, WHERE_TO (rename), 0, &self->to, err)) < 0)
        return rc;
    if (self->from.name_len == 0 || self->to.name_len == 0)
        return fail_reason (err, DFS_EINVAL, REASON_ROOT_MOVE);
    self->at = self->from;
    rc = inode_must (view, arena, self->from.inode, &self->top, err);
    if (rc == 0)
        rc = inode_must (view, arena, self->from.parent, &self->source_dir, err);
    return rc < 0 ? rc
                  : inode_must (view, arena, self->to.parent, &self->dest_dir, err);
}

static int find_boundaries (check_t *self, dfs_error_t *err)
{
    view_t *view = self->op->view;
    arena_t *arena = self->op->scratch;
    const uint64_t from = self->from.parent, to = self->to.parent;
    Dfs__DirKey *key;
    access_verdict_t dest;
    int rc;

    if ((rc = bucket_find (view, arena, from, &self->source_bucket, err)) < 0 ||
        (rc = bucket_find (view, arena, to, &self->dest_bucket, err)) < 0 ||
        (rc = access_decide (view, arena, SUBJECT_OF (self->op), &self->to,
                             ACCESS_MANAGE_IN | ACCESS_NO_MODES, &dest, err)) < 0 ||
        (rc = dirkey_read (view, arena, self->dest_dir->key_id, &key, err)) < 0)
        return rc;
    self->admin = principal_is_admin (view->catalog, self->op->user);
    self->manages_dest = dest.right == DFS__RIGHT__RIGHT_MANAGE;
    self->into_vault = rc > 0 && key->kind == DFS__DIR_KEY_KIND__DIR_KEY_END_TO_END;
    self->drops_key = self->top->key_id != self->source_dir->key_id &&
                      self->top->key_id != self->dest_dir->key_id && !self->into_vault;
    if ((rc = acl_enforces (view, arena, from, err)) <= 0 ||
        (rc = acl_enforces (view, arena, to, err)) < 0)
        return rc;
    self->in_modes = true;
    self->leaves_modes = rc == 0;
    return 0;
}

/* Returns 1 if only a bucket prevents the rename, and the user may move every file. */
static int can_have_twin (const check_t *self, dfs_error_t *err)
{
    if (self->from.type != DFS__FILE_TYPE__FILE_DIRECTORY || self->leaves_modes ||
        self->top->key_id != self->dest_dir->key_id)
        return 0;
    return access_decide (self->op->view, self->op->scratch, SUBJECT_OF (self->op),
                          &self->from, ACCESS_WRITE_IN | ACCESS_NO_MODES, NULL, err);
}

int move_check (op_t *op, const Dfs__Entry *entry, dfs_error_t *err)
{
    check_t self = {.op = op, .entry = entry, .arena = op->ns->item};
    int rc = find_places (&self, entry->op->rename, err);

    if (rc < 0 || (rc = find_boundaries (&self, err)) < 0)
        return rc;
    self.by_names = entry->op->rename->step == DFS__RENAME_STEP__RENAME_CHECK;
    if (self.by_names && (rc = can_have_twin (&self, err)) <= 0)
        return rc;
    arena_reset (self.arena);
    if (self.from.type == DFS__FILE_TYPE__FILE_DIRECTORY) {
        self.key_dirs = map_new (0);
        rc = find_key_dirs (&self, err);
    }
    if (rc == 0)
        rc = check_inode (&self, self.top, err);
    if (rc == 0 && self.key_dirs)
        rc = check_content (&self, err);
    map_destroy (&self.key_dirs, NULL);
    return rc < 0 ? rc
                  : move_needs_refuse (&self.found, self.by_names, self.drops_key, err);
}
