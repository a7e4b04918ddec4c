/* SPDX-License-Identifier: MPL-2.0 */
/* Chooses the owner, group, mode and ACLs of a restored entry, on the storage thread.
 * The choice replaces those of the source's record in memory, so that all passes treat
 * it as the state to restore. */
#include <sys/stat.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/history/past.h"
#include "broker/namespace/history/planted.h"
#include "broker/namespace/ops/version_modes.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/hardlinks.h"
#include "broker/namespace/records/history_names.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/xattrs.h"
#include "broker/namespace/restore/restore_private.h"
#include "msgs/transport/envelope.h"

void restore_copy_owner (Dfs__RecInode *to, const Dfs__RecInode *from)
{
    set_field (to, user, inode_owner (from));
    to->has_owner_gid = from->has_owner_gid;
    to->owner_gid = from->owner_gid;
}

static void copy_ids (Dfs__RecInode *to, const Dfs__RecInode *from)
{
    to->has_uid = from->has_uid && from->has_user;
    to->uid = to->has_uid ? from->uid : 0;
    to->has_gid = from->has_gid;
    to->gid = from->gid;
}

static posix_file_t describe (const view_t *view, const Dfs__RecInode *rec)
{
    const inode_ids_t ids = inode_ids (view->catalog, rec);

    return (posix_file_t){ids.uid, ids.gid, rec->mode,
                          xattrs_acl (view, rec, XATTR_ACL_ACCESS)};
}

/* Removes from the source of PAIR the access that LIMIT does not give. */
static void narrow (restore_t *r, const pair_t *pair, const Dfs__RecInode *limit)
{
    const posix_file_t file = describe (r->op->view, pair->want.rec);

    pair->want.rec->mode = posix_acl_intersect (
        file, (uint8_t *)(uintptr_t)file.acl.data, describe (r->op->view, limit));
}

/* Returns 1 if the file AT, which this restore has changed or brought back, counts as
 * an heir of the source. Both a new copy and the restore's own deletions make no heir.
 */
static int is_earlier_heir (const heir_visit_t *v, const place_t *at)
{
    op_t *op = v->r->op;
    Dfs__RecInode *rec;
    uint64_t end;
    const int rc = op->view->level < FEATURE_RESTORE_EXPOSURE
                       ? 0
                       : inode_latest (op->view, v->r->arena, v->pair->want.id, &rec,
                                       &end, v->err);

    if (rc <= 0 || !end || end == op->index)
        return rc < 0 ? rc : 0;
    return past_inode_has_records (op->view, at->inode, v->err);
}

static int narrow_by_heir (void *arg, const place_t *at, const Dfs__RecInode *rec)
{
    const heir_visit_t *v = arg;
    op_t *op = v->r->op;
    int rc = at->inode != v->pair->want.id && rec->restored == op->index
                 ? is_earlier_heir (v, at)
                 : 1;

    if (rc > 0)
        rc = acl_enforces (op->view, v->r->arena, at->parent, v->err);
    op->records += at->inode != v->pair->want.id;
    if (rc > 0)
        narrow (v->r, v->pair, rec);
    return rc < 0 ? rc : 1;
}

/* A new copy admits only users whom the default ACL of its destination admits too. */
static int narrow_by_default (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    view_t *now = r->op->view;
    const posix_file_t file = describe (now, pair->want.rec);
    posix_file_t limit = file;
    Dfs__RecInode *dir;
    const int rc = inode_read (now, r->arena, restore_destination (r), &dir, err);

    if (rc <= 0 || (limit.acl = xattrs_acl (now, dir, XATTR_ACL_DEFAULT)).len == 0)
        return rc;
    limit.mode = posix_acl_mode (limit.acl);
    if (dir->mode & S_ISGID)
        limit.gid = inode_ids (now->catalog, dir).gid;
    pair->want.rec->mode =
        posix_acl_intersect (file, (uint8_t *)(uintptr_t)file.acl.data, limit);
    return 0;
}

/* Returns true if the source, which has the target's narrowed permissions, has lost a
 * bit that reveals content. */
static bool loses_reader (const view_t *view, const pair_t *pair)
{
    const unsigned bits = side_is_directory (&pair->want) ? S_IROTH | S_IXOTH : S_IROTH;
    const posix_file_t a = describe (view, pair->want.rec),
                       b = describe (view, pair->have.rec);
    unsigned lost = (a.mode ^ b.mode) & (bits << 3 | bits);

    for (size_t i = 0; i < a.acl.len; i++)
        lost |= (a.acl.data[i] ^ b.acl.data[i]) & bits;
    return lost != 0;
}

static uint32_t owner_by_mode (const restore_t *r, const Dfs__RecInode *rec)
{
    return version_modes_owner (r->then.catalog, rec);
}

