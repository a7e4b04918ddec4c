/* SPDX-License-Identifier: MPL-2.0 */
/* The grants have their own table, because every permission check decodes the acl rows
 * of its path. A row there names only the anonymous key. */
#include "broker/namespace/access/public.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dir_path.h"
#include "msgs/features.h"
#include "msgs/key_path.h"
#include "msgs/path.h"
#include "msgs/public_grant.h"

/* --- storing grants --- */

/* No user can choose the key's name or its ID. Its add permission applies only to
 * multipart uploads. */
int public_ensure_key (op_t *op, uint32_t owner, uint32_t *id, dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    Dfs__User user = DFS__USER__INIT;
    char name[32], access[32];

    snprintf (name, sizeof name, "anonymous:%u", owner);
    snprintf (access, sizeof access, "anonymous/%u", owner);
    const Dfs__User *found = principal_find (catalog, name);
    *id = found ? found->id : catalog->users[catalog->n_users - 1]->id + 1;
    if (found)
        return 0;
    if (catalog->n_users >= USERS_MAX)
        return fail_reason (err, DFS_ETOOBIG, REASON_USER_LIMIT);
    user.id = *id;
    user.name = name;
    user.access = access;
    set_field (&user, owner, owner);
    set_field (&user, most, DFS__RIGHT__RIGHT_ADD);
    set_field (&user, anonymous, true);
    op->ns->directory = op->ns->directory_asked = true;
    const int rc = catalog_write (op, T_USER, user.id, &user.base, err);
    return rc < 0 ? rc : catalog_reload_user (op, user.id, err);
}

static int read_policy (view_t *view, arena_t *arena, uint64_t dir,
                        Dfs__PublicPolicy **out, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];

    return table_read (view, T_PUBLIC, key, key_id (key, dir),
                       &dfs__public_policy__descriptor, arena, out, err);
}

/* Returns 1 if DIR already has POLICY. */
static int has_policy (op_t *op, uint64_t dir, const Dfs__PublicPolicy *policy,
                       dfs_error_t *err)
{
    const size_t len = dfs__public_policy__get_packed_size (policy);
    Dfs__PublicPolicy *old;
    const int rc = read_policy (op->view, op->scratch, dir, &old, err);

    if (rc <= 0 || dfs__public_policy__get_packed_size (old) != len)
        return rc < 0 ? rc : 0;
    uint8_t *packed = arena_need (op->scratch, 2 * len);
    dfs__public_policy__pack (old, packed);
    dfs__public_policy__pack (policy, packed + len);
    return memcmp (packed, packed + len, len) == 0;
}

int op_publish (op_t *op, const Dfs__OpPublish *request, dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    const Dfs__User *author =
        request->author ? principal_find (catalog, request->author) : NULL;
    const uint32_t owner = author ? author->id : principal_owner (catalog, op->user);
    uint8_t key[KEY_MAX];
    Dfs__RecAcl acl;
    place_t at;
    int rc =
        walk_existing (op->view, op->scratch, WHERE (request),
                       WALK_FOLLOW | (request->policy ? WALK_PUBLIC : 0), &at, err);

    if (rc < 0 || at.type != DFS__FILE_TYPE__FILE_DIRECTORY)
        return rc < 0 ? rc : refuse (err, DFS_ENOTDIR);
    if ((rc = acl_check_request (op, at.inode, err)) < 0)
        return rc;
    if (!request->policy)
        return (rc = acl_note_request (op, at.inode, err)) < 0
                   ? rc
                   : acl_unpublish (op, at.inode, err);
    if (at.inode == ROOT_INODE)
        return fail_reason (err, DFS_EINVAL, REASON_PUBLIC_ROOT);
    if (request->author && !principal_is_admin (catalog, op->user))
        return fail_reason (err, DFS_EPERM, REASON_ADMIN_ONLY);
    if (request->author &&
        (!author || author->group || author->owner || author->gateway))
        return fail_reason (err, DFS_ENOENT, REASON_NO_USER_NAMED, request->author);
    if (!owner) /* a broker has no key */
        return refuse (err, DFS_EINVAL);
    uint32_t anonymous;
    if ((rc = public_ensure_key (op, owner, &anonymous, err)) < 0 ||
        (rc = acl_note_request (op, at.inode, err)) < 0 ||
        (rc = acl_read (op, at.inode, &acl, err)) < 0)
        return rc;
    if (op->view->level >= FEATURE_PUBLIC_RECORDS) {
        if (acl.anonymous == anonymous &&
            (rc = has_policy (op, at.inode, request->policy, err)) != 0)
            return rc < 0 ? rc : 0;
        set_field (op->result, version, op->index); /* audit_publish looks for it */
    }
    set_field (&acl, anonymous, anonymous);
    rc = acl_write (op, at.inode, &acl, err);
    return rc < 0 ? rc
                  : table_write (op, T_PUBLIC, key, key_id (key, at.inode),
                                 &request->policy->base, PUT_ANY, err);
}

