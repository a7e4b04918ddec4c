/* SPDX-License-Identifier: MPL-2.0 */
/* What the parts of libdfs share: the object behind dfs_t. An I/O thread (loop.c) owns
 * its connections; calls of any thread hand it operations (op.h) and wait (call.c). */
#ifndef CLIENT_LIB_SESSION_CLIENT_H
#define CLIENT_LIB_SESSION_CLIENT_H

#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "client/lib/ask.h"
#include "client/lib/session/change.h"
#include "client/lib/session/conn.h"
#include "client/lib/session/early.h"
#include "client/lib/session/op.h"
#include "client/lib/session/prefetch.h"
#include "client/lib/session/request.h"
#include "client/lib/session/streams.h"
#include "client/lib/session/uplink.h"
#include "client/lib/util/bandwidth.h"
#include "client/lib/util/pool.h"
#include "client/lib/util/slice.h"
#include "client/lib/util/trace.h"
#include "client/lib/writers.h"
#include "common/arena.h"
#include "common/error.h"
#include "common/log.h"
#include "common/units.h"
#include "msgs/caller.h"
#include "msgs/config/cluster.h"

#define MESSAGE_ARENA (16 * MIB) /* the memory for one unpacked message */

/* A call of a program, from call_begin to call_end: on the stack of its thread. */
struct call {
    dfs_t *dfs;
    pthread_t thread;
    uint64_t number; /* one for all that it causes, on every host */
    local_user_t caller;
    local_groups_t groups;
    const requester_t *requester;
    trace_t *hops; /* NULL: not wanted */
    TAILQ_ENTRY (call) link;
    /* under the lock of the handle */
    /* Signals the end of an operation, or a pending callback. It lives as long as the
     * handle, so it may be posted after the lock is released. */
    sem_t *wake;
    bool interrupted;
    bool waits;
    bool used; /* it had an operation */
    /* its last change failed, and may be done all the same: nobody has heard of it */
    bool unsure;
    unsigned exposed; /* enum exposure, from the results of its changes */
};

/* The session calls the higher layers of the library only through these functions,
 * which dfs.c supplies. All but INTERRUPT run in the I/O thread. */
typedef struct client_hooks {
    /* Passes dfs_interrupt on to the handles of other clusters. */
    void (*interrupt) (dfs_t *dfs, pthread_t thread);
    /* Runs in every turn of the loop after client_hold. */
    void (*keep_alive) (dfs_t *dfs);
    /* The broker has started a new session, and forgotten the old one. */
    void (*session_lost) (dfs_t *dfs);
    /* Every operation has had its turn. */
    void (*turn_ended) (dfs_t *dfs);
    /* Submits the batches of jobs that are due. Returns the next deadline. */
    uint64_t (*submit_due_jobs) (dfs_t *dfs, uint64_t now);
    /* Returns true if there is memory for frames from workers. */
    bool (*wants_frames) (const dfs_t *dfs);
    void (*receive_frames) (dfs_t *dfs);
    /* Opens another handle for the same cluster and user. */
    dfs_t *(*reopen) (const dfs_t *dfs, dfs_error_t *err);
    void (*close) (dfs_t **dfs_p);
} client_hooks_t;

/* The handle holds the configuration, the connections, and a pointer to the state of
 * each part of the library. Only a part's own files can see its state. */
struct dfs {
    /* fixed once it is open */
    pid_t pid;
    cluster_t *cluster;
    char *user;
    char *as; /* whom the user speaks for (dfs_open_as); NULL: nobody */
    sock_identity_t id;
    uint32_t timeout_ms; /* as it was asked for */
    bool stale;
    char only_broker[64]; /* see client_open_broker; empty: any */
    void (*log) (int level, const char *line, void *arg);
    void *log_arg;
    dfs_trace_f *trace_done;
    void *trace_arg;
    const client_hooks_t *hooks;

