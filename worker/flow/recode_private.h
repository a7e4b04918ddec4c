/* SPDX-License-Identifier: MPL-2.0 */
/* The state of the recoder. recode.c schedules the jobs, recode_gather.c collects their
 * shards, recode_input.c obtains the verified chunk, and recode_output.c distributes
 * it.
 *
 * One mutex guards the recoder and its jobs. A thread that has set a job's BUSY flag
 * works on the job without the mutex. It may then read the order and the complete
 * shards, which never change, and it owns the chunk and the parity. */
#ifndef WORKER_FLOW_RECODE_PRIVATE_H
#define WORKER_FLOW_RECODE_PRIVATE_H

#include <pthread.h>
#include <stdatomic.h>

#include "common/list.h"
#include "common/thread/thread_pool.h"
#include "common/units.h"
#include "worker/flow/recode.h"

/* For shards to arrive, for a split to leave the queue, and for a search of subsets. */
#define RECODE_TIMEOUT (20 * SEC)
/* A longer replica and its compressed form would exceed the budget. */
#define RECODE_COMPRESS_MAX (RECODE_BYTES / 2)
#define RECODE_ENDED        1024

enum recode_state {
    RECODE_EARLY,     /* shards have arrived, but the order has not */
    RECODE_QUEUED,    /* a split waits for memory */
    RECODE_LOCAL,     /* a gather has yet to read this worker's own shards */
    RECODE_GATHERING, /* it waits for shards, or decodes them */
    RECODE_SENDING,   /* the chunk is verified, and no more shards are accepted */
};

typedef struct recode_shard {
    uint8_t *data;
    uint64_t length, received;
    unsigned k;
    stripe_label_t label;
    uint8_t encoding;
    int code; /* the reason that the shard is unusable, or 0 */
} recode_shard_t;

typedef struct recode_job {
    list_t link;
    uint64_t serial;
    enum recode_state state;
    bool busy;
    uint64_t deadline;
    uint64_t reserved;   /* bytes of the budget */
    link_recode_t order; /* an early job has only the ID and the key */
    grant_t grants[LINK_OUTPUTS];
    recode_shard_t shards[STRIPE_SHARDS_MAX];
    /* These have one bit for each index: */
    unsigned tried; /* no subset of these shards gives the chunk */
    unsigned good;  /* these shards agree with the verified chunk */
    bool timed_out;
    /* The verified chunk, and its stripe: */
    uint8_t *chunk;
    bool chunk_is_cached; /* CACHED owns CHUNK */
    stripe_label_t label;
    uint8_t encoding;
    uint8_t *parity[STRIPE_PARITY_MAX];
    cached_chunk_t *cached; /* the entry that this job must fill, or NULL */
    size_t unsent;          /* outputs that the forwarder has not sent yet */
    dfs_error_t error;      /* the first failure */
} recode_job_t;

/* An order that has ended, or whose shard was refused for lack of memory. */
typedef struct recode_ended {
    uint64_t order;
    copykey_t key;
    uint64_t until;
    bool refused;
} recode_ended_t;

struct recoder {
    recoder_config_t config;
    thread_pool_t *pool;
    atomic_bool stopping;
    pthread_mutex_t lock;
    list_t jobs; /* the oldest first */
    size_t n_jobs;
    uint64_t serial;
    uint64_t reserved;
    recode_ended_t ended[RECODE_ENDED]; /* a ring */
    size_t n_ended;
};

/* --- recode.c: the caller holds the mutex --- */

recode_job_t *recode_find (recoder_t *self, uint64_t order, const copykey_t *key);
/* Returns an early job, or NULL if there are too many jobs. */
recode_job_t *recode_add (recoder_t *self, uint64_t order, const copykey_t *key);
/* Frees JOB without reporting a result. */
void recode_remove (recoder_t *self, recode_job_t *job);
/* Changes the reservation of JOB. Returns false if the budget is too small. */
bool recode_reserve (recoder_t *self, recode_job_t *job, uint64_t bytes);
/* Makes a thread examine the jobs. */
void recode_wake (recoder_t *self);
/* Keeps the first failure of JOB. */
void recode_set_error (recode_job_t *job, int code, const char *text);

/* --- recode_gather.c: the caller holds the mutex --- */

/* Returns the most memory that a gather needs for the expected SHARDS, a set of
 * indexes, and for N_PARITY parity shards as outputs. */
uint64_t recode_gather_bytes (const stripe_t *stripe, unsigned shards,
                              unsigned n_parity);
recode_ended_t *recode_find_ended (recoder_t *self, uint64_t order,
                                   const copykey_t *key);
void recode_mark_ended (recoder_t *self, uint64_t order, const copykey_t *key,
                        bool refused);
/* Returns true if SHARD belongs to the stripe that ORDER gathers. */
bool recode_shard_matches (const recode_shard_t *shard, const link_recode_t *order);
void recode_free_shard (recode_shard_t *shard);
/* Frees the early shards that the order of JOB cannot use. */
void recode_drop_foreign (recode_job_t *job);
/* These return the set of complete shards, and of expected shards that may still come.
 */
unsigned recode_complete (const recode_job_t *job);
unsigned recode_awaited (const recode_job_t *job);

/* --- recode_input.c: for a busy job, without the mutex --- */

/* Reads and verifies the replica, and compresses it if the order asks for that. */
int recode_read_replica (recoder_t *self, recode_job_t *job, dfs_error_t *err);
void recode_read_local_shards (recoder_t *self, recode_job_t *job);
/* Searches the COMPLETE shards for k that give the chunk. Returns the set that did, 0
 * if there is none, or DFS_ETIMEOUT. */
int recode_decode (recoder_t *self, recode_job_t *job, unsigned complete);
/* Compares the shards with the verified chunk, and frees them. Unless the order asks
 * for a check, the shards in USED count as good. The state must be RECODE_SENDING. */
void recode_compare (recode_job_t *job, unsigned used);

/* --- recode_output.c --- */

/* Unpacks and checks the grants of ORDER. Returns the number of parity shards that they
 * name, or an error. */
int recode_open_grants (recoder_t *self, const link_recode_t *order, grant_t *grants,
                        dfs_error_t *err);
/* Fills the cache, and stores or queues every output of a busy job. The caller does not
 * hold the mutex. */
void recode_produce (recoder_t *self, recode_job_t *job);

#endif
