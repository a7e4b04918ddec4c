/* SPDX-License-Identifier: MPL-2.0 */
/* Decides which chunks are carried. A carried chunk travels in its commit, and the
 * leader sends it to the workers later. That saves a request and a disk flush, but each
 * byte then crosses the leader's network link about four times. Only small writes of a
 * lightly loaded handle are therefore carried. Any thread may call these functions. */
#ifndef CLIENT_LIB_PUT_CARRY_H
#define CLIENT_LIB_PUT_CARRY_H

#include <stdatomic.h>

#include "client/lib/put/store.h"

#define CARRY_POLICIES 16

/* The state of a handle. It starts as zeros. */
typedef struct carry {
    atomic_uint_fast64_t in_flight;                    /* claimed bytes */
    atomic_uint_fast64_t paused_until[CARRY_POLICIES]; /* by policy ID, modulo */
} carry_t;

/* The new content of one commit. */
typedef struct carry_request {
    uint64_t bytes, longest_chunk; /* before encryption */
    size_t other_files;            /* in the same upload */
    size_t uploads;                /* that the handle is running; 0 for an open file */
} carry_request_t;

/* Returns true if the commit is to carry its chunks. PLACEMENT then holds a claim until
 * carry_release. */
bool carry_claim (dfs_t *dfs, put_placement_t *placement, carry_request_t request);
/* Ends the claim of PLACEMENT, if it has one, after a commit with the result CODE.
 * Returns true if the leader has refused to carry the chunks, so that they must be
 * stored on workers. */
bool carry_release (dfs_t *dfs, put_placement_t *placement, int code);

#endif
