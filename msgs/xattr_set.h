/* SPDX-License-Identifier: MPL-2.0 */
/* The extended attributes of one file, and the differences between two such sets. These
 * are plain functions without locks or I/O. */
#ifndef MSGS_XATTR_SET_H
#define MSGS_XATTR_SET_H

#include <stdbool.h>

#include "msgs/control.pb-c.h"
#include "msgs/posix_acl.h"

#define IMPORT_XATTR "setting.import" /* see doc/format/gateway.md */

/* A set owns its attributes, and ends each name with a NUL byte. A zeroed set is empty.
 */
typedef struct xattr_set {
    Dfs__Xattr **list;
    size_t n;
} xattr_set_t;

bool xattr_has_name (const Dfs__Xattr *xattr, const char *name);
bool xattr_has_prefix (const Dfs__Xattr *xattr, const char *prefix);
bool xattr_is_acl (const Dfs__Xattr *xattr);
bool xattr_is_import_record (const Dfs__Xattr *xattr);
/* Returns true for the attributes that only a user who may store owners can change. */
bool xattr_is_privileged (const Dfs__Xattr *xattr);

xattr_set_t xattr_set_copy (const xattr_set_t *from);
/* Omits a capability that an ordinary user may have stored below format level 4. */
xattr_set_t xattr_set_from_attr (const Dfs__Attr *attr);
/* Appends a copy of an attribute that the set does not have. */
void xattr_set_add (xattr_set_t *self, const Dfs__Xattr *xattr);
/* Returns the attribute or the removal with this NAME, or NULL. */
const Dfs__Xattr *xattr_set_find (const xattr_set_t *self, const char *name);
/* Appends NAME, unless the set has it. A NULL VALUE stands for a removal. */
void xattr_set_ensure (xattr_set_t *self, const char *name, const void *value,
                       size_t size);
/* Removes the attributes for which MATCHES returns true. */
void xattr_set_drop (xattr_set_t *self, bool (*matches) (const Dfs__Xattr *xattr));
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
/* Works like xattr_set_diff for a change that also sets the content or the owner. Both
 * clear the capabilities of a file, so the result repeats them. */
xattr_set_t xattr_set_diff_renewed (const xattr_set_t *source, const xattr_set_t *dest,
                                    const xattr_set_t *base);
/* Returns MODE for a copy that lacks the access ACL in SELF, if there is one. No user
 * has more access to that copy than the ACL grants. */
uint32_t xattr_set_mode_without_acl (const xattr_set_t *self, uint32_t mode);

#endif
