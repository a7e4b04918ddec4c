/* SPDX-License-Identifier: MPL-2.0 */
/* The two guards of data directories: no label goes to a disk that is not mounted, and
 * no disk with replicas leaves 'data'. Both use run/NAME.disks, the record of the disks
 * that a node has had on this host. Any thread may call the functions. */
#ifndef MSGS_CONFIG_DISK_GUARD_H
#define MSGS_CONFIG_DISK_GUARD_H

#include "msgs/config/cluster.h"

#define DISK_RECORD ".disks"
/* These files in a data directory control its drain (doc/format/volume.md). */
#define DISK_DRAIN       "drain"
#define DISK_DRAIN_FORCE DISK_DRAIN "/force"
#define DISK_DRAIN_STATE DISK_DRAIN "/state"

enum {
    DISK_GUARD_SERVICE = 1,   /* systemd runs the node */
    DISK_GUARD_INHERITED = 2, /* the path comes from another machine */
};

/* Fails with DFS_ENOTMARKED if the disk for the directory DIR of NODE is not mounted.
 */
int disk_guard_mounted (const cluster_t *cluster, const cluster_node_t *node,
                        const char *dir, unsigned flags, dfs_error_t *err);
/* Fails with DFS_ECONFIG if a worker lacks a recorded disk that may have replicas. */
int disk_guard_kept (const cluster_t *cluster, const cluster_node_t *node,
                     dfs_error_t *err);
/* Records the labeled disks of NODE, except for the directory OMIT, which may be NULL.
 * Call disk_guard_kept first. */
int disk_guard_record (const cluster_t *cluster, const cluster_node_t *node,
                       const char *omit, dfs_error_t *err);
/* Returns the number of replicas that the drain of DIR has left, or an error if that is
 * unknown. The text of OBSTACLE says why the drain cannot continue, or is empty. */
int64_t disk_drain_state (const char *dir, dfs_error_t *obstacle);
bool disk_has_file (const char *dir, const char *name);
/* Fails if DIR has no label, because it may then be on the system disk. */
int disk_guard_labeled (const char *dir, dfs_error_t *err);
/* Returns DIR relative to the cluster's directory if it is inside, or else DIR. */
const char *disk_portable_path (const cluster_t *cluster, const char *dir);

#endif
