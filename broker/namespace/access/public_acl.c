/* SPDX-License-Identifier: MPL-2.0 */
/* Records and evaluates the public ACLs of S3, on the thread that owns the view. An ACL
 * is an extended attribute, so that it commits with its object, but only the brokers
 * write the grant that gives it effect. An ACL of an older gateway has a MAC instead.
 * Log entries must not depend on a secret, so only queries verify that MAC. */
#include <openssl/crypto.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "broker/namespace/access/public.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/xattrs.h"
#include "common/memory.h"
#include "msgs/auth/key_grant.h"
#include "msgs/auth/token.h"
#include "msgs/key_path.h"
#include "msgs/path.h"
#include "msgs/public_grant.h"

enum { MAC_LEN = 2 * DIGEST_LEN };

typedef struct public_acl {
    uint64_t inode; /* of the object or bucket */
    const Dfs__RecXattr *xattr;
    const Dfs__User *author;
    bool writes;
    uint32_t bucket_length; /* from find_by_path */
} public_acl_t;

/* --- the record --- */

/* Returns true if VALUE is "LEVEL ID MAC" with the ID of KEY. */
static bool names_key (ProtobufCBinaryData value, const Dfs__User *key)
{
    return key->access && !key->anonymous &&
           value.len == strlen (key->access) + 3 + MAC_LEN &&
           memcmp (value.data + 2, key->access, strlen (key->access)) == 0;
}

/* Returns NULL if XATTR is missing, is only a copy, or has outlived its key. */
static const Dfs__User *author_of (const catalog_t *catalog, const Dfs__RecXattr *xattr)
{
    const Dfs__User *key = NULL;

    if (!xattr || !xattr->value.len || !memchr ("12", *xattr->value.data, 2))
        return NULL;
    if (xattr->grant)
        key = principal_program_key (catalog, xattr->grant->key);
    for (size_t i = 0; !xattr->grant && !key && i < catalog->n_users; i++)
        if (names_key (xattr->value, catalog->users[i]))
            key = catalog->users[i];
    return key && !key->removed ? key : NULL;
}

static int read_acl (const decision_t *d, uint64_t inode, public_acl_t *out)
{
    Dfs__RecInode *rec;
    const int rc = inode_read (d->view, d->arena, inode, &rec, d->err);

    *out = (public_acl_t){.inode = inode,
                          .xattr = rc > 0 ? xattrs_public_acl (rec) : NULL};
    out->author = author_of (d->view->catalog, out->xattr);
    out->writes = out->author && *out->xattr->value.data == '2';
    return rc < 0 ? rc : out->author != NULL;
}

/* Returns true if ACL was set on the object NAME, or on BUCKET if NAME is NULL. */
static bool has_path (const public_acl_t *acl, const uint8_t *acl_key,
                      const where_t *bucket, const char *name)
{
    const char *verb = acl->writes ? "public write " : "public read ";
    char *text =
        memory_printf ("%s%.*s%s%s", verb, (int)bucket->len, (const char *)bucket->path,
                       name ? "//" : "", name ? name : "");
    const char *path = text + strlen (verb);
    const Dfs__RecXattr *xattr = acl->xattr;
    bool same =
        !xattr->grant || xattr->grant->path_hash == XXH3_64bits (path, strlen (path));

    if (!xattr->grant && acl_key) {
        char id[32], secret[TOKEN_SECRET], hex[MAC_LEN + 1];
        uint8_t mac[DIGEST_LEN];

        snprintf (id, sizeof id, "acl:%u", acl->author->id);
        token_secret (acl_key, acl->author->has_secret ? id : acl->author->access,
                      secret);
        digest_hmac (secret, strlen (secret), text, strlen (text), mac);
        digest_hex (mac, sizeof mac, hex);
        same = !CRYPTO_memcmp (hex, xattr->value.data + xattr->value.len - MAC_LEN,
                               MAC_LEN);
    }
    free (text);
    return same;
}

void namespace_set_acl_key (namespace_t *self, const uint8_t key[32])
{
    memcpy (self->acl_key, key, sizeof self->acl_key);
}

