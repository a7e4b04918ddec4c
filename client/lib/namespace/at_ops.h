/* SPDX-License-Identifier: MPL-2.0 */
/* Creates files that are addressed by inode. Any thread may call this function. */
#ifndef CLIENT_LIB_NAMESPACE_AT_OPS_H
#define CLIENT_LIB_NAMESPACE_AT_OPS_H

#include "client/lib/dfs_bucket.h"

/* Works like dfs_at_make. Unless EXCLUSIVE is true, an existing file of the same type
 * counts as success. If DRAFT is not NULL, a new version is a draft, and *DRAFT
 * describes it. */
int at_make (dfs_t *dfs, dfs_at_t at, const dfs_attr_t *attr, const char *target,
             bool exclusive, dfs_attr_t *after, dfs_version_info_t *draft,
             dfs_error_t *err);

#endif
