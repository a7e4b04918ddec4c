/* SPDX-License-Identifier: MPL-2.0 */
/* Reads the cluster at an earlier point in time, for the nodes below a .at directory.
 * The point in time is a setting of a libdfs handle, so the reader has a second handle,
 * which serves one request at a time. Any thread may call these functions. */
#ifndef CLIENT_MOUNT_REQUEST_HISTORY_READER_H
#define CLIENT_MOUNT_REQUEST_HISTORY_READER_H

#include "client/mount/mount.h"

#define TIME_ID_AT_DIR 0xffff /* the time ID of the .at directories themselves */
#define TIME_ID_SHIFT  48     /* st_ino holds the time ID above this many inode bits */

/* The reader borrows OPTIONS and its strings, and connects on first use. */
history_reader_t *history_reader_new (const dfs_options_t *options);
void history_reader_destroy (history_reader_t **self_p);
/* Adds the .at directories. OPS must already hold the handlers of the live tree, which
 * this function wraps. */
void history_register (struct fuse_lowlevel_ops *ops);

/* Sets *DFS to a handle that reads at ORIGIN, which may be the live tree. After a
 * success, the caller must call history_reader_release. */
int history_reader_acquire (request_t *request, node_origin_t origin, dfs_t **dfs);
void history_reader_release (request_t *request, const dfs_t *dfs);
/* Like dfs_interrupt, for the reader's handle. */
void history_reader_interrupt (history_reader_t *self, pthread_t thread);

/* Fills ENTRY for ATTR at ORIGIN, and returns a reference to its node. */
node_t *entry_fill_history (mount_t *mount, node_origin_t origin,
                            const dfs_attr_t *attr, struct fuse_entry_param *entry);
void entry_fill_history_stat (const mount_t *mount, node_origin_t origin,
                              const dfs_attr_t *attr, struct stat *st);
/* Like dfs_at_readlink, for the request's node at VERSION. TARGET has space for
 * PATH_MAX bytes. */
ssize_t history_reader_readlink (request_t *request, uint64_t version, char *target);

#endif
