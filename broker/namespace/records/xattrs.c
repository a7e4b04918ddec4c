/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the extended attributes. A change works on a copy of the list, because
 * another record may share the original. */
#include "broker/namespace/records/xattrs.h"

#include <string.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "broker/namespace/db/principal.h"
#include "msgs/features.h"
#include "msgs/path.h"
#include "msgs/public_grant.h"

enum { SMALL_BYTES = 2048, FRAMING_BYTES = 64 };

static bool has_acls (const op_t *op)
{
    return namespace_level (op->ns) >= FEATURE_POSIX_ACLS;
}

static ProtobufCBinaryData name_of (const char *text)
{
    return (ProtobufCBinaryData){strlen (text), (uint8_t *)(uintptr_t)text};
}

static bool begins (const ProtobufCBinaryData *name, const char *prefix)
{
    return name->len >= strlen (prefix) &&
           memcmp (name->data, prefix, strlen (prefix)) == 0;
}

static bool is_named (const ProtobufCBinaryData *name, const char *text)
{
    return name->len == strlen (text) && begins (name, text);
}

static int compare (const ProtobufCBinaryData *a, const ProtobufCBinaryData *b)
{
    size_t n = a->len < b->len ? a->len : b->len;
    int order = n ? memcmp (a->data, b->data, n) : 0;
    return order ? order : (a->len > b->len) - (a->len < b->len);
}

/* Returns the position at which NAME is in REC, or at which it would be inserted.
 * *EXISTS distinguishes the two cases. */
static size_t find (const Dfs__RecInode *rec, const ProtobufCBinaryData *name,
                    bool *exists)
{
    size_t i = 0;
    int order = 1;
    while (i < rec->n_xattrs && (order = compare (&rec->xattrs[i]->name, name)) < 0)
        i++;
    *exists = i < rec->n_xattrs && order == 0;
    return i;
}

static int apply_change (op_t *op, const Dfs__Xattr *to, Dfs__RecInode *rec,
                         dfs_error_t *err)
{
    bool exists;
    if (to->name.len == 0 || to->name.len > NAME_MAX_LEN ||
        memchr (to->name.data, 0, to->name.len))
        return fail_reason (err, DFS_EINVAL, REASON_XATTR_NAME_INVALID);
    size_t at = find (rec, &to->name, &exists), n_after = rec->n_xattrs - at - exists;
    if (exists && to->if_absent)
        return fail_reason (err, DFS_EEXIST, REASON_XATTR_EXISTS);
    if (!exists && to->if_present)
        return fail_reason (err, DFS_ENOENT, REASON_NO_XATTR);
    if (!to->has_value) {
        memmove (rec->xattrs + at, rec->xattrs + at + exists,
                 n_after * sizeof *rec->xattrs);
        rec->n_xattrs -= exists;
        return 0;
    }
    Dfs__RecXattr *xattr = arena_alloc (op->scratch, sizeof *xattr);
    if (!xattr)
        return refuse (err, DFS_ENOMEM);
    dfs__rec_xattr__init (xattr);
    xattr->name = to->name;
    xattr->value = to->value;
    xattr->has_privileged = xattr->privileged =
        has_acls (op) && is_named (&to->name, XATTR_CAPABILITY);
    if (!exists) {
        memmove (rec->xattrs + at + 1, rec->xattrs + at, n_after * sizeof *rec->xattrs);
        rec->n_xattrs++;
    }
    rec->xattrs[at] = xattr;
    return 0;
}

/* An access ACL sets the mode, and is stored only if the mode cannot express it. As on
 * Linux, an ACL ignores the conditions of a change. */
static int change_acl (op_t *op, Dfs__Xattr to, Dfs__RecInode *rec, dfs_error_t *err)
{
    const posix_acl_t acl = {to.value.data, to.value.len};
    const bool access = is_named (&to.name, XATTR_ACL_ACCESS);

    if (to.has_value && !posix_acl_is_valid (acl))
        return fail_reason (err, DFS_EINVAL, REASON_ACL_INVALID);
    if (to.has_value && (access ? rec->type == DFS__FILE_TYPE__FILE_SYMLINK
                                : rec->type != DFS__FILE_TYPE__FILE_DIRECTORY))
        return fail_reason (err, DFS_EINVAL, REASON_ACL_WRONG_TYPE);
    if (op->not_owner)
        return fail_reason (err, DFS_EPERM, REASON_MODE_NEEDS_OWNER);
    if (to.has_value && access) {
        rec->mode = (rec->mode & ~0777u) | posix_acl_mode (acl);
        to.has_value = !posix_acl_is_minimal (acl);
    }
    to.if_absent = to.if_present = false;
    return apply_change (op, &to, rec, err);
}

