/* SPDX-License-Identifier: MPL-2.0 */
/* Directories whose files come from another cluster: they are changed there, and here
 * only by who brings them. */
#ifndef BROKER_NAMESPACE_ACCESS_MIRROR_H
#define BROKER_NAMESPACE_ACCESS_MIRROR_H

#include "broker/namespace/access/permissions.h"

/* ACL says that its directory comes from HOME, brought by the user of OP; "": it is
 * changed here. For administrators. */
int mirror_set_primary (op_t *op, const char *home, Dfs__RecAcl *acl, dfs_error_t *err);
/* Clients are told from now on that names may lead to other clusters. */
int mirror_enable_remote_links (op_t *op, dfs_error_t *err);
/* DFS_EROFS when WHERE would be changed and comes from elsewhere. */
int mirror_check_writable (op_t *op, const where_t *where, unsigned flags, enum use use,
                           dfs_error_t *err);

#endif
