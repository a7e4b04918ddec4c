/* SPDX-License-Identifier: MPL-2.0 */
/* The life cycle of a FUSE request, from its start to its reply. A request_t lives on
 * the stack of the thread that serves it. Between request_begin and request_end, the
 * watchdog may interrupt the libdfs calls of that thread. */
#ifndef CLIENT_MOUNT_REQUEST_REQUEST_H
#define CLIENT_MOUNT_REQUEST_REQUEST_H

#include <pthread.h>
#include <sys/queue.h>

#include "client/mount/mount.h"

/* A FUSE request that a thread is serving. A signal that kills the calling program also
 * cancels the libdfs call of the request (DFS_ECANCELED, EINTR). */
typedef struct request {
    fuse_req_t req;
    mount_t *mount;
    node_t *node; /* the node that the request refers to */
    pid_t caller;
    uint32_t uid; /* whose access limits the request; 0: only the key counts */
    gid_t *gids;  /* the result of request_send_groups, or NULL */
    pthread_t thread;
    uint64_t started_at;         /* monotonic; 0 after request_end */
    const atomic_bool *canceled; /* an optional flag that cancels the request */
    atomic_ullong deadline;      /* monotonic; cancels the request, unless it is 0 */
    atomic_ullong deaf_until;    /* monotonic; no signal cancels it before then */
    TAILQ_ENTRY (request) link;  /* in the watchdog's list */
    dfs_error_t err;
} request_t;

/* Begins REQUEST for REQ, which refers to the node ID. The caller must send exactly one
 * reply: with a request_reply function, or with a fuse_reply function after
 * request_end. */
void request_begin (request_t *request, fuse_req_t req, fuse_ino_t id);
/* Lets the brokers check the modes of the caller in a move or a hard link. */
void request_send_groups (request_t *request);
/* Like request_begin, but the request is canceled when *CANCELED becomes true. */
void request_begin_cancelable (request_t *request, fuse_req_t req, fuse_ino_t id,
                               const atomic_bool *canceled);
void request_end (request_t *request);
/* Locks MUTEX, whose holder may be waiting for the cluster. Returns DFS_ECANCELED
 * instead if the request is canceled first. */
int request_lock (const request_t *request, pthread_mutex_t *mutex);
/* Returns true if the calling program is being killed, the cancel flag is set, or the
 * deadline has passed. */
bool request_is_canceled (const request_t *request);
/* Returns CODE, or DFS_ESTALE if CODE is a refusal by the brokers and the request's
 * node is gone. They check the permission of a restricted key first. */
int request_check_removed (const request_t *request, int code);
/* Replies with the errno for CODE, which is 0 or a DFS_E… code. */
void request_reply (request_t *request, int code);
/* Replies ESTALE, which makes the kernel look up the path again. NODE and PATHS are
 * passed to walk_retry_begin. */
void request_reply_retry (request_t *request, const node_t *node, unsigned paths);
/* Replies with ENTRY, and hands the reference to its node over to the kernel. */
void request_reply_entry (request_t *request, const struct fuse_entry_param *entry);
/* Returns DFS_ESTALE if the kernel may have reached the node by an outdated name. */
int request_check_path (request_t *request);
/* Precedes an open or a create in a second walk. Samba holds each part of its path as a
 * descriptor, so that walk has looked up none of them. If the path is outdated, this
 * function replies EINTR, after which Samba starts again. Returns false after a reply.
 */
bool request_confirm_samba_path (request_t *request);
/* Returns true if the error CODE can be the result of an outdated path. */
bool is_path_error (int code);

#endif