    atomic_uint_fast64_t timeout_ns;
    atomic_bool stalled, fail_fast; /* see dfs_was_stalled and dfs_fail_fast */
    atomic_bool fenced;             /* see fence_enable */
    atomic_ullong log_offset;       /* the log time minus clock_boot */
    char lock_link[64];             /* constant once FENCED is set */
    atomic_bool caches_xattrs, hides_mapped_ids; /* see dfs_fs.h */
    atomic_uint_fast64_t at;                     /* version that is read; 0: now */
    atomic_ullong *waiting_since;                /* see client_watch_replies */
    pthread_mutex_t lock; /* guards the members that calls and operations share */

    /* the I/O thread's */
    conn_t *conn;
    follower_t *follower;
    uint64_t session;    /* last seen */
    uint64_t down_since; /* of CONN; 0 while it is up */
    uint64_t up_since;   /* of its last connection */
    requests_t *requests;
    changes_t *changes;
    early_t early;
    streams_t *streams;
    prefetch_table_t prefetches;
    uplinks_t *uplinks;
    bandwidth_t bandwidth;
    pool_t *pool;         /* made when first needed */
    slice_pool_t *slices; /* same */

    struct loop *loop;          /* session/loop.c */
    struct call_table *calls;   /* session/call.c */
    struct async *async;        /* session/async.c; made when first needed */
    struct lookup_batch *looks; /* session/lookup_batch.c */
    struct xattr_cache *xattrs; /* util/xattr_cache.c */
    struct routes *routes;      /* route/routes.c */
    struct dirkeys *keys;       /* keys/dirkeys.c */
    struct put_engine *puts;    /* put/put.h */
    struct get_engine *gets;    /* get/get.h */
    struct file_table *files;   /* file/file.h */
    struct lock_table *locks;   /* file/lock.c */
};

struct call_table *call_table_new (void);
void call_table_destroy (struct call_table **self_p);

/* Refuses a NULL or forked handle. */
int client_check (const dfs_t *dfs, dfs_error_t *err);
/* Around every public call: checks the handle as well. */
int call_begin (call_t *call, dfs_t *dfs, dfs_error_t *err);
void call_end (call_t *call);
/* Whether a call that this thread is in was interrupted. */
bool client_interrupted (dfs_t *dfs);
/* Releases the lock of the handle, and waits at most NS for a post of CALL's WAKE.
 * Returns false after a timeout. A wake-up may be spurious. */
bool call_sleep (call_t *call, uint64_t ns);
/* Sleeps for NS nanoseconds. Returns false if the call was interrupted. */
static inline bool call_pause (call_t *call, uint64_t ns)
{
    pthread_mutex_lock (&call->dfs->lock);
    while (!call->interrupted && call_sleep (call, ns))
        ;
    bool completed = !call->interrupted;
    pthread_mutex_unlock (&call->dfs->lock);
    return completed;
}
/* Starts OP and waits for its end. Returns its code, and its text in ERR. */
int call_run (call_t *call, op_t *op, const op_kind_t *kind, dfs_error_t *err);
/* Starts OP without waiting. */
void call_start (call_t *call, op_t *op, const op_kind_t *kind);
/* Waits for the end of one that was started for CALL. */
int call_wait (call_t *call, op_t *op, dfs_error_t *err);

/* The first failure of N items, as the result of all; TEXT is what was said of any. */
int call_first_failure (const int *codes, size_t n, const char *text, dfs_error_t *err);

/* Sends REQUEST, which is a body of Envelope, and waits. USE, if not NULL, is called in
 * the I/O thread, and its result is returned. It borrows the body of the reply, which
 * has the type that the table of requests states. */
typedef int (ask_use_f) (void *arg, const void *reply, dfs_error_t *err);
int call_ask (call_t *call, void *request, ask_use_f *use, void *arg, dfs_error_t *err);
/* Likewise, in a call of its own. Unlike client_ask, it does not copy the reply. */
int client_ask_with (dfs_t *dfs, void *request, ask_use_f *use, void *arg,
                     dfs_error_t *err);
