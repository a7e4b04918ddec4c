/* SPDX-License-Identifier: MPL-2.0 */
/* The state that the parts of the simulation of access share. Everything that a world
 * refers to lives in its arena until the end of its seed. */
#ifndef T_SIM_ACCESS_WORLD_H
#define T_SIM_ACCESS_WORLD_H

#include <stdio.h>
#include <string.h>

#include "common/rng.h"
#include "msgs/operation.h"
#include "msgs/transport/envelope.h"
#include "t/sim/access/model.h"
#include "t/sim/namespace/fast_paths.h"

enum { STEPS_MAX = 2048, ROWS_MAX = 256, FIRST_UID = 1001, GUEST_UID = 1999 };

typedef struct step {
    const Dfs__Op *op;
    unsigned actor, inode; /* INODE is that of the result */
    int code;
    uint64_t time, at; /* AT is the point in time of a restore */
} step_t;

typedef struct tally {
    uint64_t refused[ROWS_MAX], succeeded[ROWS_MAX]; /* by row of `operations` */
    uint64_t probes[2], reports, gains;              /* probes: denied and allowed */
    uint64_t carried[2], lock_queries[2];            /* likewise */
    uint64_t events[2];                              /* likewise */
    uint64_t tokens[2];                              /* likewise */
    uint64_t searches[2];                            /* likewise */
    uint64_t deleted;   /* entries that were listed in deleted directories */
    uint64_t tentative; /* lookups that had to wait for a commit */
} tally_t;

/* A name that has ended, or on whose path a record has changed. */
typedef struct old_name {
    const state_t *then;
    const name_t *name;
    const struct old_name *next;
} old_name_t;

typedef struct world {
    ns_fixture_t fx; /* its time is the clock, and its arena lasts for one step */
    namespace_reader_t *reader;
    arena_t *arena;
    rng_t rng, sampler; /* the probes do not affect the sequence */
    uint64_t seed, index;
    tally_t *tally;
    tentative_t tentative;
    Dfs__SessionToken *token; /* of the entries of world_try, or NULL */
    bool script, exhaustive;
    bool fixed;         /* it runs one of the sequences, on two empty trees */
    bool forgets;       /* records are being removed, so only forgetting.c checks */
    unsigned actor;     /* of the operation that is being drawn */
    const char *focus;  /* operations prefer this path and its surroundings */
    unsigned contents;  /* written so far */
    const state_t *now; /* NULL during the set-up */
    const state_t *states[STEPS_MAX];
    unsigned n_states;
    step_t steps[STEPS_MAX]; /* by log index */
    /* An administrator has disabled the BLOCKED people, and the directory the DEPARTED.
     */
    set_t external, blocked, departed, removed;
    tenancy_t *tenancies;
    const old_name_t *history;
    set_t
        readers[CONTENTS_MAX]; /* of each content, anywhere and at any point in time */
    char failure[512];         /* the first one; later entries are not applied */
} world_t;

extern const char *const action_names[ACTIONS + 1];

/* --- world.c: applies and records entries --- */

world_t *world_new (uint64_t seed, tally_t *tally);
void world_destroy (world_t **self_p);
char *world_text (world_t *w, const char *format, ...)
    __attribute__ ((format (printf, 2, 3)));
const char *world_name (world_t *w, unsigned subject);
uint32_t world_uid (unsigned caller);
/* Applies the operation BODY, runs all checks, and returns its code. */
int world_apply (world_t *w, unsigned actor, void *body);
/* Applies BODY, and undoes it. */
const Dfs__OpResult *world_try (world_t *w, unsigned actor, void *body);
/* Tests a lock of TYPE on INODE, without a log entry. Returns the type of the
 * conflicting lock, or an error. */
int world_query_lock (world_t *w, unsigned actor, unsigned inode, Dfs__LockType type);
/* Ends the set-up. */
void world_begin (world_t *w);
void world_fail (world_t *w, const char *format, ...)
    __attribute__ ((format (printf, 2, 3)));
void world_print_trace (world_t *w);

/* setup.c: Creates the users, the tree, and random permissions and keys. */
void setup (world_t *w);
/* draw.c: Runs N random steps. */
void draw_steps (world_t *w, int n);
/* forgetting.c: Removes records, and checks that nobody gains access. */
void forgetting_run (world_t *w);
/* observe.c: Makes the stored facts the new w->now, and derives their access. */
void observe (world_t *w);
/* principles.c: Checks that the actor of STEP was entitled to all changes since BEFORE,
 * which is NULL at first. Updates w->readers. */
void principles_check (world_t *w, const state_t *before, const step_t *step);
/* probe.c: Compares the model with real requests, and with `share --who`. */
void probe (world_t *w, const state_t *before);
/* Checks one S3 request for each of the KEYS (policies.c). */
void check_policies (world_t *w, set_t keys);
enum { POLICY_TEXTS = 9 };
extern const char *const policy_texts[POLICY_TEXTS];
/* searches.c: Compares searches and lists of deleted entries with listings. */
void searches_probe (world_t *w);
/* directory.c: Makes some people external, and checks all identities and states after
 * STEP. */
void directory_setup (world_t *w);
void directory_check (world_t *w, const step_t *step);
/* watches.c: Starts a watch, and checks who gets its events behind AFTER. */
uint64_t watch_begin (world_t *w);
void watch_check (world_t *w, uint64_t after);
/* Tries ACTION with real requests. A result other than true or false means unknown. */
int probe_can (world_t *w, unsigned subject, const name_t *name, enum action action);

/* --- tokens.c --- */

void tokens_probe (world_t *w);
/* Returns true if OP, which wraps BODY, would succeed with a random token of ACTOR. */
bool tokens_try (world_t *w, unsigned actor, const Dfs__Op *op, void *body);

/* --- sequences.c and sequences_readers.c --- */

typedef struct sequence {
    const char *name;
    void (*run) (world_t *w);
} sequence_t;

enum { SEQUENCES = 30, READER_SEQUENCES = 12 };
extern const sequence_t sequences[SEQUENCES], reader_sequences[READER_SEQUENCES];

/* --- script.c --- */

/* Returns the JSON members for OP, or NULL if no command can express it. */
const char *script_describe (world_t *w, unsigned actor, const Dfs__Op *op);
void script_print (world_t *w, const step_t *step, const char *members);

#endif
