/* SPDX-License-Identifier: MPL-2.0 */
/* Reads the extended attributes of a local file into the form that messages use. The
 * file is PATH, without following a final symlink, or FD if PATH is NULL. Any thread
 * may call these functions. */
#ifndef MSGS_LOCAL_XATTRS_H
#define MSGS_LOCAL_XATTRS_H

#include "msgs/xattr_set.h"

/* Adds the attribute NAME to SET, or all attributes if NAME is "". Returns 0 or an
 * errno value. After EACCES, SET has all readable attributes, which include the ACLs.
 */
int local_xattrs_read (int fd, const char *path, const char *name, xattr_set_t *set);
/* Adds the ACLs to SET, and the other attributes with empty values. Returns an errno
 * value only if an ACL is unreadable. */
int local_xattrs_list (int fd, const char *path, xattr_set_t *set);
/* Works like xattr_set_mode_without_acl. If the ACL is unreadable, this returns an
 * errno value, and only the owner keeps access. */
int local_mode_without_acl (int fd, uint32_t mode, uint32_t *result);

#endif