/* Cuts the path off "LEVEL ID MAC PATH". The result is empty if VALUE has none. */
static where_t take_path (ProtobufCBinaryData *value)
{
    for (size_t i = 0, spaces = 0, len = value->len; i < len; i++)
        if (value->data[i] == ' ' && ++spaces == 3) {
            value->len = i;
            return (where_t){0, value->data + i + 1, len - i - 1};
        }
    return (where_t){0};
}

/* The ACL of an anonymous upload belongs to the author of the bucket's ACL. That of a
 * folder or of a multipart upload has no bucket, because it publishes nothing. */
static int fill_grant (op_t *op, const where_t *path, const Dfs__RecInode *rec,
                       Dfs__RecPublicAcl *grant, dfs_error_t *err)
{
    const decision_t d =
        decision_begin (op->view, op->scratch, SUBJECT_OF (op), NULL, 0, err);
    const char *text = path->path, *split = memmem (text, path->len, "//", 2);
    const where_t top = {0, text, split ? (size_t)(split - text) : path->len};
    public_acl_t acl = {.author = d.key, .writes = true};
    place_t bucket;
    int rc = walk_existing (op->view, op->scratch, &top, WALK_FOLLOW, &bucket, err);

    if (rc == 0 && d.key && d.key->anonymous)
        rc = read_acl (&d, bucket.inode, &acl);
    if (rc < 0 || !acl.author || !acl.author->access || !acl.writes ||
        acl.author->owner != d.person ||
        access_check (op->view, op->scratch, SUBJECT (acl.author->id), path,
                      split ? WALK_LIFT : 0, ACCESS_READ, NULL, err) < 0)
        return op->view->broken
                   ? err->code
                   : fail_reason (err, DFS_EPERM, REASON_PUBLIC_ACL_DENIED);
    set_field (grant, key, acl.author->id);
    set_field (grant, path_hash, XXH3_64bits (text, path->len));
    if (!split || rec->type == DFS__FILE_TYPE__FILE_REGULAR)
        set_field (grant, bucket, bucket.inode);
    return 0;
}

static bool publishes (const catalog_t *catalog, const Dfs__RecXattr *xattr)
{
    return author_of (catalog, xattr) && (!xattr->grant || xattr->grant->bucket);
}

int access_record_acl (op_t *op, const Dfs__RecXattr *old, Dfs__RecInode *rec,
                       dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    Dfs__RecXattr *xattr = xattrs_public_acl (rec);

    if (xattr == old || op->view->level < FEATURE_PUBLIC_RECORDS)
        return 0;
    const Dfs__User *key = principal_program_key (catalog, op->user);
    const where_t path = xattr ? take_path (&xattr->value) : (where_t){0};
    if (xattr && (path.len || !key || !names_key (xattr->value, key))) {
        if (!(xattr->grant = arena_alloc (op->scratch, sizeof *xattr->grant)))
            return refuse (err, DFS_ENOMEM);
        dfs__rec_public_acl__init (xattr->grant);
        if (path.len && fill_grant (op, &path, rec, xattr->grant, err) < 0)
            return err->code;
    }
    const bool sets = xattr && publishes (catalog, xattr);
    if (op->view->token && (sets || path.len))
        return fail_reason (err, DFS_EPERM, REASON_TOKEN_DENIED);
    if (sets || publishes (catalog, old)) {
        if (!(op->acl_change = arena_alloc (op->scratch, sizeof *op->acl_change)))
            return refuse (err, DFS_ENOMEM);
        *op->acl_change =
            (acl_change_t){.level = sets ? *xattr->value.data - '0' : 0,
                           .of_bucket = rec->type == DFS__FILE_TYPE__FILE_DIRECTORY,
                           .bucket = sets && xattr->grant ? xattr->grant->bucket : 0,
                           .path = path};
    }
    return 0;
}

int access_ensure_anonymous (op_t *op, const Dfs__Op *what, dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    const bool transfer = what->op_case == DFS__OP__OP_KEY_EDIT &&
                          what->key_edit->update && what->key_edit->owner;
    uint32_t id;
    int rc = 0;

    if (op->acl_change && op->acl_change->level)
        return public_ensure_key (op, principal_owner (catalog, op->user), &id, err);
    if ((!transfer && what->op_case != DFS__OP__OP_LEVEL) ||
        namespace_level (op->ns) < FEATURE_PUBLIC_RECORDS)
        return 0;
    for (size_t i = 0; rc == 0 && i < catalog->n_users && catalog->n_users < USERS_MAX;
         i++) {
        const Dfs__User *key = catalog->users[i];

        if (key->access && !key->anonymous &&
            key_grant_actions (key) & (KEY_CREATE | KEY_CHANGE) &&
            (!transfer ||
             !strcmp (principal_name (catalog, key->owner), what->key_edit->owner)))
            rc = public_ensure_key (op, key->owner, &id, err);
    }
    return rc;
}

