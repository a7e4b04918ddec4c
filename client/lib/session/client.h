/* SPDX-License-Identifier: MPL-2.0 */
/* What the parts of libdfs share: the object behind dfs_t. An I/O thread (loop.c) owns
 * its connections; calls of any thread hand it operations (op.h) and wait (call.c). */
#ifndef CLIENT_LIB_SESSION_CLIENT_H
#define CLIENT_LIB_SESSION_CLIENT_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "client/lib/dfs.h"
#include "client/lib/file/lock.h"
#include "client/lib/route/remote_links.h"
#include "client/lib/route/routes.h"
#include "client/lib/session/change.h"
#include "client/lib/session/conn.h"
#include "client/lib/session/history_hold.h"
#include "client/lib/session/op.h"
#include "client/lib/session/request.h"
#include "client/lib/session/streams.h"
#include "client/lib/session/uplink.h"
#include "client/lib/util/buffer_cache.h"
#include "client/lib/util/job_batch.h"
#include "client/lib/util/pool.h"
#include "client/lib/util/slice.h"
#include "client/lib/util/trace.h"
#include "common/arena.h"
#include "common/error.h"
#include "common/log.h"
#include "common/thread/mailbox.h"
#include "msgs/config/cluster.h"

#define CLIENT_PIECES 4096
#define CLIENT_CHUNKS 2048

/* A call of a program, from call_begin to call_end: on the stack of its thread. */
struct call {
    dfs_t *dfs;
    pthread_t thread;
    uint64_t number; /* one for all that it causes, on every host */
    trace_t *hops;   /* NULL: not wanted */
    TAILQ_ENTRY (call) link;
    /* under the lock of the handle */
    pthread_cond_t wake; /* an operation ended, or there is something to tell */
    bool interrupted;
    bool waits;
    bool used; /* it had an operation */
    /* its last change failed, and may be done all the same: nobody has heard of it */
    bool unsure;
};

TAILQ_HEAD (call_list, call);
TAILQ_HEAD (file_list, dfs_file);
TAILQ_HEAD (late_list, late);

/* A line for the program's log, on its way to a thread that waits. */
typedef struct log_line {
    struct log_line *next;
    int level;
    char text[];
} log_line_t;

struct dfs {
    /* fixed once it is open */
    pid_t pid;
    cluster_t *cluster;
    char *user;
    char *as; /* whom the user speaks for (dfs_open_as); NULL: nobody */
    sock_identity_t id;
    uint64_t timeout_ns;
    uint32_t timeout_ms; /* as it was asked for */
    bool stale;
    leads_t *leads;
    routes_t *routes;
    unsigned far; /* clusters that the program's own handle is away; 0: this is that one */
    uint64_t tag; /* in the numbers of inodes that are told of a cluster that is */
    atomic_bool confined; /* dfs_confine */
    atomic_bool distant;  /* behind a line that may be slow: late is later */
    atomic_uint_fast64_t at; /* version that is read; 0: now */
    void (*log) (int level, const char *line, void *arg);
    void *log_arg;
    dfs_trace_f *trace_done;
    void *trace_arg;
    pthread_t thread;
    bool threaded;   /* it runs */
    mailbox_t *mail; /* operations to begin; the handle itself: look around */
    atomic_bool stop;
    atomic_bool holds; /* client_hold */

    atomic_ullong most_read; /* dfs_limit_reads; 0: nobody has said */
    atomic_ullong written; /* bytes in memory that are not committed */
    atomic_ullong ahead;   /* bytes that were read ahead, or are being */
    pthread_mutex_t lock;  /* of what follows, and of what calls and operations share */
    struct call_list calls;
    conn_facts_t facts;
    log_line_t *lines, **last_line;
    size_t n_lines;
    bool telling; /* a thread is in the program's log function */
    struct file_list
        files;           /* open by inode; those that were written longest ago first */
    struct async *async; /* of dfs_start, made when first needed */
    struct lock_ranges locks; /* of the program, in the cluster */
    atomic_uint doubtful;     /* unanswered lock requests that are being undone */

