/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the two passes of a restore that modify the tree, on the storage thread.
 * The remove pass deletes every name that does not belong in the tree. The add pass
 * then brings back the missing names, and updates the others. A deleted inode comes
 * back under its old number, so its settings, access keys and mounts work again. An
 * inode that still exists elsewhere is copied.
 *
 * In all entries of a restore, op->index is the index of the restore's first change, so
 * the history shows one atomic change. Neither pass replaces a record twice. */
#include <string.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/content/page.h"
#include "broker/namespace/ops/inherit.h"
#include "broker/namespace/ops/ops.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/hardlinks.h"
#include "broker/namespace/records/key_roots.h"
#include "broker/namespace/records/object_headers.h"
#include "broker/namespace/records/recent_changes.h"
#include "broker/namespace/records/xattrs.h"
#include "broker/namespace/restore/restore_links.h"
#include "broker/namespace/restore/restore_private.h"
#include "msgs/features.h"
#include "msgs/path.h"
#include "msgs/transport/envelope.h"

/* Returns true if a change of the file in PAIR may need a version or an event. */
static bool changes_key (const restore_t *r, const pair_t *pair)
{
    return pair->flags & DIR_VERSIONED || r->op->view->level >= FEATURE_EVENTS;
}

/* --- the remove pass --- */

static int remove_name (restore_t *r, const pair_t *pair, uint64_t id, bool directory,
                        dfs_error_t *err)
{
    op_t *op = r->op;
    int rc = changes_key (r, pair) && !directory
                 ? restore_new_version (r, pair, id, 0, NULL, err)
                 : 0;

    if (rc == 0)
        rc = dentry_displace (op, pair->dir, pair->name, pair->len, err);
    if (rc == 0)
        rc = touch_directory (op, pair->dir, NULL, -directory, err);
    const place_t at = {pair->dir, pair->name, pair->len, .inode = id};
    return rc < 0 ? rc : inode_unlink (op, &at, err);
}

static int visit_to_remove (restore_t *r, pair_t *pair, dfs_error_t *err)
{
    const bool directory = side_is_directory (&pair->have);
    int rc = pair->have.id ? restore_decide (r, pair, err) : 0;

    if (rc < 0 || !pair->have.id)
        return rc;
    if (pair->decision == DECISION_KEEP && directory)
        return restore_descend (r, pair, pair->want.id, pair->have.id, 0, err);
    if (pair->decision != DECISION_REPLACE)
        return 0;
    return directory ? restore_descend (r, pair, 0, pair->have.id, DIR_TO_REMOVE, err)
                     : remove_name (r, pair, pair->have.id, false, err);
}

/* Removes DIR if it is flagged for removal and empty. A directory that contains a
 * mirror is not empty, and stays. */
static int leave_to_remove (restore_t *r, uint64_t dir, unsigned flags,
                            dfs_error_t *err)
{
    pair_t pair;
    int rc = flags & DIR_TO_REMOVE ? dentry_none (r->op->view, dir, err) : 0;

    restore_position (r, &pair);
    return rc <= 0 ? rc : remove_name (r, &pair, dir, true, err);
}

const pass_t restore_remove_pass = {visit_to_remove, leave_to_remove};

/* --- the add pass: records --- */

/* Gives the record of pair->have, in memory, the source's content and attributes. Its
 * policy and links stay, and normally its owner. */
static int copy_from_source (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    op_t *op = r->op;
    const Dfs__RecInode *want = pair->want.rec;
    Dfs__RecInode *rec = pair->have.rec;
    int rc = 0;

    if (!restore_same_content (r, pair))
        rc = file_take_content (op, rec, want, err);
    else if (rec->root)
        rc = page_share (op, rec->root, 1, err);
    inherit_set_mode (rec, want->mode, want->setuid);
    rec->has_uid = want->has_uid;
    rec->uid = want->uid;
    rec->has_gid = want->has_gid;
    rec->gid = want->gid;
    if (pair->new_owner)
        restore_copy_owner (rec, want);
    /* The one-day rule must not begin again for the owner of old content. */
    if (pair->new_owner && want->has_born_ns && want->born_ns < rec->born_ns)
        rec->born_ns = want->born_ns;
    rec->has_atime_ns = want->has_atime_ns;
    rec->atime_ns = want->atime_ns;
    rec->mtime_ns = want->mtime_ns;
    rec->n_xattrs = want->n_xattrs;
    rec->xattrs = want->xattrs;
    object_headers_restore (op, pair->have.id, rec);
    set_field (rec, restored, op->index);
    return rc;
}

