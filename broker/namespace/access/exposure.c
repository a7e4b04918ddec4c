/* SPDX-License-Identifier: MPL-2.0 */
/* Finds out whether content gets other readers at a new place. The functions read no
 * file, and run on the thread that owns the view. */
#include <string.h>

#include "broker/namespace/access/transfer.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/planted.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/file_link.h"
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

/* Returns 1 if the grants of KEY allow more of ACTIONS in TO than in FROM. */
static int reaches_further (view_t *view, arena_t *arena, const Dfs__User *key,
                            uint64_t from, uint64_t to, int actions, dfs_error_t *err)
{
    const decision_t d =
        decision_begin (view, arena, SUBJECT (key->id), NULL, ACCESS_READ_IN, err);
    const int there = credential_actions (&d, to);
    const int here = there <= 0 ? there : credential_actions (&d, from);

    return here < 0 ? here : (there & ~here & actions) != 0;
}

int access_exposes_to_keys (op_t *op, arena_t *arena, uint64_t from, uint64_t to,
                            bool any_action, dfs_error_t *err)
{
    const int actions = any_action ? ~0 : KEY_GET | KEY_LIST;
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
        rc = reaches_further (&latest, arena, key, from, to, actions, err);
    }
    op->view->broken |= latest.broken;
    return inside ? 0 : rc;
}

/* --- moves into the reach of a key --- */

/* Returns a set of bits for the ways in which KEY may read in DIR. */
static int reach_in (op_t *op, const Dfs__User *key, uint64_t dir, dfs_error_t *err)
{
    const decision_t d = decision_begin (op->view, op->scratch, SUBJECT (key->id),
                                         INSIDE (dir), ACCESS_READ_IN, err);

    if (key->anonymous || key->has_linked_ns)
        return credential_limit (&d, dir);
    const int actions = credential_actions (&d, dir);
    return actions < 0 ? actions : actions & (KEY_GET | KEY_LIST);
}

/* Extends the prefix of GRANT to all directories that its S3 resource names. Returns
 * the rest of the resource, such as "*", "report-*" or "logo". */
static const char *narrow_to_resource (op_t *op, Dfs__KeyGrant *grant)
{
    const char *bucket = strchr (grant->s3, ':'), *head = grant->prefix;
    const char *rest = bucket ? bucket + 1 : "", *dirs = NULL;

    for (size_t len; rest[len = strcspn (rest, "/*")] == '/'; rest += len + 1)
        dirs = dirs ? dirs : rest + len + 1;
    /* The prefix of a grant that manages ends at the bucket. */
    if (head && dirs && grant->actions & KEY_MANAGE) {
        const size_t len = (size_t)(rest - dirs);

        grant->prefix = arena_need (op->scratch, strlen (head) + len + 1);
        *(char *)mempcpy (stpcpy (grant->prefix, head), dirs, len) = 0;
    }
    return rest;
}

/* Replaces *DIR with its ancestor directly below TOP, or with 0 if it is outside TOP.
 * TOP itself stays. */
static int find_branch (op_t *op, uint64_t top, uint64_t *dir, dfs_error_t *err)
{
    uint64_t at = *dir;
    int rc = 0;

    for (unsigned depth = 0; rc >= 0 && at && at != top && depth < DEPTH_MAX; depth++) {
        *dir = at;
        rc = acl_to_parent (op->view, op->scratch, &at, err);
    }
    *dir = at == top ? *dir : 0;
    return rc < 0 ? rc : 0;
}

/* Returns 1 if GRANT, which is a copy, could cover FROM because of the name TO. A
 * directory does not record its name, so "report-*" stands for each subdirectory. */
static int grant_names (op_t *op, Dfs__KeyGrant *grant, const place_t *from,
                        const place_t *to, dfs_error_t *err)
{
    const decision_t d = {.view = op->view, .arena = op->scratch, .err = err};
    const char *rest = grant->s3 ? narrow_to_resource (op, grant) : "";
    int rc = credential_resolve (&d, grant);

    if (rc == 0 && place_is_directory (to)) /* FROM would take its place */
        rc = acl_is_below (op->view, op->scratch, grant->dir, to->inode, err);
    if (rc != 0 || (grant->prefix && !place_is_directory (from)))
        return rc;
    const char *name = grant->prefix ? grant->prefix : rest;
    const size_t len = strcspn (name, grant->prefix ? "/" : "*");
    const bool star = name[len] == '*';
    if (len > 0 && grant->dir == to->parent)
        return (star ? len <= to->name_len : len == to->name_len) &&
               memcmp (name, to->name, len) == 0;
    uint64_t old = from->parent, new = to->parent;
    if (!star || old == new || (rc = find_branch (op, grant->dir, &new, err)) < 0 ||
        (rc = find_branch (op, grant->dir, &old, err)) < 0)
        return rc;
    return new && (len > 0 ? new != old : !old);
}