bool public_acl_is_revocation (const op_t *op, const Dfs__Op *what)
{
    if (what->op_case != DFS__OP__OP_SETATTR ||
        op->view->level < FEATURE_PUBLIC_RECORDS)
        return false;
    const Dfs__OpSetattr *set = what->setattr;
    Dfs__OpSetattr only = DFS__OP_SETATTR__INIT;

    only.path = set->path;
    only.xattrs = set->xattrs;
    only.n_xattrs = 1;
    return set->n_xattrs == 1 && !set->xattrs[0]->has_value &&
           set->xattrs[0]->name.len == strlen (PUBLIC_ACL_XATTR) &&
           !memcmp (set->xattrs[0]->name.data, PUBLIC_ACL_XATTR,
                    strlen (PUBLIC_ACL_XATTR)) &&
           dfs__op_setattr__get_packed_size (&only) ==
               dfs__op_setattr__get_packed_size (set);
}

/* --- decisions --- */

/* Does DIR inherit from BUCKET? If that is 0, any bucket with an ACL of d->person
 * counts. */
static int inherits (const decision_t *d, uint64_t dir, uint64_t bucket)
{
    const size_t mark = arena_mark (d->arena);

    for (unsigned depth = 0; dir && dir != bucket && depth < DEPTH_MAX;
         depth++, arena_rewind (d->arena, mark)) {
        public_acl_t acl;
        Dfs__RecAcl *row;
        int rc = bucket ? 0 : read_acl (d, dir, &acl);

        if (rc > 0 && acl.author->owner == d->person &&
            (!acl.xattr->grant || acl.xattr->grant->bucket == dir))
            return 1;
        if (rc < 0 || (rc = acl_get (d->view, d->arena, dir, &row, d->err)) < 0 ||
            (rc > 0 && row->closed) ||
            (rc = acl_to_parent (d->view, d->arena, &dir, d->err)) < 0)
            return rc < 0 ? rc : 0;
    }
    return dir && dir == bucket;
}

/* Resolves WHERE to the file with the data of an object, or with LIST to a directory.
 */
static int find_place (const decision_t *d, const where_t *where, bool list,
                       place_t *at)
{
    const unsigned flags = WALK_FOLLOW | WALK_PUBLIC | WALK_PARENTS | WALK_LIFT;
    int rc = walk (d->view, d->arena, where, flags, at, d->err);

    if (rc == 0 && !list && place_is_directory (at))
        rc = walk (d->view, d->arena,
                   &(where_t){at->inode, OBJECT_PLAIN, strlen (OBJECT_PLAIN)}, flags,
                   at, d->err);
    return d->view->broken || rc == DFS_EAGAIN ? rc : rc == 0;
}

int public_acl_reaches (const decision_t *d, uint64_t dir)
{
    place_t file = d->at ? *d->at : (place_t){0};
    public_acl_t acl;
    int rc = 0;

    if (d->view->level < FEATURE_PUBLIC_RECORDS || d->view->at)
        return 0;
    if (place_is_directory (&file) && d->action == ACCESS_STAT)
        rc = find_place (d, &(where_t){file.inode, "", 0}, false, &file);
    if (rc >= 0 && file.inode && !place_is_directory (&file) &&
        !(access_rules[d->action].flags & ON_PARENT)) {
        if ((rc = read_acl (d, file.inode, &acl)) > 0 && acl.author->owner == d->person)
            return acl.xattr->grant ? inherits (d, dir, acl.xattr->grant->bucket) : 1;
        if (rc >= 0 && d->action == ACCESS_READ) /* a bucket's ACL reveals no content */
            return 0;
    }
    return rc < 0 ? rc : inherits (d, dir, 0);
}

