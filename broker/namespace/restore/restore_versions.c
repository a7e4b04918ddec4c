/* SPDX-License-Identifier: MPL-2.0 */
/* Applies the rules of tracked buckets to a restore, on the storage thread. A restore
 * only adds versions and delete markers. It never removes a bucket, and copies no
 * label, version ID or lock from the history. */
#include "broker/namespace/access/access.h"
#include "broker/namespace/ops/version_modes.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/dirkey.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/restore/restore_private.h"
#include "broker/namespace/versions/version_save.h"
#include "msgs/features.h"

static unsigned flags_of (const tracked_t *bucket)
{
    return (bucket->dir ? DIR_TRACKED : 0) |
           (bucket_is_versioned (bucket) ? DIR_VERSIONED : 0);
}

int restore_find_bucket (restore_t *r, uint64_t dir, dfs_error_t *err)
{
    tracked_t bucket;
    const int rc = bucket_find (r->op->view, r->op->scratch, dir, &bucket, err);

    r->top_parent = dir;
    r->top_flags = flags_of (&bucket);
    return rc < 0 ? rc : 0;
}

int restore_bucket_flags (restore_t *r, const pair_t *pair, uint64_t dir,
                          unsigned *flags, dfs_error_t *err)
{
    tracked_t bucket = {0};
    const int rc = dir && r->op->view->level >= FEATURE_VERSIONS
                       ? bucket_read (r->op->view, r->arena, dir, &bucket, err)
                       : 0;

    *flags = flags_of (&bucket) | (pair->flags & (DIR_TRACKED | DIR_VERSIONED));
    return rc < 0 ? rc : 0;
}

/* --- decisions --- */

/* Returns 1 if the directory SIDE, as VIEW shows it, has another key than its parent.
 */
static int has_own_key (restore_t *r, view_t *view, const side_t *side,
                        dfs_error_t *err)
{
    uint64_t outer;

    if (!side_is_directory (side) || !side->rec->key_id)
        return 0;
    const int rc = dirkey_of_inode (view, r->arena, side->rec->parent, &outer, err);
    return rc < 0 ? rc : outer != side->rec->key_id;
}

/* Returns 1, with the reason in pair->why, if the target directory must stay. */
static int must_stay (restore_t *r, pair_t *pair, dfs_error_t *err)
{
    const bool replaced = pair->decision == DECISION_REPLACE;
    view_t *now = r->op->view;
    tracked_t bucket;
    Dfs__RecAcl *acl;
    int rc;

    if (pair->flags & DIR_VERSIONED) {
        if (!replaced)
            return 0;
        if ((rc = dir_settings_is_private (now, r->arena, pair->have.id, err)) == 0)
            rc = has_own_key (r, now, &pair->have, err);
        if (rc == 0 && now->level >= FEATURE_RESTORE_READERS &&
            (rc = acl_get (now, r->arena, pair->have.id, &acl, err)) > 0)
            rc = acl->enforce_modes;
        if (rc == 0) /* the restore itself turns the files in it into versions */
            rc = version_modes_exclude (
                r->op, r->arena,
                &(place_t){.parent = pair->dir, .inode = pair->have.id}, err);
        if (rc > 0)
            fail_reason (&pair->why, DFS_ENOTEMPTY, REASON_RESTORE_GUARD_STAYS);
        return rc;
    }
    if (!replaced && (pair->top || pair->have.id == pair->want.id))
        return 0;
    if ((rc = bucket_read (now, r->arena, pair->have.id, &bucket, err)) > 0)
        fail_reason (&pair->why, DFS_ENOTEMPTY, REASON_RESTORE_BUCKET_STAYS);
    return rc;
}

int restore_decide_versions (restore_t *r, pair_t *pair, dfs_error_t *err)
{
    int rc = side_is_directory (&pair->have) ? must_stay (r, pair, err) : 0;

    if (rc > 0)
        pair->decision =
            pair->top || pair->flags & DIR_TO_REMOVE ? DECISION_FAIL : DECISION_EXEMPT;
    if (rc == 0 && pair->flags & DIR_VERSIONED && !r->state->in_place &&
        side_is_directory (&pair->want))
        rc = access_transfer (r->op, r->arena, SUBJECT (r->state->user),
                              &(transfer_t){TRANSFER_SETTINGS,
                                            &(place_t){.inode = pair->want.id},
                                            r->top_parent, false},
                              err);
    if (rc != 0 || !(pair->flags & DIR_TRACKED) || pair->decision != DECISION_REPLACE)
        return rc < 0 ? rc : 0;
    rc = has_own_key (r, &r->then, &pair->want, err);
    return rc <= 0 ? rc : fail_reason (err, DFS_EXDEV, REASON_BUCKET_KEY_ROOT);
}

/* --- changes --- */

static int change_key (op_t *op, const place_t *at, uint64_t id, Dfs__RecInode *rec,
                       dfs_error_t *err)
{
    version_change_t change = {.restores = true};
    int rc = version_plan (op, at, &change, err);

    if (rc == 0)
        rc = version_save (op, &change, err);
    if (rc < 0)
        return rc;
    return rec ? version_stamp (op, &change, at, id, rec, err)
               : version_add_marker (op, &change, err);
}

int restore_new_version (restore_t *r, const pair_t *pair, uint64_t old, uint64_t id,
                         Dfs__RecInode *rec, dfs_error_t *err)
{
    op_t *op = r->op;
    arena_t *const scratch = op->scratch;
    const Dfs__FileType type = rec ? rec->type : pair->have.type;
    const place_t at = {pair->dir, pair->name, pair->len, old, .type = old ? type : 0};

    if (op->view->level < FEATURE_VERSIONS)
        return 0;
    op->scratch = r->arena; /* an entry changes too many keys to keep their records */
    const int rc = type == DFS__FILE_TYPE__FILE_REGULAR
                       ? change_key (op, &at, id, rec, err)
                   : rec ? bucket_label_at (op, &at, rec, err)
                         : 0;
    op->scratch = scratch;
    op->result->object = NULL;
    return rc;
}
