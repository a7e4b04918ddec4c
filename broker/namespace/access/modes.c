/* SPDX-License-Identifier: MPL-2.0 */
/* Evaluates modes and POSIX ACLs in the trees that enforce them. The walk goes upward,
 * because a request can address an inode by its number. A user without a UID counts as
 * one of the others, except on the files that this user has uploaded. */
#include <string.h>
#include <sys/stat.h>

#include "broker/namespace/access/decision.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/hardlinks.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/open_files.h"
#include "broker/namespace/records/xattrs.h"
#include "broker/namespace/versions/version_key.h"
#include "common/units.h"

bool modes_restrict (const decision_t *d)
{
    return !d->exempt && acl_any_enforces (d->view, d->arena);
}

/* --- one inode --- */

static int in_group (const void *arg, uint32_t gid)
{
    const decision_t *d = arg;

    for (size_t i = 0; d->subject.local && i < d->subject.local->n_gids; i++)
        if (d->subject.local->gids[i] == gid)
            return 1;
    return principal_has_gid (d->view->catalog, d->ids, gid);
}

bool modes_grant (const decision_t *d, const Dfs__RecInode *rec, unsigned needed)
{
    const inode_ids_t ids = inode_ids (d->view->catalog, rec);
    const uint32_t guest = d->subject.local ? d->subject.local->uid : UINT32_MAX;
    const posix_user_t user = {d->ids && d->ids->has_uid ? d->ids->uid : guest,
                               in_group, d};

    /* The owner has every permission, because the owner could change the mode. */
    if (needed == 0 || (ids.uid == UINT32_MAX ? d->ids && inode_owner (rec) == d->person
                                              : ids.uid == user.uid))
        return true;
    /* The directories that protected a noncurrent version may no longer exist. */
    if (rec->hidden || needed & MODE_OWNER)
        return false;
    const posix_acl_t acl = xattrs_acl (d->view, rec, XATTR_ACL_ACCESS);
    /* Linux checks reading separately, so another group entry may grant it. */
    return posix_acl_allows (acl, rec->mode, ids.gid, &user, needed) ||
           (needed > MODE_R && d->view->level >= FEATURE_SEPARATE_READ &&
            posix_acl_allows (acl, rec->mode, ids.gid, &user, MODE_R) &&
            posix_acl_allows (acl, rec->mode, ids.gid, &user, needed - MODE_R));
}

bool access_mode_admits (view_t *view, arena_t *arena, subject_t subject,
                         const Dfs__RecInode *rec)
{
    const decision_t d = decision_begin (view, arena, subject, NULL, ACCESS_READ, NULL);

    return modes_grant (&d, rec,
                        rec->type == DFS__FILE_TYPE__FILE_DIRECTORY ? MODE_X : MODE_R);
}

/* --- the ancestors --- */

/* Finds the directory that contains, or last contained, the inode ID. */
static int find_parent (view_t *view, arena_t *arena, uint64_t id,
                        const Dfs__RecInode *rec, uint64_t *dir, dfs_error_t *err)
{
    version_key_t key;
    place_t at = {.parent = rec->bucket};

    *dir = rec->parent;
    if (rec->orphan && rec->last_parent)
        return open_files_orphan_dir (view, arena, rec, dir, err);
    if (!rec->hidden)
        return 0;
    int rc = version_key_of_inode (view, arena, id, &key, err);
    if (rc > 0)
        rc = version_key_place (view, arena, &key, &at, err);
    *dir = at.parent;
    return rc < 0 ? rc : 0;
}

int modes_cover (view_t *view, arena_t *arena, const place_t *at, dfs_error_t *err)
{
    uint64_t dir = place_is_directory (at) ? at->inode : at->parent;
    Dfs__RecInode *rec;
    int rc = 0;

    if (!dir && at->inode && (rc = inode_must (view, arena, at->inode, &rec, err)) == 0)
        rc = find_parent (view, arena, at->inode, rec, &dir, err);
    return rc < 0 ? rc : acl_enforces (view, arena, dir, err);
}

/* Walks up to the first inode that denies the access. That denial counts if it lies in
 * an enforcing tree. OLD selects the records at view->at instead of the latest ones. */
