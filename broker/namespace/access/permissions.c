/* SPDX-License-Identifier: MPL-2.0 */
/* Computes permissions by walking from a directory up to the root, or to a private
 * directory. The highest share on that way counts. Two results that need a scan of the
 * table `acl` are cached for each user in view->ways. */
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/access/decision.h"
#include "broker/namespace/access/multipart.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/inode.h"
#include "common/memory.h"
#include "msgs/auth/key_grant.h"

#define CACHED_DIRS_MAX 512 /* a longer list is not cached */

/* Returns the person's highest share in ACL, the row of DIR. A gateway has none, not
 * even those of everyone. */
static access_reason_t best_share (const decision_t *d, uint64_t dir,
                                   const Dfs__RecAcl *acl)
{
    access_reason_t best = {0};

    if (principal_is_gateway (d->view->catalog, d->person))
        return best;
    for (size_t i = 0; i < acl->n_shares; i++) {
        const Dfs__Share *share = acl->shares[i];

        if ((int)share->right > best.right &&
            principal_includes (d->view->catalog, share->who, d->person))
            best = (access_reason_t){CAUSE_SHARE, dir, share->who, (int)share->right};
    }
    return best;
}

static int find_share (const decision_t *d, uint64_t dir, access_verdict_t *out)
{
    uint64_t child = 0, grandchild = 0;

    if (d->view->at && dir_settings_resolve (d->view, &dir, d->err) < 0)
        return DFS_EDAMAGED;
    for (unsigned depth = 0; out->right < MANAGE && dir && depth < DEPTH_MAX; depth++) {
        Dfs__RecAcl *acl;
        int rc = acl_get (d->view, d->arena, dir, &acl, d->err);
        access_reason_t here = rc > 0 ? best_share (d, dir, acl) : (access_reason_t){0};

        if (dir == ROOT_INODE && here.right > out->right &&
            multipart_limit_inherited (d->view, d->arena, grandchild, depth,
                                       &here.right, d->err) < 0)
            return DFS_EDAMAGED;
        if (here.right > out->right) {
            out->right = here.right;
            out->grant = here;
        }
        if (rc > 0 && acl->closed) {
            out->limit = (access_reason_t){.cause = CAUSE_PRIVATE, .inode = dir};
            break;
        }
        grandchild = child;
        child = dir;
        if (rc < 0 || (rc = acl_to_parent (d->view, d->arena, &dir, d->err)) < 0)
            return rc;
    }
    return d->subject.host ? caller_admit_guest (d, out) : 0;
}

int permissions_in (const decision_t *d, uint64_t dir, access_verdict_t *out)
{
    const int most = credential_limit (d, dir);
    int rc = most;

    *out = (access_verdict_t){.dir = dir};
    if (most > 0 && d->admin) {
        out->right = MANAGE;
        out->grant.cause = CAUSE_ADMIN;
    } else if (most > 0)
        rc = find_share (d, dir, out);
    if (rc < 0)
        return rc;
    if (d->key && out->right >= most) {
        out->right = most;
        out->limit = (access_reason_t){
            .cause = most ? CAUSE_KEY_LIMIT : CAUSE_KEY_SCOPE, .right = most};
    }
    const int shared = out->right;
    if (d->key && d->key->access && !d->key->link && shared < WRITE &&
        key_grant_actions (d->key) & (KEY_CREATE | KEY_CHANGE) &&
        !(d->key->anonymous && d->action == ACCESS_READ_VERSIONS))
        rc = multipart_permission (d->view, d->arena, d->key->id, dir, &out->right,
                                   d->err);
    if (out->right > shared)
        out->grant = (access_reason_t){.cause = CAUSE_UPLOAD};
    return rc < 0 ? rc : out->right;
}

/* Returns the row of the root if its shares hold in all directories, else NULL. */
static const Dfs__RecAcl *open_root (view_t *view, arena_t *arena)
{
    Dfs__RecAcl *acl;

    return acl_get (view, arena, 0, &acl, NULL) > 0 && acl->privates == 0 &&
                   acl_get (view, arena, ROOT_INODE, &acl, NULL) > 0
               ? acl
               : NULL;
}

