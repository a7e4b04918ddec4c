/* SPDX-License-Identifier: MPL-2.0 */
/* The state of dfs-mount, which presents a cluster as a local directory. main creates
 * one mount_t, and all FUSE threads and background tasks share it. Its members are set
 * before the first request is served, and each of them does its own locking.
 * doc/design/clients.md explains the design. */
#ifndef CLIENT_MOUNT_MOUNT_H
#define CLIENT_MOUNT_MOUNT_H

#define FUSE_USE_VERSION FUSE_MAKE_VERSION (3, 12)
#include <fuse_lowlevel.h>
#include <stdatomic.h>
#include <unistd.h>

#include "client/lib/dfs.h"
#include "client/mount/background/async_tasks.h"
#include "client/mount/background/extent_merge.h"
#include "client/mount/background/statfs_cache.h"
#include "client/mount/background/writeback.h"
#include "client/mount/readahead.h"
#include "client/mount/state/dir_attr_cache.h"
#include "client/mount/state/name_cache.h"
#include "client/mount/state/node_table.h"
#include "client/mount/state/offset_names.h"
#include "client/mount/state/open_files.h"
#include "client/mount/state/walk_retry.h"

typedef struct history_reader history_reader_t;
typedef struct lock_waiters lock_waiters_t;
typedef struct watchdog watchdog_t;

/* Totals since the file system was mounted. handlers/stats.c exports them. */
typedef struct mount_counters {
    atomic_ullong requests, ns, failures;
    atomic_ullong read, written;   /* in bytes */
    atomic_ullong name_cache_hits; /* lookups that needed no broker */
    atomic_ullong changed_inodes;  /* that the change feed reported */
} mount_counters_t;

enum { MOUNT_AMPLE_SLOTS = 64 };

typedef struct mount {
    dfs_t *dfs;
    const dfs_options_t *dfs_options; /* its callback writes the mount's log */
    const char *source;               /* the path of the mounted directory */
    struct fuse_session *session;
    uint64_t cache_ns; /* how long the kernel may cache names and attributes */
    bool shared;       /* other local users can access the mount */
    uid_t owner;       /* the local user who has mounted, and so has the key */
    bool backup;       /* the mount shows a fixed version to a backup program */
    bool indexed;      /* updatedb may list the mount */
    bool gmt_names;    /* .at lists the snapshots by their times */
    _Atomic bool
        ganesha; /* a server acts as root, and checks only the reported modes */
    /* See capabilities.h. */
    atomic_bool syncs_direct; /* an fsync follows each O_DIRECT write with O_DSYNC */
    atomic_bool maps_direct;  /* a handle with direct_io allows a shared mapping */
    node_table_t *nodes;
    offset_names_t *offset_names; /* NULL if offsets must fit into 32 bits */
    walk_retry_t *walk_retry;
    open_files_t *open_files;
    incomplete_files_t *incomplete;
    atomic_ullong ample_space[MOUNT_AMPLE_SLOTS]; /* see request/quota.c */
    statfs_cache_t *statfs_cache;
    dir_attr_cache_t *dir_attr_cache;
    name_cache_t *name_cache;
    mount_counters_t counters;
    history_reader_t *history;
    extent_merge_t *merge;
    async_tasks_t *tasks;
    lock_waiters_t *waiters;
    watchdog_t *watchdog;
    periodic_task_t *writeback, *change_feed;
    /* The monotonic time of the last expiry of all caches, and the log index up to
     * which they are current. See request/cache_expiry.h. */
    atomic_ullong expired_at, expired_index;
    readahead_t readahead;
    atomic_ullong last_key_error; /* identifies the last one in the log */
} mount_t;

/* Returns true for the personal mount of an ordinary local user. */
static inline bool mount_hides_ids (bool shared)
{
    return !shared && getuid () != 0;
}

/* Sets the options that each handle of a mount needs. SHARED is as in mount_t. */
static inline void mount_configure_handle (dfs_t *dfs, bool shared)
{
    dfs_confine (dfs);
    dfs_xattr_cache_enable (dfs);
    if (mount_hides_ids (shared))
        dfs_hide_mapped_ids (dfs);
}

#endif