static int check_upward (decision_t *d, uint64_t dir, uint64_t inode, unsigned needed,
                         bool old)
{
    const size_t mark = arena_mark (d->arena);

    for (unsigned depth = 0; inode > ROOT_INODE && depth <= DEPTH_MAX; depth++) {
        Dfs__RecInode *rec;

        if (inode == d->top)
            return 1;
        int rc = old ? inode_read (d->view, d->arena, inode, &rec, d->err) : 0;
        if (rc == 0 || rc == DFS_EPRUNED)
            rc = dir_settings_latest (d->view, d->arena, &inode, &rec, d->err);
        if (rc <= 0)
            return rc < 0 ? rc : 1;
        const bool directory = rec->type == DFS__FILE_TYPE__FILE_DIRECTORY;
        if (!dir &&
            (rc = find_parent (d->view, d->arena, inode, rec, &dir, d->err)) < 0)
            return rc;
        if (!modes_grant (d, rec, needed)) {
            d->verdict.limit = (access_reason_t){.cause = CAUSE_MODE, .inode = inode};
            rc = acl_enforces (d->view, d->arena, directory ? inode : dir, d->err);
            return rc < 0 ? rc : !rc;
        }
        inode = dir;
        dir = 0;
        needed = MODE_X;
        arena_rewind (d->arena, mark);
    }
    /* Old records can form a cycle after moves. A denial for that reason would end with
     * the erasure of one of them, even where no mode is enforced. */
    return inode <= ROOT_INODE || (old && d->view->level >= FEATURE_KEPT_HEIRS);
}

/* Does the subject have NEEDED on INODE, and may it search all enforcing ancestors? DIR
 * is the directory of a file, or 0 for the one in its record. In the history, both the
 * old and the latest attributes must allow the access. */
static int allow (decision_t *d, uint64_t dir, uint64_t inode, unsigned needed)
{
    const int rc = check_upward (d, dir, inode, needed, false);

    return rc <= 0 || !d->view->at || d->view->at == INT64_MAX
               ? rc
               : check_upward (d, dir, inode, needed, true);
}

/* --- the object --- */

/* May the subject remove the name of INODE from the parent or, if INODE is 0, add one?
 */
static int allow_name (decision_t *d, uint64_t inode)
{
    const uint64_t dir = d->at->parent;
    Dfs__RecInode *rec;
    int rc = allow (d, 0, dir, MODE_W | MODE_X);

    if (rc <= 0 || !dir || !inode ||
        (rc = inode_must (d->view, d->arena, dir, &rec, d->err)) < 0)
        return rc;
    if (!(rec->mode & S_ISVTX) || modes_grant (d, rec, MODE_OWNER))
        return 1;
    /* Only the entry may enforce modes, and the sticky bit belongs to its parent. */
    if (d->view->level >= FEATURE_TRANSFER_RULES &&
        (rc = acl_enforces (d->view, d->arena, dir, d->err)) <= 0)
        return rc < 0 ? rc : 1;
    rc = allow (d, dir, inode, MODE_OWNER);
    d->verdict.limit.inode = dir; /* its sticky bit is the cause of a denial */
    return rc;
}

/* A hard-linked file that is addressed by its number needs one name through which the
 * subject has both the permission of dfs and NEEDED. */
static int allow_inode (decision_t *d, unsigned needed)
{
    const place_t *at = d->at;
    uint64_t dir = 0;

    /* The latest modes of the old place count, and heirs.c checks the latest place. */
    if (!at->parent && d->view->at && d->view->at != INT64_MAX && needed == MODE_R &&
        d->view->level >= FEATURE_HISTORY_HEIRS) {
        Dfs__RecInode *rec;
        const int rc = inode_read (d->view, d->arena, at->inode, &rec, d->err);

        if (rc < 0 && rc != DFS_EPRUNED)
            return rc;
        if (rc > 0 && !rec->hidden && !rec->orphan)
            return allow (d, rec->parent, at->inode, needed);
    }
    for (int i = 0; !at->parent && !d->view->at && i < MODE_LINKS_MAX; i++) {
        access_verdict_t here;
        int rc = hardlinks_next (d->view, at->inode, &dir, d->err);

        if (rc == 0)
            break;
        if (rc < 0 || (rc = permissions_in (d, dir, &here)) < 0)
            return rc;
        rc = rc >= (needed & MODE_W ? ADD : READ) ? allow (d, dir, at->inode, needed)
                                                  : 0;
        if (rc > 0 && here.right >= access_rules[d->action].existing)
            d->verdict = here;
        if (rc != 0)
            return rc;
    }
    return dir ? 0 : allow (d, at->parent, at->inode, needed);
}

/* Checks the file that has taken the name of an old version. From FEATURE_HISTORY_HEIRS
 * on, heirs.c replaces this frozen rule. */
static int allow_old_version (const decision_t *then)
{
    const place_t *at = then->at;
    view_t now = *then->view;
    decision_t d = *then;
    uint64_t dir = at->parent;
    Dfs__RecDentry *current;
    Dfs__RecInode *rec;

    now.at = now.at_ns = 0;
    d.view = &now;
    int rc = inode_read (&now, d.arena, at->inode, &rec, d.err);
    if (rc > 0 && rec->nlink == 1) /* the file may be in another directory now */
        return allow (&d, 0, at->inode, MODE_R);
    if (rc < 0 || (rc > 0 && rec->nlink > 0))
        return rc;
    if (!dir || at->name_len == 0)
        return 1;
    if ((rc = dir_settings_resolve (&now, &dir, d.err)) == 0)
        rc = dentry_read (&now, d.arena, dir, at->name, at->name_len, &current, d.err);
    if (rc <= 0 || current->type != at->type)
        return rc < 0 ? rc : 1;
    return allow (&d, dir, current->inode, MODE_R);
}

