/* SPDX-License-Identifier: MPL-2.0 */
/* Caches the attributes of directories in which names are being created. The kernel
 * discards a directory's attributes with each change in it, and requests them again
 * before the next change. This cache predicts the cluster's reply, and callers use it
 * for as long as the kernel itself may cache attributes. It also holds the attributes
 * of a written file, from its close until the kernel receives them. Any thread may call
 * these functions. */
#ifndef CLIENT_MOUNT_STATE_DIR_ATTR_CACHE_H
#define CLIENT_MOUNT_STATE_DIR_ATTR_CACHE_H

#include "client/lib/dfs.h"

typedef struct dir_attr_cache dir_attr_cache_t;

dir_attr_cache_t *dir_attr_cache_new (void);
void dir_attr_cache_destroy (dir_attr_cache_t **self_p);

/* Fills in ATTR of the directory INODE and returns its age in ns, or returns UINT64_MAX
 * on a miss. Sets *CHANGES to a counter for dir_attr_cache_store. */
uint64_t dir_attr_cache_find (dir_attr_cache_t *self, uint64_t inode, dfs_attr_t *attr,
                              uint64_t *changes);
/* Stores ATTR of a directory, which was requested at the monotonic time FETCHED_AT.
 * CHANGES comes from a dir_attr_cache_find before that request. ATTR is ignored if the
 * directory may have changed since then. */
void dir_attr_cache_store (dir_attr_cache_t *self, const dfs_attr_t *attr,
                           uint64_t fetched_at, uint64_t changes);
/* Updates the times of the directory INODE, in which the non-directory CREATED has
 * received a name. */
void dir_attr_cache_note_create (dir_attr_cache_t *self, uint64_t inode,
                                 const dfs_attr_t *created);
/* Invalidates the directory INODE after any other change. Inode 0 invalidates all
 * directories. */
void dir_attr_cache_invalidate (dir_attr_cache_t *self, uint64_t inode);

#endif