/* Finds the ACL that allows ACTION on the path NAME in BUCKET. A folder's NAME ends in
 * a slash. A public listing also reveals that an object is missing. */
static int find_acl (const decision_t *d, const uint8_t *acl_key, const where_t *bucket,
                     const char *name, uint32_t action, public_acl_t *acl)
{
    const bool list = action == PUBLIC_LIST,
               writes = action & (PUBLIC_PUT | PUBLIC_DELETE);
    const bool folder = !list && (!*name || name[strlen (name) - 1] == '/');
    char data[PATH_MAX_LEN + 2]; /* the walk refuses a truncated path */
    place_t top, at;
    int rc =
        list || writes || action == PUBLIC_GET ? find_place (d, bucket, true, &top) : 0;

    snprintf (data, sizeof data, "%s%s", name, folder ? OBJECT_SLASH : "");
    if (rc <= 0 || !place_is_directory (&top) ||
        (rc = find_place (d, &(where_t){top.inode, data, strlen (data)}, list, &at)) <=
            0)
        return rc < 0 ? rc : 0;
    const bool reads = action == PUBLIC_GET && at.inode;
    const uint64_t dir = place_is_directory (&at) ? at.inode : at.parent;
    if ((rc = read_acl (d, reads ? at.inode : top.inode, acl)) <= 0 ||
        (rc = inherits (d, dir, top.inode)) <= 0)
        return rc;
    const Dfs__User *owner = catalog_user (d->view->catalog, acl->author->owner);
    if (!owner || owner->disabled || acl->author->disabled ||
        (writes && !acl->writes) ||
        (acl->xattr->grant && acl->xattr->grant->bucket != top.inode) ||
        !has_path (acl, acl_key, bucket, reads ? name : NULL))
        return 0;
    const unsigned need = reads                  ? ACCESS_READ
                          : !writes              ? ACCESS_READ_IN
                          : action == PUBLIC_PUT ? ACCESS_PUT
                                                 : ACCESS_REMOVE;
    if (need == ACCESS_READ_IN)
        at = *INSIDE (dir);
    rc = access_decide (d->view, d->arena, SUBJECT (acl->author->id), &at, need, NULL,
                        d->err);
    return rc <= 0 ? rc
                   : access_decide (d->view, d->arena, SUBJECT (PRINCIPAL_ANYONE), &at,
                                    need | ACCESS_ONLY_MODES, NULL, d->err);
}

int public_acl_allows (const decision_t *d, const where_t *bucket, const char *name,
                       uint32_t action)
{
    public_acl_t acl;
    const int rc = d->view->level < FEATURE_PUBLIC_RECORDS
                       ? 0
                       : find_acl (d, NULL, bucket, name, action, &acl);

    return rc <= 0 ? rc : acl.author->owner == d->person;
}

/* --- queries --- */

#define QUERY(ns, error)                                                               \
    ((decision_t){.view = &(ns)->view, .arena = (ns)->scratch, .err = (error)})

/* Finds the ACL of OWNER that allows ACTION on PATH. Any ancestor can be the bucket. */
static int find_by_path (namespace_t *ns, uint32_t owner,
                         const ProtobufCBinaryData *path, bool directory,
                         uint32_t action, public_acl_t *acl, dfs_error_t *err)
{
    char text[PATH_MAX_LEN + 2];
    int rc = path_normalise ((const char *)path->data, path->len, text, err);

    if (rc < 0)
        return rc;
    if (directory)
        memcpy (text + strlen (text), "/", 2);
    char *slash = strrchr (text, '/');
    if (slash > text && strcmp (slash + 1, OBJECT_PLAIN) == 0)
        *slash = 0;
    if (strcmp ((slash = strrchr (text, '/')) + 1, OBJECT_SLASH) == 0)
        slash[1] = 0;
    for (rc = 0; rc == 0 && slash > text;
         slash = memrchr (text, '/', (size_t)(slash - text))) {
        arena_reset (ns->scratch);
        rc = find_acl (&QUERY (ns, err), ns->acl_key,
                       &(where_t){0, text, (size_t)(slash - text)}, slash + 1, action,
                       acl);
        rc = rc > 0 ? acl->author->owner == owner : rc;
        acl->bucket_length = (uint32_t)(slash - text);
    }
    return rc;
}

