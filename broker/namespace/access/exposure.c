/* SPDX-License-Identifier: MPL-2.0 */
/* Finds out whether content gets other readers at a new place. The functions read no
 * file, and run on the thread that owns the view. */
#include "broker/namespace/access/transfer.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dir_settings.h"
#include "msgs/auth/key_grant.h"

enum { SHARES_COMPARED = 1024, LINKS_EXAMINED = 10000 };

/* The permissions that apply to a directory. */
typedef struct cover {
    uint64_t nearest, private, published; /* the first directory with such a setting */
    bool incomplete;
    size_t n;
    struct {
        uint32_t who;
        int right;
    } shares[SHARES_COMPARED];
} cover_t;

static void add_row (cover_t *self, uint64_t dir, const Dfs__RecAcl *acl)
{
    if (!self->nearest)
        self->nearest = dir;
    if (!self->published && acl->anonymous)
        self->published = dir;
    if (acl->closed)
        self->private = dir;
    self->incomplete |= self->n + acl->n_shares > SHARES_COMPARED;
    for (size_t i = 0; !self->incomplete && i < acl->n_shares; i++) {
        self->shares[self->n].who = acl->shares[i]->who;
        self->shares[self->n++].right = (int)acl->shares[i]->right;
    }
}

static int find_cover (view_t *view, arena_t *arena, uint64_t dir, cover_t *out,
                       dfs_error_t *err)
{
    const size_t mark = arena_mark (arena);
    view_t latest = *view;
    int rc = dir_settings_resolve (&latest, &dir, err);

    latest.at = INT64_MAX; /* includes deleted directories */
    for (unsigned depth = 0; rc == 0 && dir && !out->private && depth < DEPTH_MAX;
         depth++, arena_rewind (arena, mark)) {
        Dfs__RecAcl *acl;

        if ((rc = acl_get (&latest, arena, dir, &acl, err)) > 0)
            add_row (out, dir, acl);
        if (rc >= 0)
            rc = acl_to_parent (&latest, arena, &dir, err);
    }
    view->broken |= latest.broken;
    return rc;
}

/* Returns true if NEW may grant more than OLD. Permissions count only up to MOST. */
static bool grants_more (const catalog_t *catalog, const cover_t *new,
                         const cover_t *old, int most)
{
    for (size_t i = 0; i < new->n; i++) {
        const uint32_t who = new->shares[i].who;
        const int right = new->shares[i].right < most ? new->shares[i].right : most;
        bool had = who && principal_is_admin (catalog, who);

        for (size_t j = 0; !had && j < old->n; j++)
            had = old->shares[j].right >= right &&
                  (old->shares[j].who == who ||
                   principal_includes (catalog, old->shares[j].who, who));
        if (!had)
            return true;
    }
    return new->incomplete || (new->published &&new->published != old->published);
}

int exposure_compare (view_t *view, arena_t *arena, uint64_t from, uint64_t to,
                      boundary_t *out, dfs_error_t *err)
{
    cover_t old = {0}, new = {0};
    int rc = find_cover (view, arena, from, &old, err);

    *out = (boundary_t){0};
    if (rc < 0 || (rc = find_cover (view, arena, to, &new, err)) < 0 ||
        old.nearest == new.nearest)
        return rc;
    out->exposes = grants_more (view->catalog, &new, &old, READ);
    out->differs = grants_more (view->catalog, &new, &old, MANAGE) ||
                   grants_more (view->catalog, &old, &new, MANAGE);
    out->leaves_private = old.private && old.private != new.private;
    out->enters_private = new.private &&old.private != new.private;
    return 0;
}

int access_exposes (view_t *view, arena_t *arena, uint64_t from, uint64_t to,
                    dfs_error_t *err)
{
    boundary_t boundary;
    const int rc = exposure_compare (view, arena, from, to, &boundary, err);

    return rc < 0 ? rc : boundary.exposes;
}

int access_exposes_with_guests (view_t *view, arena_t *arena, uint64_t from,
                                uint64_t to, dfs_error_t *err)
{
    view_t latest = *view;
    boundary_t boundary;
    int rc = exposure_compare (view, arena, from, to, &boundary, err);

    if (rc < 0 || boundary.exposes || !boundary.leaves_private ||
        view->level < FEATURE_RESTORE_EXPOSURE)
        return rc < 0 ? rc : boundary.exposes;
    latest.at = INT64_MAX; /* includes deleted directories */
    if ((rc = acl_enforces (view, arena, from, err)) > 0)
        rc = caller_any_guest_gains (&latest, arena, from, to, err);
    view->broken |= latest.broken;
    return rc;
}

/* Returns 1 if the grants of KEY allow more reading in TO than in FROM. */
static int reaches_further (view_t *view, arena_t *arena, const Dfs__User *key,
                            uint64_t from, uint64_t to, dfs_error_t *err)
{
    const decision_t d =
        decision_begin (view, arena, SUBJECT (key->id), NULL, ACCESS_READ_IN, err);
    const int there = credential_actions (&d, to);
    const int here = there <= 0 ? there : credential_actions (&d, from);

    return here < 0 ? here : (there & ~here & (KEY_GET | KEY_LIST)) != 0;
}

int access_exposes_to_keys (op_t *op, arena_t *arena, uint64_t from, uint64_t to,
                            dfs_error_t *err)
{
    view_t latest = *op->view;

    latest.at = INT64_MAX; /* includes deleted directories */
    int rc = acl_is_below (&latest, arena, from, to, err);
    const bool inside = rc > 0; /* each key that reaches TO also reaches FROM */
    for (size_t i = 0; rc == 0 && i < latest.catalog->n_users; i++) {
        const Dfs__User *key = latest.catalog->users[i];

        if (!key->owner || key->removed || key->anonymous ||
            (key->expires_ns && key->expires_ns <= op->time) ||
            (key->has_linked_ns && (!key->link || key->link->kind != LINK_FOLDER)))
            continue;
        op->records += op->records < op->limit;
        rc = reaches_further (&latest, arena, key, from, to, err);
    }
    op->view->broken |= latest.broken;
    return inside ? 0 : rc;
}

int exposure_by_links (view_t *view, arena_t *arena, uint64_t top, dfs_error_t *err)
{
    uint64_t file = 0, dir = 0;
    int inside = 0, rc = dentry_none (view, top, err);

    if (rc != 0)
        return rc < 0 ? rc : 0;
    if (table_size (view, T_LINK) > LINKS_EXAMINED)
        return EXPOSED_UNCHECKED;
    for (;;) {
        uint8_t key[KEY_MAX];
        MDB_val k, v;

        rc = table_seek (view, T_LINK, key, key_pair (key, file, dir + 1), &k, &v, err);
        if (rc <= 0)
            return rc;
        const bool same_file = get_be64 (k.mv_data) == file;
        file = get_be64 (k.mv_data);
        dir = get_be64 ((const uint8_t *)k.mv_data + 8);
        if ((rc = acl_is_below (view, arena, dir, top, err)) < 0)
            return rc;
        if (same_file && rc != inside)
            return EXPOSED_LINKS;
        inside = rc;
    }
}