/* Returns 1 if the owner of REC may read the source, as far as modes decide. */
static int owner_may_read (restore_t *r, const pair_t *pair, const Dfs__RecInode *rec,
                           dfs_error_t *err)
{
    return access_decide (&r->then, r->arena, SUBJECT (owner_by_mode (r, rec)),
                          SOURCE_OF (pair), ACCESS_READ | ACCESS_ONLY_MODES, NULL, err);
}

/* No mode restricts an owner. Returns 1 if the chosen owner may not read the content of
 * the file OLD, or may not enter a directory that stays and has a history. */
static int owner_gains (restore_t *r, const pair_t *pair, bool keep,
                        const Dfs__RecInode *old, const Dfs__RecInode *latest,
                        dfs_error_t *err)
{
    const uint32_t owner = owner_by_mode (r, pair->want.rec);
    history_names_t names;
    int rc;

    if (!side_is_directory (&pair->want)) {
        if (owner == owner_by_mode (r, old) ||
            (owner == owner_by_mode (r, latest) && old->root == latest->root))
            return 0;
        rc = owner_may_read (r, pair, pair->want.rec, err);
        return rc < 0 ? rc : !rc;
    }
    if (!keep || owner == owner_by_mode (r, pair->have.rec))
        return 0;
    rc = access_decide (r->op->view, r->arena, SUBJECT (owner), INSIDE (pair->have.id),
                        ACCESS_READ_IN | ACCESS_ONLY_MODES, NULL, err);
    history_names_init (&names, pair->have.id, "", 0);
    return rc == 0 ? history_names_step (r->op->view, &names, err) : rc < 0 ? rc : 0;
}

/* A user who may not set owners gets an own copy, as from cp(1). */
static void take_ownership (restore_t *r, const pair_t *pair, bool keep)
{
    const catalog_t *catalog = r->then.catalog;
    Dfs__RecInode own = {.has_user = true,
                         .user = principal_owner (catalog, r->state->user)};
    Dfs__RecInode *want = pair->want.rec;

    if (r->state->in_place || principal_may_chown (catalog, r->state->user))
        return;
    const uint32_t gid = inode_ids (catalog, want).gid;
    if (gid != UINT32_MAX &&
        principal_has_gid (catalog, catalog_user (catalog, own.user), gid))
        set_field (&own, gid, gid);
    restore_copy_owner (want, keep ? pair->have.rec : &own);
    copy_ids (want, keep ? pair->have.rec : &own);
    if (!side_is_directory (&pair->want))
        want->mode &= ~(uint32_t)(S_ISUID | S_ISGID);
}

/* Gives the source of PAIR the current permissions, and narrows them if the content of
 * OLD would get a new reader. LATEST is the last record of the source. */
static int keep_current (restore_t *r, pair_t *pair, bool keep,
                         const Dfs__RecInode *old, const Dfs__RecInode *latest,
                         dfs_error_t *err)
{
    const bool directory = side_is_directory (&pair->want);
    const bool unchanged = keep && !directory && restore_same_content (r, pair);
    Dfs__RecInode *want = pair->want.rec;
    int rc = keep && !unchanged && r->state->in_place && pair->have.id != pair->want.id
                 ? owner_may_read (r, pair, pair->have.rec, err)
                 : keep;
    /* The earlier passes have kept this file for its owner. The changes of the restore
     * must not overturn that. */
    if (rc == 0 && keep && !directory && r->then.level >= FEATURE_RESTORE_EXPOSURE &&
        r->state->pass == DFS__RESTORE_PASS__RESTORE_ADD &&
        owner_by_mode (r, latest) != owner_by_mode (r, pair->have.rec))
        rc = 1;
    const Dfs__RecInode *base = rc > 0 ? pair->have.rec : latest;

    if (rc < 0 || (rc = xattrs_keep_acls (r->arena, base, want, err)) < 0)
        return rc;
    restore_copy_owner (want, base);
    copy_ids (want, base);
    want->mode = base->mode;
    if (unchanged)
        return 0;
    if (directory) /* this bit marks an implicit directory */
        want->mode = (want->mode & ~(uint32_t)S_ISUID) | (old->mode & S_ISUID);
    else
        want->mode &= (old->uid == want->uid && old->gid == want->gid ? old->mode : 0) |
                      ~(uint32_t)(S_ISUID | S_ISGID);
    take_ownership (r, pair, keep);
    narrow (r, pair, old);
    narrow (r, pair, latest);
    if (keep)
        narrow (r, pair, pair->have.rec);
    else if (!r->state->in_place)
        rc = narrow_by_default (r, pair, err);
    if (rc >= 0 && pair->have.id != pair->want.id)
        rc = access_heirs (&r->then, r->arena, SOURCE_OF (pair), narrow_by_heir,
                           &(heir_visit_t){r, pair, err, 0}, err);
    if (rc < 0 || base != pair->have.rec || loses_reader (r->op->view, pair))
        return rc;
    want->mode |= base->mode & ACCESSPERMS;
    return xattrs_keep_acls (r->arena, base, want, err);
}

