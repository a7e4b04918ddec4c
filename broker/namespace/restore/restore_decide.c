/* SPDX-License-Identifier: MPL-2.0 */
/* Decides how a restore handles one name. The functions run on the storage thread and
 * change no table. The check pass and the passes that modify the tree all use these
 * decisions, so that they agree. */
#include <string.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/history_view.h"
#include "broker/namespace/history/past.h"
#include "broker/namespace/history/policies_below.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/hardlinks.h"
#include "broker/namespace/records/history_names.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/xattrs.h"
#include "broker/namespace/restore/restore_links.h"
#include "broker/namespace/restore/restore_private.h"
#include "msgs/features.h"

int restore_is_newer (restore_t *r, uint64_t id, dfs_error_t *err)
{
    Dfs__RecInode *rec;
    int rc = inode_read (&r->then, r->arena, id, &rec, err);

    return rc < 0 ? rc : rc == 0;
}

bool restore_same_content (const restore_t *r, const pair_t *pair)
{
    const Dfs__RecInode *want = pair->want.rec, *have = pair->have.rec;
    /* A merge keeps the version, but the brokers cannot verify that it keeps the
     * content, and it may use a key generation that the user lacks. */
    const bool merged =
        r->report->rewrites && inode_layout (want) != inode_layout (have);

    if (have->lock && !xattrs_same_object_metadata (want, have))
        return false;
    return (have->restored && have->restored == r->state->index) ||
           (pair->want.id == pair->have.id && want->version == have->version &&
            !merged) ||
           (want->root == have->root && want->size == have->size);
}

bool restore_same_attributes (const pair_t *pair)
{
    const Dfs__RecInode *want = pair->want.rec, *have = pair->have.rec;

    return !pair->new_owner && want->mode == have->mode &&
           want->setuid == have->setuid && want->has_uid == have->has_uid &&
           want->uid == have->uid && want->has_gid == have->has_gid &&
           want->gid == have->gid && want->n_xattrs == have->n_xattrs &&
           (!want->n_xattrs || xattrs_hash (want) == xattrs_hash (have)) &&
           (side_is_directory (&pair->want) || want->mtime_ns == have->mtime_ns);
}

int restore_must_protect (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    if (!pair->private || pair->have.id == ROOT_INODE)
        return 0;
    int rc = dir_settings_is_private (r->op->view, r->arena, pair->have.id, err);
    return rc < 0 ? rc : rc == 0;
}

/* Reads the inode record of SIDE. Large extended attributes count as additional
 * records, which bounds the memory that an entry uses. */
static int read_record (restore_t *r, view_t *view, side_t *side, dfs_error_t *err)
{
    int rc = inode_must (view, r->arena, side->id, &side->rec, err);

    if (rc < 0) {
        side->rec = NULL;
        return rc;
    }
    inode_part_owner (r->op, side->rec);
    for (size_t i = 0; i < side->rec->n_xattrs; i++)
        r->op->records += (unsigned)(side->rec->xattrs[i]->value.len + 128) / 512;
    return 0;
}

/* Returns 1, with the reason in pair->why, if the current inode is a mirror or a link
 * to another cluster. */
static int is_exempt (restore_t *r, pair_t *pair, dfs_error_t *err)
{
    Dfs__RecAcl *acl;

    if (!pair->have.id || pair->top)
        return 0;
    if (pair->have.rec->elsewhere && pair->have.id != pair->want.id) {
        fail_reason (&pair->why, DFS_EELSEWHERE, REASON_RESTORE_REMOTE_LINK);
        return 1;
    }
    int rc = side_is_directory (&pair->have)
                 ? acl_get (r->op->view, r->arena, pair->have.id, &acl, err)
                 : 0;
    if (rc <= 0 || !acl->home)
        return rc < 0 ? rc : 0;
    fail_reason (&pair->why, DFS_EROFS, REASON_RESTORE_MIRROR, acl->home);
    return 1;
}

/* Checks that the user may read a source directory that has moved since the restore
 * point, and so has the permissions of its new location. restore_check_access covers
 * private directories. */
static int check_moved (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    Dfs__RecInode *latest;
    uint64_t end, dir = pair->want.id;

    if (r->reads_all || pair->private || pair->flags & DIR_PRIVATE)
        return 0;
    int rc = dir_settings_resolve (r->op->view, &dir, err);
    if (rc == 0)
        rc = inode_latest (r->op->view, r->arena, dir, &latest, &end, err);
    if (rc <= 0 || latest->parent == 0 || latest->parent == pair->source_dir)
        return rc < 0 ? rc : 0;
    rc = access_decide (&r->then, r->arena, SUBJECT (r->state->user), INSIDE (dir),
                        ACCESS_READ_IN, NULL, err);
    return rc == 0 ? refuse (err, DFS_EPERM) : rc < 0 ? rc : 0;
}

/* Returns 1 if the source directory, some of whose names have expired or were erased,
 * may still lead to retained history. Only a missing directory qualifies, because a
 * restore cannot tell which names of an existing one are new. */
static int leads_to_history (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    policy_list_t below = {1,
                           {past_policy (&r->op->ns->catalog, pair->want.rec->policy)}};
    size_t position = 0;
    uint32_t policy;

    if (namespace_level (r->op->ns) < FEATURE_PATH_RETENTION || pair->have.id)
        return 0;
    int rc = policies_below_read (r->op, pair->want.id, &below, err);
    while (rc == 0 &&
           (policy = policy_list_next (&below, &r->op->ns->catalog, &position)))
        rc = history_is_complete (&r->then, r->arena, policy);
    return rc;
}