/* Returns NULL if ACL has no grants, or if their author was removed. */
static const Dfs__User *key_of (const view_t *view, const Dfs__RecAcl *acl)
{
    const Dfs__User *key = principal_program_key (view->catalog, acl->anonymous);

    return key && !key->removed ? key : NULL;
}

int public_describe (view_t *view, uint64_t dir, const Dfs__RecAcl *acl, bool full,
                     arena_t *arena, Dfs__RightsReply *out, dfs_error_t *err)
{
    const Dfs__User *key = key_of (view, acl);

    if (!key)
        return 0;
    const char *name = principal_name (view->catalog, key->owner);
    if (!(out->publisher = arena_dup (arena, name, strlen (name))))
        return refuse (err, DFS_ENOMEM);
    return full ? read_policy (view, arena, dir, &out->policy, err) : 0;
}

/* --- matching --- */

int public_find_top (view_t *view, arena_t *arena, uint32_t key, uint64_t *dir,
                     dfs_error_t *err)
{
    for (unsigned depth = 0; *dir && depth < DEPTH_MAX; depth++) {
        Dfs__RecAcl *acl;
        int rc = acl_get (view, arena, *dir, &acl, err);

        if (rc > 0 && (acl->anonymous == key || acl->closed))
            return acl->anonymous == key;
        if (rc < 0 || (rc = acl_to_parent (view, arena, dir, err)) < 0)
            return rc;
    }
    return 0;
}

typedef struct bucket {
    uint64_t inode;
    const Dfs__User *key;
    Dfs__PublicPolicy *policy;
} bucket_t;

/* Returns 1 if WHERE is a published directory, else 0 or a negative code. */
static int find_bucket (view_t *view, arena_t *arena, const where_t *where,
                        bucket_t *out, dfs_error_t *err)
{
    Dfs__RecAcl *acl;
    place_t at;
    int rc = walk_existing (view, arena, where, WALK_FOLLOW | WALK_PUBLIC, &at, err);

    if (rc < 0)
        return view->broken || rc == DFS_EAGAIN ? rc : 0;
    out->inode = at.inode;
    rc = acl_get (view, arena, at.inode, &acl, err);
    if (rc <= 0)
        return rc;
    out->key = key_of (view, acl);
    return out->key ? read_policy (view, arena, at.inode, &out->policy, err) : 0;
}

/* A NULL KEY matches every grant. */
static bool is_granted (const bucket_t *bucket, uint32_t action, const char *key)
{
    const size_t len = key ? strlen (key) : 0;

    for (size_t i = 0; i < bucket->policy->n_grants; i++) {
        const Dfs__PublicGrant *grant = bucket->policy->grants[i];
        const size_t n = grant->key.len;
        const bool fits = grant->prefix ? n <= len : n == len;
        if (grant->actions & action &&
            (!key || (fits && (n == 0 || memcmp (grant->key.data, key, n) == 0))))
            return true;
    }
    return false;
}

/* Returns 1 if PATH in BUCKET passes no symbolic link and no private directory, else 0
 * or a negative code. *DIR is its deepest existing directory. */
