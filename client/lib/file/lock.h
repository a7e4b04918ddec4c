/* SPDX-License-Identifier: MPL-2.0 */
/* Releases the locks of whole inodes. dfs.h and internal.h declare the other functions
 * of lock.c. */
#ifndef CLIENT_LIB_FILE_LOCK_H
#define CLIENT_LIB_FILE_LOCK_H

#include "client/lib/dfs.h"

/* Releases all locks in the cluster, when the handle is closed. */
void lock_release_all (dfs_t *dfs);
/* Releases everything that the session holds of the N INODES, in at least one request.
 */
int lock_release_inodes (dfs_t *dfs, uint64_t *inodes, size_t n, dfs_error_t *err);

#endif