static int read_source (restore_t *r, pair_t *pair, dfs_error_t *err)
{
    int rc = 0;

    if (pair->want.id == pair->have.id && pair->have.rec->since <= r->then.at)
        pair->want.rec = pair->have.rec;
    else
        rc = read_record (r, &r->then, &pair->want, err);
    if (rc < 0 || !side_is_directory (&pair->want))
        return rc;
    rc = history_names_check_complete (&r->then, r->arena, pair->want.id, err);
    if (rc == DFS_EPRUNED) {
        const int leads = leads_to_history (r, pair, err);
        pair->incomplete = leads > 0;
        rc = leads == 0 ? rc : leads < 0 ? leads : 0;
    }
    if (rc == 0)
        rc = dir_settings_is_private (r->op->view, r->arena, pair->want.id, err);
    pair->private = rc > 0;
    return rc < 0 ? rc : check_moved (r, pair, err);
}

/* Returns 1 if the current inode stays. The inode must be the source's own inode, or an
 * inode that has taken the source's name since the restore point. A file that also has
 * a name outside the tree is not changed, unless the user has named that file. */
static int is_kept (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    const side_t *want = &pair->want, *have = &pair->have;
    const bool directory = side_is_directory (want);

    if (!want->id || !have->id || want->type != have->type ||
        want->rec->key_id != have->rec->key_id || pair->flags & DIR_TO_REMOVE)
        return 0;
    if (want->id == have->id)
        return directory || pair->top || have->rec->nlink == 1 ||
                       (restore_same_content (r, pair) &&
                        restore_same_attributes (pair))
                   ? 1
                   : hardlinks_within (r->op->view, r->arena, have->id, have->rec,
                                       r->job->made[0], HARDLINKS_ALL, err);
    const int foreign = directory ? 0 : restore_needs_own_inode (r, pair, err);
    if (foreign != 0)
        return foreign < 0 ? foreign : 0;
    /* The file gets a new version, which needs no delete marker before it. */
    if (pair->flags & DIR_VERSIONED && want->type == DFS__FILE_TYPE__FILE_REGULAR)
        return 1;
    if (!directory &&
        (want->type != DFS__FILE_TYPE__FILE_REGULAR || have->rec->nlink > 1 ||
         (!pair->top && restore_links_possible (want->rec))))
        return 0;
    return pair->top || !r->state->in_place ? 1 : restore_is_newer (r, have->id, err);
}

/* Gives the source the settings of the inode that it will become. */
static int keep_settings (restore_t *r, pair_t *pair, dfs_error_t *err)
{
    Dfs__RecInode *current = pair->have.rec;
    uint64_t end;
    int rc = 1;

    if (!pair->want.id)
        return 0;
    if (pair->decision != DECISION_KEEP)
        rc = inode_latest (r->op->view, r->arena, pair->want.id, &current, &end, err);
    return rc <= 0 || current == pair->want.rec
               ? (rc < 0 ? rc : 0)
               : xattrs_keep_settings (r->arena, current, pair->want.rec, err);
}

static int decide (restore_t *r, pair_t *pair, dfs_error_t *err)
{
    int rc = pair->have.id ? read_record (r, r->op->view, &pair->have, err) : 0;

    if (rc == 0 && (rc = is_exempt (r, pair, err)) > 0) {
        pair->decision = pair->flags & DIR_TO_REMOVE ? DECISION_FAIL : DECISION_EXEMPT;
        return 0;
    }
    if (rc == 0 && pair->want.id)
        rc = read_source (r, pair, err);
    if (rc == 0 && pair->want.id)
        rc = restore_check_pair_keys (r, pair, err);
    const bool same_inode = pair->want.id == pair->have.id;
    if (rc == 0 && same_inode) /* its attributes decide whether a hard link stays */
        rc = restore_choose_permissions (r, pair, true, err);
    if (rc == 0)
        rc = is_kept (r, pair, err);
    if (rc < 0)
        return rc;
    pair->decision = rc ? DECISION_KEEP : DECISION_REPLACE;
    if ((rc = restore_decide_versions (r, pair, err)) < 0 ||
        pair->decision > DECISION_REPLACE)
        return rc;
    if ((rc = restore_check_access (r, pair, err)) < 0)
        return rc;
    rc = keep_settings (r, pair, err);
    if (rc == 0 && !same_inode)
        rc = restore_choose_permissions (r, pair, pair->decision == DECISION_KEEP, err);
    if (rc == 0)
        rc = restore_check_transfer (r, pair, err);
    if (rc == 0 && pair->incomplete)
        fail_reason (&pair->why, DFS_EPRUNED, REASON_RESTORE_INCOMPLETE);
    return rc < 0 ? rc : restore_check_modes (r, pair, err);
}

int restore_decide (restore_t *r, pair_t *pair, dfs_error_t *err)
{
    int rc = decide (r, pair, &pair->why);

    if (rc == DFS_EPRUNED || rc == DFS_EPERM || rc == DFS_ETOOBIG || rc == DFS_EXDEV ||
        rc == DFS_ENOKEY) {
        pair->decision = DECISION_FAIL;
        return 0;
    }
    return rc < 0 ? fail_from (err, rc, &pair->why) : 0;
}
