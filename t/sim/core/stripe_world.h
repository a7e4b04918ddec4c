/* SPDX-License-Identifier: MPL-2.0 */
/* A small cluster on virtual time whose workers store replicas and shards. It runs the
 * real core on one thread, and one seed decides everything.
 *
 * The oracle looks at the workers' disks, never at the core's opinion. It fails if a
 * referenced chunk cannot be restored, if an order combines two stripes, or if a trim
 * relies on a stripe that has wrong bytes or crowds a failure domain. An object in a
 * bucket counts only after an order has read it back. */
#ifndef T_SIM_CORE_STRIPE_WORLD_H
#define T_SIM_CORE_STRIPE_WORLD_H

#include "broker/core/core.h"
#include "common/rng.h"
#include "common/timer.h"
#include "common/units.h"
#include "t/sim/core/groups.h"

#define SITE_WORKERS 13 /* IDs start at 1 */
#define SITE_CHUNKS  160
#define SITE_COPIES  64 /* of one chunk */
#define SITE_DROPS   4096
#define SITE_DAY     (24 * 3600 * SEC)

#define REQUIRE(self, condition)                                                       \
    ((condition) ? (void)0 : site_fail (self, #condition, __FILE__, __LINE__))

typedef struct site_config {
    uint64_t seed;
    uint32_t workers;
    uint32_t domains; /* worker W is in domain W modulo this; 0: each has its own */
    uint8_t racks[SITE_WORKERS]; /* of each worker */
    bool hosts;                  /* worker W is on the host "hW", instead of all on one */
    uint64_t carry_budget;
    bool accepted;   /* stripes may tolerate fewer failures than the replicas */
    uint32_t bucket; /* the worker that has a bucket instead of a disk; 0: none */
    uint32_t chunks;
    uint32_t replicas;
    chunk_code_t code;
    uint64_t capacity; /* of a worker with disks; 0: 100 GiB */
    uint32_t lost;     /* percent of the transfers between workers that vanish */
    uint32_t wrong;    /* percent of the splits and new objects with wrong bytes */
    uint64_t shard_delay_ns, stripe_check_ns, session_window;
} site_config_t;

/* A replica or shard. */
typedef struct site_copy {
    uint32_t worker;
    uint16_t part;
    uint64_t birth;
    chunk_stripe_t stripe;
    bool wrong;    /* its CRCs are right, but its bytes are not */
    bool damaged;  /* in the table, or of an object: its worker has found a wrong CRC */
    bool verified; /* an order has read the object back */
} site_copy_t;

typedef struct site_copies {
    site_copy_t of[SITE_COPIES];
    uint32_t n;
} site_copies_t;

typedef struct site_chunk {
    uint64_t length, stored;
    site_copies_t disks, table; /* the truth, and the leader's location table */
    bool wanted;                /* a client keeps uploading until it has committed */
    bool doomed;                /* more failures than tolerated have hit it */
    uint32_t read_day, read_days;
    uint16_t read_part; /* the only shard with these reads; 0: all copies */
    /* The record in the namespace. */
    bool recorded;
    uint64_t refs, freed, condemned, since;
    uint64_t carried;
    uint32_t carried_replicas;
} site_chunk_t;

typedef struct site_worker {
    bool up, welcomed, draining, removed;
    uint64_t conn, process, incarnation;
    uint64_t ballast; /* live bytes besides the simulated chunks */
    core_change_t *changes;
    size_t n_changes, cap_changes, sent;
    uint64_t mark, marked_incarnation; /* in the location table */
} site_worker_t;

/* The orders that served the last read. */
typedef struct site_read {
    int code;
    uint32_t worker;
    uint32_t replicas, shards, gathered; /* pieces of each kind */
    uint32_t recodes, sources;
    uint64_t next; /* the end of the contiguous ranges */
} site_read_t;

enum bucket_fault {
    BUCKET_WORKS,
    BUCKET_DOWN,    /* every request fails */
    BUCKET_LIES,    /* every object is read with wrong bytes, but stays intact */
    BUCKET_FOREIGN, /* it has another owner, so the worker only reads */
};

typedef struct site {
    site_config_t config;
    rng_t rng;
    core_t *core;
    actions_t *actions;
    timer_heap_t *agenda;
    uint64_t now, term, conns, upload;
    site_worker_t workers[SITE_WORKERS];
    site_chunk_t chunks[SITE_CHUNKS];
    sim_groups_t *groups;
    enum bucket_fault fault;
    /* The log. TIMES has the log time of each index. */
    uint64_t index, *times;
    size_t cap_times;
    uint64_t forgotten;
    reclaim_row_t drops[SITE_DROPS];
    size_t n_drops;
    /* Observations. */
    uint64_t steps; /* orders, stored copies, entries and deletions */
    uint64_t splits, checks, gathers, haves, grants;
    uint64_t objects_written, objects_damaged;
    uint64_t stores, lent, offloads; /* orders and entries for carried chunks */
    bool prove;
    site_read_t read;
    uint32_t verified_shards, verified_replicas, verified_bad;
} site_t;

/* A delayed call. It is skipped if WORKER is set and has stopped since, or if TERM is
 * set and has ended. */
typedef struct site_task site_task_t;
typedef void (site_task_f) (site_t *self, const site_task_t *task);
struct site_task {
    site_task_f *fn;
    uint32_t worker;
    uint64_t process, term;
    uint32_t chunk;
    site_copy_t copy;
    uint64_t upload;
    action_t action; /* its arrays are in the following members */
    size_t n;
    grant_t grants[STRIPE_SHARDS_MAX];
    uint32_t sources[STRIPE_SHARDS_MAX];
    core_reclaim_t *rows; /* owned */
};

/* --- the world (stripe_world.c) --- */

extern bool site_hunts; /* a failure is expected, and exits with status 1 */

/* Returns a cluster whose chunks are being uploaded. */
site_t *site_new (const site_config_t *config);
void site_destroy (site_t **self_p);
void site_fail (const site_t *self, const char *what, const char *file, int line)
    __attribute__ ((noreturn));
void site_run (site_t *self, uint64_t duration);
/* Runs until STEPS reaches that value. Returns false if a minute passes first. */
bool site_run_to_step (site_t *self, uint64_t steps);
/* Runs until each chunk is stored exactly as its policy asks, and fails if that takes
 * too long. CODED says whether stripes or replicas are expected outside a bucket. */
void site_settle (site_t *self, bool coded);
bool site_is_settled (const site_t *self, bool coded);
void site_feed (site_t *self, event_t event);
/* Calls the copied TASK after a random delay of about MEAN. */
void site_later (site_t *self, uint64_t mean, const site_task_t *task);
/* Starts another core. Unless KEEP_TABLE, its location table is empty. */
void site_new_leader (site_t *self, bool keep_table);
void site_set_policy (site_t *self, uint32_t replicas, chunk_code_t code);
void site_announce_member (site_t *self, uint32_t worker);
uint64_t site_log_time (const site_t *self);
uint32_t site_domain (const site_t *self, uint32_t worker);
core_status_t site_status (const site_t *self);
void site_check_restorable (const site_t *self, uint32_t chunk);

/* --- the tables and the log (stripe_tables.c) --- */

copykey_t site_key (uint32_t chunk, uint16_t part);
uint32_t site_chunk_of (const copykey_t *key);
/* Returns the position of a copy in COPIES, or -1. */
int site_find (const site_copies_t *copies, uint32_t worker, uint16_t part);
void site_put (site_copies_t *copies, const site_copy_t *copy);
/* Removes one copy, or with a negative PART all copies of WORKER. */
void site_remove (site_copies_t *copies, uint32_t worker, int part);
core_facts_t site_facts (site_t *self);
void site_append_entry (site_t *self);
void site_propose (site_t *self, const action_t *action);

/* --- the workers (stripe_workers.c) --- */

void site_start_worker (site_t *self, uint32_t worker);
void site_stop_worker (site_t *self, uint32_t worker);
/* Stops WORKER and replaces its disk by an empty one. A bucket keeps its objects. */
void site_wipe_worker (site_t *self, uint32_t worker);
/* Makes a scrub find the copy at position AT of CHUNK unreadable. */
void site_damage (site_t *self, uint32_t chunk, uint32_t at);
void site_report (site_t *self, int kind, uint32_t chunk, const site_copy_t *copy,
                  uint64_t upload);
void site_greet (site_t *self, uint32_t worker);
void site_heartbeats (site_t *self, const site_task_t *task);
uint64_t site_used (const site_t *self, uint32_t worker);
/* Sends COPY to the target of GRANT. */
void site_transfer (site_t *self, const grant_t *grant, uint32_t target,
                    site_copy_t copy);
/* Carries out the action at position AT if it is for a worker. */
void site_worker_action (site_t *self, size_t at);

/* --- the bucket (stripe_bucket.c) --- */

/* Returns the object of CHUNK, or NULL. */
site_copy_t *site_object (site_t *self, uint32_t chunk);
/* These return the worker's result. The caller stores COPY if the write succeeds. */
int site_read_object (site_t *self, uint32_t chunk);
int site_write_object (site_t *self, uint32_t chunk, site_copy_t *copy);
/* With BUCKET_WORKS, the objects on standby become live again. */
void site_set_fault (site_t *self, enum bucket_fault fault);
/* Reports all objects, as a worker does that has lost its index. */
void site_list_bucket (site_t *self);

/* --- the client (stripe_clients.c) --- */

void site_upload (site_t *self, uint32_t chunk);
/* Commits CHUNK with its bytes, to brokers on HOSTS, such as "123". Returns the code. */
int site_carry (site_t *self, uint32_t chunk, const char *hosts);
void site_retry_uploads (site_t *self, const site_task_t *task);
void site_delete (site_t *self, uint32_t chunk);
/* Fetches PIECE, whose inode is the number of a chunk. */
site_read_t site_fetch (site_t *self, event_piece_t piece, bool stored);
void site_client_action (site_t *self, const action_t *action);

#endif
