/* SPDX-License-Identifier: MPL-2.0 */
/* The state that the parts of the simulation of retention and locks share. Everything
 * that a world refers to lives in its arena until the end of its seed. */
#ifndef T_SIM_NAMESPACE_LOCK_SIM_H
#define T_SIM_NAMESPACE_LOCK_SIM_H

#include "common/map.h"
#include "common/rng.h"
#include "msgs/operation.h"
#include "t/sim/namespace/fast_paths.h"

#define MINUTE       (60 * SECOND)
#define HOUR         (60 * MINUTE)
#define DURATION_MAX (12 * HOUR) /* of any retention, lock or snapshot */

enum actor { LEADER, ADMIN, BOB, EVE, ACTORS };
enum { ADMIN_ID = 7, ROWS_MAX = 256 }; /* the user IDs of BOB and EVE follow */

/* A version of a file or directory, at one path. */
typedef struct node {
    const char *path;
    struct node *parent; /* NULL for the root */
    Dfs__FileType type;
    uint64_t inode, key;
    uint32_t policy, base;         /* BASE is the policy whose retention applies */
    uint64_t attributes, content;  /* hashes */
    bool recounting;               /* its chunks may count under another policy */
    uint64_t listed_in, listed_at; /* the check and the log index of... */
    int listed;                    /* ...this cached result of read_listing */
} node_t;

/* Everything that was visible after a log entry, sorted by path. */
typedef struct tree {
    node_t *nodes;
    size_t n;
} tree_t;

typedef struct step {
    const Dfs__Op *op;
    enum actor actor;
    int code;
    uint64_t time, running;
    const tree_t *tree; /* NULL while a restore hides a part of it */
} step_t;

typedef struct tally {
    uint64_t drawn[ROWS_MAX], succeeded[ROWS_MAX]; /* by row of `operations` */
    uint64_t checks, locked, redundant, snapshots, upgraded, hidden;
    uint64_t versions, weakened; /* checks of locked versions, and legal weakenings */
    uint64_t carried, offloaded; /* reads of carried chunks, and chunks that moved on */
    uint64_t tentative;          /* lookups that had to wait for a commit */
} tally_t;

typedef struct promises promises_t;
typedef struct erasure erasure_t;
typedef struct version_promise version_promise_t;

/* The address of an object version. */
typedef struct address {
    const char *path, *id;
} address_t;

typedef struct world {
    ns_fixture_t fx; /* its time is the clock, and its arena lasts for one entry */
    namespace_reader_t *reader;
    arena_t *arena;
    arena_t *listing; /* of the last one */
    rng_t rng;
    uint64_t seed;
    tally_t *tally;
    step_t *steps; /* by log index */
    uint64_t index, time, running;
    uint64_t latest;     /* the highest log time so far */
    const tree_t *tree;  /* the last one that was observed */
    const node_t *focus; /* operations prefer this path and its ancestors */
    uint64_t sessions[ACTORS];
    uint64_t chunks;             /* created so far */
    uint64_t job;                /* the newest one */
    uint64_t stepped, job_steps; /* the job of the last steps, and their number */
    uint64_t versions;           /* observed so far */
    map_t *placed;               /* the chunks on workers, by the start of the digest */
    tentative_t tentative;
    bool may_upgrade;
    bool has_buckets; /* operations may give directories versioning or rules */
    version_promise_t **locked;
    size_t n_locked;
    promises_t *promises;
    erasure_t **erasures; /* whose jobs are running */
    size_t n_erasures;
    struct edge **edges; /* the names of all observed trees, oldest first */
    size_t n_edges;
    bool missed_tree;   /* a restore has hidden one, so EDGES may be incomplete */
    char failure[1024]; /* the first one; later entries are not applied */
} world_t;

static inline uint64_t below (world_t *w, uint64_t n)
{
    return rng_below (&w->rng, n);
}

static inline bool chance (world_t *w, unsigned percent)
{
    return below (w, 100) < percent;
}

#define PICK(w, list) ((list)[below (w, sizeof (list) / sizeof *(list))])

/* --- lock_world.c: applies and records entries --- */

