/* SPDX-License-Identifier: MPL-2.0 */
/* Protects the vaults (end-to-end encrypted directories) of this machine. libdfs knows
 * a vault by its path, but the mount addresses files by inode, so it supplies the path
 * along which the kernel has reached them. The functions run in the FUSE threads. */
#ifndef CLIENT_MOUNT_REQUEST_VAULTS_H
#define CLIENT_MOUNT_REQUEST_VAULTS_H

#include "client/mount/request/request.h"

/* Returns DFS_ENOKEY if FILE lies in a vault, but does not have the vault's key. FILE
 * is NAME in the request's node, or that node itself if NAME is NULL. */
int vaults_check_file (request_t *request, const char *name, dfs_file_t *file);
/* Updates the key files after the directory NAME of the request's node has become
 * NEW_NAME in NEW_PARENT. */
void vaults_follow_rename (request_t *request, const char *name, node_t *new_parent,
                           const char *new_name, bool exchange);
/* Returns the error for a rename of FROM across keys, into the directory TO. mv(1)
 * copies the data after DFS_EXDEV, so a move to weaker encryption gets DFS_EPERM. */
int vaults_refuse_rename (request_t *request, dfs_at_t from, uint64_t to);
/* Logs the reason if the brokers have refused a copying move of NAME. */
void vaults_log_refused_move (const request_t *request, const char *name);
/* Logs the request's DFS_ENOKEY, because an errno cannot carry the remedy. */
void vaults_log_key_error (const request_t *request);

#endif