static int stays_inside (view_t *view, arena_t *arena, const bucket_t *bucket,
                         const char *path, uint64_t *dir, dfs_error_t *err)
{
    place_t at;
    int rc = walk (view, arena, &(where_t){bucket->inode, path, strlen (path)},
                   WALK_FOLLOW | WALK_PUBLIC | WALK_PARENTS | WALK_LIFT, &at, err);

    if (rc < 0)
        return view->broken || rc == DFS_EAGAIN ? rc : 0;
    uint64_t top = *dir =
        at.inode && at.type == DFS__FILE_TYPE__FILE_DIRECTORY ? at.inode : at.parent;
    rc = public_find_top (view, arena, bucket->key->id, &top, err);
    return rc <= 0 ? rc : top == bucket->inode;
}

/* Converts PATH to its key, in place. Returns false if no key has that path. */
static bool decode_key (char *path)
{
    char *to = path;
    bool continues = false;

    for (char *rest = path, *name; (name = strsep (&rest, "/"));) {
        const char *part = key_path_decode_name (name, &continues);
        if (!part || (!*name && rest))
            return false;
        const size_t len = strlen (part);
        to = (char *)memmove (to, part, len) + len;
        if (rest && !continues)
            *to++ = '/';
    }
    *to = 0;
    return !continues && *path;
}

int public_check (view_t *view, arena_t *arena, uint32_t user, const where_t *where,
                  unsigned flags, enum access_action use, dfs_error_t *err)
{
    const uint32_t action = use == ACCESS_REMOVE ? PUBLIC_DELETE
                            : use == ACCESS_ADD || use == ACCESS_PUT ||
                                    use == ACCESS_REPLACE || use == ACCESS_CHANGE
                                ? PUBLIC_PUT
                                : 0;
    const char *split = where->len ? memmem (where->path, where->len, "//", 2) : NULL;
    bucket_t bucket;
    uint64_t dir;
    place_t at;

    if (walk (view, arena, where, flags | WALK_PARENTS | WALK_PUBLIC, &at, err) ==
        DFS_ELOOP)
        return refuse (err, DFS_EPERM);
    if (!action || !split)
        return 0;
    const where_t top = {where->base, where->path,
                         (size_t)(split - (const char *)where->path)};
    const decision_t d = decision_begin (view, arena, SUBJECT (user), NULL, use, err);
    char *path = arena_dup (arena, split + 2, where->len - top.len - 2);
    if (!path)
        return refuse (err, DFS_ENOMEM);
    int rc = public_acl_allows (&d, &top, path, action);
    if (rc != 0 || (rc = find_bucket (view, arena, &top, &bucket, err)) <= 0)
        return rc;
    rc = bucket.key->id == user ? stays_inside (view, arena, &bucket, path, &dir, err)
                                : 0;
    return rc <= 0 ? rc : decode_key (path) && is_granted (&bucket, action, path);
}

/* Returns true if a grant of ACTION covers any key that begins with PREFIX. */
static bool is_granted_below (const bucket_t *bucket, uint32_t action,
                              const char *prefix)
{
    const size_t len = strlen (prefix);

    for (size_t i = 0; i < bucket->policy->n_grants; i++) {
        const Dfs__PublicGrant *grant = bucket->policy->grants[i];
        if (grant->actions & action && grant->key.len > len &&
            memcmp (grant->key.data, prefix, len) == 0)
            return true;
    }
    return is_granted (bucket, action, prefix);
}

