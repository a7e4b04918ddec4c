/* SPDX-License-Identifier: MPL-2.0 */
/* Finds out whether a restore in place would give content to a new reader. The
 * functions run on the storage thread, in the check pass, and change no table. */
#include "broker/namespace/access/access.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/ops/version_modes.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/hardlinks.h"
#include "broker/namespace/records/history_names.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/restore/restore_private.h"

enum { LINKS_COMPARED = 1000 }; /* directories of one hard-linked file */
/* After NO_READER, the order is that of REASON_RESTORE_NEW_READER. */
enum new_reader { NO_READER, NEW_KEY, NEW_OWNER, NEW_USER };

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

uint64_t restore_new_parent (const pair_t *pair)
{
    return pair->top && pair->dir ? pair->dir : pair->source_dir;
}

/* Returns 1 if the source of PAIR gains readers by coming back from FROM. */
static int exposes (restore_t *r, const pair_t *pair, uint64_t from, dfs_error_t *err)
{
    const bool file = !side_is_directory (&pair->want);
    const uint64_t to = restore_new_parent (pair);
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

static int has_held_entries (restore_t *r, uint64_t dir, dfs_error_t *err)
{
    history_names_t names;

    history_names_init (&names, dir, "", 0);
    return history_names_step (r->op->view, &names, err);
}

/* The directory that has taken the name of SOURCE keeps its own shares. If it has none,
 * it gets those of a private source, which then cover its own history too. */
static int merge_exposes (restore_t *r, const pair_t *pair, uint64_t source,
                          dfs_error_t *err)
{
    view_t *now = r->op->view;
    int rc = dir_settings_has_permissions (now, r->arena, pair->have.id, err);

    if (rc != 0 || !pair->private)
        return rc <= 0 ? rc
                       : access_exposes_with_guests (now, r->arena, source,
                                                     pair->have.id, err);
    rc = has_held_entries (r, pair->have.id, err);
    return rc <= 0
               ? rc
               : access_exposes_with_guests (now, r->arena, pair->have.id, source, err);
}

int restore_is_protected (restore_t *r, pair_t *pair, uint64_t *by, dfs_error_t *err)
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
        restore_new_parent (pair) && latest->parent != restore_new_parent (pair))
        /* Enforced modes, which keep unmapped UIDs out, may begin at the source. */
        rc = access_exposes_with_guests (now, r->arena, *by, restore_new_parent (pair),
                                         err);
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

    if (side_is_directory (&pair->want)) {
        Dfs__RecInode *latest;

        from = pair->want.id;
        int rc = dir_settings_latest (r->op->view, r->arena, &from, &latest, err);
        if (rc <= 0)
            return rc;
        inherits &= latest->parent == pair->source_dir;
        if (pair->decision == DECISION_KEEP) {
            to = pair->have.id;
            inherits = false;
            if ((rc = restore_returns (r, pair, err)) > 0 &&
                (rc = has_held_entries (r, to, err)) > 0) /* keys follow a successor */
                rc = access_exposes_to_keys (r->op, r->arena, to, from, true, err);
            if (rc != 0)
                return rc;
        }
    }
    return inherits || !from || !to
               ? 0
               : access_exposes_to_keys (r->op, r->arena, from, to, false, err);
}

/* Returns 1 if the target of PAIR has a hard link at which it has further readers. */
static int shows_at_link (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    const size_t mark = arena_mark (r->arena);
    pair_t link = {.want = pair->want};
    int rc = 0;

    for (int i = 0; rc == 0 && i < LINKS_COMPARED; i++) {
        if ((rc = hardlinks_next (r->op->view, pair->have.id, &link.source_dir, err)) <=
            0)
            return rc;
        if ((rc = exposes (r, &link, pair->source_dir, err)) == 0)
            rc = access_exposes_to_keys (r->op, r->arena, pair->source_dir,
                                         link.source_dir, false, err);
        arena_rewind (r->arena, mark);
    }
    return rc < 0 ? rc : 1;
}

/* Returns 0 if the old mode of the source keeps USER out. The restore narrows the new
 * mode to it, which restricts everyone but the owner. */
static int source_admits (restore_t *r, subject_t user, dfs_error_t *err)
{
    uint64_t id = r->state->source;
    Dfs__RecInode *old, *latest;
    int rc = inode_read (&r->then, r->arena, id, &old, err);

    if (rc > 0)
        rc = dir_settings_latest (r->op->view, r->arena, &id, &latest, err);
    if (rc <= 0)
        return rc < 0 && rc != DFS_EPRUNED ? rc : 1;
    return version_modes_owner (r->then.catalog, latest) == user.user ||
           access_mode_admits (&r->then, r->arena, user, old);
}