/* --- removing or reading a tree --- */

typedef struct tree_check {
    uint64_t *pending; /* directories */
    size_t n_pending, visited;
    bool reads;
} tree_check_t;

/* Checks that the user could empty DIR, or read its entries, and adds its
 * subdirectories to the pending ones. */
static int check_directory (decision_t *d, tree_check_t *self, uint64_t dir)
{
    const unsigned all = MODE_R | MODE_X | (self->reads ? 0 : MODE_W);
    uint8_t key[KEY_MAX + 1];
    Dfs__RecInode *rec;
    MDB_val k, v;

    arena_reset (d->arena);
    int rc = dentry_none (d->view, dir, d->err);
    if (rc != 0 || (rc = inode_must (d->view, d->arena, dir, &rec, d->err)) < 0)
        return rc;
    if (!modes_grant (d, rec, all) &&
        (rc = acl_enforces (d->view, d->arena, dir, d->err)) != 0)
        return rc < 0 ? rc : 0;
    const bool sticky = rec->mode & S_ISVTX && !modes_grant (d, rec, MODE_OWNER);
    const unsigned each = self->reads ? MODE_R : sticky ? MODE_OWNER : 0;
    uint64_t subdirs = rec->has_subdirs ? rec->subdirs : UINT64_MAX;
    for (size_t len = key_id (key, dir); each || subdirs > 0; len = k.mv_size + 1) {
        Dfs__RecDentry *entry;

        rc = table_seek (d->view, T_DENTRY, key, len, &k, &v, d->err);
        if (rc <= 0 || get_be64 (k.mv_data) != dir || k.mv_size > KEY_MAX)
            return rc < 0 ? rc : 1;
        if (++self->visited > MODE_TREE_MAX)
            return fail_reason (d->err, DFS_ETOOBIG, REASON_MODES_TREE_LIMIT,
                                MODE_TREE_MAX);
        *(uint8_t *)mempcpy (key, k.mv_data, k.mv_size) = 0;
        arena_reset (d->arena);
        rc = dentry_read (d->view, d->arena, dir, (const char *)key + 8, k.mv_size - 8,
                          &entry, d->err);
        if (rc > 0 && each)
            rc = allow (d, dir, entry->inode, each);
        if (rc <= 0)
            return rc;
        if (entry->type == DFS__FILE_TYPE__FILE_DIRECTORY) {
            self->pending[self->n_pending++] = entry->inode;
            subdirs--;
        }
    }
    return 1;
}

/* One log entry acts on the whole tree, so every directory in it is checked first. */
static int allow_tree (const decision_t *top, bool reads)
{
    decision_t d = *top;
    int rc = acl_tree_enforces (d.view, d.arena, d.at->inode, d.err);

    if (rc <= 0)
        return rc < 0 ? rc : 1;
    tree_check_t check = {.reads = reads,
                          .pending =
                              arena_alloc (d.arena, MODE_TREE_MAX * sizeof (uint64_t))};
    if (!check.pending)
        return refuse (d.err, DFS_ENOMEM);
    d.arena = arena_new (16 * MIB); /* reset for each entry */
    rc = check_directory (&d, &check, d.at->inode);
    while (rc > 0 && check.n_pending > 0)
        rc = check_directory (&d, &check, check.pending[--check.n_pending]);
    arena_destroy (&d.arena);
    return rc;
}

int modes_read_tree (const decision_t *d)
{
    return allow_tree (d, true);
}

int modes_decide (decision_t *d)
{
    const access_rule_t *rule = &access_rules[d->action];
    const place_t *at = d->at;
    const bool directory = place_is_directory (at), put = d->action == ACCESS_PUT;

    d->verdict.limit = (access_reason_t){0};
    if (!rule->existing)
        return allow (d, at->parent, at->inode, rule->mode);
    if (rule->flags & ON_PARENT)
        return rule->mode ? allow (d, 0, at->parent, rule->mode) : 1;
    if (!at->inode)
        return rule->flags & ON_NEW_NAME ? allow_name (d, at->in_way)
                                         : allow (d, 0, at->parent, MODE_X);
    if (put && directory) /* it gets an encryption key */
        return allow_inode (d, MODE_OWNER);
    if (rule->flags & ON_NAME || (put && at->type != DFS__FILE_TYPE__FILE_REGULAR)) {
        const int rc = allow_name (d, at->inode);
        return rc > 0 && directory && rule->flags & ON_TREE ? allow_tree (d, false)
                                                            : rc;
    }
    if (rule->mode != MODE_R)
        return allow_inode (d, rule->mode);
    const int rc = allow_inode (d, directory ? MODE_R | MODE_X : MODE_R);
    return rc > 0 && !directory && d->view->at && d->view->level < FEATURE_HISTORY_HEIRS
               ? allow_old_version (d)
               : rc;
}
