/* SPDX-License-Identifier: MPL-2.0 */
/* The directory .at in each directory, which is never listed. Its entries are points in
 * time, and below each is the directory as it was then. Any thread. */
#ifndef CLIENT_MOUNT_REQUEST_HISTORY_READER_H
#define CLIENT_MOUNT_REQUEST_HISTORY_READER_H

#include "client/mount/mount.h"

#define TIME_ID_AT_DIR 0xffff /* the "moment" of the .at directories themselves */
#define TIME_ID_SHIFT 48     /* st_ino has the moment above so many bits of the inode */

/* HOW and its texts are borrowed: a connection is made with it when somebody looks. */
history_reader_t *history_reader_new (const dfs_options_t *options);
void history_reader_destroy (history_reader_t **self_p);
/* OPS serves what is now: makes it serve the past as well. */
void history_register (struct fuse_lowlevel_ops *ops);

/* Sets *DFS to the handle that reads at ORIGIN, which may be the present. The history
 * has one handle, which serves one request at a time: call history_reader_release after a success.
 */
int history_reader_acquire (request_t *request, node_origin_t origin, dfs_t **dfs);
void history_reader_release (request_t *request, const dfs_t *dfs);
/* As dfs_interrupt, for the handle of the history. */
void history_reader_interrupt (history_reader_t *self, pthread_t thread);

/* Fills ENTRY for ATTR at ORIGIN, and returns its node with a reference. */
node_t *entry_fill_history (mount_t *mount, node_origin_t origin, const dfs_attr_t *attr,
                         struct fuse_entry_param *entry);
void entry_fill_history_stat (const mount_t *mount, node_origin_t origin, const dfs_attr_t *attr,
                     struct stat *st);
/* As dfs_at_readlink of the request's node at VERSION, into PATH_MAX bytes. */
ssize_t history_reader_readlink (request_t *request, uint64_t version, char *target);

#endif
