/* SPDX-License-Identifier: MPL-2.0 */
/* Reads the cluster at an earlier point in time, for the nodes below a .at directory.
 * The point in time is a setting of a libdfs handle, so the reader has a second handle,
 * which serves one request at a time. Any thread may call these functions. */
#ifndef CLIENT_MOUNT_REQUEST_HISTORY_READER_H
#define CLIENT_MOUNT_REQUEST_HISTORY_READER_H

#include "client/mount/request/request.h"

/* The reader borrows OPTIONS and its strings, and connects on first use. */
history_reader_t *history_reader_new (const dfs_options_t *options);
void history_reader_destroy (history_reader_t **self_p);
/* Reserves the time ID of a node that has survived a restart. */
void history_reader_adopt (history_reader_t *self, node_origin_t origin);

/* Sets *DFS to a handle that reads at ORIGIN, which may be the live tree. After a
 * success, the caller must call history_reader_release. */
int history_reader_acquire (request_t *request, node_origin_t origin, dfs_t **dfs);
void history_reader_release (request_t *request, const dfs_t *dfs);
/* Like dfs_interrupt, for the reader's handle. */
void history_reader_interrupt (history_reader_t *self, pthread_t thread);

/* A cache of lookups, because the kernel of a shared mount must not cache these names.
 * The first function stores that NAME in the request's node has ATTR, and the second
 * returns true if it finds NAME. The caller has acquired the reader. */
void history_reader_remember (const request_t *request, const char *name,
                              const dfs_attr_t *attr);
bool history_reader_recall (const request_t *request, const char *name,
                            dfs_attr_t *attr);

#define GMT_NAME_SIZE 32
/* Writes the time of SNAPSHOT in the form that Samba expects. */
void history_reader_gmt_name (const dfs_snapshot_t *snapshot, char name[GMT_NAME_SIZE]);
/* Sets the version and the time ID of ORIGIN from NAME, which is a snapshot or a point
 * in time. The caller has acquired the reader. */
int history_reader_resolve (request_t *request, const char *name,
                            node_origin_t *origin);
/* Like dfs_at_readlink, for the request's node at VERSION. TARGET has space for
 * PATH_MAX bytes. */
ssize_t history_reader_readlink (request_t *request, uint64_t version, char *target);

#endif
