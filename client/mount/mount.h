/* SPDX-License-Identifier: MPL-2.0 */
/* The state of dfs-mount, which presents a cluster as a local directory. main creates
 * one mount_t, and all FUSE threads and background tasks share it. Its members are set
 * before the first request is served, and each of them does its own locking.
 * doc/design/0041-the-mount.md explains the design. */
#ifndef CLIENT_MOUNT_MOUNT_H
#define CLIENT_MOUNT_MOUNT_H

#define FUSE_USE_VERSION FUSE_MAKE_VERSION (3, 12)
#include <fuse_lowlevel.h>
#include <pthread.h>
#include <sys/queue.h>

#include "client/lib/dfs.h"
#include "client/mount/background/async_tasks.h"
#include "client/mount/background/close_behind.h"
#include "client/mount/background/extent_merge.h"
#include "client/mount/background/statfs_cache.h"
#include "client/mount/background/writeback.h"
#include "client/mount/readahead.h"
#include "client/mount/state/dir_attr_cache.h"
#include "client/mount/state/name_cache.h"
#include "client/mount/state/node_table.h"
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
} mount_counters_t;

typedef struct mount {
    dfs_t *dfs;
    struct fuse_session *session;
    uint64_t cache_ns; /* how long the kernel may cache names and attributes */
    node_table_t *nodes;
    walk_retry_t *walk_retry;
    open_files_t *open_files;
    statfs_cache_t *statfs_cache;
    dir_attr_cache_t *dir_attr_cache;
    name_cache_t *name_cache;
    mount_counters_t counters;
    history_reader_t *history;
    close_behind_t *close_behind; /* NULL if close(2) waits for the commit */
    extent_merge_t *merge;
    async_tasks_t *tasks;
    lock_waiters_t *waiters;
    watchdog_t *watchdog;
    periodic_task_t *writeback, *change_feed;
    readahead_t readahead;
} mount_t;

/* --- requests (request.c) --- */

/* A FUSE request that a thread is serving. A signal that kills the calling program also
 * cancels the libdfs call of the request (DFS_ECANCELED, EINTR). */
typedef struct request {
    fuse_req_t req;
    mount_t *mount;
    node_t *node; /* the node that the request refers to */
    pid_t caller;
    pthread_t thread;
    uint64_t started_at;         /* monotonic; 0 after request_end */
    const atomic_bool *canceled; /* an optional flag that cancels the request */
    TAILQ_ENTRY (request) link;  /* in the watchdog's list */
    dfs_error_t err;
} request_t;

/* Begins REQUEST for REQ, which refers to the node ID. The caller must send exactly one
 * reply: with a request_reply function, or with a fuse_reply function after
 * request_end. */
void request_begin (request_t *request, fuse_req_t req, fuse_ino_t id);
/* Like request_begin, but the request is canceled when *CANCELED becomes true. */
void request_begin_cancelable (request_t *request, fuse_req_t req, fuse_ino_t id,
                               const atomic_bool *canceled);
void request_end (request_t *request);
/* Locks MUTEX, whose holder may be waiting for the cluster. Returns DFS_ECANCELED
 * instead if the request is canceled first. */
int request_lock (const request_t *request, pthread_mutex_t *mutex);
/* Returns true if the calling program is being killed, or if the cancel flag is set. */
bool request_is_canceled (const request_t *request);
/* Replies with the errno for CODE, which is 0 or a DFS_E… code. */
void request_reply (request_t *request, int code);
/* Replies ESTALE, which makes the kernel look up the path again. NODE and PATHS are
 * passed to walk_retry_begin. */
void request_reply_retry (request_t *request, const node_t *node, unsigned paths);
/* Replies with ENTRY, and hands the reference to its node over to the kernel. */
void request_reply_entry (request_t *request, const struct fuse_entry_param *entry);
/* Returns true if the error CODE can be the result of an outdated path. */
bool is_path_error (int code);

/* --- nodes and attributes in the kernel's terms (entry.c) --- */

node_t *node_of (const mount_t *mount, fuse_ino_t id);
fuse_ino_t id_of (const mount_t *mount, const node_t *node);
dfs_at_t at_name (const node_t *parent, const char *name);
double seconds (uint64_t ns);
void entry_fill_stat (const mount_t *mount, const dfs_attr_t *attr, struct stat *st);
/* Prepares ATTR of NODE for the kernel. If the file is open, its attributes replace
 * ATTR, because they include the uncommitted changes and match the content that reads
 * return. Returns false if the kernel has stale pages. The kernel must not cache ATTR
 * then, so that its next read sends a getattr, which invalidates the pages. */
bool entry_report_attr (mount_t *mount, node_t *node, dfs_attr_t *attr);
/* Fills ENTRY for NAME, which has ATTR, and takes a reference to its node. The kernel
 * may cache the entry for CACHE_NS. Returns rename_effect_t.needs_retry. */
bool entry_fill (mount_t *mount, dfs_at_t name, dfs_attr_t attr, uint64_t cache_ns,
                 struct fuse_entry_param *entry);

/* --- the handlers of each file --- */

void lookup_register (struct fuse_lowlevel_ops *ops);
void attr_register (struct fuse_lowlevel_ops *ops);
void namespace_register (struct fuse_lowlevel_ops *ops);
void readdir_register (struct fuse_lowlevel_ops *ops);
void open_register (struct fuse_lowlevel_ops *ops);
void file_io_register (struct fuse_lowlevel_ops *ops);
void locks_register (struct fuse_lowlevel_ops *ops);
void xattr_register (struct fuse_lowlevel_ops *ops);

#endif