/* Stores REC as the record of the new or deleted inode ID, with the name of PAIR. */
static int add_inode (restore_t *r, uint64_t id, Dfs__RecInode *rec, const pair_t *pair,
                      dfs_error_t *err)
{
    op_t *op = r->op;

    rec->nlink = 1;
    rec->since = rec->version = op->index;
    object_headers_restore (op, id, rec);
    inode_stamp (op, rec, true);
    rec->has_orphan = rec->has_orphan_owner = false;
    rec->has_last_parent = rec->has_last_scope = rec->has_last_name = false;
    if (rec->type == DFS__FILE_TYPE__FILE_DIRECTORY)
        set_field (rec, subdirs, 0);
    set_field (rec, restored, op->index);
    hardlinks_set_parent (op, rec, pair->dir);
    inode_touch (op, id);
    int rc = restore_new_version (r, pair, 0, id, rec, err);
    if (rc == 0)
        rc = xattrs_drop_public_acl (op, rec, err);
    if (rc == 0)
        rc = inode_add (op, id, rec, err);
    return rc < 0 || rec->type != DFS__FILE_TYPE__FILE_DIRECTORY
               ? rc
               : key_roots_add (op, r->arena, rec->key_id, id, pair->dir, err);
}

/* Brings back the deleted inode ID, whose last record is LATEST. */
static int revive (restore_t *r, const pair_t *pair, uint64_t id, Dfs__RecInode *latest,
                   dfs_error_t *err)
{
    pair_t revived = *pair;

    inode_part_owner (r->op, latest);
    message_tell (latest, key_id, pair->want.rec->key_id);
    dir_settings_note_move (r->op, latest, pair->dir);
    revived.have = (side_t){id, latest->type, latest};
    int rc = copy_from_source (r, &revived, err);
    if (rc == 0)
        rc = add_inode (r, id, latest, pair, err);
    return rc < 0 || !side_is_directory (&pair->want)
               ? rc
               : dir_settings_revive (r->op, id, err);
}

/* Adds a copy of the source. LATEST is the latest record of the source, or NULL. */
static int add_copy (restore_t *r, const pair_t *pair, const Dfs__RecInode *latest,
                     uint32_t policy, uint64_t *id, dfs_error_t *err)
{
    op_t *op = r->op;
    Dfs__RecInode rec = *pair->want.rec;
    int rc = rec.root ? page_share (op, rec.root, 1, err) : 0;

    *id = op->ns->counters[C_NEXT_INODE]++;
    rec.has_linked = rec.linked = false;
    message_tell (&rec, version_tree, 0);
    if (latest && r->state->in_place)
        restore_copy_owner (&rec, latest);
    set_field (&rec, policy, policy);
    set_field (&rec, origin, pair->want.id);
    set_field (&rec, origin_at, r->then.at);
    return rc < 0 ? rc : add_inode (r, *id, &rec, pair, err);
}

/* Reads the latest record of inode ID into *LATEST, or sets it to NULL. Returns 1 if
 * the inode was deleted and can come back. An inode that was deleted after the
 * restore's index cannot come back. */
static int can_revive (restore_t *r, uint64_t id, Dfs__RecInode **latest, uint64_t *end,
                       dfs_error_t *err)
{
    int rc = inode_latest (r->op->view, r->arena, id, latest, end, err);

    if (rc <= 0)
        *latest = NULL;
    return rc <= 0 ? rc : r->state->in_place && *end && *end <= r->op->index;
}

/* --- the add pass: names --- */

static int add_name (restore_t *r, const pair_t *pair, uint64_t id, dfs_error_t *err)
{
    op_t *op = r->op;
    const bool directory = side_is_directory (&pair->want);
    Dfs__RecInode *parent;
    int rc =
        dentry_add (op, pair->dir, pair->name, pair->len, id, pair->want.type, err);

    if (rc < 0 || !(pair->flags & DIR_CREATED))
        return rc < 0 ? rc : touch_directory (op, pair->dir, NULL, directory, err);
    if (!directory) /* a restored directory keeps its modification time */
        return 0;
    if ((rc = inode_must (op->view, r->arena, pair->dir, &parent, err)) < 0)
        return rc;
    parent->subdirs++;
    return inode_amend (op, pair->dir, parent, err);
}

