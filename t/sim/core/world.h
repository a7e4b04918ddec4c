/* SPDX-License-Identifier: MPL-2.0 */
/* A cluster on virtual time around the real core: fake workers, storage and clients,
 * one seed for everything. The invariants are asserted at each step; world_report names
 * the seed when one fails. One thread. */
#ifndef T_SIM_CORE_WORLD_H
#define T_SIM_CORE_WORLD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "broker/core/core.h"
#include "common/rng.h"
#include "common/units.h"

#define WORLD_WORKERS 1024
#define WORLD_DISKS   2 /* of each worker */
#define WORLD_CLIENTS 128
/* Every other log begins where that of a restored cluster does. */
#define WORLD_FIRST(seed) ((seed) % 2 ? 10 : 1ULL << 40)

typedef struct world world_t;

/* A failure is what is looked for: it ends the process with status 1. */
extern bool world_hunts;

/* Says which chunks are referred to, where that is not as simple as that a file has its
 * chunks until it goes. It tells the world by world_refer. */
typedef struct world_files {
    void *arg;
    void (*commit) (void *arg, world_t *world, size_t client, const copykey_t *keys,
                    size_t n);
    void (*remove) (void *arg, world_t *world, size_t client);
    /* Somebody may still ask for it, whatever was told: its last copy may not go. */
    bool (*needs) (void *arg, const copykey_t *key);
} world_files_t;

typedef struct world_config {
    uint64_t seed;
    size_t workers;
    size_t racks; /* 0: every worker is a domain of its own */
    size_t clients;
    size_t chunks;   /* of each client */
    uint64_t length; /* of a chunk; 0: random, up to 4 MiB */
    uint32_t replicas;
    uint32_t min_replicas;
    uint32_t shared;    /* percent of chunks that several clients send */
    uint32_t lost;      /* per mille of arriving chunks that vanish */
    uint32_t refused;   /* per mille that are refused */
    uint32_t dropped;   /* per mille of messages from and to workers that get lost */
    uint32_t doubled;   /* per mille that come twice */
    uint32_t garbled;   /* per mille of pages of listings that nobody can read */
    uint64_t capacity;  /* of a worker; 0: plenty */
    uint64_t window;    /* ingest window; 0: the core's default */
    bool digests;       /* heartbeats have the digests of the disks, as hellos do */
    bool fetch;         /* clients read back what they committed */
    core_config_t core; /* of reclaim and such; seed, now and window are set */
    uint32_t remove;    /* percent of clients that take their file away again */
    uint64_t think;     /* longest time until a client starts; 0: 100 ms */
    uint64_t lag;       /* of the broker that leads next, at most; 0: 4 s */
    const world_files_t *files; /* NULL: none but those of the clients */
    size_t greedy;              /* the last so many clients belong to a second user */
    uint32_t greedy_weight;     /* of that user; 0: normal, like the first user */
} world_config_t;

enum world_down {
    DOWN_KILLED,  /* connection closed, probes refused */
    DOWN_FROZEN,  /* says nothing, its port answers probes */
    DOWN_CUT_OFF, /* says nothing, probes get no answer */
};

enum world_back {
    BACK_WHOLE,   /* with its data and its changes */
    BACK_TRIMMED, /* with its data; sends a listing */
    BACK_EMPTY,   /* with a new disk */
};

world_t *world_new (const world_config_t *config);
void world_destroy (world_t **self_p);

/* Runs until UNTIL (ns since the start). */
void world_run (world_t *self, uint64_t until);
/* Runs until every client that has not vanished is done; asserts that this happens
 * before LIMIT. */
void world_finish (world_t *self, uint64_t limit);
uint64_t world_now (const world_t *self);
rng_t *world_rng (world_t *self);
core_t *world_core (world_t *self);

