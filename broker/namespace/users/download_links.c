/* SPDX-License-Identifier: MPL-2.0 */
/* Adds the rules of links to OpKeyEdit, and lists links together with public ACLs. */
#include "broker/namespace/users/download_links.h"

#include <string.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dir_path.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/file_link.h"
#include "broker/namespace/users/program_keys.h"
#include "common/hash/digest.h"
#include "common/units.h"
#include "msgs/auth/account.h"
#include "msgs/auth/names.h"
#include "msgs/public_grant.h"
#include "msgs/transport/envelope.h"

#define LIFETIME_MAX (365ULL * 24 * 3600 * SEC)
#define SKEW_NS      (60ULL * SEC) /* of the gateway that has computed an expiry time */
#define PAGE_LINKS   64

bool download_link_is_key (const Dfs__User *key)
{
    return key && key->access &&
           (key->has_linked_ns || (key->most == DFS__RIGHT__RIGHT_READ &&
                                   names_is_download_link (key->name)));
}

static bool receives (const Dfs__LinkTerms *terms)
{
    return terms && terms->kind == LINK_UPLOAD;
}

/* The result has no inode and no name if KEY is not linked to a file. */
static int find_file (namespace_t *ns, arena_t *arena, const Dfs__User *key,
                      Dfs__RecFileLink *out, dfs_error_t *err)
{
    Dfs__RecFileLink *link;
    const int rc = file_link_read (&ns->view, arena, key->id, &link, err);

    *out = rc > 0 ? *link : (Dfs__RecFileLink){0};
    if (!out->inode) {
        out->dir = key->dir;
        out->name.data = (uint8_t *)out;
    }
    return rc < 0 ? rc : dir_settings_resolve (&ns->view, &out->dir, err);
}

/* Decides ACTION in DIR, which may be deleted, because a restore can bring it back. */
static int decide_in (namespace_t *ns, subject_t subject, uint64_t dir, unsigned action,
                      dfs_error_t *err)
{
    view_t latest = ns->view;

    latest.at = INT64_MAX;
    const int rc =
        access_decide (&latest, ns->scratch, subject, INSIDE (dir), action, NULL, err);
    ns->view.broken |= latest.broken;
    return rc;
}

int download_link_path (namespace_t *ns, arena_t *arena, const Dfs__User *key,
                        ProtobufCBinaryData *out, dfs_error_t *err)
{
    Dfs__RecFileLink link;
    int rc = find_file (ns, arena, key, &link, err);

    if (rc < 0 || (rc = dir_path_get (ns, arena, link.dir, out, err)) < 0 ||
        !link.inode)
        return rc;
    const size_t len = link.dir == ROOT_INODE ? 0 : out->len;
    out->len = len + 1 + link.name.len;
    out->data = memcpy (arena_need (arena, out->len), out->data, len);
    out->data[len] = '/';
    memcpy (out->data + len + 1, link.name.data, link.name.len);
    return 0;
}

/* --- the limits --- */

static Dfs__LinkLimits limits_of (const namespace_t *ns)
{
    Dfs__LinkLimits limits = DFS__LINK_LIMITS__INIT;

    set_field (&limits, lifetime_ns, LIFETIME_MAX);
    return ns->seed->link_limits ? *ns->seed->link_limits : limits;
}

bool namespace_download_link_ended (namespace_t *self, const Dfs__User *key)
{
    Dfs__RecFileLink link;

    if (!download_link_is_key (key) || state_begin (self, NULL) < 0)
        return false;
    const Dfs__User *owner = catalog_user (&self->catalog, key->owner);
    arena_reset (self->scratch);
    return !access_allows_links (self, key->owner) ||
           (!(owner && owner->admin) && /* a disabled administrator can return */
            find_file (self, self->scratch, key, &link, NULL) == 0 &&
            decide_in (self, SUBJECT (key->owner), link.dir,
                       receives (key->link) ? ACCESS_ADD_IN : ACCESS_READ_IN,
                       NULL) == 0);
}

/* The lifetime of an older link, whose age is unknown, counts from now. */
static int shorten_links (op_t *op, uint64_t lifetime, dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < catalog->n_users; i++) {
        Dfs__User key = *catalog->users[i];
        const uint64_t end = (key.has_linked_ns ? key.linked_ns : op->time) + lifetime;

        if (!download_link_is_key (&key) || (key.expires_ns && key.expires_ns <= end))
            continue;
        set_field (&key, expires_ns, end);
        if (end <= op->time && !key.disabled)
            key.has_disabled = key.disabled = key.has_expired = key.expired = true;
        rc = catalog_write (op, T_USER, key.id, &key.base, err);
    }
    return rc < 0 ? rc : catalog_reload (op, err);
}

