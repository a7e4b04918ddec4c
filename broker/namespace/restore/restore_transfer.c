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
#include "broker/namespace/records/history_names.h"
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

/* --- new readers --- */

/* Returns 1 if a user can enter the directory TO, but a mode keeps that user out of
 * FROM. The last round stands for the UIDs that only a mount knows. */
static int opens_by_mode (restore_t *r, uint64_t from, uint64_t to, dfs_error_t *err)
{
    const catalog_t *catalog = r->then.catalog;
    const size_t mark = arena_mark (r->arena);
    view_t latest = r->then;
    int rc = 0;

    latest.at = INT64_MAX;
    for (size_t i = 0; rc == 0 && i <= catalog->n_users; i++) {
        const Dfs__User *user = i < catalog->n_users ? catalog->users[i] : NULL;
        const subject_t subject = SUBJECT (user ? user->id : PRINCIPAL_ANYONE);

        if (user && (user->removed || principal_program_key (catalog, user->id)))
            continue;
        r->op->records += r->op->records < r->op->limit;
        rc = access_decide (&latest, r->arena, subject, INSIDE (from),
                            ACCESS_FOLLOW | ACCESS_ONLY_MODES, NULL, err);
        if (rc == 0)
            rc = access_decide (&latest, r->arena, subject, INSIDE (to),
                                ACCESS_FOLLOW | (user ? 0 : ACCESS_ONLY_MODES), NULL,
                                err);
        else if (rc > 0)
            rc = 0;
        arena_rewind (r->arena, mark);
    }
    return rc;
}

static uint64_t new_parent (const pair_t *pair)
{
    return pair->top && pair->dir ? pair->dir : pair->source_dir;
}

/* Returns 1 if the source of PAIR gains readers by coming back from FROM. */
static int exposes (restore_t *r, const pair_t *pair, uint64_t from, dfs_error_t *err)
{
    const bool file = !side_is_directory (&pair->want);
    const uint64_t to = new_parent (pair);
    view_t *now = r->op->view;

    if (!from || !to || from == to || (from == r->safe_from && to == r->safe_to))
        return 0;
    int rc =
        pair->private ? 0 : access_exposes_with_guests (now, r->arena, from, to, err);
    if (rc == 0 && (rc = acl_enforces (now, r->arena, from, err)) > 0) {
        /* Only a directory takes the setting along. */
        rc = file ? acl_enforces (now, r->arena, to, err) : 1;
        rc = rc < 0 ? rc : rc == 0 ? 1 : opens_by_mode (r, from, to, err);
    }
    if (rc == 0 && file) {
        r->safe_from = from;
        r->safe_to = to;
    }
    return rc;
}

int restore_check_new_parents (restore_t *r, uint64_t dir, dfs_error_t *err)
{
    if (r->then.level < FEATURE_RESTORE_READERS || !r->state->in_place)
        return 0;
    const int rc =
        exposes (r, &(pair_t){.source_dir = dir}, r->state->source_parent, err);
    if (rc <= 0 || !r->reads_all)
        return rc <= 0 ? rc : fail_reason (err, DFS_EPERM, REASON_RESTORE_UNREADABLE);
    return r->state->permissions ? 0
                                 : fail_reason (err, DFS_EPERM, REASON_RESTORE_EXPOSES);
}

static int is_open_heir (void *arg, const place_t *at, const Dfs__RecInode *rec)
{
    heir_visit_t *v = arg;
    const int rc = exposes (v->r, v->pair, at->parent, v->err);

    (void)rec;
    v->r->op->records += at->inode != v->pair->want.id;
    v->last = at->inode;
    return rc < 0 ? rc : !rc;
}

/* The directory that has taken the name of SOURCE keeps its own shares. If it has none,
 * it gets those of a private source, which then cover its own history too. */
static int merge_exposes (restore_t *r, const pair_t *pair, uint64_t source,
                          dfs_error_t *err)
{
    view_t *now = r->op->view;
    history_names_t names;
    int rc = dir_settings_has_permissions (now, r->arena, pair->have.id, err);

    if (rc != 0 || !pair->private)
        return rc <= 0 ? rc
                       : access_exposes_with_guests (now, r->arena, source,
                                                     pair->have.id, err);
    history_names_init (&names, pair->have.id, "", 0);
    rc = history_names_step (now, &names, err);
    return rc <= 0
               ? rc
               : access_exposes_with_guests (now, r->arena, pair->have.id, source, err);
}