bool permissions_everywhere (const decision_t *d, int right)
{
    if (credential_limit (d, EVERYWHERE) < right)
        return false;
    const Dfs__RecAcl *root = d->admin ? NULL : open_root (d->view, d->arena);
    return d->admin || (root && best_share (d, ROOT_INODE, root).right >= right);
}

/* --- the directories that a user can see --- */

static int by_number (const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return x < y ? -1 : x > y;
}

bool access_dirs_contain (const uint64_t *dirs, size_t n, uint64_t dir)
{
    return n > 0 && bsearch (&dir, dirs, n, sizeof *dirs, by_number);
}

/* Appends DIR and all its ancestors to LIST. */
static int add_ancestors (view_t *view, arena_t *arena, uint64_t dir, dir_list_t *list,
                          dfs_error_t *err)
{
    for (unsigned depth = 0; dir != 0 && depth < DEPTH_MAX; depth++) {
        if (list->n == list->cap) {
            size_t more = list->cap ? 2 * list->cap : 64;
            uint64_t *grown = arena_alloc (arena, more * sizeof *grown);
            if (!grown)
                return refuse (err, DFS_ENOMEM);
            if (list->n > 0)
                memcpy (grown, list->dirs, list->n * sizeof *grown);
            list->dirs = grown;
            list->cap = more;
        }
        list->dirs[list->n++] = dir;
        if (dir == ROOT_INODE)
            break;
        int rc = inode_to_parent (view, arena, INODE_READ, &dir, err);
        if (rc < 0)
            return rc;
    }
    return 0;
}

void dir_list_sort (dir_list_t *list)
{
    if (list->n > 0)
        qsort (list->dirs, list->n, sizeof *list->dirs, by_number);
}

int permissions_grant_ways (const decision_t *d, dir_list_t *out)
{
    Dfs__KeyGrant grant;
    int rc = 0;

    decision_t owner = *d; /* decides for the directory above a missing prefix */
    owner.key = NULL;
    for (size_t i = 0; rc >= 0 && d->key && key_grant_at (d->key, i, &grant); i++)
        if ((rc = credential_resolve (d, &grant)) == 0 &&
            (rc = permissions_in (d->key->n_grants ? &owner : d, grant.dir,
                                  &(access_verdict_t){0})) > 0)
            rc = add_ancestors (d->view, d->arena, grant.dir, out, d->err);
    return rc;
}

static int find_visible_dirs (const decision_t *d, dir_list_t *out)
{
    Dfs__RecAcl *acl;

    if (d->key && d->key->anonymous)
        return 0;
    int rc = permissions_grant_ways (d, out);
    for (uint64_t dir = 0;
         rc >= 0 && (rc = acl_next (d->view, d->arena, &dir, &acl, d->err)) > 0;)
        if (best_share (d, dir, acl).right && (rc = credential_limit (d, dir)) > 0)
            rc = add_ancestors (d->view, d->arena, dir, out, d->err);
    dir_list_sort (out);
    return rc;
}

/* Returns the cache slot of USER, or NULL if VIEW has no cache or shows the history. */
static ways_t *cache_of (const view_t *view, uint32_t user)
{
    return view->ways && !view->at ? &view->ways[user % WAYS_KEPT] : NULL;
}

/* The directories of a prefix appear and vanish without a new epoch. */
static bool has_prefix (const Dfs__User *key)
{
    for (size_t i = 0; key && i < key->n_grants; i++)
        if (key->grants[i]->prefix)
            return true;
    return false;
}

/* The result is cached, because every lookup of a directory that the user may not read
 * needs it, and computing it scans the permissions of all directories. */
static int cached_visible_dirs (const decision_t *d, dir_list_t *out)
{
    const uint32_t user = d->subject.user;
    ways_t *cache = cache_of (d->view, user);

    if (cache && cache->user == user && cache->epoch == d->view->ways_epoch) {
        *out = (dir_list_t){.dirs = cache->dirs, .n = cache->n};
        return 0;
    }
    const int rc = find_visible_dirs (d, out);
    const size_t size = out->n * sizeof *out->dirs;
    if (rc < 0 || !cache || out->n > CACHED_DIRS_MAX || has_prefix (d->key))
        return rc;
    free (cache->dirs);
    *cache = (ways_t){user, d->view->ways_epoch, memory_zalloc (size + 1), out->n,
                      cache->least};
    if (size > 0)
        memcpy (cache->dirs, out->dirs, size);
    return rc;
}