int download_links_limit (op_t *op, const Dfs__OpLimitSet *request, dfs_error_t *err)
{
    const Dfs__User *who = principal_find (&op->ns->catalog, request->name);
    Dfs__LinkLimits limits = limits_of (op->ns);
    Dfs__RecSeed seed = *op->ns->seed;

    if (who ? who->owner != 0
            : *request->name && !principal_is_everyone (request->name))
        return fail_reason (err, DFS_ENOENT, REASON_NO_PRINCIPAL, request->name);
    if (request->links->lifetime_ns > LIFETIME_MAX)
        return fail_reason (err, DFS_EINVAL, REASON_DOWNLOAD_LINK_LIFETIME,
                            (uint64_t)LIFETIME_MAX);
    if (*request->name || request->links->forbidden) {
        set_field (&limits, who, who ? who->id : 0);
        set_field (&limits, forbidden, request->links->forbidden);
    }
    if (request->links->lifetime_ns)
        limits.lifetime_ns = request->links->lifetime_ns;
    seed.link_limits = &limits;
    int rc = table_write (op, T_META, "seed", 4, &seed.base, PUT_ANY, err);
    if (rc == 0)
        rc = shorten_links (op, limits.lifetime_ns, err);
    return rc < 0 ? rc : state_load_seed (op->ns, err);
}

/* --- creating and revoking --- */

static void note_for_audit (op_t *op, where_t path)
{
    op->acl_change = arena_need (op->scratch, sizeof *op->acl_change);
    *op->acl_change = (acl_change_t){.path = path};
}

static int check_terms (op_t *op, const Dfs__OpKeyEdit *request, const place_t *at,
                        dfs_error_t *err)
{
    const Dfs__LinkTerms *terms = request->link;
    const Dfs__Password *password = terms->password;

    if (terms->kind > LINK_UPLOAD || request->owner || request->mount ||
        request->has_secret ||
        (!receives (terms) && (terms->max_bytes || terms->max_files)) ||
        (password &&
         (!account_cost_is_valid (password) || password->verifier.len != DIGEST_LEN)))
        return refuse (err, DFS_EINVAL);
    if (!at->parent ||
        at->type != (terms->kind == LINK_FILE ? DFS__FILE_TYPE__FILE_REGULAR
                                              : DFS__FILE_TYPE__FILE_DIRECTORY))
        return fail_reason (err, DFS_EINVAL, REASON_LINK_TARGET, terms->kind);
    if (!receives (terms))
        return 0;
    if (!terms->max_bytes || !terms->max_files || terms->max_files > LINK_FILES_MAX)
        return fail_reason (err, DFS_EINVAL, REASON_UPLOAD_LINK_LIMITS, LINK_FILES_MAX);
    const int rc = access_decide (op->view, op->scratch, SUBJECT_OF (op),
                                  INSIDE (at->inode), ACCESS_ADD, NULL, err);
    return rc == 0 ? fail_reason (err, DFS_EPERM, REASON_UPLOAD_LINK_DENIED) : rc;
}

/* Creates a key for the folder or for the file's directory, and narrows it. An older
 * gateway names only the directory of a file. */