world_t *world_new (uint64_t seed, uint32_t level, tally_t *tally);
void world_destroy (world_t **self_p);
void world_reopen (world_t *w, bool fsck);
/* Returns an operation that contains BODY. */
Dfs__Op *world_op (world_t *w, void *body);
/* Applies OP and checks the promises. The result lasts until the next entry. */
const Dfs__OpResult *world_apply (world_t *w, enum actor actor, Dfs__Op *op);
void world_fail (world_t *w, const char *format, ...)
    __attribute__ ((format (printf, 2, 3)));
void world_print_trace (const world_t *w);

/* --- lock_draw.c: random operations --- */

/* Returns a valid operation of ROW, or NULL if there is none at present. */
Dfs__Op *draw_operation (world_t *w, const operation_t *row);
uint32_t draw_policy (world_t *w);
ProtobufCBinaryData draw_bytes (world_t *w, size_t len);
void chunk_digest (uint64_t number, uint8_t digest[32]);

/* --- lock_hints.c: the fields that random values do not satisfy --- */

void hints_complete (world_t *w, Dfs__Op *op);
/* Returns a commit that creates PATH with random content. */
Dfs__Op *hints_new_file (world_t *w, const char *path);
/* Returns a random lock that ends within a few hours. */
Dfs__ObjectLock *hints_lock (world_t *w);

/* --- lock_leader.c: the entries that depend on the leader's own checks --- */

/* If the leader has rules for ROW, sets *OP, possibly to NULL, and returns true. */
bool leader_operation (world_t *w, const operation_t *row, Dfs__Op **op);
/* Proposes the periodic work that is due. Returns false if there was none. */
bool leader_work (world_t *w);
/* Lets all promises end, and checks that no job and no history remains. */
void leader_settle (world_t *w);

/* --- lock_read.c: reads the namespace as a client does --- */

/* Returns the visible tree, which is w->tree if nothing has changed, or NULL. */
const tree_t *read_tree (world_t *w);
node_t *tree_find (const tree_t *tree, const char *path);
/* Returns NULL if NODE is intact at log index AT, or a description of the fault. If
 * REDUNDANT, its chunks need two replicas. */
const char *read_version (world_t *w, const node_t *node, uint64_t at, bool redundant);
/* Hashes the extents of the file ATTR. Returns like read_version. */
const char *read_content (world_t *w, const Dfs__Attr *attr, bool redundant,
                          uint64_t *hash);
/* Returns 0 if the listing of its directory at AT shows NODE, or else the error. */
int read_listing (world_t *w, const node_t *node, uint64_t at);
/* Checks that no other session can see how the last entry, which is tentative, has
 * changed the nodes of TREE. OTHER is the tree on the other side of that entry. */
void read_tentative (world_t *w, const tree_t *tree, const tree_t *other);
bool read_is_current (world_t *w, const node_t *node);
bool read_has_key (world_t *w, const node_t *node);
bool read_is_recounting (world_t *w, uint64_t inode, uint64_t at);

/* --- lock_erasures.c: the scope of erasures --- */

/* Records the names of TREE, which is about to replace w->tree and may be NULL. */
void erasures_observe (world_t *w, const tree_t *tree);
/* Calls promises_erase for each erasure that was running during the last entry. */
void erasures_apply (world_t *w, uint64_t job);
bool erasure_reaches (const world_t *w, const erasure_t *self, const node_t *node,
                      uint64_t at);
/* Returns true if an ancestor of NODE has had another policy after log index AT. */
bool erasures_saw_new_policy (const world_t *w, const node_t *node, uint64_t at);

/* --- lock_versions.c: the oracle for object locks --- */

/* Updates the promises of versions after the last entry, and checks them. */
void versions_check (world_t *w);
/* Chooses a version, preferably a locked one. Returns false if there is none. */
bool versions_draw (world_t *w, address_t *out);

/* --- lock_promises.c: the oracle --- */

promises_t *promises_new (void);
void promises_destroy (promises_t **self_p);
/* Updates the promises after the last entry, whose job is JOB, and checks them. */
void promises_check (world_t *w, uint64_t job);
/* Ends the unlocked promises that ERASURE reaches. */
void promises_erase (world_t *w, const erasure_t *erasure);

#endif