void world_down (world_t *self, size_t worker, enum world_down how);
void world_up (world_t *self, size_t worker, enum world_back how);
void world_drain (world_t *self, size_t worker, bool drain);
/* It may be removed: asserts that what was committed has its copies elsewhere. */
bool world_drained (world_t *self, size_t worker);
void world_full (world_t *self, size_t worker, bool full);
/* It takes TIMES as long to store, drop and hash. */
void world_slow (world_t *self, size_t worker, uint32_t times);
/* One disk of a worker that is up is gone, or comes back empty; the worker says so. */
void world_lose_disk (world_t *self, size_t worker, size_t disk, bool replaced);
/* A worker that is down loses up to N of the latest changes of each disk, and keeps its
 * incarnations. It then reuses at least as many sequence numbers if REUSE is set. */
void world_roll_back (world_t *self, size_t worker, size_t n, bool reuse);
/* The leader's location table is replaced with an empty one. */
void world_discard_table (world_t *self);
/* Returns whether the leader's table lists exactly the replicas that exist. */
bool world_table_is_true (world_t *self);
/* The leader's clock has jumped, or is back. */
void world_clock (world_t *self, bool off);
/* Every worker of RACK is cut off, or back. */
void world_cut_rack (world_t *self, size_t rack, bool cut);
void world_vanish (world_t *self, size_t client);
/* Another core leads from now on; the one before goes on for LINGER without knowing. */
void world_new_leader (world_t *self, uint64_t linger);
/* The leader loses the references of some chunks, which the other brokers keep. All
 * clients must have finished their removals. */
void world_diverge (world_t *self);
/* A broker of the majority takes over from that leader. Returns the number of needed
 * replicas that were on the leader's drop list. */
size_t world_outvote (world_t *self);
void world_policy (world_t *self, uint32_t replicas);
/* One copy on WORKER, of a chunk with others, is damaged: nobody knows. */
void world_rot (world_t *self, size_t worker);
void world_rebalance (world_t *self);
/* An operator lets reclaim go on, if it is held. */
void world_resume (world_t *self);
/* Nothing is stored that nothing refers to, and no chunk has more copies than asked
 * for.
 */
bool world_is_lean (world_t *self);
/* Works like world_is_lean for the recorded chunks on the workers that are up. */
bool world_live_are_lean (world_t *self);
void world_assert_lean (world_t *self);
/* How far the fullest or emptiest worker is from the mean, in thousandths. */
uint64_t world_unevenness (world_t *self);

/* By the entry that is applied now, REFS things refer to the chunk. */
void world_refer (world_t *self, const copykey_t *key, uint64_t refs);

/* Nothing is held any more: no grant, no waiting item, no credit. */
void world_assert_idle (world_t *self);
/* Every committed chunk has COPIES copies on workers that are up. */
void world_assert_copies (world_t *self, size_t copies);
/* As the above, without asserting. */
bool world_has_copies (world_t *self, size_t copies);

typedef struct world_stats {
    uint64_t events;
    uint64_t trace; /* hash of all actions */
    uint64_t placed;
    uint64_t notices; /* Placed without items */
    uint64_t durable;
    uint64_t again;    /* Durables with a code */
    uint64_t refusals; /* Placed with a code */
    uint64_t missing;  /* commits refused */
    uint64_t committed;
    uint64_t first_user_done; /* when the first user last committed */
    uint64_t fewer; /* grants with fewer targets than replicas */
    uint64_t replicated;
    uint64_t fetched;
    uint64_t refetched;
    uint64_t fetch_lost; /* answers DFS_ELOST */
    uint64_t most_granted;
    uint64_t trimmed;
    uint64_t condemned;
    uint64_t dropped; /* copies put away by workers */
    uint64_t forgotten;
    uint64_t removed;
    uint64_t holds;
    uint64_t proposals;
    uint64_t verifies; /* orders to hash */
    uint64_t rotten;
    uint64_t refused_old; /* orders of a term that is over */
    uint64_t lost;        /* messages */
    uint64_t doubled;
    uint64_t again_sent; /* changes that were sent once more */
    uint64_t listed;     /* listings that came to their end */
    uint64_t garbled;    /* pages of listings that nobody could read */
    uint64_t asked;      /* times that a worker asked for more pages */
    uint64_t disks_lost;
    uint64_t rollbacks;
    uint64_t most_timers;
    uint64_t most_chunks; /* in the core's memory */
    int last_refusal;
} world_stats_t;
const world_stats_t *world_stats (const world_t *self);

#endif