/* Returns 1 if the source or the target of PAIR is under enforced modes. */
static int is_enforced (restore_t *r, const pair_t *pair, bool keep, dfs_error_t *err)
{
    const bool directory = side_is_directory (&pair->want);
    const uint64_t source = directory ? pair->want.id : pair->source_dir;
    const uint64_t target = directory && keep ? pair->have.id : restore_destination (r);
    const int rc =
        hardlinks_enforce (r->op->view, r->arena, pair->want.id, source, err);

    return rc != 0 || source == target
               ? rc
               : acl_enforces (r->op->view, r->arena, target, err);
}

static int is_only_heir (void *arg, const place_t *at, const Dfs__RecInode *rec)
{
    const heir_visit_t *v = arg;

    if (at->inode == v->pair->want.id)
        return 1;
    const int rc = rec->restored == v->r->op->index ? is_earlier_heir (v, at) : 1;
    return rc < 0 ? rc : !rc;
}

int restore_may_revive (restore_t *r, pair_t *pair, uint64_t end, dfs_error_t *err)
{
    const int rc = r->then.level < FEATURE_RESTORE_EXPOSURE || end == r->op->index ? 0
                   : r->state->permissions                                         ? 1
                                           : is_enforced (r, pair, false, err);

    if (rc <= 0)
        return rc < 0 ? rc : 1;
    return access_heirs (&r->then, r->arena, SOURCE_OF (pair), is_only_heir,
                         &(heir_visit_t){r, pair, err, 0}, err);
}

int restore_needs_own_inode (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    const catalog_t *catalog = r->then.catalog;
    uint64_t id = pair->want.id;
    Dfs__RecInode *latest;

    /* The remove pass has already deleted each file that does not stay. */
    if (r->then.level < FEATURE_RESTORE_READERS || !r->state->in_place ||
        r->state->pass == DFS__RESTORE_PASS__RESTORE_ADD)
        return 0;
    int rc = is_enforced (r, pair, true, err);
    if (rc <= 0 ||
        (rc = dir_settings_latest (r->op->view, r->arena, &id, &latest, err)) <= 0)
        return rc;
    const Dfs__RecInode *have = pair->have.rec,
                        *numbers = r->state->permissions ? pair->want.rec : latest;
    if (inode_owner (latest) == inode_owner (have) &&
        inode_ids (catalog, numbers).uid == inode_ids (catalog, have).uid)
        return 0;
    if (r->state->permissions)
        return 1;
    rc = restore_same_content (r, pair) ? 1 : owner_may_read (r, pair, have, err);
    return rc < 0 ? rc : !rc;
}

int restore_choose_permissions (restore_t *r, pair_t *pair, bool keep, dfs_error_t *err)
{
    Dfs__RecInode *want = pair->want.rec, *latest;
    uint64_t id = pair->want.id;

    if (r->then.level < FEATURE_RESTORE_READERS || !id || want == pair->have.rec)
        return 0;
    const Dfs__RecInode old = *want;
    int rc = PLANTED_HISTORY (ACCESS_BUG_RESTORES_MODES)
                 ? 0
                 : is_enforced (r, pair, keep, err);
    take_ownership (r, pair, keep);
    if (rc <= 0 ||
        (rc = dir_settings_latest (r->op->view, r->arena, &id, &latest, err)) <= 0)
        return rc;
    if (r->state->in_place)
        restore_copy_owner (want, latest);
    else if ((rc = xattrs_keep_acls (r->arena, &old, want, err)) < 0)
        return rc;
    else
        narrow (r, pair, &old); /* the copy may have another group */
    const Dfs__RecInode rolled_back = *want;
    if ((rc = keep_current (r, pair, keep, &old, latest, err)) < 0)
        return rc;
    if (r->then.level >= FEATURE_RESTORE_EXPOSURE && r->state->in_place &&
        !r->state->index) {
        if ((rc = owner_gains (r, pair, keep, &old, latest, err)) < 0)
            return rc;
        pair->owner_gains = rc > 0;
    }
    pair->permissions = !restore_same_access (r->op->view, want, &rolled_back) ||
                        want->user != rolled_back.user;
    if (r->state->permissions)
        *want = rolled_back;
    pair->new_owner = keep && want->user != pair->have.rec->user;
    return 0;
}
