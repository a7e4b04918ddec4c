/* SPDX-License-Identifier: MPL-2.0 */
/* Applies the limits of a credential. The result only caps the permission of the
 * credential's person, so no rule in this file can widen an access. */
#include <string.h>

#include "broker/namespace/access/decision.h"
#include "broker/namespace/access/public.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/inode.h"
#include "msgs/auth/key_grant.h"

int credential_resolve (const decision_t *d, Dfs__KeyGrant *grant)
{
    view_t now = *d->view;
    int rc = dir_settings_resolve (d->view, &grant->dir, d->err);

    now.at = now.at_ns = 0; /* permissions are not versioned */
    while (rc >= 0 && grant->prefix) {
        const size_t len = strcspn (grant->prefix, "/");
        Dfs__RecDentry *entry;

        rc = dentry_read (&now, d->arena, grant->dir, grant->prefix, len, &entry,
                          d->err);
        if (rc <= 0 || entry->type != DFS__FILE_TYPE__FILE_DIRECTORY)
            break;
        grant->dir = entry->inode;
        grant->prefix = grant->prefix[len + 1] ? grant->prefix + len + 1 : NULL;
    }
    d->view->broken |= now.broken;
    return rc < 0 ? rc : 0;
}

/* Returns true if the object would lie in PREFIX, which DIR lacks. A lookup may also
 * name the prefix itself, and a policy may create it as a bucket or a folder. */
static bool is_in_missing (const decision_t *d, uint64_t dir, const char *prefix)
{
    const place_t *at = d->at;
    const size_t first = strcspn (prefix, "/"), more = strlen (prefix) - first - 1;
    const bool lookup = d->action == ACCESS_STAT || d->action == ACCESS_READ ||
                        key_grant_has_policy (d->key);

    if (!at || at->inode || at->in_way || at->parent != dir || at->name_len != first ||
        memcmp (at->name, prefix, first) != 0 || d->action == ACCESS_RESTORE_FROM)
        return false;
    const size_t len = at->rest_len > more ? more : at->rest_len;
    return (at->rest_len > more || (lookup && len + 1 >= more)) &&
           (len == 0 || memcmp (at->rest, prefix + first + 1, len) == 0);
}

int credential_actions (const decision_t *d, uint64_t dir)
{
    const size_t mark = arena_mark (d->arena);
    uint32_t actions = 0;
    Dfs__KeyGrant grant;

    for (size_t i = 0; key_grant_at (d->key, i, &grant); i++) {
        if (!(grant.actions & ~actions))
            continue;
        int rc = grant.prefix && dir != EVERYWHERE ? credential_resolve (d, &grant) : 0;
        if (rc == 0)
            rc = grant.prefix ? dir == grant.dir && is_in_missing (d, dir, grant.prefix)
                 : dir == EVERYWHERE
                     ? grant.dir == ROOT_INODE
                     : acl_is_below (d->view, d->arena, dir, grant.dir, d->err);
        if (rc < 0)
            return rc;
        /* A policy can delete its bucket or its folder. */
        if (grant.s3 && !grant.prefix && d->at && d->at->inode == grant.dir &&
            (d->action == ACCESS_REMOVE || d->action == ACCESS_REMOVE_TREE))
            actions |= grant.actions & KEY_DELETE;
        actions |= rc ? grant.actions : 0;
        arena_rewind (d->arena, mark);
    }
    return (int)actions;
}

/* Replaces the directory of GRANT with the one that its prefix named at the point in
 * time of the view, or with the successor of that one. Returns 0 if it is unknown. */
static int find_old_top (const decision_t *d, Dfs__KeyGrant *grant)
{
    int rc = dir_settings_resolve (d->view, &grant->dir, d->err);

    for (const char *name = grant->prefix; rc >= 0 && name && *name;) {
        const size_t len = strcspn (name, "/");
        Dfs__RecDentry *entry;

        rc = dentry_read (d->view, d->arena, grant->dir, name, len, &entry, d->err);
        if (rc <= 0)
            return rc == DFS_EPRUNED ? 0 : rc; /* another grant may cover the file */
        grant->dir = entry->inode;
        name += len + 1;
    }
    if (rc >= 0)
        rc = dir_settings_resolve (d->view, &grant->dir, d->err);
    return rc < 0 ? rc : 1;
}

/* Returns 1 if DIR lay in TOP at the point in time of the view. A directory records
 * only the last parent that it has left, so the result is 0 after two moves. */
