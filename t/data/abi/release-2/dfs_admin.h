/* SPDX-License-Identifier: MPL-2.0 */
/* libdfs for who runs a cluster: its health, where data is, and what is done about it.
 * What dfs.h says of threads, errors and ownership holds here as well. */
#ifndef DFS_ADMIN_H
#define DFS_ADMIN_H

#include "dfs.h"

#ifdef __cplusplus
extern "C" {
#endif

/* --- health --- */

typedef struct dfs_broker_info {
    char name[64], endpoint[128], role[16];
    uint64_t log_index, applied, memory;
    uint64_t lag; /* entries that it has not confirmed yet, as the leader knows */
    uint64_t heard_ago_ns; /* 0: the one that answers, or never heard */
    uint64_t term;         /* of the one that answers, else 0 */
    bool voter;            /* false: it is new, or lost its data, and has no vote yet */
} dfs_broker_info_t;

typedef struct dfs_worker_info {
    uint32_t id;
    char name[64], endpoint[128], state[16], condition[16], location[256];
    uint64_t chunks, bytes_used, bytes_free, memory, bytes_in, bytes_out;
    uint64_t cache_hits, cache_misses, heard_ago_ns;
    uint32_t cpu_permille, disk_permille, streams;
    bool drained;          /* nothing depends on it: it may be removed */
    uint32_t scrub_passes; /* disks on which a pass that was asked for is under way */
    uint64_t scrubbed, scrub_damaged; /* chunks, since its start */
    char trouble[208];                /* of a disk, for a person; empty: none */
    uint64_t bytes_live; /* of bytes_used, those of copies that count; the others are in
                          * quarantine, or not yet given back */
    uint32_t flaps;      /* times that it came and went, of late */
    uint64_t damped_ns;  /* because of that it gets nothing new for so long */
    uint64_t copies;     /* that the brokers know of; chunks: what it told last */
} dfs_worker_info_t;

/* Copies should be in different failure domains of each level of their locations. */
typedef struct dfs_unmet {
    uint32_t level;    /* 1: the first component */
    char example[256]; /* a domain of that level */
    uint64_t chunks; /* that have two copies in one of them, though there are others */
} dfs_unmet_t;

typedef struct dfs_status {
    char cluster[64], health[16], epoch[32], security[16];
    dfs_broker_info_t *brokers;
    size_t n_brokers;
    dfs_worker_info_t *workers;
    size_t n_workers;
    char **notes;
    size_t n_notes;
    uint64_t files, directories, chunks, bytes_logical, bytes_unique, bytes_stored;
    uint64_t chunks_under_replicated, chunks_lost, chunks_surplus;
    uint64_t repair_queued, repair_active, repair_bytes_per_second, repair_eta_seconds;
    uint64_t uptime_ns, sessions, inline_bytes;
    uint32_t replicas, min_replicas;
    uint64_t chunk_size;
    uint64_t chunks_moving; /* to other workers, because of drains and domains */
    /* pieces read since the broker leads; of those, asked of a second worker because
     * the first was slow, and taken over from a busy worker by an idle one */
    uint64_t reads, reads_hedged, reads_stolen;
    bool reclaim_held, reclaim_waits; /* until an operator; until enough is known */
    char reclaim_why[160];
    uint64_t chunks_free, chunks_condemned; /* nothing refers to them */
    uint64_t chunks_reclaimed,
        bytes_reclaimed;      /* given back since the broker started */
    uint64_t copies_dropping; /* count as gone; their workers have not confirmed it */
    uint64_t copies_trimmed;  /* surplus ones, since the broker leads */
    bool rebalancing;
    uint64_t rebalance_moved;
    uint32_t fill_mean, fill_farthest; /* thousandths of capacity */
    uint64_t files_lost; /* that need lost chunks; so far, until all were looked at: */
    bool files_lost_known;
    char **lost_files; /* the first of them, by path */
    size_t n_lost_files;
    /* nothing can be done for them now; of those, no worker that takes new copies is
     * left for so many, and so many find no room */
    uint64_t repair_waiting, repair_no_worker, repair_no_room;
    /* how rebalance ended last: 0 it has not, 1 every worker is near the mean, 2 as
     * even as domains and chunks allow */
    uint32_t rebalance_end;
    uint64_t rebalance_ended_ago_ns, rebalance_looks; /* at the figures so far */
    char fill_farthest_worker[64];
    bool repair_eta_known;   /* else repair_eta_seconds is 0 and means nothing */
    uint64_t repair_held_ns; /* repair is held for so long; 0: it is not */
    dfs_unmet_t *unmet;      /* rules of placement that are not met */
    size_t n_unmet;
} dfs_status_t;
int dfs_status (dfs_t *dfs, dfs_status_t *status, dfs_error_t *err);
void dfs_status_clear (dfs_status_t *status);

typedef struct dfs_replica {
    uint32_t worker;
    char name[64], location[256], state[16];
    uint64_t verified_at_ns; /* last found whole, by the worker's clock; 0: never, or
                                the worker does not answer */
    int code; /* DFS_OK, DFS_ENOENT (missing), DFS_EUNAVAIL; dfs_verify: DFS_EDAMAGED …
               */
} dfs_replica_t;
typedef struct dfs_chunk_info {
    uint64_t index, offset, size;
    char id[88];
    bool inlined;
    const dfs_replica_t *replicas;
    size_t n_replicas;
} dfs_chunk_info_t;
typedef int (dfs_chunk_f) (const dfs_chunk_info_t *chunk, void *arg);
/* Where each chunk of a file is, and when each worker last verified its copy. */
int dfs_locate (dfs_t *dfs, const char *path, dfs_chunk_f *each, void *arg,
                dfs_error_t *err);
/* Re-hashes every replica of each chunk of a file, on the workers. */
int dfs_verify (dfs_t *dfs, const char *path, dfs_chunk_f *each, void *arg,
                dfs_error_t *err);
/* Starts a pass over all copies on WORKER (NULL: on every worker) now; *WORKERS, if not
 * NULL, becomes the number of those told to. Returns at once. For administrators. */
int dfs_scrub (dfs_t *dfs, const char *worker, unsigned *workers, dfs_error_t *err);

/* --- operation --- */

typedef struct dfs_policy {
    uint32_t id; /* 1: the cluster's default */
    char name[64];
    uint32_t replicas, min_replicas;
    uint64_t chunk_size, history_ns;
    bool removing; /* a removal has begun and not ended: nothing more is put under it */
} dfs_policy_t;

/* Moves everything off a worker (DRAIN), or takes it back; dfs_status tells how far it
 * is. */
int dfs_worker_drain (dfs_t *dfs, const char *worker, bool drain, dfs_error_t *err);
/* Forgets a worker that is drained or dead; DFS_EINUSE while data depends on it. */
int dfs_worker_remove (dfs_t *dfs, const char *worker, dfs_error_t *err);
/* Forgets a dead worker, and gives up what only it has. */
int dfs_worker_abandon (dfs_t *dfs, const char *worker, dfs_error_t *err);
/* Begins to even out how full workers are; dfs_status tells how far it is. */
int dfs_rebalance (dfs_t *dfs, dfs_error_t *err);
/* Ends a hold of reclaim: what is unknown on workers may go. */
int dfs_reclaim_resume (dfs_t *dfs, dfs_error_t *err);
/* Lifts every condemnation and holds reclaim. */
int dfs_reclaim_undo (dfs_t *dfs, dfs_error_t *err);

typedef struct dfs_reclaim_copy {
    uint32_t worker;
    uint64_t birth;
    bool damaged;
    bool dropped; /* counts as gone; the worker has not confirmed it */
} dfs_reclaim_copy_t;
typedef struct dfs_reclaim_chunk {
    char id[88];
    bool recorded; /* the namespace has a record of it */
    uint64_t refs, length;
    uint64_t freed, condemned; /* log indexes, 0: not */
    uint64_t since_ago_ns;     /* it is unused or condemned since then, if has_since */
    uint64_t drop_in_ns;       /* condemned: its grace ends then; 0: it has */
    bool has_since;
    const dfs_reclaim_copy_t *copies;
    size_t n_copies;
} dfs_reclaim_chunk_t;
/* What is known of chunks, named by their ids (64 hexadecimal digits), at most 256; a
 * single one also by the first of them, at least 8 (DFS_EINVAL when they are the first
 * of several). */
int dfs_reclaim_explain (dfs_t *dfs, const char *const *ids, size_t n,
                         int (*each) (const dfs_reclaim_chunk_t *chunk, void *arg),
                         void *arg, dfs_error_t *err);
/* Lets another broker lead; returns when it does. */
int dfs_broker_transfer (dfs_t *dfs, const char *broker, dfs_error_t *err);
/* Takes a broker in again that has lost its data and runs on a newly marked directory:
 * it gets everything, then the vote of the one before. Calls EACH (may be NULL) every
 * second or so; it returns 0 to go on. */
int dfs_broker_replace (dfs_t *dfs, const char *broker, int (*each) (void *arg),
                        void *arg, dfs_error_t *err);
/* The program of one node, as the brokers heard it. */
typedef struct dfs_program {
    const char *node;
    const char *version; /* "0.2.0"; "": not heard yet */
    uint32_t level; /* highest level of the format that it knows; 0: not heard yet */
    bool broker;
    /* Of workers: how chunk bytes come and go between it and programs that know how
     * ("aes-256-gcm", "chacha20-poly1305"; "curve" when it does not, "none" without
     * security), and how many did so since it started. The others went by CURVE. */
    const char *cipher;
    uint64_t bytes_sealed;
} dfs_program_t;
/* The level of the format that is in force (doc/format/levels.md), and the highest that
 * all programs know while all are there; 0: the broker's program cannot tell. */
typedef struct dfs_level {
    uint32_t now, next;
    uint64_t reserved[8];
} dfs_level_t;
/* Fills *LEVEL, and calls EACH (may be NULL) for every node; it returns 0 to go on. */
int dfs_programs (dfs_t *dfs, dfs_level_t *level,
                  int (*each) (const dfs_program_t *program, void *arg), void *arg,
                  dfs_error_t *err);
/* Raises the level: there is no way back. DFS_EVERSION names the nodes whose programs
 * do not know it, or that are not there. For administrators. */
int dfs_upgrade (dfs_t *dfs, uint32_t level, dfs_error_t *err);
/* Ends a hold of repair. */
int dfs_repair_resume (dfs_t *dfs, dfs_error_t *err);
/* All of them, in order of their ids. Free *POLICIES. */
int dfs_policies (dfs_t *dfs, dfs_policy_t **policies, size_t *n, dfs_error_t *err);
/* Makes a policy (ID 0: one with the same name is DFS_EEXIST) or changes one; every
 * file under it is brought to its number of copies. */
int dfs_policy_set (dfs_t *dfs, const dfs_policy_t *policy, dfs_error_t *err);
/* Removes a policy: DFS_EINUSE, with the counts in the text, while anything is under
 * it, history as well. Its number is never given again. */
int dfs_policy_remove (dfs_t *dfs, uint32_t policy, dfs_error_t *err);
/* Puts a file, or a directory and what is made in it from now on, under a policy. */
int dfs_policy_assign (dfs_t *dfs, const char *path, uint32_t policy, dfs_error_t *err);

#ifdef __cplusplus
}
#endif
#endif