/* Returns 1 if the file FROM could succeed that of the download link KEY at TO. */
static int link_names (op_t *op, const Dfs__User *key, const place_t *from,
                       const place_t *to, dfs_error_t *err)
{
    Dfs__RecFileLink *link;
    const int rc = file_link_read (op->view, op->scratch, key->id, &link, err);

    if (rc <= 0 || link->dir != to->parent || link->inode == from->inode)
        return rc < 0 ? rc : 0;
    const ProtobufCBinaryData name =
        link->has_former_name ? link->former_name : link->name;
    return link->inode == to->inode ||
           (name.len == to->name_len && memcmp (name.data, to->name, name.len) == 0);
}

/* The keys of MOVER cannot read more than that person, except for mount keys. */
static int any_key_gains (op_t *op, uint32_t mover, const place_t *from,
                          const place_t *to, dfs_error_t *err)
{
    const catalog_t *catalog = op->view->catalog;
    const size_t mark = arena_mark (op->scratch);
    Dfs__KeyGrant grant;
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < catalog->n_users; i++) {
        const Dfs__User *key = catalog->users[i];

        if (!key->owner || key->removed || (key->owner == mover && !key->mount))
            continue;
        const int there =
            from->parent == to->parent ? 0 : reach_in (op, key, to->parent, err);
        const int here = there <= 0 ? there : reach_in (op, key, from->parent, err);
        rc = here < 0 ? here : (there & ~here) != 0;
        for (size_t k = 0; rc == 0 && key_grant_at (key, k, &grant); k++)
            if ((grant.prefix || grant.s3) && grant.actions & KEY_GET)
                rc = grant_names (op, &grant, from, to, err);
        /* After a Deny or an inner wildcard, any new name can be the first to match. */
        const char *bound = key->n_grants > 1 ? key->grants[1]->s3 : NULL;
        for (int k = place_is_directory (from); !rc && k >= 0 && bound && *bound == '~';
             k--)
            rc = access_decide (op->view, op->scratch, SUBJECT (key->id),
                                INSIDE (k ? from->inode : to->parent),
                                ACCESS_READ_IN | ACCESS_NO_MODES, NULL, err);
        if (rc == 0 && key->has_linked_ns && !place_is_directory (from))
            rc = link_names (op, key, from, to, err);
        arena_rewind (op->scratch, mark);
    }
    return rc;
}

/* Only a directory or an unreadable file costs a scan of the keys. */
int access_check_keys (op_t *op, const place_t *from, const place_t *to,
                       dfs_error_t *err)
{
    const Dfs__Caller local = {
        .uid = op->caller_uid, .n_gids = op->n_caller_gids, .gids = op->caller_gids};
    const bool tree = place_is_directory (from);
    subject_t subject = SUBJECT_OF (op);

    if (subject.caller) /* an older mount sends no groups, so those of dfs count */
        subject = (subject_t){.user = subject.caller, .local = &local};
    decision_t mover =
        decision_begin (op->view, op->scratch, subject, from, ACCESS_MODE_READ, err);
    if (op->view->level < FEATURE_OUTSIDERS || !modes_restrict (&mover) ||
        PLANTED_HISTORY (ACCESS_BUG_MOVE_IGNORES_KEYS))
        return 0;
    int rc = tree ? acl_tree_enforces (op->view, op->scratch, from->inode, err)
                  : modes_decide (&mover);
    if (rc < 0 || (tree ? rc == 0 : rc > 0) ||
        (rc = any_key_gains (op, mover.person, from, to, err)) <= 0)
        return rc < 0 ? rc : 0;
    rc = tree ? modes_read_tree (&mover) : 0;
    return rc == 0 || rc == DFS_ETOOBIG
               ? fail_reason (err, DFS_EPERM, REASON_MOVE_REACHES_KEY,
                              reason_if (rc < 0, MODE_TREE_MAX))
           : rc < 0 ? rc
                    : 0;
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