    /* the I/O thread's */
    void *ctx; /* ZeroMQ */
    conn_t *conn;
    requests_t *requests;
    struct looks *looks;
    changes_t *changes;
    streams_t *streams;
    uplinks_t *uplinks;
    pool_t *pool;         /* made when first needed */
    slice_pool_t *slices; /* same */
    arena_t *arena;       /* of the message being handled */
    struct op_list ops;   /* under way */
    uint64_t session;     /* last seen */
    hold_t hold;          /* of `at` */
    uint64_t locks_seen;  /* locks_watch looked then … */
    uint64_t locks_said;  /* … and told the broker */
    struct late_list lates;
    size_t puts, gets; /* operations that move bytes */
    size_t cpus;       /* of this machine */
    bool hurry;        /* one operation gave another something to do */
    /* Pieces that are asked for, by number: unique in a session, as streams are
     * shared. */
    struct get_attempt *pieces[CLIENT_PIECES];
    uint64_t last_piece;
    uint64_t frames_queued; /* bytes of frames that wait for a job */
    uint64_t pieces_flight; /* bytes of pieces on their way */
    job_t *jobs, **jobs_tail;  /* of all gets, submitted at the end of a turn */
    job_batch_t checks, reads; /* jobs of gets and of puts that wait for each other */
    size_t pieces_beside;      /* in flight, and yet to be hashed beside others */
    /* Chunks that are on their way to workers, by key: no two are sent at once. */
    struct put_chunk *chunks[CLIENT_CHUNKS];
    uint64_t frames_sent;
    size_t greedy; /* jobs that wait for memory */

    spares_t *spares; /* for what is written; any thread */
};

/* Refuses a NULL or forked handle. */
int client_check (const dfs_t *dfs, dfs_error_t *err);
/* Around every public call: checks the handle as well. */
int call_begin (call_t *call, dfs_t *dfs, dfs_error_t *err);
void call_end (call_t *call);
/* Whether a call that this thread is in was interrupted. */
bool client_interrupted (dfs_t *dfs);
/* Starts OP and waits for its end. Returns its code, and its text in ERR. */
int call_run (call_t *call, op_t *op, const op_kind_t *kind, dfs_error_t *err);
/* Waits for the end of one that was started for CALL. */
int call_wait (call_t *call, op_t *op, dfs_error_t *err);

/* The first failure of N items, as the result of all; TEXT is what was said of any. */
int call_first_failure (const int *codes, size_t n, const char *text, dfs_error_t *err);

/* Asks ENV and waits. USE is called in the I/O thread with the reply, which is
 * borrowed; what it returns is returned. */
typedef int (ask_use_f) (void *arg, const Dfs__Envelope *reply, dfs_error_t *err);
int call_ask (call_t *call, Dfs__Envelope *env, uint64_t retry_ns, ask_use_f *use,
              void *arg, dfs_error_t *err);

/* A question among several of a call. All but OP is set before; it stays as it is until
 * call_wait has returned for OP. */
typedef struct ask {
    op_t op;
    Dfs__Envelope *env;
    uint64_t retry_ns;
    ask_use_f *use;
    void *arg;
} ask_t;
void call_ask_start (call_t *call, ask_t *ask);

/* Makes the change WHAT and waits. USE, if not NULL, is called in the I/O thread with
 * the result, which has the attributes afterwards and is borrowed. */
typedef void (change_use_f) (void *arg, const Dfs__OpResult *result);
int call_change (call_t *call, const Dfs__Op *what, change_use_f *use, void *arg,
                 dfs_error_t *err);

/* The program holds something of its session from now on: open files without a name, or
 * locks. The connection is kept up, and the broker hears of this end, until the handle
 * is closed. */
void client_hold (dfs_t *dfs);

/* What the last welcome said. */
conn_facts_t client_facts (dfs_t *dfs);
/* Policies were made since the welcome: client_facts says so from now on. */
void client_ask_policies (dfs_t *dfs);
/* There are quotas, whatever the broker said at the start. */
void client_ask_quotas (dfs_t *dfs);
/* Likewise, names lead to other clusters. */
void client_ask_leads (dfs_t *dfs);
/* Any thread. The program hears of it in a thread that waits for a call. */
void client_log (dfs_t *dfs, int level, const char *fmt, ...)
    __attribute__ ((format (printf, 3, 4)));

/* users.c: a change with the new key of user NAME has failed, as ERR says. The key goes,
 * unless the change is UNSURE, when ERR says that, too. */
void client_forget_key (const dfs_t *dfs, const char *name, bool unsure,
                        dfs_error_t *err);

/* loop.c: starts and ends the I/O thread. */
int loop_start (dfs_t *dfs, dfs_error_t *err);
void loop_stop (dfs_t *dfs);
/* In the I/O thread: makes pool and slices, and shares the threads among what moves
 * bytes. */
int loop_jobs (dfs_t *dfs, dfs_error_t *err);
void loop_share (dfs_t *dfs);

#endif
