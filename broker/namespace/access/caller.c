/* SPDX-License-Identifier: MPL-2.0 */
/* Identifies the local user for whom a mount acts, and reports that user's access. The
 * functions run on the thread that owns the view. */
#include <string.h>

#include "broker/namespace/access/decision.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/records/acl.h"
#include "msgs/caller.h"
#include "msgs/transport/envelope.h"

/* A directory maps all of its people, so any other person was skipped or has left. */
static uint32_t unmapped_person (const view_t *view)
{
    return view->level >= FEATURE_STRANGERS && catalog_roster (view->catalog)
               ? PRINCIPAL_STRANGER
               : PRINCIPAL_ANYONE;
}

/* UINT32_MAX is not a person, but an NFS server that reads for its clients. */
uint32_t access_caller (const view_t *view, uint32_t user, uint32_t uid)
{
    if (uid == 0 || view->level < FEATURE_MAPPED_CALLERS ||
        !principal_may_chown (view->catalog, user))
        return 0;
    const Dfs__User *found = catalog_last_with_uid (view->catalog, uid);
    return found               ? found->id
           : uid == UINT32_MAX ? PRINCIPAL_ANYONE
                               : unmapped_person (view);
}

/* A key for a private directory was made to serve it, so only the private directories
 * below the key's own directory exclude a guest. */
int caller_admit_guest (const decision_t *d, access_verdict_t *out)
{
    place_t above = {.parent = out->limit.inode};
    const decision_t key = decision_begin (d->view, d->arena, SUBJECT (d->subject.host),
                                           &above, ACCESS_READ_IN, d->err);
    int rc =
        above.parent ? acl_to_parent (d->view, d->arena, &above.parent, d->err) : 0;

    if (rc == 0 && above.parent)
        rc = credential_limit (&key, above.parent);
    if (rc == 0)
        out->right = MANAGE; /* the key has its own decision */
    return rc < 0 ? rc : 0;
}

/* Decides whether SUBJECT may look up every name in DIR. */
static int may_enter (view_t *view, arena_t *arena, subject_t subject, uint64_t dir,
                      access_verdict_t *verdict, dfs_error_t *err)
{
    const size_t mark = arena_mark (arena);
    const int rc = access_decide (view, arena, subject, INSIDE (dir),
                                  ACCESS_FOLLOW | ACCESS_NO_MODES, verdict, err);

    arena_rewind (arena, mark);
    return rc;
}

static subject_t guest_of (const view_t *view, uint32_t key)
{
    return (subject_t){.user = key, .caller = access_caller (view, key, UINT32_MAX)};
}

/* A share that admits one user admits all its holders, so each share needs at most one
 * decision. */
static int all_may_enter (view_t *view, arena_t *arena, uint32_t key, uint64_t dir,
                          dfs_error_t *err)
{
    const catalog_t *catalog = view->catalog;
    const size_t n = catalog->n_users;
    bool everyone = false, *admitted = memset (arena_need (arena, n + 1), 0, n);
    subject_t unmapped = guest_of (view, key);

    if (unmapped.caller)
        unmapped.caller = unmapped_person (view);
    int rc = may_enter (view, arena, unmapped, dir, NULL, err);
    for (size_t i = 0; rc > 0 && i < n; i++) {
        const Dfs__User *user = catalog->users[i];
        access_verdict_t verdict;

        bool mapped = access_caller (view, key, user->uid) == user->id;
        for (size_t k = 0; k < user->n_former_numbers; k++)
            mapped |= access_caller (view, key, user->former_numbers[k]) == user->id;
        if (!mapped)
            continue;
        if (user->disabled || user->removed || user->gateway)
            return 0;
        if (everyone || admitted[i])
            continue;
        rc = may_enter (view, arena, SUBJECT (user->id), dir, &verdict, err);
        if (rc > 0 && verdict.grant.cause == CAUSE_SHARE)
            everyone = permissions_mark_holders (
                &(Dfs__Share){.who = verdict.grant.who}, catalog->users, n, admitted);
    }
    return rc;
}

int caller_any_guest_enters (view_t *view, arena_t *arena, uint64_t dir,
                             dfs_error_t *err)
{
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < view->catalog->n_users; i++) {
        const Dfs__User *key = view->catalog->users[i];

        if (key->mount && !key->removed)
            rc = may_enter (view, arena, guest_of (view, key->id), dir, NULL, err);
    }
    return rc;
}

int caller_any_guest_gains (view_t *view, arena_t *arena, uint64_t from, uint64_t to,
                            dfs_error_t *err)
{
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < view->catalog->n_users; i++) {
        const Dfs__User *key = view->catalog->users[i];

        if (!key->mount || key->removed)
            continue;
        const subject_t guest = guest_of (view, key->id);
        if ((rc = may_enter (view, arena, guest, to, NULL, err)) > 0 &&
            (rc = may_enter (view, arena, guest, from, NULL, err)) >= 0)
            rc = !rc;
    }
    return rc;
}

int access_describe_caller (view_t *view, arena_t *arena, subject_t subject,
                            const place_t *at, Dfs__Attr *attr, dfs_error_t *err)
{
    const bool directory = place_is_directory (at);
    const struct {
        const place_t *object;
        unsigned action, bit;
    } questions[] = {
        {at, ACCESS_STAT, CALLER_STAT},
        {at, ACCESS_READ, CALLER_READ},
        {directory || view->at ? NULL : at, ACCESS_CHANGE, CALLER_CHANGE},
        {directory ? INSIDE (at->inode) : NULL, ACCESS_FOLLOW, CALLER_NAMES},
    };
    unsigned bits = 0;
    int rc = 0;

    subject.caller = access_caller (view, subject.user, subject.local->uid);
    const bool top = subject.local->top;
    if (!subject.caller) /* other keys cannot claim a UID or groups */
        subject.local = NULL;
    for (size_t i = 0; rc >= 0 && i < sizeof questions / sizeof *questions; i++)
        if (questions[i].object &&
            (rc = access_decide (view, arena, subject, questions[i].object,
                                 questions[i].action, NULL, err)) > 0)
            bits |= questions[i].bit;
    /* Any other directory admits each caller whom its parent admits. */
    if (rc >= 0 && attr->access_class && !view->at &&
        (top || attr->closed || attr->enforce_modes) &&
        (rc = all_may_enter (view, arena, subject.user, at->inode, err)) == 0)
        bits |= CALLER_BOUNDARY;
    message_set (attr, caller_access, bits);
    return rc < 0 ? rc : 0;
}