/* Any writer may remove a capability, because a write removes it too. */
static bool needs_privilege (const Dfs__Xattr *to)
{
    return (begins (&to->name, "security.") || begins (&to->name, "trusted.")) &&
           (to->has_value || !is_named (&to->name, XATTR_CAPABILITY));
}

static int check_and_change (op_t *op, const Dfs__Xattr *to, Dfs__RecInode *rec,
                             dfs_error_t *err)
{
    if (has_acls (op) && posix_acl_is_name (to->name.data, to->name.len))
        return change_acl (op, *to, rec, err);
    if (has_acls (op) && needs_privilege (to) &&
        !principal_may_chown (&op->ns->catalog, op->user))
        return fail_reason (err, DFS_EPERM, REASON_XATTR_PRIVILEGED);
    return apply_change (op, to, rec, err);
}

/* ACLs have a limit of their own, so that a file can always inherit one. */
static size_t bytes_of (const Dfs__RecInode *rec, bool with_acls)
{
    size_t bytes = 0;
    for (size_t i = 0; i < rec->n_xattrs; i++)
        if (with_acls ||
            !posix_acl_is_name (rec->xattrs[i]->name.data, rec->xattrs[i]->name.len))
            bytes += rec->xattrs[i]->name.len + rec->xattrs[i]->value.len;
    return bytes;
}

/* Gives REC its own copy of the list, with space for N more attributes. */
static int copy_list (op_t *op, Dfs__RecInode *rec, size_t n, dfs_error_t *err)
{
    size_t size = (rec->n_xattrs + n) * sizeof *rec->xattrs;
    Dfs__RecXattr **list = arena_alloc (op->scratch, size + 1);
    if (!list)
        return refuse (err, DFS_ENOMEM);
    if (rec->n_xattrs)
        memcpy (list, rec->xattrs, rec->n_xattrs * sizeof *list);
    rec->xattrs = list;
    return 0;
}

int xattrs_change (op_t *op, Dfs__Xattr *const *changes, size_t n, Dfs__RecInode *rec,
                   dfs_error_t *err)
{
    if (n == 0)
        return 0;
    int rc = copy_list (op, rec, n, err);
    for (size_t i = 0; rc == 0 && i < n; i++)
        rc = check_and_change (op, changes[i], rec, err);
    if (rc == 0 && bytes_of (rec, !has_acls (op)) > XATTRS_MAX)
        rc = fail_reason (err, DFS_ETOOBIG, REASON_XATTR_LIMIT, XATTRS_MAX);
    return rc;
}

/* Sets the attribute NAME of REC, or removes it if LEN is 0. */
static int put (op_t *op, Dfs__RecInode *rec, const char *name, const uint8_t *value,
                size_t len, dfs_error_t *err)
{
    const Dfs__Xattr to = {.name = name_of (name),
                           .has_value = len > 0,
                           .value = {len, (uint8_t *)(uintptr_t)value}};
    bool exists;

    find (rec, &to.name, &exists);
    if (!has_acls (op) || (!exists && len == 0))
        return 0;
    const int rc = copy_list (op, rec, 1, err);
    return rc < 0 ? rc : apply_change (op, &to, rec, err);
}

posix_acl_t xattrs_acl (const view_t *view, const Dfs__RecInode *rec, const char *name)
{
    const ProtobufCBinaryData key = name_of (name);
    bool exists;
    const size_t at = find (rec, &key, &exists);

    if (!exists || view->level < FEATURE_POSIX_ACLS)
        return (posix_acl_t){0};
    /* The lower format levels stored any value under this name. */
    const posix_acl_t acl = {rec->xattrs[at]->value.data, rec->xattrs[at]->value.len};
    return posix_acl_is_valid (acl) ? acl : (posix_acl_t){0};
}

int xattrs_put_acl (op_t *op, Dfs__RecInode *rec, const char *name, posix_acl_t acl,
                    dfs_error_t *err)
{
    return put (op, rec, name, acl.data, acl.len, err);
}