/* Returns the Admin request for an AdminAction. */
#define ADMIN(ACTION, ...)                                                             \
    MESSAGE (Admin, admin, .action = DFS__ADMIN_ACTION__ADMIN_##ACTION, __VA_ARGS__)
/* The error for a reply that does not fit its request. */
#define WRONG_REPLY     "unexpected reply type from broker"
#define fail_reply(err) fail (err, DFS_EPROTO, WRONG_REPLY)

/* A question among several of a call. All but OP is set before; it stays as it is until
 * call_wait has returned for OP. */
typedef struct ask {
    op_t op;
    void *request;
    uint64_t retry_ns;
    ask_use_f *use;
    void *arg;
    Dfs__Envelope__BodyCase reply; /* set by call.c */
} ask_t;
void call_ask_start (call_t *call, ask_t *ask);

/* Makes the change WHAT and waits. USE, if not NULL, is called in the I/O thread with
 * the result, which has the attributes afterwards and is borrowed. */
typedef void (change_use_f) (void *arg, const Dfs__OpResult *result);
int call_change (call_t *call, const Dfs__Op *what, change_use_f *use, void *arg,
                 dfs_error_t *err);
/* Likewise, in a call of its own. *UNSURE, if not NULL, is set as in call_t. */
int client_change_with (dfs_t *dfs, const Dfs__Op *what, change_use_f *use, void *arg,
                        bool *unsure, dfs_error_t *err);

/* The program holds something of its session from now on: open files without a name, or
 * locks. The connection is kept up, and the broker hears of this end, until the handle
 * is closed. */
void client_hold (dfs_t *dfs);

/* What the last welcome said. */
conn_facts_t client_facts (dfs_t *dfs);
void client_set_facts (dfs_t *dfs, const conn_facts_t *facts);
/* Policies or directory keys were made since the welcome: client_facts says so from now
 * on. */
void client_ask_policies (dfs_t *dfs);
/* There are quotas, whatever the broker said at the start. */
void client_ask_quotas (dfs_t *dfs);
/* Likewise, names lead to other clusters. */
void client_ask_leads (dfs_t *dfs);
/* Any thread. The program hears of it in a thread that waits for a call. */
void client_log (dfs_t *dfs, int level, const char *fmt, ...)
    __attribute__ ((format (printf, 3, 4)));

/* fs_client.c: returns the value of the thread's last dfs_set_caller. */
local_user_t client_caller (void);
local_groups_t client_caller_groups (void);
/* Adds the bits of enum exposure to the result of dfs_warning on this thread. */
void client_note_exposed (unsigned bits);
/* Returns the fence for a change that begins now. */
fence_t fence_new (const dfs_t *dfs);
/* Returns the fence for the next attempt to send OP, or NULL, in the I/O thread. */
Dfs__Fence *fence_message (const change_t *change, const Dfs__Op *op, arena_t *arena);
/* These apply the handle's options from dfs_fs.h to each request and reply, in the I/O
 * thread. */
void client_adapt_request (const dfs_t *dfs, Dfs__Envelope *env);
void client_adapt_reply (dfs_t *dfs, const Dfs__Envelope *env);

/* loop.c: starts and ends the I/O thread. */
int loop_start (dfs_t *dfs, dfs_error_t *err);
void loop_stop (dfs_t *dfs);

/* The remaining functions run in the I/O thread. */

enum transfer_kind { TRANSFER_PUT, TRANSFER_GET, TRANSFER_KINDS };
/* An operation that moves chunks begins or ends. The first one creates the job pool and
 * the slice pool. The loop adapts the number of running jobs to the transfers. */
int loop_transfer_begin (dfs_t *dfs, enum transfer_kind kind, dfs_error_t *err);
void loop_transfer_end (dfs_t *dfs, enum transfer_kind kind);
size_t loop_transfers (const dfs_t *dfs, enum transfer_kind kind);
/* Starts the next turn without waiting, because one operation has work for another. */
void loop_skip_wait (dfs_t *dfs);
/* Returns the time from SINCE to NOW that counts toward a timeout. Each wait starts
 * again after a pause of the process, during which nothing could be tried. */
uint64_t loop_waited (const dfs_t *dfs, uint64_t since, uint64_t now);
/* Moves the message that is being handled into ARENA, whose budget is MESSAGE_ARENA, so
 * that it outlives the next message. This must be the handler's last use of the loop's
 * arena. */
void loop_keep_message (dfs_t *dfs, arena_t *arena);

#endif
