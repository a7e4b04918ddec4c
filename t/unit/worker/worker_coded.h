/* SPDX-License-Identifier: MPL-2.0 */
/* Compressed and coded chunks for tests with the rig. The test's thread calls these
 * functions, and a failed step fails the test. */
#ifndef T_UNIT_WORKER_WORKER_CODED_H
#define T_UNIT_WORKER_WORKER_CODED_H

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "common/units.h"
#include "msgs/frames/cells.h"
#include "t/unit/worker/worker_rig.h"

#define STRIPE_ID   0x1122334455667788ULL
#define CODED(test) cmocka_unit_test_setup_teardown (test, coded_setup, rig_drop)

typedef struct coded {
    copykey_t key;
    uint8_t *plain, *form;
    size_t true_len;
    uint8_t encoding;
    stripe_t stripe; /* its length is that of FORM */
    uint64_t id;
    uint8_t *shards[STRIPE_SHARDS_MAX]; /* all NULL if K is 0 */
} coded_t;

/* A Recode, in plain values. */
typedef struct recode {
    uint64_t order;
    unsigned shards; /* one bit for each expected index; 0 for a split */
    bool compress, check, keep;
    size_t n_grants;
    grant_t grants[STRIPE_SHARDS_MAX];
} recode_t;

/* Tells the workers that the cluster is at format level 3. */
void coded_upgrade (rig_t *rig);
/* Starts a secure rig at format level 3. */
int coded_setup (void **state);
/* Makes a chunk that compresses to about half. */
coded_t coded_new (size_t length, unsigned seed, unsigned k, uint8_t encoding);
void coded_free (coded_t *self);
/* INDEX -1 means the replica in this and the following functions. */
copykey_t coded_key (const coded_t *self, int index);
grant_t coded_grant (rig_t *rig, const coded_t *self, int index, int worker,
                     uint64_t order);
/* Puts a copy directly into the store of WORKER, and waits for its change. */
void coded_place (rig_t *rig, const coded_t *self, int index, int worker);
/* Waits for the change of a copy on WORKER, and compares its description and bytes. */
void coded_expect_stored (rig_t *rig, const coded_t *self, int index, int worker);

void coded_replicate (rig_t *rig, int worker, const grant_t *grant, uint64_t order);
/* Has worker 1 send each of SHARDS to the Recode ORDER on worker 0. */
void coded_send_shards (rig_t *rig, const coded_t *self, unsigned shards,
                        uint64_t order);
/* Sends RECODE to worker 0. */
void coded_recode (rig_t *rig, const coded_t *self, const recode_t *recode);
/* Waits for the result of ORDER from worker 0, and returns its code. */
int coded_result (rig_t *rig, uint64_t order);
/* Returns the code of a shard in that result. */
int coded_row (rig_t *rig, const coded_t *self, uint64_t order, int index);

typedef struct read_order {
    uint64_t piece, offset, length;
    int index;
    bool gathered, stored;
} read_order_t;

/* Orders a piece for the session CLIENT from worker 0. */
void coded_read (rig_t *rig, const coded_t *self, const read_order_t *read);
/* Receives the bytes [FROM, TO) of the chunk in ENCODING as PIECE. */
void coded_expect_piece (rig_t *rig, void *pull, const coded_t *self, uint64_t piece,
                         uint8_t encoding, size_t from, size_t to);
void coded_expect_refusal (rig_t *rig, void *pull, const coded_t *self, uint64_t piece,
                           int code);

#endif