int xattrs_settle (op_t *op, Dfs__RecInode *rec, dfs_error_t *err)
{
    const posix_acl_t acl = xattrs_acl (op->view, rec, XATTR_ACL_ACCESS);
    const int rc =
        rec->n_xattrs == 0 || principal_may_chown (&op->ns->catalog, op->user)
            ? 0
            : xattrs_drop_capability (op, rec, err);

    if (rc < 0 || acl.len == 0 || posix_acl_mode (acl) == (rec->mode & 0777))
        return rc;
    uint8_t *copy = arena_dup (op->scratch, acl.data, acl.len);
    if (!copy)
        return refuse (err, DFS_ENOMEM);
    posix_acl_set_mode (copy, acl.len, rec->mode);
    return put (op, rec, XATTR_ACL_ACCESS, copy, acl.len, err);
}

int xattrs_drop_capability (op_t *op, Dfs__RecInode *rec, dfs_error_t *err)
{
    return put (op, rec, XATTR_CAPABILITY, NULL, 0, err);
}

Dfs__RecXattr *xattrs_public_acl (const Dfs__RecInode *rec)
{
    const ProtobufCBinaryData name = name_of (PUBLIC_ACL_XATTR);
    bool exists;
    const size_t at = find (rec, &name, &exists);

    return exists ? rec->xattrs[at] : NULL;
}

int xattrs_drop_public_acl (op_t *op, Dfs__RecInode *rec, dfs_error_t *err)
{
    return op->view->level >= FEATURE_PUBLIC_RECORDS
               ? put (op, rec, PUBLIC_ACL_XATTR, NULL, 0, err)
               : 0;
}

int xattrs_drop_content (op_t *op, Dfs__RecInode *rec, dfs_error_t *err)
{
    if (rec->n_xattrs == 0)
        return 0;
    int rc = copy_list (op, rec, 0, err);
    size_t n = 0;
    for (size_t i = 0; rc == 0 && i < rec->n_xattrs; i++) {
        const ProtobufCBinaryData *name = &rec->xattrs[i]->name;
        if (!path_xattr_of_content (name->data, name->len))
            rec->xattrs[n++] = rec->xattrs[i];
    }
    rec->n_xattrs = n;
    return rc < 0 ? rc : xattrs_drop_capability (op, rec, err);
}

int xattrs_drop_headers (op_t *op, Dfs__RecInode *rec, dfs_error_t *err)
{
    const int rc = put (op, rec, HEADERS_XATTR, NULL, 0, err);

    return rc < 0 ? rc : put (op, rec, TAGS_XATTR, NULL, 0, err);
}

static bool is_setting (const Dfs__RecXattr *xattr)
{
    return path_xattr_is_setting (xattr->name.data, xattr->name.len);
}

static bool is_privileged (const Dfs__RecXattr *xattr)
{
    return needs_privilege (&(Dfs__Xattr){.name = xattr->name});
}

/* Replaces the attributes of THEN that SELECTS accepts by those of CURRENT. */
static int keep_selected (arena_t *arena, bool (*selects) (const Dfs__RecXattr *),
                          const Dfs__RecInode *current, Dfs__RecInode *then,
                          dfs_error_t *err)
{
    const size_t max = current->n_xattrs + then->n_xattrs;
    Dfs__RecXattr **list = max ? arena_alloc (arena, max * sizeof *list) : NULL;
    size_t n = 0;

    if (max && !list)
        return refuse (err, DFS_ENOMEM);
    for (size_t i = 0, k = 0; i + k < max;) { /* a merge of two sorted lists */
        const bool old =
            k == current->n_xattrs ||
            (i < then->n_xattrs &&
             compare (&then->xattrs[i]->name, &current->xattrs[k]->name) < 0);
        Dfs__RecXattr *next = old ? then->xattrs[i++] : current->xattrs[k++];
        if (selects (next) != old)
            list[n++] = next;
    }
    then->xattrs = list;
    then->n_xattrs = n;
    return 0;
}

int xattrs_keep_settings (arena_t *arena, const Dfs__RecInode *current,
                          Dfs__RecInode *then, dfs_error_t *err)
{
    return keep_selected (arena, is_setting, current, then, err);
}

static bool is_acl (const Dfs__RecXattr *xattr)
{
    return posix_acl_is_name (xattr->name.data, xattr->name.len);
}

