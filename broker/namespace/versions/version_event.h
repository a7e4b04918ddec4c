/* SPDX-License-Identifier: MPL-2.0 */
/* Turns the change of a key into an event for the targets of its bucket and for the
 * watches above it, on the storage thread. The functions of version_save.h call this
 * module, so an operation that keeps versions also produces events. */
#ifndef BROKER_NAMESPACE_VERSIONS_VERSION_EVENT_H
#define BROKER_NAMESPACE_VERSIONS_VERSION_EVENT_H

#include "broker/namespace/versions/version_save.h"
#include "msgs/notification.h"

/* Reports an event for the key of CHANGE, of which only `key`, `at` and `hint` count.
 * REC is the version or marker with the inode ID, and may be NULL. This never refuses.
 */
int version_event (op_t *op, const version_change_t *change,
                   enum object_event_kind kind, uint64_t id, const Dfs__RecInode *rec,
                   dfs_error_t *err);
/* Reports that the draft REC of the file ID becomes final. Returns DFS_EAGAIN if it
 * must wait for the labeling job. */
int version_event_draft (op_t *op, uint64_t id, const Dfs__RecInode *rec,
                         dfs_error_t *err);
/* Reports to the watches that the tree of DIR gets or loses the name AT. A bucket with
 * rules refuses this unless DIR is empty. */
int version_event_tree (op_t *op, const place_t *at, uint64_t dir, dfs_error_t *err);

#endif
