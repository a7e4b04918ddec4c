/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the extended attributes. A change works on a copy of the list, because
 * another record may share the original. */
#include "broker/namespace/records/xattrs.h"

#include <string.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "msgs/path.h"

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
    if (!exists) {
        memmove (rec->xattrs + at + 1, rec->xattrs + at, n_after * sizeof *rec->xattrs);
        rec->n_xattrs++;
    }
    rec->xattrs[at] = xattr;
    return 0;
}

static size_t bytes_of (const Dfs__RecInode *rec)
{
    size_t bytes = 0;
    for (size_t i = 0; i < rec->n_xattrs; i++)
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
        rc = apply_change (op, changes[i], rec, err);
    if (rc == 0 && bytes_of (rec) > XATTRS_MAX)
        rc = fail_reason (err, DFS_ETOOBIG, REASON_XATTR_LIMIT, XATTRS_MAX);
    return rc;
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
    return rc;
}

static bool is_setting (const Dfs__RecXattr *xattr)
{
    return path_xattr_is_setting (xattr->name.data, xattr->name.len);
}

int xattrs_keep_settings (arena_t *arena, const Dfs__RecInode *current,
                          Dfs__RecInode *then, dfs_error_t *err)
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
        if (is_setting (next) != old)
            list[n++] = next;
    }
    then->xattrs = list;
    then->n_xattrs = n;
    return 0;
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

int xattrs_describe (arena_t *arena, const Dfs__RecInode *rec,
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
        Dfs__Xattr *to = arena_alloc (arena, sizeof *to);
        if (!to)
            return refuse (err, DFS_ENOMEM);
        dfs__xattr__init (to);
        to->name.data = arena_dup (arena, from->name.data, from->name.len);
        to->name.len = from->name.len;
        to->has_value = 1;
        to->value.data = arena_dup (arena, from->value.data, from->value.len);
        to->value.len = from->value.len;
        if (!to->name.data || !to->value.data)
            return refuse (err, DFS_ENOMEM);
        out->xattrs[out->n_xattrs++] = to;
    }
    return 0;
}