static int add_directory (restore_t *r, const pair_t *pair, uint64_t *id,
                          dfs_error_t *err)
{
    Dfs__RecInode *latest = NULL;
    uint64_t end, modes_from = pair->want.id;

    *id = pair->want.id;
    int rc = dir_settings_resolve (r->op->view, id, err);
    if (rc == 0)
        rc = can_revive (r, *id, &latest, &end, err);
    /* The successor may have its own name in the source tree. */
    if (rc > 0 && *id != pair->want.id)
        rc = restore_is_newer (r, *id, err);
    if (rc > 0) {
        /* The revived directory no longer shows the parent that it has left. */
        if (r->then.level >= FEATURE_RESTORE_READERS && latest->parent)
            modes_from = latest->parent;
        rc = revive (r, pair, *id, latest, err);
    } else if (rc == 0) {
        rc = add_copy (r, pair, latest, (latest ? latest : pair->want.rec)->policy, id,
                       err);
        if (rc == 0)
            rc = restore_drops_shares (r, pair, err);
        if (rc >= 0 || rc == DFS_EPERM) /* it is too late to refuse a private copy */
            rc = dir_settings_copy (r->op, pair->want.id, *id, rc <= 0, err);
    }
    if (rc == 0)
        rc = restore_keep_enforcing (r, modes_from, *id, err);
    return rc < 0 ? rc : add_name (r, pair, *id, err);
}

static int update (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    if (restore_same_content (r, pair) && restore_same_attributes (pair))
        return 0;
    /* The file was restored through another name, and may have lost set-ID bits. */
    if (namespace_level (r->op->ns) >= FEATURE_SETID_RULES &&
        !side_is_directory (&pair->have) && pair->have.rec->restored == r->op->index)
        return 0;
    const bool rewritten = !restore_same_content (r, pair);
    int rc = copy_from_source (r, pair, err);
    if (rc == 0 && rewritten && changes_key (r, pair))
        rc = restore_new_version (r, pair, pair->have.id, pair->have.id, pair->have.rec,
                                  err);
    recent_changes_add (r->op, pair->dir, pair->name, pair->len, pair->have.id);
    return rc < 0 ? rc : inode_replace (r->op, pair->have.id, pair->have.rec, err);
}

/* Gives the existing file ID another name, and the source's content. */
static int add_link (restore_t *r, pair_t *pair, uint64_t id, dfs_error_t *err)
{
    op_t *op = r->op;
    Dfs__RecInode *rec;
    int rc = inode_must (op->view, r->arena, id, &rec, err);

    if (rc == 0)
        rc = hardlinks_add (op, id, rec, pair->dir, err);
    if (rc < 0)
        return rc;
    rec->nlink++;
    rc = inode_amend (op, id, rec, err);
    pair->have = (side_t){id, rec->type, rec};
    if (rc == 0)
        rc = update (r, pair, err);
    return rc < 0 ? rc : add_name (r, pair, id, err);
}

/* Finds the inode that another name of the source file has in the restored tree, or 0.
 * A file with a name outside the tree qualifies only if it needs no change. */
static int find_link (restore_t *r, const pair_t *pair, Dfs__RecInode *current,
                      uint64_t *id, dfs_error_t *err)
{
    pair_t linked = *pair;
    int rc = restore_links_find (r->op, r->state->key, pair->want.id, id, err);

    if (rc < 0 || *id || !current || !r->state->in_place || current->nlink == 0 ||
        current->since > r->op->index || current->bucket)
        return rc < 0 ? rc : 0;
    inode_part_owner (r->op, current);
    linked.have = (side_t){pair->want.id, current->type, current};
    const bool unchanged =
        restore_same_content (r, &linked) && restore_same_attributes (&linked);
    rc = hardlinks_within (r->op->view, r->arena, pair->want.id, current,
                           r->job->made[0], unchanged ? HARDLINKS_ANY : HARDLINKS_ALL,
                           err);
    *id = rc > 0 ? pair->want.id : 0;
    return rc < 0 ? rc : 0;
}

