/* SPDX-License-Identifier: MPL-2.0 */
/* Completes the rename of a tree that the brokers can move only name by name, in a FUSE
 * thread. The clients of SMB and NFS servers would not copy after EXDEV. */
#ifndef CLIENT_MOUNT_REQUEST_TREE_MOVE_H
#define CLIENT_MOUNT_REQUEST_TREE_MOVE_H

#include "client/mount/request/request.h"

/* Handles the refusal in request->err, and returns the final result of the rename. */
int tree_move_after_refusal (request_t *request, dfs_at_t from, dfs_at_t to,
                             bool no_replace);

#endif
