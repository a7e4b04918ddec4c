/* SPDX-License-Identifier: MPL-2.0 */
/* Writes test chunks to each worker, and reads them back. Each worker gets its own
 * handle, so that data that is stuck on one link cannot delay the others. */
#include <string.h>

#include "client/cli/doctor/doctor.h"
#include "client/lib/dfs_people.h"
#include "common/clock.h"
#include "common/thread/thread.h"
#include "common/units.h"
#include "msgs/features.h"
#include "msgs/test_chunk.h"

#define HANDLES     16
#define SMALL       (4 * KIB)
#define LARGE_FIRST (512 * KIB)
#define LARGE_LAST  (8 * MIB)
#define LONG_ENOUGH (250 * MS) /* for measuring the throughput */
#define SLOW_RATE   (10 * MIB)
#define SLOW_FACTOR 8

typedef struct transfer {
    dfs_t *dfs;
    doctor_node_t *node;
    size_t size;
    test_chunk_times_t times;
    int code;
    sem_t done;
} transfer_t;

static void *run_transfer (void *arg)
{
    transfer_t *t = arg;

    t->code = test_chunk_transfer (t->dfs, t->node->worker->id, t->size, &t->times,
                                   &t->node->error);
    sem_post (&t->done);
    return NULL;
}

/* The timeout of libdfs only limits the time without progress, so this function
 * interrupts a transfer that takes too long. */
static bool transfer (const doctor_t *self, transfer_t *t)
{
    doctor_node_t *node = t->node;
    pthread_t thread;
    char size[32];

    if (!doctor_has_time (self, node))
        return false;
    sem_init (&t->done, 0, 0);
    if (!t->dfs)
        t->dfs = dfs_open (&self->options, &node->error);
    if (!t->dfs || thread_start (&thread, 0, run_transfer, t) != 0) {
        doctor_fault (node, FAULT_UNCHECKED, "a transfer could not start");
        return false;
    }
    for (uint64_t wait = 2 * MS * self->options.timeout_ms;
         !thread_sem_wait (&t->done, wait); wait = 100 * MS)
        dfs_interrupt (t->dfs, thread);
    pthread_join (thread, NULL);
    sem_destroy (&t->done);
    if (t->code == DFS_ECANCELED)
        t->code = fail (&node->error, DFS_ETIMEOUT, "timed out");
    if (t->code == DFS_EVERSION)
        doctor_fault (node, FAULT_UNCHECKED,
                      "the leader is too old for test transfers");
    else if (t->code == DFS_ETIMEOUT && self->rate_limited)
        doctor_fault (node, FAULT_UNCHECKED,
                      "a rate limit may have delayed the transfer");
    else if (t->code < 0)
        doctor_fault (node, t->times.write_ns ? FAULT_READ : FAULT_WRITE, "%s",
                      units_format_size (size, sizeof size, t->size));
    return t->code == 0;
}

static void keep_lower (uint64_t *best, uint64_t value)
{
    if (*best == 0 || value < *best)
        *best = value;
}

static void keep_higher (uint64_t *best, uint64_t value)
{
    if (value > *best)
        *best = value;
}

/* The first transfer of a handle also opens the connections. */
static bool measure_latency (const doctor_t *self, transfer_t *t)
{
    t->size = SMALL;
    for (int i = 0; i < 2; i++) {
        if (!transfer (self, t))
            return false;
        keep_lower (&t->node->latency.write_ns, t->times.write_ns);
        keep_lower (&t->node->latency.read_ns, t->times.read_ns);
    }
    return true;
}

/* Clients never write to a worker with a bucket. */
static void check_latency (const doctor_t *self, doctor_node_t *node)
{
    transfer_t t = {.node = node};

    if (node->broker || (node->worker && node->worker->bucket))
        return;
    if (!node->worker || !doctor_is_usable (self->leader))
        doctor_fault (node, FAULT_UNCHECKED, "test transfers need a leader");
    else if (node->down)
        doctor_fault (node, FAULT_WRITE,
                      "this machine reaches it, but the leader does not");
    else if (node->worker->level < FEATURE_TEST_CHUNKS)
        doctor_fault (node, FAULT_UNCHECKED, "it is too old for test transfers");
    else
        measure_latency (self, &t);
    dfs_close (&t.dfs);
}

