/* SPDX-License-Identifier: MPL-2.0 */
/* Treats each name of a restore as the move or the copy that it is, and applies the
 * rule for transfers to it. The functions run on the storage thread.
 *
 * Only the check pass decides, because the restore's own changes would alter the
 * result. A partial restore stores its refusals for the later passes. */
#include "broker/namespace/access/access.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/history/planted.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/restore/restore_links.h"
#include "broker/namespace/restore/restore_private.h"

/* These flags turn an inode number into a key of the table `copied`. */
#define SKIPPED (1ULL << 63) /* the inode is not restored */
#define STAYS   (1ULL << 62) /* the inode keeps its current name */

uint64_t restore_destination (const restore_t *r)
{
    for (size_t i = r->job->n_made; i-- > 0;)
        if (r->job->made[i] && !(r->state->flags[i] & (DIR_CREATED | DIR_TO_REMOVE)))
            return r->job->made[i];
    return r->top_parent;
}

int restore_returns (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    uint64_t id = pair->want.id, end = 0;
    Dfs__RecInode *latest;
    int rc = dir_settings_resolve (r->op->view, &id, err);

    if (rc < 0 || !r->state->in_place ||
        (rc = inode_latest (r->op->view, r->arena, id, &latest, &end, err)) <= 0 ||
        (id != pair->want.id && (rc = restore_is_newer (r, id, err)) <= 0) || end)
        return rc;
    /* The remove pass deletes a directory that has moved within the tree. */
    return r->state->pass == DFS__RESTORE_PASS__RESTORE_ADD || id == r->state->target
               ? 0
           : r->state->target
               ? acl_is_below (r->op->view, r->arena, id, r->state->target, err)
               : 0;
}

static int transfer (restore_t *r, enum transfer_effect kind, uint64_t dir,
                     uint64_t from, uint64_t to, dfs_error_t *err)
{
    const place_t place = {
        .parent = from, .inode = dir, .type = DFS__FILE_TYPE__FILE_DIRECTORY};

    /* The rule would refuse a directory that leaves enforced modes, but it keeps them.
     */
    if (principal_is_admin (r->then.catalog, r->state->user))
        return 0;
    return access_transfer (r->op, r->arena, SUBJECT (r->state->user),
                            &(transfer_t){.kind = kind, .from = &place, .to = to}, err);
}

/* --- the settings of directories --- */

int restore_drops_shares (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    const bool keep = pair->have.id && pair->decision == DECISION_KEEP;
    const uint64_t dir = pair->want.id,
                   to = keep ? pair->have.id : restore_destination (r);
    int rc = r->then.level < FEATURE_RESTORE_READERS
                 ? 0
                 : dir_settings_has_permissions (r->op->view, r->arena, dir, err);

    if (rc <= 0 || (rc = transfer (r, TRANSFER_SETTINGS, dir, pair->source_dir, to,
                                   err)) != DFS_EPERM)
        return rc;
    if ((rc = dir_settings_is_private (r->op->view, r->arena, dir, err)) > 0 && !keep)
        rc = access_exposes_with_guests (r->op->view, r->arena, dir, to, err);
    return rc > 0   ? fail_reason (err, DFS_EPERM, REASON_RESTORE_PRIVATE_COPY)
           : rc < 0 ? rc
                    : 1;
}

/* Finds the directory whose permissions a returning directory inherits. An old parent
 * that lives elsewhere is only copied, and one whose name another directory keeps does
 * not return. */
static int find_new_parent (restore_t *r, const pair_t *pair, uint64_t *to,
                            dfs_error_t *err)
{
    const pair_t parent = {.want.id = *to = restore_new_parent (pair)};
    const int rc = *to == pair->dir ? 1
                   : pair->dir && pair->dir == restore_destination (r)
                       ? 0
                       : restore_returns (r, &parent, err);

    if (rc == 0)
        *to = restore_destination (r);
    return rc;
}

/* The shares of a returning directory cover the noncurrent versions below its path. A
 * directory that still exists is copied if it stays, for a bucket or a skipped name. */
static int check_returning_shares (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    Dfs__RecInode *rec;
    dirstat_t row;
    int rc;

    if (r->then.level < FEATURE_RESTORE_EXPOSURE)
        return 0;
    if ((pair->flags | r->top_flags) & DIR_VERSIONED)
        return pair->decision == DECISION_KEEP && !pair->private
                   ? 0
                   : transfer (r, TRANSFER_SETTINGS, pair->want.id, pair->source_dir,
                               restore_destination (r), err);
    rc = inode_read (r->op->view, r->arena, pair->want.id, &rec, err);
    if (rc > 0 && !r->state->partial &&
        (rc = dirstat_read (r->op->view, pair->want.id, &row, err)) >= 0)
        rc = row.n[D_BUCKETS] > 0;
    return rc > 0 ? restore_drops_shares (r, pair, err) : rc;
}

