/* SPDX-License-Identifier: MPL-2.0 */
/* Reports facts about permissions: which users may read everything, when a user last
 * lost a permission, and the settings of a directory. The rest of the broker keeps the
 * first two, so that it can decide without reading the tables. The functions change
 * nothing, and run on the thread that owns the namespace or the view. */
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/access/modes.h"
#include "broker/namespace/access/permissions.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/dir_settings.h"
#include "common/map.h"
#include "msgs/transport/envelope.h"

bool namespace_reads_all (namespace_t *self, uint32_t user)
{
    arena_reset (self->leaf);
    return state_begin (self, NULL) == 0 &&
           permissions_everywhere (&self->view, self->leaf, user,
                                   DFS__RIGHT__RIGHT_READ);
}

bool namespace_modes_committed (namespace_t *self, uint32_t user)
{
    arena_reset (self->leaf);
    return self->applied <= self->durable ||
           (state_begin (self, NULL) == 0 &&
            !modes_restrict (&self->view, self->leaf, user));
}

int permissions_may_read_history (const view_t *view, arena_t *arena, uint32_t user,
                                  uint64_t dir, dfs_error_t *err)
{
    view_t latest = *view;
    int right;

    latest.at = INT64_MAX; /* includes deleted directories */
    int rc = permissions_at (&latest, arena, user, dir, &right, err);
    return rc < 0 ? rc : right >= DFS__RIGHT__RIGHT_READ;
}

uint64_t namespace_rights_lost (namespace_t *self)
{
    uint8_t key[KEY_MAX];
    Dfs__RecAcl *all;

    arena_reset (self->leaf);
    return state_begin (self, NULL) == 0 &&
                   table_read (&self->view, T_ACL, key, key_id (key, 0),
                               &dfs__rec_acl__descriptor, self->leaf, &all, NULL) > 0
               ? all->lost
               : 0;
}

static int by_id (const void *id, const void *user)
{
    uint32_t a = *(const uint32_t *)id, b = (*(Dfs__User *const *)user)->id;

    return a < b ? -1 : a > b;
}

/* Returns the element of OUT that belongs to user ID, or NULL. USERS is sorted by
 * ID. */
static bool *flag_of (uint32_t id, Dfs__User *const *users, size_t n, bool *out)
{
    Dfs__User *const *at = n ? bsearch (&id, users, n, sizeof *users, by_id) : NULL;

    return at ? &out[at - users] : NULL;
}

/* Sets the flags in OUT of the user or the group members to whom SHARE applies. Returns
 * true if SHARE applies to everyone. */
static bool mark_readers (const Dfs__Share *share, Dfs__User *const *users, size_t n,
                          bool *out)
{
    bool *at = flag_of (share->who, users, n, out);
    const Dfs__User *group = at ? users[at - out] : NULL;

    if (at)
        *at = true;
    for (size_t i = 0; group && !group->removed && i < group->n_members; i++)
        if ((at = flag_of (group->members[i], users, n, out)))
            *at = true;
    return share->who == 0;
}

void namespace_read_all (namespace_t *self, Dfs__User *const *users, size_t n,
                         bool *out)
{
    uint8_t key[KEY_MAX];
    Dfs__RecAcl *all, *root;
    bool everyone = false;

    memset (out, 0, n * sizeof *out);
    arena_reset (self->leaf);
    if (state_begin (self, NULL) < 0)
        return;
    bool open = table_read (&self->view, T_ACL, key, key_id (key, 0),
                            &dfs__rec_acl__descriptor, self->leaf, &all, NULL) > 0 &&
                all->privates == 0 &&
                table_read (&self->view, T_ACL, key, key_id (key, ROOT_INODE),
                            &dfs__rec_acl__descriptor, self->leaf, &root, NULL) > 0;
    for (size_t i = 0; open && i < root->n_shares; i++)
        if (root->shares[i]->right >= DFS__RIGHT__RIGHT_READ)
            everyone |= mark_readers (root->shares[i], users, n, out);
    for (size_t i = 0; i < n; i++)
        out[i] = principal_is_admin (&self->catalog, users[i]->id) ||
                 (open && !users[i]->gateway && (everyone || out[i]));
    for (size_t i = 0; i < n; i++) { /* a program key depends on its owner */
        const bool *owner =
            users[i]->owner ? flag_of (users[i]->owner, users, n, out) : NULL;
        if (users[i]->owner)
            out[i] = owner && *owner && users[i]->dir == ROOT_INODE &&
                     users[i]->most >= DFS__RIGHT__RIGHT_READ;
    }
    for (size_t i = 0; open && all->enforcing > 0 && i < n; i++)
        out[i] &= modes_exempt (&self->catalog, users[i]->id);
}

static uint64_t hash_shares (const Dfs__RecAcl *acl)
{
    uint64_t hash = acl->anonymous;

    for (size_t i = 0; i < acl->n_shares; i++)
        hash = map_hash (hash +
                         ((uint64_t)acl->shares[i]->who << 8 | acl->shares[i]->right)) |
               1;
    return hash;
}

int permissions_describe (view_t *view, arena_t *arena, uint32_t user, Dfs__Attr *attr,
                          dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    uint64_t dir = attr->inode;
    int right = DFS__RIGHT__RIGHT_READ, rc = 0;
    Dfs__RecAcl *acl;
    dirstat_t row;

    if (attr->type != DFS__FILE_TYPE__FILE_DIRECTORY)
        return 0;
    if (!permissions_everywhere (view, arena, user, right))
        rc = permissions_at (view, arena, user, dir, &right, err);
    if (rc == 0 && view->at)
        rc = dir_settings_resolve (view, &dir, err);
    if (rc == 0)
        rc = table_read (view, T_ACL, key, key_id (key, dir), &dfs__rec_acl__descriptor,
                         arena, &acl, err);
    if (rc < 0)
        return rc;
    message_tell (attr, closed, rc > 0 && acl->closed);
    const int enforced = modes_enforced (view, arena, dir, err);
    if (enforced < 0)
        return enforced;
    message_tell (attr, modes_apply, enforced);
    message_tell (attr, enforce_modes, rc > 0 && acl->enforce_modes);
    message_tell (attr, denied, right < DFS__RIGHT__RIGHT_READ);
    if (attr->denied) {
        attr->tracked = NULL;
        return 0;
    }
    message_tell (attr, shares_hash, rc > 0 ? hash_shares (acl) : 0);
    rc = dirstat_read (view, dir, &row, err);
    message_tell (attr, quota_bytes, row.n[D_QUOTA_BYTES]);
    message_tell (attr, quota_files, row.n[D_QUOTA_FILES]);
    return rc < 0 ? rc : 0;
}

int permissions_check_symlink (view_t *view, arena_t *arena, uint64_t dir,
                               dfs_error_t *err)
{
    int right = DFS__RIGHT__RIGHT_READ;
    int rc = view->asker
                 ? permissions_shared_at (view, arena, view->asker, dir, &right, err)
                 : 0;

    if (rc == 0 && view->asker)
        rc = modes_require (modes_allow (view, arena, view->asker, 0, dir, MODE_X, err),
                            err);
    return rc < 0 ? rc : right >= DFS__RIGHT__RIGHT_READ ? 0 : refuse (err, DFS_EPERM);
}
