/* SPDX-License-Identifier: MPL-2.0 */
/* Extended attributes. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/xattr.h>

#include "client/lib/session/at.h"
#include "client/lib/util/attr.h"

typedef struct wanted {
    const char *name; /* NULL: the names of all */
    char *buf;
    size_t size;
    ssize_t len;
} wanted_t;

/* Adds LEN bytes, as far as there is room. */
static void add (wanted_t *wanted, const void *data, size_t len)
{
    size_t at = (size_t)wanted->len, room = wanted->size > at ? wanted->size - at : 0;

    if (room > 0 && len > 0)
        memcpy (wanted->buf + at, data, len < room ? len : room);
    wanted->len += (ssize_t)len;
}

static int use_xattrs (void *arg, const Dfs__Attr *attr, dfs_error_t *err)
{
    wanted_t *wanted = arg;

    for (size_t i = 0; i < attr->n_xattrs; i++) {
        const ProtobufCBinaryData *name = &attr->xattrs[i]->name;
        if (!wanted->name) {
            add (wanted, name->data, name->len);
            add (wanted, "", 1);
        } else if (strlen (wanted->name) == name->len &&
                   memcmp (wanted->name, name->data, name->len) == 0) {
            add (wanted, attr->xattrs[i]->value.data, attr->xattrs[i]->value.len);
            return 0;
        }
    }
    return wanted->name
               ? fail (err, DFS_ENOATTR, "no extended attribute named %s", wanted->name)
               : 0;
}

ssize_t dfs_xattr_get (dfs_t *dfs, dfs_at_t at, const char *name, void *value,
                       size_t size, dfs_error_t *err)
{
    wanted_t wanted = {name, value, size, 0};
    int rc = at_lookup (dfs, at, false, true, use_xattrs, &wanted, err);

    return rc < 0 ? rc : wanted.len;
}

ssize_t dfs_xattr_list (dfs_t *dfs, dfs_at_t at, char *names, size_t size,
                        dfs_error_t *err)
{
    wanted_t wanted = {NULL, names, size, 0};
    int rc = at_lookup (dfs, at, false, true, use_xattrs, &wanted, err);

    return rc < 0 ? rc : wanted.len;
}

typedef struct several {
    dfs_xattr_t *xattrs;
    size_t n;
    dfs_attr_t *attr;
} several_t;

static int use_several (void *arg, const Dfs__Attr *attr, dfs_error_t *err)
{
    const several_t *several = arg;

    (void)err;
    if (several->attr)
        attr_take (attr, several->attr);
    for (size_t i = 0; i < several->n; i++) {
        dfs_xattr_t *to = &several->xattrs[i];
        const Dfs__Xattr *from = NULL;
        for (size_t k = 0; k < attr->n_xattrs && !from; k++)
            if (attr->xattrs[k]->name.len == strlen (to->name) &&
                memcmp (attr->xattrs[k]->name.data, to->name, strlen (to->name)) == 0)
                from = attr->xattrs[k];
        if (!from)
            continue;
        to->size = from->value.len;
        to->value = malloc (to->size + 1);
        assert (to->value);
        if (to->size > 0)
            memcpy (to->value, from->value.data, to->size);
        to->value[to->size] = 0;
    }
    return 0;
}

int dfs_xattr_many (dfs_t *dfs, dfs_at_t at, dfs_xattr_t *xattrs, size_t n,
                    dfs_attr_t *attr, dfs_error_t *err)
{
    several_t several = {xattrs, n, attr};

    for (size_t i = 0; i < n; i++) {
        xattrs[i].value = NULL;
        xattrs[i].size = 0;
    }
    return at_lookup (dfs, at, false, true, use_several, &several, err);
}

int dfs_xattr_set (dfs_t *dfs, dfs_at_t at, const char *name, const void *value,
                   size_t size, int flags, dfs_error_t *err)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpSetattr body = DFS__OP_SETATTR__INIT;
    Dfs__Xattr xattr = DFS__XATTR__INIT, *list = &xattr;
    dfs_attr_t attr;

    xattr.name = at_path ((dfs_at_t){0, name});
    xattr.has_value = value != NULL;
    xattr.value.data = (uint8_t *)(uintptr_t)value;
    xattr.value.len = size;
    xattr.has_if_absent = xattr.if_absent = (flags & XATTR_CREATE) != 0;
    xattr.has_if_present = xattr.if_present = (flags & XATTR_REPLACE) != 0 || !value;
    AT_PUT (body, path, at);
    body.xattrs = &list;
    body.n_xattrs = 1;
    op.op_case = DFS__OP__OP_SETATTR;
    op.setattr = &body;
    int rc = at_change (dfs, &op, at, NULL, err);
    /* What is missing, the file or its attribute? */
    if (rc == DFS_ENOENT && xattr.if_present &&
        dfs_at_stat (dfs, at, false, &attr, NULL) == 0)
        rc = fail (err, DFS_ENOATTR, "no extended attribute named %s", name);
    return rc;
}
