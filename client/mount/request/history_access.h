/* SPDX-License-Identifier: MPL-2.0 */
/* Applies the current mode, owner and ACL of a file to its versions below .at. The
 * kernel checks only the old attributes, which the mount reports. The check runs in the
 * FUSE threads. */
#ifndef CLIENT_MOUNT_REQUEST_HISTORY_ACCESS_H
#define CLIENT_MOUNT_REQUEST_HISTORY_ACCESS_H

#include "client/mount/request/request.h"

/* Returns DFS_EPERM if the request's node is in the history, and its current
 * counterpart denies the caller the permission NEEDED, which is S_IROTH or S_IXOTH. The
 * counterpart is the same inode under any name or, after its deletion, the file that
 * has its name. */
int history_access_check (request_t *request, mode_t needed);
/* With the option ganesha, changes ST of the request's node so that its mode and owner
 * alone allow no more than its ACL and its counterpart do. */
int history_access_narrow (request_t *request, struct stat *st);

#endif
