/* SPDX-License-Identifier: MPL-2.0 */
/* A set is an unsorted array, which is searched linearly. */
#include "msgs/xattr_set.h"

#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "msgs/path.h"

bool xattr_has_prefix (const Dfs__Xattr *xattr, const char *prefix)
{
    return xattr->name.len >= strlen (prefix) &&
           memcmp (xattr->name.data, prefix, strlen (prefix)) == 0;
}

bool xattr_has_name (const Dfs__Xattr *xattr, const char *name)
{
    return xattr->name.len == strlen (name) && xattr_has_prefix (xattr, name);
}

bool xattr_is_acl (const Dfs__Xattr *xattr)
{
    return posix_acl_is_name (xattr->name.data, xattr->name.len);
}

bool xattr_is_import_record (const Dfs__Xattr *xattr)
{
    return xattr_has_name (xattr, IMPORT_XATTR) ||
           xattr_has_name (xattr, "setting.restore"); /* see doc/format/restic.md */
}

bool xattr_is_privileged (const Dfs__Xattr *xattr)
{
    return xattr_has_prefix (xattr, "security.") ||
           xattr_has_prefix (xattr, "trusted.");
}

static xattr_set_t with_capacity (size_t n)
{
    xattr_set_t self = {.list = memory_calloc (n + 1, sizeof *self.list)};

    return self;
}

static ProtobufCBinaryData data_copy (const ProtobufCBinaryData *data)
{
    ProtobufCBinaryData copy = {.len = data->len, .data = memory_alloc (data->len + 1)};

    if (data->len > 0)
        memcpy (copy.data, data->data, data->len);
    copy.data[data->len] = 0;
    return copy;
}

/* Appends a copy of an attribute. VALUE is NULL for a removal. */
static void add (xattr_set_t *self, const ProtobufCBinaryData *name,
                 const ProtobufCBinaryData *value)
{
    Dfs__Xattr *xattr = memory_alloc (sizeof *xattr);

    dfs__xattr__init (xattr);
    xattr->name = data_copy (name);
    xattr->has_value = value != NULL;
    if (value)
        xattr->value = data_copy (value);
    self->list[self->n++] = xattr;
}

xattr_set_t xattr_set_from_attr (const Dfs__Attr *attr)
{
    xattr_set_t self = with_capacity (attr->n_xattrs);

    for (size_t i = 0; i < attr->n_xattrs; i++)
        if (attr->xattrs[i]->privileged ||
            !xattr_has_name (attr->xattrs[i], XATTR_CAPABILITY))
            add (&self, &attr->xattrs[i]->name, &attr->xattrs[i]->value);
    return self;
}

static void xattr_free (Dfs__Xattr *xattr)
{
    free (xattr->name.data);
    free (xattr->value.data);
    free (xattr);
}

void xattr_set_add (xattr_set_t *self, const Dfs__Xattr *xattr)
{
    self->list = memory_realloc (self->list, (self->n + 1) * sizeof *self->list);
    add (self, &xattr->name, xattr->has_value ? &xattr->value : NULL);
}

xattr_set_t xattr_set_copy (const xattr_set_t *from)
{
    xattr_set_t self = {0};

    for (size_t i = 0; i < from->n; i++)
        xattr_set_add (&self, from->list[i]);
    return self;
}

const Dfs__Xattr *xattr_set_find (const xattr_set_t *self, const char *name)
{
    for (size_t i = 0; i < self->n; i++)
        if (xattr_has_name (self->list[i], name))
            return self->list[i];
    return NULL;
}

void xattr_set_ensure (xattr_set_t *self, const char *name, const void *value,
                       size_t size)
{
    const Dfs__Xattr xattr = {.name = {strlen (name), (uint8_t *)(uintptr_t)name},
                              .has_value = value != NULL,
                              .value = {size, (uint8_t *)(uintptr_t)value}};

    if (!xattr_set_find (self, name))
        xattr_set_add (self, &xattr);
}

void xattr_set_remove (xattr_set_t *self, size_t i)
{
    xattr_free (self->list[i]);
    self->list[i] = self->list[--self->n];
}

void xattr_set_clear (xattr_set_t *self)
{
    for (size_t i = 0; i < self->n; i++)
        xattr_free (self->list[i]);
    free (self->list);
    *self = (xattr_set_t){0};
}

void xattr_set_drop (xattr_set_t *self, bool (*matches) (const Dfs__Xattr *xattr))
{
    size_t kept = 0;

    for (size_t i = 0; i < self->n; i++)
        if (matches (self->list[i]))
            xattr_free (self->list[i]);
        else
            self->list[kept++] = self->list[i];
    self->n = kept;
}