int public_covers (namespace_t *ns, arena_t *arena, uint32_t user, const place_t *at,
                   const ProtobufCBinaryData *path, uint32_t may, dfs_error_t *err)
{
    const bool directory = at->type == DFS__FILE_TYPE__FILE_DIRECTORY;
    const uint32_t action = may == MAY_READ ? PUBLIC_GET | (directory ? PUBLIC_LIST : 0)
                            : may == (directory ? MAY_ADD : MAY_CHANGE) ? PUBLIC_PUT
                            : may == (directory ? MAY_REMOVE_INSIDE : MAY_REMOVE)
                                ? PUBLIC_DELETE
                                : 0;
    bucket_t bucket = {.inode = directory ? at->inode : at->parent};
    char key[PATH_MAX_LEN + 2] = "";
    ProtobufCBinaryData top;

    int rc = public_acl_covers (ns, user, path, directory, action, err);
    if (rc != 0)
        return rc;
    arena_reset (ns->scratch);
    rc = public_find_top (&ns->view, ns->scratch, user, &bucket.inode, err);
    if (rc <= 0 || (rc = dir_path_get (ns, arena, bucket.inode, &top, err)) < 0 ||
        (rc = read_policy (&ns->view, ns->scratch, bucket.inode, &bucket.policy,
                           err)) <= 0)
        return rc;
    if (path->len > top.len)
        snprintf (key, sizeof key, "%.*s%s", (int)(path->len - top.len - 1),
                  path->data + top.len + 1, directory ? "/" : "");
    if (*key && !decode_key (key))
        return 0;
    return directory ? is_granted_below (&bucket, action, key)
                     : is_granted (&bucket, action, key);
}

/* --- requests of gateways --- */

/* Returns 1 if BUCKET allows REQUEST, else 0 or a negative code. */
static int allows (view_t *view, arena_t *arena, const bucket_t *bucket,
                   const Dfs__PublicRequest *request, dfs_error_t *err)
{
    const Dfs__User *owner = catalog_user (view->catalog, bucket->key->owner);
    const bool changes = request->action & (PUBLIC_PUT | PUBLIC_DELETE);
    /* The request itself must pass the modes that it needs. */
    const unsigned modes = view->level >= FEATURE_PUBLIC_RECORDS ? ACCESS_NO_MODES : 0;
    char key[OBJECT_KEY_MAX + 1] = "";
    uint64_t dir = 0;
    bool folder;

    if (!owner || owner->disabled || request->key.len > OBJECT_KEY_MAX)
        return 0;
    if (request->key.len > 0)
        memcpy (key, request->key.data, request->key.len);
    if (!is_granted (bucket, request->action, request->has_key ? key : NULL))
        return 0;
    if (request->action & (PUBLIC_LIST | PUBLIC_LIST_UPLOADS))
        *(strchr (key, '/') ? strrchr (key, '/') + 1 : key) = 0;
    char *path = key_path_encode (key, &folder);
    int rc = stays_inside (view, arena, bucket, path, &dir, err);
    free (path);
    return rc <= 0 ? rc
                   : access_decide (view, arena, SUBJECT (owner->id), INSIDE (dir),
                                    (changes ? ACCESS_ADD_IN : ACCESS_READ_IN) | modes,
                                    NULL, err);
}

int namespace_public (namespace_t *self, const Dfs__PublicRequest *request,
                      uint32_t asker, arena_t *arena, Dfs__UsersReply *out,
                      dfs_error_t *err)
{
    const where_t where = {0, request->bucket.data, request->bucket.len};
    bucket_t bucket = {0};

    dfs__users_reply__init (out);
    if (!principal_is_gateway (&self->catalog, asker) &&
        !principal_is_admin (&self->catalog, asker))
        return fail (err, DFS_EPERM, "only a gateway may serve public requests");
    int rc = state_begin (self, err);
    if (rc < 0)
        return rc;
    arena_reset (self->scratch);
    rc = request->inode
             ? 0
             : find_bucket (&self->view, self->scratch, &where, &bucket, err);
    if (rc > 0)
        rc = allows (&self->view, self->scratch, &bucket, request, err);
    if (rc == 0 && request->acl)
        return public_acl_approve (self, request, arena, out, err);
    if (rc <= 0)
        return rc < 0 ? rc : refuse (err, DFS_EPERM);
    out->identity = arena_dup (arena, bucket.key->access, strlen (bucket.key->access));
    return out->identity ? 0 : refuse (err, DFS_ENOMEM);
}
