/* SPDX-License-Identifier: MPL-2.0 */
/* Reads, lists, sets and removes extended attributes. A read fetches all attributes of
 * the file in one lookup, and the I/O thread copies out the requested ones. Any thread
 * may call these functions. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/xattr.h>

#include "client/lib/session/at.h"
#include "client/lib/util/attr.h"

typedef struct output {
    const char *name; /* NULL: list all names */
    char *buf;
    size_t size;
    ssize_t len;
} output_t;

/* Appends as many of the LEN bytes as fit, and counts all of them. */
static void append (output_t *output, const void *data, size_t len)
{
    size_t at = (size_t)output->len, space = output->size > at ? output->size - at : 0;

    if (space > 0 && len > 0)
        memcpy (output->buf + at, data, len < space ? len : space);
    output->len += (ssize_t)len;
}

static int use_xattrs (void *arg, const Dfs__Attr *attr, dfs_error_t *err)
{
    output_t *output = arg;

    for (size_t i = 0; i < attr->n_xattrs; i++) {
        const ProtobufCBinaryData *name = &attr->xattrs[i]->name;
        if (!output->name) {
            append (output, name->data, name->len);
            append (output, "", 1);
        } else if (strlen (output->name) == name->len &&
                   memcmp (output->name, name->data, name->len) == 0) {
            append (output, attr->xattrs[i]->value.data, attr->xattrs[i]->value.len);
            return 0;
        }
    }
    return output->name
               ? fail (err, DFS_ENOATTR, "no extended attribute named %s", output->name)
               : 0;
}

ssize_t dfs_xattr_get (dfs_t *dfs, dfs_at_t at, const char *name, void *value,
                       size_t size, dfs_error_t *err)
{
    output_t output = {name, value, size, 0};
    int rc = at_lookup (dfs, at, false, true, use_xattrs, &output, err);

    return rc < 0 ? rc : output.len;
}

ssize_t dfs_xattr_list (dfs_t *dfs, dfs_at_t at, char *names, size_t size,
                        dfs_error_t *err)
{
    output_t output = {NULL, names, size, 0};
    int rc = at_lookup (dfs, at, false, true, use_xattrs, &output, err);

    return rc < 0 ? rc : output.len;
}

typedef struct query {
    dfs_xattr_t *xattrs;
    size_t n;
    dfs_attr_t *attr;
} query_t;

static int copy_xattrs (void *arg, const Dfs__Attr *attr, dfs_error_t *err)
{
    const query_t *query = arg;

    (void)err;
    if (query->attr)
        attr_take (attr, query->attr);
    for (size_t i = 0; i < query->n; i++) {
        dfs_xattr_t *to = &query->xattrs[i];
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
    query_t query = {xattrs, n, attr};

    for (size_t i = 0; i < n; i++) {
        xattrs[i].value = NULL;
        xattrs[i].size = 0;
    }
    return at_lookup (dfs, at, false, true, copy_xattrs, &query, err);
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
    /* DFS_ENOENT can mean that the file or the attribute is missing. */
    if (rc == DFS_ENOENT && xattr.if_present &&
        dfs_at_stat (dfs, at, false, &attr, NULL) == 0)
        rc = fail (err, DFS_ENOATTR, "no extended attribute named %s", name);
    return rc;
}