static int add_link (op_t *op, const Dfs__OpKeyEdit *request, dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    const Dfs__LinkLimits limits = limits_of (op->ns);
    Dfs__OpKeyEdit edit = *request;
    place_t at;
    int rc = access_check (op->view, op->scratch, SUBJECT_OF (op), WHERE (request),
                           WALK_FOLLOW, ACCESS_READ, &at, err);

    if (rc < 0 || (edit.link && (rc = check_terms (op, request, &at, err)) < 0))
        return rc;
    if (!access_allows_links (op->ns, op->user))
        return fail_reason (err, DFS_EPERM, REASON_DOWNLOAD_LINK_DENIED,
                            limits.forbidden ? NULL
                                             : principal_name (catalog, limits.who));
    if (!edit.expires_ns || edit.expires_ns > op->time + limits.lifetime_ns + SKEW_NS)
        return fail_reason (err, DFS_EINVAL, REASON_DOWNLOAD_LINK_LIFETIME,
                            limits.lifetime_ns);
    if (edit.expires_ns > op->time + limits.lifetime_ns)
        edit.expires_ns = op->time + limits.lifetime_ns;
    const bool is_file = at.type == DFS__FILE_TYPE__FILE_REGULAR && at.parent;
    if (!is_file && !edit.link)
        return program_keys_edit (op, &edit, err);
    edit.path_base = is_file ? at.parent : at.inode;
    edit.path.len = 0;
    edit.most = receives (edit.link) ? DFS__RIGHT__RIGHT_ADD : DFS__RIGHT__RIGHT_READ;
    if ((rc = program_keys_edit (op, &edit, err)) < 0)
        return rc;
    Dfs__User key = *catalog->users[catalog->n_users - 1];
    key.dir = at.inode;
    key.link = edit.link;
    set_field (&key, linked_ns, op->time);
    note_for_audit (op, *WHERE (request));
    if (!is_file || (rc = file_link_add (op, key.id, &at, err)) == 0)
        rc = catalog_write (op, T_USER, key.id, &key.base, err);
    return rc < 0 ? rc : catalog_reload_user (op, key.id, err);
}

/* A manager of the file's directory removes the key in the name of its owner. */
static int revoke_link (op_t *op, const Dfs__User *key, const Dfs__OpKeyEdit *request,
                        dfs_error_t *err)
{
    const uint32_t user = op->user;
    ProtobufCBinaryData path = {0};
    Dfs__RecFileLink link;
    int rc = find_file (op->ns, op->scratch, key, &link, err);

    if (rc == 0 && key->owner != user &&
        (rc = decide_in (op->ns, SUBJECT_OF (op), link.dir,
                         ACCESS_MANAGE_IN | ACCESS_NO_MODES, err)) == 0)
        return refuse (err, DFS_EPERM);
    if (rc < 0 || (rc = dir_path_join (op->view, op->ns->leaf, op->scratch, link.dir,
                                       &link.name, &path, err)) < 0)
        return rc;
    note_for_audit (op, (where_t){0, path.data, path.len});
    op->user = key->owner;
    rc = program_keys_edit (op, request, err);
    op->user = user;
    return rc;
}

int op_key_edit (op_t *op, const Dfs__OpKeyEdit *request, dfs_error_t *err)
{
    const char *slash = strrchr (request->name, '/'); /* as in OWNER/NAME */
    const char *name = slash ? slash + 1 : request->name;
    const bool adds = !request->update && !request->remove;
    const bool is_link =
        op->view->level >= FEATURE_PUBLIC_RECORDS && names_is_download_link (name);
    const bool adds_link = is_link && adds && request->access && !request->n_grants &&
                           (request->link || request->most == DFS__RIGHT__RIGHT_READ);

    if (request->link && !adds_link)
        return refuse (err, DFS_EINVAL);
    if (!is_link)
        return program_keys_edit (op, request, err);
    const Dfs__User *old = principal_find (&op->ns->catalog, name);
    if (adds && old)
        return fail_reason (err, DFS_EEXIST, REASON_KEY_NAME_TAKEN);
    if (adds_link)
        return add_link (op, request, err);
    if (download_link_is_key (old) && !request->update)
        return revoke_link (op, old, request, err);
    if (download_link_is_key (old) && request->has_expires_ns && old->expires_ns &&
        (!request->expires_ns || request->expires_ns > old->expires_ns))
        return fail_reason (err, DFS_EINVAL, REASON_DOWNLOAD_LINK_EXTENDED);
    return program_keys_edit (op, request, err);
}

/* --- the listing --- */

static char *copy_name (const namespace_t *ns, arena_t *arena, uint32_t id)
{
    const char *name = principal_name (&ns->catalog, id);

    return memcpy (arena_need (arena, strlen (name) + 1), name, strlen (name) + 1);
}

/* Returns 1 if LINK lies within SCOPE of the inode TOP, and ASKER may see it. */
static int is_listed (namespace_t *ns, const Dfs__RecFileLink *link, uint64_t top,
                      uint32_t scope, uint32_t asker, dfs_error_t *err)
{
    view_t latest = ns->view;
    int rc = link->inode == top ||
             (link->dir == top && (!link->inode || scope >= OUTSIDE_ENTRIES));

    latest.at = INT64_MAX;
    if (rc == 0 && scope == OUTSIDE_TREE)
        rc = acl_is_below (&latest, ns->scratch, link->dir, top, err);
    if (rc > 0 &&
        (rc = decide_in (ns, SUBJECT (asker), link->dir, ACCESS_READ_IN, err)) == 0)
        rc = decide_in (ns, SUBJECT (asker), link->dir,
                        ACCESS_MANAGE_IN | ACCESS_NO_MODES, err);
    return rc;
}