/* The size grows until a transfer takes long enough, so a slow link costs little time.
 */
static void check_throughput (const doctor_t *self, doctor_node_t *node)
{
    transfer_t t = {.node = node};
    bool more =
        node->latency.read_ns && node->error.code == 0 && measure_latency (self, &t);

    for (t.size = LARGE_FIRST; more && transfer (self, &t); t.size *= 4) {
        keep_higher (&node->write_rate, t.size * SEC / t.times.write_ns);
        keep_higher (&node->read_rate, t.size * SEC / t.times.read_ns);
        more = t.size < LARGE_LAST && t.size * 64 < node->worker->bytes_free &&
               t.times.write_ns + t.times.read_ns < LONG_ENOUGH;
    }
    dfs_close (&t.dfs);
}

static bool is_far_below (uint64_t rate, uint64_t other)
{
    return rate < SLOW_RATE && rate * SLOW_FACTOR < other;
}

static bool is_far_slower (const doctor_node_t *node, const doctor_node_t *other)
{
    return is_far_below (node->write_rate, other->write_rate) ||
           is_far_below (node->read_rate, other->read_rate);
}

/* Returns true if NODE is far slower than most other workers, for no known cause. */
static bool is_slow (const doctor_t *self, const doctor_node_t *node)
{
    size_t others = 0, faster = 0;

    if (self->rate_limited || !node->read_rate || node->error.code ||
        node->faults[FAULT_SLOW_LINK] || node->faults[FAULT_LOSS] ||
        node->path.rtt_us >= NET_LOCAL_US)
        return false;
    for (size_t i = 0; i < self->n_nodes; i++) {
        const doctor_node_t *other = self->nodes[i];

        others += other != node && other->read_rate;
        faster += is_far_slower (node, other);
    }
    return 2 * faster > others;
}

/* Measures a faster worker again, and returns true if NODE is still far slower. Load on
 * this machine may have begun after the first measurement of that worker. */
static bool lags_now (const doctor_t *self, const doctor_node_t *node)
{
    doctor_node_t *other = NULL;

    for (size_t i = 0; i < self->n_nodes && !other; i++)
        if (self->nodes[i]->error.code == 0 && is_far_slower (node, self->nodes[i]))
            other = self->nodes[i];
    if (!other)
        return true;
    const uint64_t write_rate = other->write_rate, read_rate = other->read_rate;
    other->write_rate = other->read_rate = 0;
    check_throughput (self, other);
    const bool lags = !other->read_rate || is_far_slower (node, other);
    keep_higher (&other->write_rate, write_rate);
    keep_higher (&other->read_rate, read_rate);
    return lags;
}

static void confirm_slowness (const doctor_t *self, doctor_node_t *node)
{
    char write[32], read[32];

    for (int i = 1; i < DOCTOR_ATTEMPTS && is_slow (self, node); i++) {
        if (!lags_now (self, node))
            return;
        check_throughput (self, node);
    }
    if (is_slow (self, node) && doctor_has_time (self, node))
        doctor_fault (node, FAULT_SLOW_WORKER, "it writes %s/s and reads %s/s",
                      units_format_size (write, sizeof write, node->write_rate),
                      units_format_size (read, sizeof read, node->read_rate));
}

static int limits_user (const dfs_limited_t *limited, void *dfs)
{
    return (limited->limit.read_bytes || limited->limit.write_bytes) &&
           (limited->group || strcmp (limited->name, client_user (dfs)) == 0);
}

void doctor_check_transfers (doctor_t *self)
{
    dfs_error_t err = {0};
    dfs_t *dfs =
        doctor_is_usable (self->leader) ? dfs_open (&self->options, &err) : NULL;

    self->rate_limited = dfs && dfs_rate_limits (dfs, limits_user, dfs, &err) > 0;
    dfs_close (&dfs);
    doctor_each (self, 0, HANDLES, check_latency);
    /* Parallel transfers would share the link of this machine. */
    doctor_each (self, 0, 1, check_throughput);
    doctor_each (self, 0, 1, confirm_slowness);
}