int access_visible_dirs (view_t *view, arena_t *arena, uint32_t user, uint64_t **out,
                         size_t *n, dfs_error_t *err)
{
    const decision_t d =
        decision_begin (view, arena, SUBJECT (user), NULL, ACCESS_STAT, err);
    dir_list_t ways = {0};
    int rc = cached_visible_dirs (&d, &ways);

    if (rc >= 0 && token_narrows (&d))
        rc = token_narrow_ways (&d, &ways);
    *out = ways.dirs;
    *n = ways.n;
    return rc;
}

/* --- the lowest permission in a tree --- */

static int find_minimum (const decision_t *d, uint64_t top, access_verdict_t *out)
{
    Dfs__RecAcl *acl;
    int rc = permissions_in (d, top, out);

    if (rc < 0 || d->admin ||
        (rc = acl_get (d->view, d->arena, 0, &acl, d->err)) <= 0 || acl->privates == 0)
        return rc;
    for (uint64_t dir = 0;
         rc >= 0 && (rc = acl_next (d->view, d->arena, &dir, &acl, d->err)) > 0;) {
        const int here = acl->closed ? best_share (d, dir, acl).right : MANAGE;

        if (here < out->right &&
            (rc = acl_is_below (d->view, d->arena, dir, top, d->err)) > 0) {
            out->right = here;
            out->limit = (access_reason_t){.cause = CAUSE_PRIVATE, .inode = dir};
        }
    }
    return rc;
}

/* The permission is cached, because gateways request it every second for each active
 * key. */
int permissions_in_tree (const decision_t *d, uint64_t dir, access_verdict_t *out)
{
    const uint32_t user = d->subject.user;
    ways_t *cache = token_narrows (d) ? NULL : cache_of (d->view, user);

    if (cache && cache->least.user == user && cache->least.dir == dir &&
        cache->least.epoch == d->view->ways_epoch)
        return out->right = cache->least.right;
    const int rc = find_minimum (d, dir, out);
    if (rc >= 0 && cache)
        cache->least = (least_t){user, d->view->ways_epoch, dir, out->right};
    return rc < 0 ? rc : out->right;
}

/* --- summaries for the rest of the broker --- */

bool namespace_reads_all (namespace_t *self, uint32_t user)
{
    arena_reset (self->leaf);
    return state_begin (self, NULL) == 0 &&
           access_everywhere (&self->view, self->leaf, SUBJECT (user), ACCESS_READ);
}

bool namespace_access_committed (namespace_t *self, uint32_t user)
{
    return self->applied <= self->durable || namespace_reads_all (self, user);
}

uint64_t namespace_rights_lost (namespace_t *self)
{
    Dfs__RecAcl *all;

    arena_reset (self->leaf);
    return state_begin (self, NULL) == 0 &&
                   acl_get (&self->view, self->leaf, 0, &all, NULL) > 0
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

bool permissions_mark_holders (const Dfs__Share *share, Dfs__User *const *users,
                               size_t n, bool *out)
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

/* Equals namespace_reads_all for each user, but visits each group only once. */
void namespace_read_all (namespace_t *self, Dfs__User *const *users, size_t n,
                         bool *out)
{
    bool everyone = false;

    memset (out, 0, n * sizeof *out);
    arena_reset (self->leaf);
    if (state_begin (self, NULL) < 0)
        return;
    const Dfs__RecAcl *root = open_root (&self->view, self->leaf);
    const bool modes = acl_any_enforces (&self->view, self->leaf);
    for (size_t i = 0; root && i < root->n_shares; i++)
        everyone |= permissions_mark_holders (root->shares[i], users, n, out);
    for (size_t i = 0; i < n; i++) {
        const bool *owner = flag_of (users[i]->owner, users, n, out);
        out[i] = !users[i]->gateway && (everyone || (owner ? *owner : out[i]));
    }
    for (size_t i = 0; i < n; i++) {
        const decision_t d = decision_begin (
            &self->view, self->leaf, SUBJECT (users[i]->id), NULL, ACCESS_READ, NULL);
        out[i] = (out[i] || d.admin) && (d.exempt || !modes) &&
                 credential_limit (&d, EVERYWHERE) >= READ;
    }
}
