/* SPDX-License-Identifier: MPL-2.0 */
/* Extracts extended attributes from a broker's reply. Any thread may call this
 * function. */
#ifndef CLIENT_LIB_NAMESPACE_XATTR_H
#define CLIENT_LIB_NAMESPACE_XATTR_H

#include "client/lib/dfs.h"
#include "msgs/control.pb-c.h"

/* Sets the value of each of the N XATTRS that ATTR has and that the handle's keys can
 * decrypt. */
void xattr_copy_values (dfs_t *dfs, const Dfs__Attr *attr, dfs_xattr_t *xattrs,
                        size_t n);

#endif