/* Returns 1 if a restore in place would undo the protection that the inode *BY gives
 * to the source of PAIR. */
static int is_protected (restore_t *r, pair_t *pair, uint64_t *by, dfs_error_t *err)
{
    heir_visit_t visit = {r, pair, err, 0};
    view_t *now = r->op->view;
    Dfs__RecInode *latest;
    int rc;

    if (!r->state->in_place || pair->want.id == pair->have.id)
        return 0;
    if (!side_is_directory (&pair->want)) {
        rc = access_heirs (&r->then, r->arena, SOURCE_OF (pair), is_open_heir, &visit,
                           err);
        *by = visit.last;
        return rc < 0 ? rc : !rc;
    }
    *by = pair->want.id;
    if ((rc = dir_settings_latest (now, r->arena, by, &latest, err)) > 0 &&
        (rc = exposes (r, pair, latest->parent, err)) == 0 &&
        r->then.level >= FEATURE_RESTORE_EXPOSURE && !pair->private &&
        new_parent (pair) && latest->parent != new_parent (pair))
        /* Enforced modes, which keep unmapped UIDs out, may begin at the source. */
        rc = access_exposes_with_guests (now, r->arena, *by, new_parent (pair), err);
    return rc == 0 && pair->decision == DECISION_KEEP
               ? merge_exposes (r, pair, *by, err)
               : rc;
}

/* Returns 1 if a restore in place would bring the source of PAIR within the reach of a
 * key or a folder link. That needs a directory that has moved or was replaced, because
 * a key reads the history of a file at its old place. */
static int reaches_key (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    uint64_t from = pair->source_dir, to = restore_destination (r);
    bool inherits = r->job->n_made > 0; /* its parent has passed this check */

    if (r->then.level < FEATURE_RESTORE_EXPOSURE || !r->state->in_place)
        return 0;
    if (side_is_directory (&pair->want)) {
        Dfs__RecInode *latest;

        from = pair->want.id;
        int rc = dir_settings_latest (r->op->view, r->arena, &from, &latest, err);
        if (rc <= 0)
            return rc;
        inherits &= latest->parent == pair->source_dir;
        if (pair->decision == DECISION_KEEP &&
            (rc = restore_returns (r, pair, err)) == 0) {
            to = pair->have.id; /* it does not become the successor of the source */
            inherits = false;
        }
        if (rc < 0)
            return rc;
    }
    return inherits || !from || !to
               ? 0
               : access_exposes_to_keys (r->op, r->arena, from, to, err);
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
    const pair_t parent = {.want.id = *to = new_parent (pair)};
    const int rc = *to == pair->dir ? 1
                   : pair->dir && pair->dir == restore_destination (r)
                       ? 0
                       : restore_returns (r, &parent, err);

    if (rc == 0)
        *to = restore_destination (r);
    return rc;
}

static int check_directory (restore_t *r, pair_t *pair, dfs_error_t *err)
{
    uint64_t id = pair->want.id, to;
    Dfs__RecInode *latest;
    int rc = restore_returns (r, pair, err);

    if (rc > 0 && (rc = find_new_parent (r, pair, &to, err)) >= 0) {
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
    const int exposed = is_protected (r, pair, &by, err);
    const int gains = exposed != 0        ? exposed
                      : pair->owner_gains ? 1
                                          : reaches_key (r, pair, err);
    if (gains < 0)
        return gains;
    pair->permissions |= gains;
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
                            pair->owner_gains);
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
    if (rc == 0 && (rc = is_protected (r, pair, &by, err)) > 0)
        return restore_links_add (r->op, key, by | STAYS, 0, err);
    return rc == 0 && r->state->in_place && pair->why.code == DFS_EPERM
               ? restore_links_add (r->op, key, pair->want.id | STAYS, 0, err)
               : rc;
}
