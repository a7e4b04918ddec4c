/* SPDX-License-Identifier: MPL-2.0 */
/* The extended attributes of one file, and what makes them like those of another. Plain
 * functions. */
#ifndef CLIENT_LIB_REMOTE_XATTR_SET_H
#define CLIENT_LIB_REMOTE_XATTR_SET_H

#include <stdbool.h>

#include "msgs/control.pb-c.h"

/* Owns all of it; zeroed, it is empty. */
typedef struct xattr_set {
    Dfs__Xattr **list;
    size_t n;
} xattr_set_t;

xattr_set_t xattr_set_from_attr (const Dfs__Attr *attr);
void xattr_set_clear (xattr_set_t *self);
/* Without those that new bytes take from a file. */
void xattr_set_drop_content_attrs (xattr_set_t *self);
bool xattr_set_equal (const xattr_set_t *a, const xattr_set_t *b);
/* What has to be set, or without a value to go, so that THERE is like SOURCE. With
 * BASE, which both had: only what has changed at SOURCE since, and has not THERE. */
xattr_set_t xattr_set_diff (const xattr_set_t *source, const xattr_set_t *dest,
                               const xattr_set_t *base);

#endif