static bool is_of_content (const Dfs__Xattr *xattr)
{
    return path_xattr_of_content (xattr->name.data, xattr->name.len);
}

void xattr_set_drop_content_attrs (xattr_set_t *self)
{
    xattr_set_drop (self, is_of_content);
}

static bool same_data (const ProtobufCBinaryData *a, const ProtobufCBinaryData *b)
{
    return a->len == b->len && memcmp (a->data, b->data, a->len) == 0;
}

/* Returns the value of NAME, or NULL if the set has no such attribute. */
static const ProtobufCBinaryData *value_of (const xattr_set_t *self,
                                            const ProtobufCBinaryData *name)
{
    for (size_t i = 0; i < self->n; i++)
        if (same_data (&self->list[i]->name, name))
            return &self->list[i]->value;
    return NULL;
}

static bool same_value (const xattr_set_t *a, const xattr_set_t *b,
                        const ProtobufCBinaryData *name)
{
    const ProtobufCBinaryData *one = value_of (a, name), *other = value_of (b, name);

    return one && other ? same_data (one, other) : one == other;
}

bool xattr_set_equal (const xattr_set_t *a, const xattr_set_t *b)
{
    bool same = a->n == b->n;

    for (size_t i = 0; same && i < a->n; i++)
        same = same_value (a, b, &a->list[i]->name);
    return same;
}

/* Returns true if the attribute NAME must change in DEST. */
static bool must_change (const xattr_set_t *source, const xattr_set_t *dest,
                         const xattr_set_t *base, const ProtobufCBinaryData *name)
{
    return !same_value (source, dest, name) && (!base || same_value (dest, base, name));
}

/* If both sides have changed the ACL NAME, adds one that admits only the users whom
 * both admit. A side that has removed it admits no named user and no group. */
static void intersect (xattr_set_t *self, const xattr_set_t *source,
                       const xattr_set_t *dest, const xattr_set_t *base,
                       const char *text)
{
    const ProtobufCBinaryData name = {strlen (text), (uint8_t *)(uintptr_t)text};
    const ProtobufCBinaryData *a = value_of (dest, &name),
                              *b = value_of (source, &name);

    if (!base || same_value (source, dest, &name) || same_value (source, base, &name) ||
        same_value (dest, base, &name))
        return;
    posix_file_t file = {.acl = {(a ? a : b)->data, (a ? a : b)->len}}, limit = {0};
    if (a && b)
        limit.acl = (posix_acl_t){b->data, b->len};
    if (!posix_acl_is_valid (file.acl) || (a && b && !posix_acl_is_valid (limit.acl)))
        return;
    file.mode = posix_acl_mode (file.acl);
    limit.mode = a && b ? posix_acl_mode (limit.acl) : file.mode & 0707;
    add (self, &name, a ? a : b);
    file.acl.data = self->list[self->n - 1]->value.data;
    posix_acl_intersect (file, self->list[self->n - 1]->value.data, limit);
}

xattr_set_t xattr_set_diff (const xattr_set_t *source, const xattr_set_t *dest,
                            const xattr_set_t *base)
{
    xattr_set_t self = with_capacity (source->n + dest->n);

    for (size_t i = 0; i < source->n; i++)
        if (must_change (source, dest, base, &source->list[i]->name))
            add (&self, &source->list[i]->name, &source->list[i]->value);
    for (size_t i = 0; i < dest->n; i++) {
        const ProtobufCBinaryData *name = &dest->list[i]->name;

        if (!value_of (source, name) && must_change (source, dest, base, name))
            add (&self, name, NULL);
    }
    intersect (&self, source, dest, base, XATTR_ACL_ACCESS);
    intersect (&self, source, dest, base, XATTR_ACL_DEFAULT);
    return self;
}

xattr_set_t xattr_set_diff_renewed (const xattr_set_t *source, const xattr_set_t *dest,
                                    const xattr_set_t *base)
{
    xattr_set_t self = xattr_set_diff (source, dest, base);
    /* New content also clears the S3 headers and tags. */
    static const char *const cleared[] = {XATTR_CAPABILITY, HEADERS_XATTR, TAGS_XATTR};

    for (size_t i = 0; i < sizeof cleared / sizeof *cleared; i++) {
        const Dfs__Xattr *xattr = xattr_set_find (source, cleared[i]);
        if (xattr && same_value (source, dest, &xattr->name))
            xattr_set_add (&self, xattr);
    }
    return self;
}

uint32_t xattr_set_mode_without_acl (const xattr_set_t *self, uint32_t mode)
{
    const Dfs__Xattr *acl = xattr_set_find (self, XATTR_ACL_ACCESS);

    return acl ? posix_acl_narrow_mode ((posix_acl_t){acl->value.data, acl->value.len},
                                        mode)
               : mode;
}
