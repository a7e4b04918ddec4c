/* SPDX-License-Identifier: MPL-2.0 */
/* The directory .at in each directory, which is never listed. Its entries are points in
 * time, and below each is the directory as it was then. Any thread. */
#ifndef CLIENT_MOUNT_REQUEST_HISTORY_READER_H
#define CLIENT_MOUNT_REQUEST_HISTORY_READER_H

#include "client/mount/mount.h"

#define PAST_DOORS 0xffff /* the "moment" of the .at directories themselves */
#define PAST_INODE 48     /* st_ino has the moment above so many bits of the inode */

/* HOW and its texts are borrowed: a connection is made with it when somebody looks. */
past_t *past_new (const dfs_options_t *how);
void past_destroy (past_t **self_p);
/* OPS serves what is now: makes it serve the past as well. */
void past_fill (struct fuse_lowlevel_ops *ops);

/* Sets *DFS to the handle that reads at ORIGIN, which may be the present. The history
 * has one handle, which serves one request at a time: call past_leave after a success.
 */
int past_enter (work_t *work, origin_t origin, dfs_t **dfs);
void past_leave (work_t *work, const dfs_t *dfs);
/* As dfs_interrupt, for the handle of the history. */
void past_interrupt (past_t *self, pthread_t thread);

/* Fills ENTRY for ATTR at ORIGIN, and returns its node with a reference. */
node_t *past_fill_entry (mount_t *mount, origin_t origin, const dfs_attr_t *attr,
                         struct fuse_entry_param *entry);
void past_fill_stat (const mount_t *mount, origin_t origin, const dfs_attr_t *attr,
                     struct stat *st);
/* As dfs_at_readlink of the request's node at VERSION, into PATH_MAX bytes. */
ssize_t past_readlink (work_t *work, uint64_t version, char *target);

#endif
