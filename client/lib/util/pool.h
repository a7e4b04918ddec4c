/* SPDX-License-Identifier: MPL-2.0 */
/* A few threads for work that must not hold up the event loop: hashing, checking,
 * files. Jobs start in the order they were submitted; finished ones are collected by
 * the owner, many at once. Owned by one thread; run () is called in others. */
#ifndef CLIENT_LIB_UTIL_POOL_H
#define CLIENT_LIB_UTIL_POOL_H

#include <stdbool.h>
#include <stddef.h>

#include "common/error.h"
#include "common/hash/digest.h"

#define JOB_BRIEF_BYTES (64 * 1024)

typedef struct pool pool_t;

/* Part of the owner's object. The pool touches it from submit until it is collected. */
typedef struct job {
    struct job *next;
    /* DIGEST is the thread's own. */
    void (*run) (struct job *job, digest_t *digest);
    /* NULL, or what does in its place N JOBS that follow each other and all have this
     * function: hashing several at once costs little more than one. DIGESTS are the
     * thread's own.
     */
    void (*together) (struct job *const jobs[], size_t n, digest_t *const digests[]);
    /* Called by the owner's thread, in pool_collect. */
    void (*done) (struct job *job);
    /* It may wait for somebody else for as long as that one likes (a pipe): others get
     * a thread all the same. */
    bool waits;
    /* It never blocks, and works on at most JOB_BRIEF_BYTES in memory. If the pool has
     * no other job, pool_submit runs it directly, which is cheaper than waking a
     * thread. */
    bool brief;
} job_t;

pool_t *pool_new (size_t threads, dfs_error_t *err);
/* Waits for what runs; nothing may be queued (assert). */
void pool_destroy (pool_t **self_p);
/* eventfd, readable when jobs have finished. */
int pool_fd (const pool_t *self);
/* At most N jobs run at once from now on (0: as many as there were threads at first),
 * and those that wait besides. */
void pool_limit (pool_t *self, size_t n);
/* So many jobs that have `together` are done at once, at most. */
size_t pool_lanes (const pool_t *self);
/* Queues a chain of jobs (linked by next). */
void pool_submit (pool_t *self, job_t *jobs);
/* Calls done () of each finished job; returns their number. */
size_t pool_collect (pool_t *self);

#endif
