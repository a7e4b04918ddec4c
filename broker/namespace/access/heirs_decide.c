/* SPDX-License-Identifier: MPL-2.0 */
/* Decides whether a subject may read all heirs of an old file, which heirs.c finds. */
#include "broker/namespace/access/decision.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/inode.h"
#include "msgs/path.h"

typedef struct heir_check {
    decision_t *d;
    view_t latest;
    bool shares;       /* shares count */
    uint64_t readable; /* a directory whose shares have passed */
    bool owner;        /* the subject owns the old file */
} heir_check_t;

/* A key's directory limits only the old place. Otherwise, a file that moves out of it
 * would break the backup of a snapshot. */
static int shares_allow (heir_check_t *self, uint64_t dir)
{
    const decision_t *d = self->d;
    const unsigned action = ACCESS_READ_IN | ACCESS_NO_MODES;
    subject_t subject = d->subject;
    const int rc = access_decide (&self->latest, d->arena, subject, INSIDE (dir),
                                  action, NULL, d->err);

    subject.user = d->person;
    return rc != 0 || !d->key || !d->ids
               ? rc
               : access_decide (&self->latest, d->arena, subject, INSIDE (dir), action,
                                NULL, d->err);
}

/* Decides the modes of a file that has only the permissions REC left. */
static int modes_allow_guard (decision_t *heir, const Dfs__RecInode *rec)
{
    const int rc = modes_grant (heir, rec, MODE_R)
                       ? 0
                       : modes_cover (heir->view, heir->arena, heir->at, heir->err);

    heir->action = ACCESS_FOLLOW;
    return rc == 0 ? modes_decide (heir) : rc < 0 ? rc : 0;
}

static int may_read_heir (void *arg, const place_t *at, const Dfs__RecInode *rec)
{
    heir_check_t *self = arg;
    decision_t *d = self->d;
    decision_t heir = decision_begin (&self->latest, d->arena, d->subject, at,
                                      ACCESS_MODE_READ, d->err);
    int rc = 1;

    if (at->inode == d->at->inode)
        self->owner = modes_grant (&heir, rec, MODE_OWNER);
    else if (self->owner) /* a colleague cannot lock the owner out by taking the name */
        return 1;
    if (at->parent == d->at->parent && d->view->level >= FEATURE_KEPT_HEIRS)
        self->readable = at->parent; /* it has passed, whatever the order of heirs */
    if (self->shares && at->parent != self->readable &&
        (rc = shares_allow (self, at->parent)) <= 0)
        return rc;
    self->readable = at->parent;
    if (!d->exempt && modes_restrict (&heir) &&
        (rc = at->inode ? modes_decide (&heir) : modes_allow_guard (&heir, rec)) == 0)
        d->verdict.limit.cause = CAUSE_MODE;
    return rc;
}

/* Returns 1 if the subject, or the caller of its mount, is an administrator or owns the
 * old file. */
static int may_read_without_heirs (const decision_t *d)
{
    const subject_t caller = {.user = d->subject.caller, .local = d->subject.local};
    const decision_t person = caller.user ? decision_begin (d->view, d->arena, caller,
                                                            d->at, d->action, d->err)
                                          : *d;
    Dfs__RecInode *rec;
    uint64_t end;
    const int rc = inode_latest (d->view, d->arena, d->at->inode, &rec, &end, d->err);

    return rc <= 0 ? rc : person.admin || modes_grant (&person, rec, MODE_OWNER);
}

/* The old modes of the directories above a file count too. Returns 1 unless such a mode
 * is enforced, and its record is missing. */
static int has_old_modes (const decision_t *d)
{
    const size_t mark = arena_mark (d->arena);
    uint64_t dir = d->at->parent ? d->at->parent : d->at->inode, end;

    for (unsigned depth = 0; dir > ROOT_INODE && depth <= DEPTH_MAX; depth++) {
        Dfs__RecInode *rec;
        int rc = inode_read (d->view, d->arena, dir, &rec, d->err);

        if (rc == 0) { /* a directory can also have moved into a newer one */
            if ((rc = inode_latest (d->view, d->arena, dir, &rec, &end, d->err)) <= 0)
                return rc;
            if ((rec->version <= d->view->at || rec->restored) &&
                (rc = acl_enforces (d->view, d->arena, dir, d->err)) != 0)
                return rc < 0 ? rc : 0;
        }
        if (rc < 0)
            return rc;
        dir = rec->parent;
        arena_rewind (d->arena, mark);
    }
    return 1;
}

/* A directory takes its history along, and its mover may be unable to read that. A key
 * therefore needs a grant that has covered the old file at its time too. Links and
 * public grants have no history, and a noncurrent version lies at its key. */
static int was_in_grant (const decision_t *d)
{
    uint64_t dir = d->at->parent;
    Dfs__RecInode *rec;
    Dfs__User key;

    if (!d->key || d->key->anonymous || d->key->has_linked_ns ||
        d->view->at == INT64_MAX || d->view->level < FEATURE_KEY_HISTORY ||
        place_is_directory (d->at))
        return 1;
    int rc = dir ? 1 : inode_read (d->view, d->arena, d->at->inode, &rec, d->err);
    if (rc <= 0 || (!dir && rec->hidden))
        return rc;
    if (!dir)
        dir = rec->orphan ? rec->last_parent : rec->parent;
    if ((rc = credential_covered (d, dir ? dir : ROOT_INODE)) <= 0 ||
        !token_narrows (d))
        return rc;
    const decision_t narrow = token_decision (d, &key);
    return credential_covered (&narrow, dir ? dir : ROOT_INODE);
}

int heirs_decide (decision_t *d, bool shares)
{
    heir_check_t check = {.d = d,
                          .latest = *d->view,
                          .shares = shares && (!d->admin || d->subject.caller),
                          .readable = d->at->parent};
    int rc = shares ? was_in_grant (d) : 1;

    if (rc <= 0 || (!check.shares && d->exempt &&
                    (d->admin || d->view->level < FEATURE_KEPT_HEIRS)))
        return rc;
    check.latest.at = INT64_MAX; /* includes deleted directories */
    rc = heirs_search (d->view, d->arena, d->at, may_read_heir, &check, d->err);
    if (rc == HEIRS_UNKNOWN)
        rc = may_read_without_heirs (d);
    if (rc > 0 && d->view->level >= FEATURE_KEPT_HEIRS && !place_is_directory (d->at) &&
        modes_restrict (d) && (rc = has_old_modes (d)) == 0)
        d->verdict.limit.cause = CAUSE_MODE;
    d->view->broken |= check.latest.broken;
    return rc;
}