static int add_file (restore_t *r, pair_t *pair, dfs_error_t *err)
{
    const bool shared = !pair->top && !(pair->flags & DIR_TRACKED) &&
                        restore_links_possible (pair->want.rec);
    Dfs__RecInode *latest;
    uint64_t id = 0, end = 0;
    int deleted = can_revive (r, pair->want.id, &latest, &end, err), rc = 0;

    if (deleted > 0)
        deleted = restore_may_revive (r, pair, end, err);
    if (deleted < 0 ||
        (shared && (rc = find_link (r, pair, end ? NULL : latest, &id, err)) < 0))
        return deleted < 0 ? deleted : rc;
    if (id)
        return add_link (r, pair, id, err);
    id = pair->want.id;
    rc = deleted ? revive (r, pair, id, latest, err)
                 : add_copy (r, pair, latest, pair->want.rec->policy, &id, err);
    if (rc == 0 && shared && !deleted)
        rc = restore_links_add (r->op, r->state->key, pair->want.id, id, err);
    return rc < 0 ? rc : add_name (r, pair, id, err);
}

/* Handles a PAIR whose source cannot be restored. If the remove pass has deleted the
 * file because it had been renamed, the file comes back with its current content. */
static int keep_current (restore_t *r, pair_t *pair, dfs_error_t *err)
{
    uint64_t end = 0;

    if (pair->have.id || side_is_directory (&pair->want))
        return 0;
    int rc = can_revive (r, pair->want.id, &pair->want.rec, &end, err);
    return rc > 0 && end == r->op->index ? add_file (r, pair, err) : rc < 0 ? rc : 0;
}

/* Handles a target directory that stays and gets the content of a different source
 * directory. The target becomes private if the source was private, and becomes the
 * source's successor if the source was deleted. */
static int succeed_source (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    Dfs__RecInode *latest;
    uint64_t source = pair->want.id, end;
    int rc = restore_must_protect (r, pair, err);

    if (rc > 0) {
        r->protected ++;
        rc = dir_settings_make_private (r->op, source, pair->have.id, err);
    }
    if (rc == 0)
        rc = restore_keep_enforcing (r, source, pair->have.id, err);
    if (rc == 0)
        rc = dir_settings_resolve (r->op->view, &source, err);
    if (rc == 0)
        rc = can_revive (r, source, &latest, &end, err);
    if (rc > 0 && source != pair->want.id)
        rc = restore_is_newer (r, source, err);
    return rc <= 0 ? rc
                   : dir_settings_set_successor (r->op, source, pair->have.id, err);
}

static int visit_to_add (restore_t *r, pair_t *pair, dfs_error_t *err)
{
    const bool directory = side_is_directory (&pair->want);
    uint64_t id = pair->have.id;
    int rc = pair->want.id ? restore_decide (r, pair, err) : 0;

    if (rc < 0 || !pair->want.id)
        return rc;
    if (pair->decision == DECISION_FAIL)
        return keep_current (r, pair, err);
    const bool keep = pair->decision == DECISION_KEEP;
    if (!keep && id)
        return 0; /* the name is exempt, or contains a mirror */
    if (!directory)
        return keep ? update (r, pair, err) : add_file (r, pair, err);
    if (keep && id != pair->want.id)
        rc = succeed_source (r, pair, err);
    if (rc == 0)
        rc = keep ? update (r, pair, err) : add_directory (r, pair, &id, err);
    return rc < 0 ? rc
                  : restore_descend (r, pair, pair->want.id, id, keep ? 0 : DIR_CREATED,
                                     err);
}

const pass_t restore_add_pass = {visit_to_add, NULL};

/* --- missing parents --- */

enum { CHECKED_PARENTS_MAX = 64 }; /* each check walks up to the root */

uint64_t restore_first_parent (restore_t *r, const where_t *path, const place_t *to)
{
    if (!to->rest_len || !r->state->in_place)
        return 0;
    char *normal = arena_need (r->arena, PATH_MAX_LEN + 1);
    int len = path->base ? path_below (path->path, path->len, normal, NULL)
                         : path_normalise (path->path, path->len, normal, NULL);
    place_t at;

    if (len <= (int)to->rest_len)
        return 0;
    const bool relative = path->base && r->then.level >= FEATURE_RESTORE_READERS &&
                          len > (int)to->rest_len + 1;
    const where_t where = {path->base, normal + relative,
                           (size_t)len - to->rest_len - 1 - relative};
    return walk_existing (&r->then, r->arena, &where, 0, &at, NULL) == 0 &&
                   at.type == DFS__FILE_TYPE__FILE_DIRECTORY
               ? at.inode
               : 0;
}