/* The catalog may change before the reply is sent. */
static Dfs__LinkTerms *copy_terms (arena_t *arena, const Dfs__LinkTerms *terms)
{
    Dfs__LinkTerms *copy = message_new (arena, link_terms);

    copy->kind = terms->kind;
    message_tell (copy, max_bytes, terms->max_bytes);
    message_tell (copy, max_files, terms->max_files);
    if (!terms->password)
        return copy;
    const ProtobufCBinaryData salt = terms->password->salt;
    copy->password = message_new (arena, password);
    copy->password->passes = terms->password->passes;
    copy->password->memory_kib = terms->password->memory_kib;
    copy->password->salt = (ProtobufCBinaryData){
        salt.len, memcpy (arena_need (arena, salt.len), salt.data, salt.len)};
    return copy;
}

int download_link_describe (namespace_t *ns, const Dfs__User *key, arena_t *arena,
                            Dfs__OutsideGrant *row, dfs_error_t *err)
{
    const subject_t subject = {
        .user = key->id, .now = ns->counters[C_TIME], .live = true};
    Dfs__RecFileLink link;
    int rc = find_file (ns, ns->scratch, key, &link, err);

    row->link = copy_name (ns, arena, key->id);
    row->by = copy_name (ns, arena, key->owner);
    row->right = key->most;
    row->terms = key->link ? copy_terms (arena, key->link) : NULL;
    set_field (row, id, key->id);
    set_field (row, expires_ns, key->expires_ns);
    set_field (row, directory, !link.inode);
    message_tell (row, received_bytes, link.received_bytes);
    message_tell (row, received_files, link.received_files);
    if (rc == 0)
        rc = download_link_path (ns, arena, key, &row->path, err);
    set_field (row, suspended,
               rc < 0 || access_check (&ns->view, ns->scratch, subject,
                                       &(where_t){0, row->path.data, row->path.len}, 0,
                                       receives (key->link) ? ACCESS_STAT : ACCESS_READ,
                                       &(place_t){0}, err) < 0);
    return ns->view.broken ? err->code : rc;
}

int namespace_outside (namespace_t *self, const Dfs__Rights *request, uint32_t asker,
                       arena_t *arena, Dfs__RightsReply *out, dfs_error_t *err)
{
    Dfs__OutsideGrants *list = message_new (arena, outside_grants);
    Dfs__OutsideGrant *acl = message_new (arena, outside_grant);
    place_t at;
    int rc = state_begin (self, err);

    dfs__rights_reply__init (out);
    arena_reset (self->scratch);
    if (rc < 0 ||
        (rc = access_check (&self->view, self->scratch, SUBJECT (asker),
                            WHERE (request), WALK_FOLLOW, ACCESS_STAT, &at, err)) < 0)
        return rc;
    out->outside = list;
    list->limits = message_new (arena, link_limits);
    *list->limits = limits_of (self);
    list->who = copy_name (self, arena, list->limits->who);
    acl->path = request->path;
    if (!request->outside_after &&
        (rc = access_describe_acl (self, &at, false, acl, err)) > 0) {
        acl->by = copy_name (self, arena, principal_owner (&self->catalog, acl->id));
        message_add (arena, list, grants, acl);
    }
    for (size_t i = 0; rc >= 0 && request->outside > OUTSIDE_ACL && !list->more &&
                       i < self->catalog.n_users;
         i++) {
        const Dfs__User *key = self->catalog.users[i];
        Dfs__RecFileLink link;

        if (key->id <= request->outside_after || key->disabled ||
            !download_link_is_key (key))
            continue;
        arena_reset (self->scratch);
        if ((rc = find_file (self, self->scratch, key, &link, err)) == 0 &&
            (rc = is_listed (self, &link, at.inode, request->outside, asker, err)) > 0)
            rc = download_link_describe (
                self, key, arena,
                message_add (arena, list, grants, message_new (arena, outside_grant)),
                err);
        message_tell (list, more, list->n_grants == PAGE_LINKS);
    }
    return rc < 0 ? rc : 0;
}