/* Returns 1 if only the old modes of the directories above the target keep a user from
 * the source. The restore narrows the modes in its tree, but not those above it. */
static int was_hidden_above (restore_t *r, dfs_error_t *err)
{
    const catalog_t *catalog = r->then.catalog;
    const Dfs__RecRestore *state = r->state;
    const bool tree = state->source_type == DFS__FILE_TYPE__FILE_DIRECTORY;
    const place_t top = {.parent = tree ? state->source : r->top_parent,
                         .inode = tree ? 0 : state->source};
    const uint64_t above =
        r->job->to_base && state->source_parent ? state->source_parent : r->top_parent;
    const size_t mark = arena_mark (r->arena);
    view_t latest = r->then;
    int rc = r->open_above ? 0 : acl_enforces (r->op->view, r->arena, above, err);

    if (rc <= 0)
        return rc;
    latest.at = INT64_MAX;
    rc = 0;
    for (size_t i = 0; rc == 0 && i < catalog->n_users; i++) {
        const subject_t user = SUBJECT (catalog->users[i]->id);

        if (catalog->users[i]->removed || catalog->users[i]->owner)
            continue;
        r->op->records += r->op->records < r->op->limit;
        if ((rc = access_decide (&r->then, r->arena, user, INSIDE (above),
                                 ACCESS_FOLLOW | ACCESS_ONLY_MODES, NULL, err)) != 0)
            rc = rc < 0 ? rc : 0;
        else if ((rc = access_decide (&latest, r->arena, user, INSIDE (r->top_parent),
                                      ACCESS_FOLLOW | ACCESS_ONLY_MODES, NULL, err)) >
                     0 &&
                 (rc = source_admits (r, user, err)) > 0)
            rc = access_decide (&latest, r->arena, user, &top,
                                tree ? ACCESS_FOLLOW : ACCESS_READ, NULL, err);
        arena_rewind (r->arena, mark);
    }
    r->open_above = rc == 0;
    return rc;
}

/* Works likewise for the new owner of a directory of PAIR, whom no mode can keep out.
 */
static int was_hidden_from_owner (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    const size_t mark = arena_mark (r->arena);
    uint64_t dir = pair->source_dir;
    view_t latest = r->then;
    int rc = acl_enforces (r->op->view, r->arena, dir, err);

    latest.at = INT64_MAX;
    for (unsigned depth = 0; rc > 0 && dir && depth < DEPTH_MAX; depth++) {
        Dfs__RecInode *old, *rec;

        arena_rewind (r->arena, mark);
        if ((rc = inode_read (&r->then, r->arena, dir, &old, err)) <= 0 ||
            (rc = dir_settings_latest (r->op->view, r->arena, &dir, &rec, err)) <= 0)
            return rc == DFS_EPRUNED ? 0 : rc;
        const uint32_t owner = version_modes_owner (latest.catalog, rec);
        if (owner != version_modes_owner (latest.catalog, old) &&
            (rc = access_decide (&r->then, r->arena, SUBJECT (owner),
                                 INSIDE (pair->source_dir),
                                 ACCESS_FOLLOW | ACCESS_ONLY_MODES, NULL, err)) == 0)
            return access_decide (&latest, r->arena, SUBJECT (owner), SOURCE_OF (pair),
                                  ACCESS_READ, NULL, err);
        dir = old->parent;
    }
    return rc < 0 ? rc : 0;
}

int restore_find_new_reader (restore_t *r, const pair_t *pair, dfs_error_t *err)
{
    const bool keep = pair->decision == DECISION_KEEP;

    if (r->then.level < FEATURE_RESTORE_EXPOSURE || !r->state->in_place)
        return NO_READER;
    if (pair->owner_gains)
        return NEW_OWNER;
    int rc = reaches_key (r, pair, err);
    if (rc != 0 || side_is_directory (&pair->want) ||
        (keep && restore_same_content (r, pair)))
        return rc > 0 ? NEW_KEY : rc;
    if ((rc = was_hidden_above (r, err)) == 0)
        rc = was_hidden_from_owner (r, pair, err);
    if (rc == 0 && pair->top && pair->want.id == pair->have.id) /* it may have moved */
        rc = exposes (r, pair, pair->source_dir, err);
    if (rc == 0 && keep && pair->top && pair->have.rec->nlink > 1)
        rc = shows_at_link (r, pair, err);
    return rc > 0 ? NEW_USER : rc;
}