static int check_directory (restore_t *r, pair_t *pair, dfs_error_t *err)
{
    uint64_t id = pair->want.id, to;
    Dfs__RecInode *latest;
    int rc = restore_returns (r, pair, err);

    if (rc > 0 && (rc = check_returning_shares (r, pair, err)) >= 0 &&
        (rc = find_new_parent (r, pair, &to, err)) >= 0) {
        rc = dir_settings_latest (r->op->view, r->arena, &id, &latest, err);
        return rc <= 0 || !latest->parent || latest->parent == to
                   ? rc
                   : transfer (r, TRANSFER_MOVE, id, latest->parent, to, err);
    }
    if (rc < 0 || (pair->decision == DECISION_KEEP &&
                   (rc = restore_must_protect (r, pair, err)) <= 0))
        return rc;
    rc = restore_drops_shares (r, pair, err);
    pair->drops_shares = rc > 0;
    return rc;
}

/* --- one name --- */

static int check_owner (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    const subject_t user = SUBJECT (r->state->user);
    const bool keep = pair->decision == DECISION_KEEP;
    int rc = r->state->in_place
                 ? access_decide (&r->then, r->arena, user, SOURCE_OF (pair),
                                  ACCESS_OWN, NULL, err)
                 : !keep;

    if (rc == 0 && keep)
        rc = access_decide (r->op->view, r->arena, user,
                            &(place_t){.parent = pair->dir, .inode = pair->have.id},
                            ACCESS_OWN, NULL, err);
    return rc == 0 ? fail_reason (err, DFS_EPERM, REASON_RESTORE_NEEDS_OWNER) : rc;
}

static int check_source (restore_t *r, pair_t *pair, dfs_error_t *err)
{
    const bool directory = side_is_directory (&pair->want);
    uint64_t by;
    int rc =
        pair->permissions && r->state->permissions ? check_owner (r, pair, err) : 0;

    if (rc < 0 || (pair->decision == DECISION_KEEP &&
                   (directory ? pair->want.id == pair->have.id
                              : restore_same_content (r, pair) &&
                                    restore_same_attributes (pair))))
        return rc;
    const int exposed = restore_is_protected (r, pair, &by, err);
    const int gains = exposed != 0 ? exposed : restore_find_new_reader (r, pair, err);
    if (gains < 0)
        return gains;
    pair->permissions |= gains > 0;
    /* Content that gains no reader may return to a directory that the user cannot read.
     */
    const unsigned action =
        ACCESS_READ | (r->state->in_place && !gains ? ACCESS_ONLY_MODES : 0);
    if (!r->reads_all &&
        (rc = access_require (&r->then, r->arena, SUBJECT (r->state->user),
                              SOURCE_OF (pair), action, err)) < 0)
        return rc;
    if (exposed && !r->state->permissions)
        return fail_reason (err, DFS_EPERM, REASON_RESTORE_EXPOSES);
    if (gains && !r->state->permissions)
        return fail_reason (err, DFS_EPERM, REASON_RESTORE_NEW_READER,
                            (unsigned)gains - 1);
    if (pair->top && !r->state->in_place &&
        (rc = access_transfer (
             r->op, r->arena, SUBJECT (r->state->user),
             &(transfer_t){TRANSFER_COPY, SOURCE_OF (pair),
                           directory && pair->decision == DECISION_KEEP ? pair->have.id
                                                                        : r->top_parent,
                           false},
             err)) < 0)
        return rc;
    return directory ? check_directory (r, pair, err) : 0;
}

int restore_check_transfer (restore_t *r, pair_t *pair, dfs_error_t *err)
{
    const Dfs__RecRestore *state = r->state;
    uint64_t unused;
    int rc = 0;

    if (r->then.level < FEATURE_RESTORE_READERS ||
        PLANTED_HISTORY (ACCESS_BUG_RESTORES_UNREADABLE))
        return 0;
    if (!state->index && pair->want.id && (rc = check_source (r, pair, err)) < 0)
        return rc;
    if (!state->first_code)
        return 0;
    rc = restore_links_find (r->op, state->key, pair->want.id | SKIPPED, &unused, err);
    if (rc == 0)
        rc =
            restore_links_find (r->op, state->key, pair->have.id | STAYS, &unused, err);
    return rc > 0 ? fail_reason (err, DFS_EPERM, REASON_RESTORE_KEEPS_MOVED) : rc;
}

int restore_skip (restore_t *r, pair_t *pair, dfs_error_t *err)
{
    const uint64_t key = r->state->key;
    uint64_t by = 0;

    if (r->then.level < FEATURE_RESTORE_READERS || !r->state->partial || r->preview ||
        !pair->want.id)
        return 0;
    int rc = restore_links_add (r->op, key, pair->want.id | SKIPPED, 0, err);
    /* The directory that keeps this name would be copied to its old one, with its
     * shares. */
    if (rc == 0 && r->state->in_place && pair->have.id &&
        pair->have.id != pair->want.id &&
        (rc = dir_settings_has_permissions (r->op->view, r->arena, pair->have.id,
                                            err)) > 0)
        rc = restore_links_add (r->op, key, pair->have.id | SKIPPED, 0, err);
    if (rc == 0 && (rc = restore_is_protected (r, pair, &by, err)) > 0)
        return restore_links_add (r->op, key, by | STAYS, 0, err);
    return rc == 0 && r->state->in_place && pair->why.code == DFS_EPERM
               ? restore_links_add (r->op, key, pair->want.id | STAYS, 0, err)
               : rc;
}