/* Moves TO to its next missing name. Returns the directory that had this name in SOURCE
 * at the restore point, or 0. */
static uint64_t next_parent (restore_t *r, uint64_t source, place_t *to)
{
    const char *slash = memchr (to->rest, '/', to->rest_len);
    Dfs__RecDentry *next;

    to->dir = NULL;
    to->name = to->rest;
    to->name_len = slash ? (size_t)(slash - to->rest) : to->rest_len;
    to->rest += to->name_len + (slash != NULL);
    to->rest_len -= to->name_len + (slash != NULL);
    return dentry_read (&r->then, r->arena, source, to->name, to->name_len, &next,
                        NULL) > 0 &&
                   next->type == DFS__FILE_TYPE__FILE_DIRECTORY
               ? next->inode
               : 0;
}

/* Reads the missing parent PAIR. Returns 1, 0 if its record has expired, or a negative
 * code. */
static int read_parent (restore_t *r, pair_t *pair, dfs_error_t *err)
{
    if (inode_read (&r->then, r->arena, pair->want.id, &pair->want.rec, err) <= 0)
        return 0;
    inode_part_owner (r->op, pair->want.rec);
    pair->decision = DECISION_REPLACE;
    int rc = dir_settings_is_private (r->op->view, r->arena, pair->want.id, err);
    pair->private = rc > 0;
    if (rc >= 0)
        rc = restore_choose_permissions (r, pair, false, err);
    return rc < 0 ? rc : 1;
}

int restore_check_parents (restore_t *r, const where_t *path, const place_t *to,
                           dfs_error_t *err)
{
    const subject_t user = SUBJECT (r->state->user);
    place_t at = *to;

    if (namespace_level (r->op->ns) < FEATURE_RESTORE_PARENTS)
        return 0;
    const bool adds =
        access_everywhere (r->op->view, r->op->scratch, user, ACCESS_ADD_IN);
    uint64_t source = restore_first_parent (r, path, to);
    for (int i = 0; source && at.rest_len; i++, source = next_parent (r, source, &at)) {
        pair_t pair = {.source_dir = at.parent,
                       .below_current = i == 0,
                       .want = {source, DFS__FILE_TYPE__FILE_DIRECTORY, NULL}};
        arena_reset (r->arena);
        int rc = adds ? 1
                      : access_decide (&r->then, r->arena, user, INSIDE (source),
                                       ACCESS_ADD_IN, NULL, err);
        if (rc <= 0 || (!adds && i == CHECKED_PARENTS_MAX))
            return rc < 0 ? rc : refuse (err, DFS_EPERM);
        if (r->then.level >= FEATURE_RESTORE_READERS &&
            (rc = read_parent (r, &pair, err)) > 0 &&
            (rc = restore_check_pair_keys (r, &pair, err)) == 0)
            rc = restore_check_transfer (r, &pair, err);
        if (rc < 0)
            return rc;
        message_tell (r->report, permissions,
                      r->report->permissions + pair.permissions);
        at.parent = source;
    }
    return at.rest_len ? restore_check_new_parents (r, at.parent, err) : 0;
}

int restore_parents (restore_t *r, const where_t *path, place_t *to, dfs_error_t *err)
{
    uint64_t source = restore_first_parent (r, path, to);

    while (source && to->rest_len) {
        pair_t pair = {.dir = to->parent,
                       .name = to->name,
                       .len = to->name_len,
                       .want = {source, DFS__FILE_TYPE__FILE_DIRECTORY, NULL}};
        arena_reset (r->arena);
        int rc = read_parent (r, &pair, err);
        if (rc == 0)
            break;
        if (rc < 0 || (rc = add_directory (r, &pair, &to->parent, err)) < 0)
            return rc;
        source = next_parent (r, source, to);
    }
    return make_parents (r->op, to, err);
}
