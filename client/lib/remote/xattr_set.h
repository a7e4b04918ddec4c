/* SPDX-License-Identifier: MPL-2.0 */
/* The extended attributes of one file, and the differences between two such sets. These
 * are plain functions without locks or I/O. */
#ifndef CLIENT_LIB_REMOTE_XATTR_SET_H
#define CLIENT_LIB_REMOTE_XATTR_SET_H

#include <stdbool.h>

#include "msgs/control.pb-c.h"

/* A set owns its attributes. A zeroed set is empty. */
typedef struct xattr_set {
    Dfs__Xattr **list;
    size_t n;
} xattr_set_t;

xattr_set_t xattr_set_from_attr (const Dfs__Attr *attr);
/* Appends a copy of an attribute that the set does not have. */
void xattr_set_add (xattr_set_t *self, const Dfs__Xattr *xattr);
/* Removes the attribute at index I. */
void xattr_set_remove (xattr_set_t *self, size_t i);
void xattr_set_clear (xattr_set_t *self);
/* Removes the attributes that describe the content, which a file loses when its content
 * changes. */
void xattr_set_drop_content_attrs (xattr_set_t *self);
bool xattr_set_equal (const xattr_set_t *a, const xattr_set_t *b);
/* Returns the changes that make DEST equal to SOURCE. An attribute without a value
 * stands for a removal. BASE may be NULL, or the common ancestor of both sets. With
 * BASE, the result omits the attributes that have changed in DEST since then. */
xattr_set_t xattr_set_diff (const xattr_set_t *source, const xattr_set_t *dest,
                            const xattr_set_t *base);

#endif