static int was_below (const decision_t *d, uint64_t dir, uint64_t top)
{
    const size_t mark = arena_mark (d->arena);
    const uint64_t at = d->view->at;

    for (unsigned depth = 0; dir && depth <= DEPTH_MAX; depth++) {
        uint64_t successor = dir, end;
        Dfs__RecInode *rec;
        int rc = dir_settings_resolve (d->view, &successor, d->err);

        if (rc < 0 || successor == top || top == ROOT_INODE)
            return rc < 0 ? rc : 1;
        if ((rc = inode_latest (d->view, d->arena, dir, &rec, &end, d->err)) <= 0)
            return rc;
        dir = dir == ROOT_INODE || rec->moved_before > at ? 0
              : rec->moved > at                           ? rec->moved_from
                                                          : rec->parent;
        arena_rewind (d->arena, mark);
    }
    return 0;
}

int credential_covered (const decision_t *d, uint64_t dir)
{
    Dfs__KeyGrant grant;
    int rc = 0;

    for (size_t i = 0; rc == 0 && key_grant_at (d->key, i, &grant); i++)
        if (grant.actions & KEY_GET && (rc = find_old_top (d, &grant)) > 0)
            rc = was_below (d, dir, grant.dir);
    return rc;
}

/* Returns the highest permission whose actions are all in MAY. */
static int complete_permission (uint32_t may)
{
    int right = MANAGE;

    while (key_actions_of (right) & ~may)
        right--;
    return right;
}

/* Returns the permission for which the single actions in MAY count in this decision.
 * Several people can share a key that only creates, so the one-day rule covers only its
 * directories. */
static int partial_permission (const decision_t *d, uint32_t may)
{
    const bool directory = !d->at || place_is_directory (d->at);
    const bool exists = directory || d->at->inode;
    const int creates = may & KEY_CREATE ? ADD : 0;

    switch (d->action) {
    case ACCESS_KEY:
        return READ;
    case ACCESS_STAT:
        return directory || !exists || may & KEY_GET ? READ : 0;
    case ACCESS_READ:
        return !directory && may & KEY_GET ? READ : 0;
    case ACCESS_ENSURE:
        return directory || !exists ? creates : 0;
    case ACCESS_ADD:
        return creates;
    case ACCESS_PUT:
    case ACCESS_REPLACE:
        return !exists ? creates : may & KEY_CHANGE ? WRITE : 0;
    case ACCESS_CHANGE: /* it allows a hard link, through which the key could read */
        return may & KEY_CHANGE && may & KEY_GET ? WRITE : directory ? creates : 0;
    case ACCESS_REMOVE:
    case ACCESS_REMOVE_TREE:
        return may & KEY_DELETE ? WRITE : 0;
    default:
        return 0;
    }
}

static int limit_of_grants (const decision_t *d, uint64_t dir)
{
    const int may = credential_actions (d, dir);

    if (may <= 0)
        return may;
    const int complete = complete_permission ((uint32_t)may);
    const int partial = dir == EVERYWHERE ? 0 : partial_permission (d, (uint32_t)may);
    return partial > complete ? partial : complete;
}

bool access_allows_links (const namespace_t *ns, uint32_t owner)
{
    const Dfs__LinkLimits *limits = ns->seed->link_limits;

    return !limits || (!limits->forbidden &&
                       principal_includes (&ns->catalog, limits->who, owner));
}

/* Level 5 stores only rules, each of which allows some requests. */
static bool rules_allow (Dfs__KeyGrant *const *grants, size_t n, const char *request,
                         const char **statements)
{
    bool allowed = n == 0 || !grants[0]->s3;

    *statements = !allowed && key_policy_is_text (grants[0]->s3) ? grants[0]->s3 : NULL;
    for (size_t i = 0; !allowed && i < n; i++)
        allowed = *statements || key_grant_covers (grants[i]->s3, request);
    return allowed;
}

bool credential_allows_s3 (const decision_t *d)
{
    const Dfs__SessionToken *token = token_narrows (d) ? d->view->token : NULL;
    const char *request = d->at->name, *own, *session = NULL;

    return !d->key || (rules_allow (d->key->grants, d->key->n_grants, request, &own) &&
                       (!token || rules_allow (token->grants, token->n_grants, request,
                                               &session)) &&
                       key_policy_allows (own, session, request));
}

int credential_limit (const decision_t *d, uint64_t dir)
{
    const Dfs__User *key = d->key;

    if (!key)
        return MANAGE;
    if (key->has_linked_ns)
        return link_limit (d, dir);
    /* A policy names keys, so a symbolic link must not lead it to another key. */
    if (key_grant_has_policy (key) && (dir == EVERYWHERE || d->action == ACCESS_FOLLOW))
        return 0;
    if (dir == EVERYWHERE || !key->anonymous)
        return limit_of_grants (d, dir);
    if (d->action == ACCESS_READ_VERSIONS) /* public grants cover only current files */
        return 0;
    int rc = public_find_top (d->view, d->arena, key->id, &(uint64_t){dir}, d->err);
    if (rc == 0)
        rc = public_acl_reaches (d, dir);
    return rc > 0 ? READ : rc;
}
