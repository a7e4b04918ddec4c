/* SPDX-License-Identifier: MPL-2.0 */
/* Attributes of directories in which names are made. The kernel forgets those of a
 * directory with each change in it, and asks for them before the next one: here is what
 * the cluster would say, for as long as the kernel may believe it. Any thread. */
#ifndef CLIENT_MOUNT_STATE_DIR_ATTR_CACHE_H
#define CLIENT_MOUNT_STATE_DIR_ATTR_CACHE_H

#include "client/lib/dfs.h"

typedef struct dir_attr_cache dir_attr_cache_t;

dir_attr_cache_t *dir_attr_cache_new (void);
void dir_attr_cache_destroy (dir_attr_cache_t **self_p);

/* Returns how many ns ago the cluster told ATTR of directory INODE, or UINT64_MAX when
 * it must be asked. *CHANGES is for dir_attr_cache_store. */
uint64_t dir_attr_cache_find (dir_attr_cache_t *self, uint64_t inode, dfs_attr_t *attr,
                       uint64_t *changes);
/* The cluster, asked after that and at ASKED (monotonic), told ATTR of a directory. */
void dir_attr_cache_store (dir_attr_cache_t *self, const dfs_attr_t *attr, uint64_t fetched_at,
                   uint64_t changes);
/* MADE, no directory, got a name in directory INODE. */
void dir_attr_cache_note_create (dir_attr_cache_t *self, uint64_t inode, const dfs_attr_t *created);
/* Something else happened to INODE, or in it; 0: to any directory. */
void dir_attr_cache_invalidate (dir_attr_cache_t *self, uint64_t inode);

#endif