int public_acl_covers (namespace_t *ns, uint32_t user, const ProtobufCBinaryData *path,
                       bool directory, uint32_t action, dfs_error_t *err)
{
    return find_by_path (ns, principal_owner (&ns->catalog, user), path, directory,
                         action & PUBLIC_LIST ? PUBLIC_LIST : action,
                         &(public_acl_t){0}, err);
}

/* Requests that run as the author would pass private directories and modes in BUCKET.
 */
static int is_unprotected (const decision_t *d, uint64_t bucket)
{
    const size_t mark = arena_mark (d->arena);
    int rc = acl_tree_enforces (d->view, d->arena, bucket, d->err);
    Dfs__RecAcl *row;

    for (uint64_t dir = 0;
         rc == 0 && (rc = acl_next (d->view, d->arena, &dir, &row, d->err)) > 0;
         arena_rewind (d->arena, mark))
        rc = row->closed && dir != bucket
                 ? acl_is_below (d->view, d->arena, dir, bucket, d->err)
                 : 0;
    return rc < 0 ? rc : !rc;
}

int access_describe_acl (namespace_t *ns, const place_t *at, bool as_author,
                         Dfs__OutsideGrant *out, dfs_error_t *err)
{
    public_acl_t acl;
    int rc = read_acl (&QUERY (ns, err), at->inode, &acl);

    if (rc <= 0 || !publishes (&ns->catalog, acl.xattr))
        return rc < 0 ? rc : 0;
    set_field (out, id, acl.author->id);
    set_field (out, directory, place_is_directory (at));
    out->right =
        acl.writes && out->directory ? DFS__RIGHT__RIGHT_WRITE : DFS__RIGHT__RIGHT_READ;
    rc = find_by_path (ns, acl.author->owner, &out->path, out->directory,
                       out->directory ? PUBLIC_LIST : PUBLIC_GET, &acl, err);
    if (rc > 0 && as_author && out->directory)
        rc = is_unprotected (&QUERY (ns, err), at->inode);
    set_field (out, suspended, rc <= 0 || acl.inode != at->inode);
    set_field (out, bucket_length, acl.bucket_length);
    return rc < 0 ? rc : 1;
}

/* Below FEATURE_PUBLIC_RECORDS, no anonymous key can run the approved request. */
int public_acl_approve (namespace_t *ns, const Dfs__PublicRequest *request,
                        arena_t *arena, Dfs__UsersReply *out, dfs_error_t *err)
{
    const decision_t d = QUERY (ns, err);
    const where_t bucket = {0, request->bucket.data, request->bucket.len};
    const bool as_author = ns->view.level < FEATURE_PUBLIC_RECORDS;
    char key[OBJECT_KEY_MAX + 1] = "", identity[160];
    public_acl_t acl;
    bool folder;

    if (request->key.len > OBJECT_KEY_MAX)
        return refuse (err, DFS_EPERM);
    if (request->key.len > 0)
        memcpy (key, request->key.data, request->key.len);
    if (request->action == PUBLIC_LIST)
        *(strchr (key, '/') ? strrchr (key, '/') + 1 : key) = 0;
    char *encoded = key_path_encode (key, &folder);
    char *name = key_path_concat (encoded, folder && *encoded ? "/" : "", "");
    int rc = request->inode
                 ? read_acl (&d, request->inode, &acl)
                 : find_acl (&d, ns->acl_key, &bucket, name, request->action, &acl);
    if (rc > 0 && request->inode)
        rc = has_path (&acl, ns->acl_key, &bucket, request->has_key ? name : NULL);
    else if (rc > 0 && as_author && request->action == PUBLIC_LIST)
        rc = is_unprotected (&d, acl.inode);
    free (encoded);
    free (name);
    if (rc <= 0)
        return rc < 0 ? rc : refuse (err, DFS_EPERM);
    snprintf (identity, sizeof identity, "anonymous/%u", acl.author->owner);
    if (as_author) /* the gateway looks up this access key */
        snprintf (identity, sizeof identity, "%s", acl.author->access);
    out->identity = arena_dup (arena, identity, strlen (identity));
    out->acl = arena_dup (arena, acl.xattr->value.data, acl.xattr->value.len);
    return out->identity && out->acl ? 0 : refuse (err, DFS_ENOMEM);
}