int xattrs_keep_acls (arena_t *arena, const Dfs__RecInode *current, Dfs__RecInode *then,
                      dfs_error_t *err)
{
    const int rc = keep_selected (arena, is_acl, current, then, err);

    for (size_t i = 0; rc == 0 && i < then->n_xattrs; i++) {
        if (!is_acl (then->xattrs[i]) || then->xattrs[i]->value.len == 0)
            continue;
        Dfs__RecXattr *own = arena_dup (arena, then->xattrs[i], sizeof *own);
        if (!own ||
            !(own->value.data = arena_dup (arena, own->value.data, own->value.len)))
            return refuse (err, DFS_ENOMEM);
        then->xattrs[i] = own;
    }
    return rc;
}

int xattrs_keep_privileged (op_t *op, const Dfs__RecInode *old, Dfs__RecInode *copy,
                            dfs_error_t *err)
{
    static const Dfs__RecInode none = DFS__REC_INODE__INIT;

    return !has_acls (op) || principal_may_chown (&op->ns->catalog, op->user)
               ? 0
               : keep_selected (op->scratch, is_privileged, old ? old : &none, copy,
                                err);
}

static bool is_object_metadata (const ProtobufCBinaryData *name)
{
    return path_xattr_of_content (name->data, name->len) ||
           (name->len == strlen (HEADERS_XATTR) &&
            memcmp (name->data, HEADERS_XATTR, name->len) == 0);
}

/* Returns the next such attribute of REC from position *I on, or NULL. */
static const Dfs__RecXattr *next_object_metadata (const Dfs__RecInode *rec, size_t *i)
{
    while (*i < rec->n_xattrs && !is_object_metadata (&rec->xattrs[*i]->name))
        ++*i;
    return *i < rec->n_xattrs ? rec->xattrs[(*i)++] : NULL;
}

bool xattrs_same_object_metadata (const Dfs__RecInode *a, const Dfs__RecInode *b)
{
    for (size_t i = 0, k = 0;;) {
        const Dfs__RecXattr *x = next_object_metadata (a, &i),
                            *y = next_object_metadata (b, &k);
        if (!x || !y)
            return x == y;
        if (compare (&x->name, &y->name) != 0 || compare (&x->value, &y->value) != 0)
            return false;
    }
}

uint64_t xattrs_hash (const Dfs__RecInode *rec)
{
    uint64_t hash = 0;
    for (size_t i = 0; i < rec->n_xattrs; i++) {
        const Dfs__RecXattr *xattr = rec->xattrs[i];
        hash = XXH3_64bits_withSeed (xattr->name.data, xattr->name.len, hash);
        hash = XXH3_64bits_withSeed (xattr->value.data, xattr->value.len, hash);
    }
    return hash;
}

int xattrs_describe_small (const view_t *view, arena_t *arena, const Dfs__RecInode *rec,
                           Dfs__Attr *out, dfs_error_t *err)
{
    if (rec->n_xattrs == 0 ||
        bytes_of (rec, true) + rec->n_xattrs * FRAMING_BYTES > SMALL_BYTES)
        return 0;
    set_field (out, small_xattrs, true);
    return xattrs_describe (view, arena, rec, NULL, out, err);
}

int xattrs_describe (const view_t *view, arena_t *arena, const Dfs__RecInode *rec,
                     const ProtobufCBinaryData *only, Dfs__Attr *out, dfs_error_t *err)
{
    if (rec->n_xattrs == 0)
        return 0;
    out->xattrs = arena_alloc (arena, rec->n_xattrs * sizeof *out->xattrs);
    if (!out->xattrs)
        return refuse (err, DFS_ENOMEM);
    for (size_t i = 0; i < rec->n_xattrs; i++) {
        const Dfs__RecXattr *from = rec->xattrs[i];
        if (only && compare (&from->name, only) != 0)
            continue;
        /* Below this level, any writer could store a capability. */
        if (view->level >= FEATURE_POSIX_ACLS && !from->privileged &&
            is_named (&from->name, XATTR_CAPABILITY))
            continue;
        Dfs__Xattr *to = arena_alloc (arena, sizeof *to);
        if (!to)
            return refuse (err, DFS_ENOMEM);
        dfs__xattr__init (to);
        to->name.data = arena_dup (arena, from->name.data, from->name.len);
        to->name.len = from->name.len;
        to->has_value = 1;
        to->has_privileged = to->privileged = from->privileged;
        to->value.data = arena_dup (arena, from->value.data, from->value.len);
        to->value.len = from->value.len;
        if (!to->name.data || !to->value.data)
            return refuse (err, DFS_ENOMEM);
        out->xattrs[out->n_xattrs++] = to;
    }
    return 0;
}
