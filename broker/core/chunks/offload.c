/* SPDX-License-Identifier: MPL-2.0 */
/* A pass walks the carried chunks in batches. A batch is sent, waits for the reports of
 * its workers, and ends with one log entry for the chunks that have their replicas. The
 * other chunks wait for the next pass. */
#include "broker/core/chunks/offload.h"

#include <stdlib.h>
#include <sys/param.h>

#include "broker/core/chunks/health.h"
#include "broker/core/cluster/placement.h"
#include "broker/core/proposals.h"

#define BATCH_CHUNKS  256
#define BATCH_BYTES   (4 * MIB)
#define BATCH_TIMEOUT (10 * SEC)
#define LEND_BYTES    (16 * MIB) /* in one LEND_PERIOD */
#define LEND_PERIOD   (250 * MS)
#define LEND_SLOTS    1024

/* The chunks that were lent in the current period. */
typedef struct loans {
    uint64_t until, bytes;
    uint64_t hashes[LEND_SLOTS]; /* of a chunk and its worker */
} loans_t;

typedef struct offload {
    uint64_t due; /* the time of the next step; 0: the table was empty */
    reclaim_row_t batch[BATCH_CHUNKS]; /* by key; `index` is core_chunk_t.carried */
    size_t n;
    size_t unanswered; /* orders of the batch */
    bool more;         /* the pass continues after LAST */
    reclaim_row_t last;
    uint64_t stuck; /* chunks that this pass has failed to move */
    loans_t loans;
} offload_t;

const core_part_t offload_part = {.size = sizeof (offload_t)};

static uint64_t carried_bytes (const core_t *core)
{
    const core_facts_t *facts = &core->config.facts;

    return facts->carried_bytes ? facts->carried_bytes (facts->arg) : 0;
}

uint32_t offload_worth (const core_chunk_t *found)
{
    return MIN (found->carried_replicas, found->replicas);
}

/* --- admission --- */

/* Returns the failure domain on LEVEL of a broker on HOST, or 0 if it is unknown.
 * Brokers have no location, so only a worker on that host can reveal their rack. */
static uint64_t broker_domain (const core_t *core, uint64_t host, uint32_t level)
{
    size_t n;
    worker_t *const *workers = members_eligible (core, &n);
    bool wider_than_hosts = false;
    uint64_t domain = 0;

    for (size_t i = 0; i < n; i++) {
        const uint64_t node = workers[i]->path.nodes[level];

        if (workers[i]->host_hash == host)
            domain = node;
        wider_than_hosts |= i > 0 && node &&
                            node == workers[i - 1]->path.nodes[level] &&
                            workers[i]->host_hash != workers[i - 1]->host_hash;
    }
    return wider_than_hosts ? domain : host;
}

/* Returns whether every quorum has as many members and failure domains as REPLICAS. */
static bool quorum_suffices (core_t *core, const core_commit_t *request,
                             uint32_t replicas)
{
    const size_t quorum = request->n_voters / 2 + 1;

    for (uint32_t level = 0; members_on_several_hosts (core) && level < DOMAIN_DEPTH;
         level++) {
        const uint32_t domains = MIN (replicas, members_domains (core, level));

        for (size_t i = 0; domains > 1 && i < request->n_voters; i++) {
            const uint64_t domain = broker_domain (core, request->voters[i], level);
            size_t together = 1;

            for (size_t k = 0; k < i; k++)
                together += broker_domain (core, request->voters[k], level) == domain;
            if (domain == 0 || together * (domains - 1) >= quorum)
                return false;
        }
    }
    return request->n_voters > 0 && replicas <= quorum;
}

bool offload_admits (core_t *core, const core_commit_t *request,
                     const core_policy_t *policy)
{
    placement_t all = {
        .length = carried_bytes (core), .class = CLASS_REPAIR, .n = policy->replicas};

    for (size_t i = 0; i < request->n; i++)
        all.length += request->carried[i] ? request->lengths[i] : 0;
    if (all.length > core->config.carry_budget || core->figures.carried_stuck > 0 ||
        !quorum_suffices (core, request, policy->replicas))
        return false;
    placement_choose (core, &all);
    return all.n_chosen == all.n;
}

/* --- orders --- */

static bool send_chunk (core_t *core, const core_chunk_t *found, const worker_t *worker,
                        uint64_t birth)
{
    const core_facts_t *facts = &core->config.facts;
    const action_store_t order = {.worker = worker->member.id,
                                  .key = found->key,
                                  .data = actions_alloc (core->out, found->length),
                                  .length = found->length,
                                  .birth = birth,
                                  .compress = found->code.compress};

    if (!facts->carried (facts->arg, &order.key, order.data, order.length))
        return false;
    actions_add (core->out, ACTION_STORE_ORDER)->u.store = order;
    return true;
}

bool offload_lend (core_t *core, const core_chunk_t *found, const worker_t *worker)
{
    loans_t *loans = &core->offload->loans;
    const uint64_t hash = copykey_hash (&found->key) + worker->member.id;

    if (core->now >= loans->until)
        *loans = (loans_t){.until = core->now + LEND_PERIOD};
    /* If the worker has evicted the chunk, it makes the reader try again. */
    if (loans->hashes[hash % LEND_SLOTS] == hash)
        return true;
    loans->bytes += found->length;
    if (loans->bytes > LEND_BYTES || !send_chunk (core, found, worker, 0))
        return false;
    loans->hashes[hash % LEND_SLOTS] = hash;
    return true;
}

/* Lists the workers that have confirmed FOUND since it was carried. An older replica
 * may have been deleted already, with the report still in flight. */
static uint32_t list_confirmed (const core_t *core, const core_chunk_t *found,
                                uint32_t out[CORE_REPLICAS])
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < found->n_copies; i++)
        if (found->copies[i].birth >= found->carried &&
            health_has_replica (core, found, FOR_TRIM, found->copies[i].worker))
            out[n++] = found->copies[i].worker;
    return n;
}

/* Orders the missing replicas, and returns the number of orders. Workers with an older
 * replica come first, because they only have to renew it. */
static size_t order_replicas (core_t *core, const core_chunk_t *found)
{
    const uint32_t wanted = offload_worth (found);
    worker_t *holders[CORE_REPLICAS];
    uint32_t taken[CORE_REPLICAS], n = list_confirmed (core, found, taken);
    size_t orders = 0;

    for (uint32_t i = health_replicas (core, found, FOR_TRIM, holders); i-- > 0;)
        if (n < wanted && holders[i]->eligible &&
            !is_among (holders[i]->member.id, taken, n)) {
            taken[n++] = holders[i]->member.id;
            orders += send_chunk (core, found, holders[i], found->carried);
        }
    placement_t rest = {.length = found->length,
                        .class = CLASS_REPAIR,
                        .taken = taken,
                        .n_taken = n,
                        .n = wanted - MIN (n, wanted)};

    placement_choose (core, &rest);
    for (size_t i = 0; i < rest.n_chosen; i++)
        orders += send_chunk (core, found, rest.chosen[i], found->carried);
    return orders;
}

static int compare_with_row (const void *key, const void *row)
{
    return copykey_cmp (key, &((const reclaim_row_t *)row)->key);
}

void offload_answered (core_t *core, const copykey_t *key)
{
    offload_t *self = core->offload;

    if (self->unanswered > 0 &&
        bsearch (key, self->batch, self->n, sizeof *self->batch, compare_with_row))
        self->unanswered--;
}

void offload_refused (core_t *core, const event_t *event)
{
    offload_answered (core, &event->u.refused.key);
}

void offload_worker_changed (core_t *core, const worker_t *worker)
{
    if (!worker->eligible)
        core->offload->unanswered = 0;
}

/* --- batches --- */

static void schedule (core_t *core, uint64_t delay)
{
    core->offload->due = core->now + delay;
    core_timer (core, core->offload->due, TIMER_OFFLOAD, 0);
}

static void send_batch (core_t *core)
{
    const core_facts_t *facts = &core->config.facts;
    offload_t *self = core->offload;
    const int n =
        facts->rows (facts->arg, LIST_CARRIED, 0, self->more ? &self->last : NULL,
                     self->batch, BATCH_CHUNKS);

    for (uint64_t bytes = 0; (int)self->n < n && bytes < BATCH_BYTES; self->n++) {
        core_chunk_t found;

        self->last = self->batch[self->n];
        self->batch[self->n].index = 0;
        /* The index of a tentative entry must not become a birth. */
        if (facts_chunk (core, &self->last.key, &found) != DFS_OK ||
            found.carried > core->log_index)
            continue;
        self->batch[self->n].index = found.carried;
        self->unanswered += order_replicas (core, &found);
        bytes += found.length;
    }
    self->more = n == BATCH_CHUNKS || (int)self->n < n;
    schedule (core, BATCH_TIMEOUT);
}

static void on_proposed (core_t *core, int code)
{
    if (code != DFS_OK)
        core_log (core, LOG_WARN, "offload_refused", "code=%d", code);
}

static void end_batch (core_t *core)
{
    offload_t *self = core->offload;

    for (size_t i = 0; i < self->n; i++) {
        const core_reclaim_t row = {.key = self->batch[i].key,
                                    .limit = self->batch[i].index};
        uint32_t workers[CORE_REPLICAS];
        core_chunk_t found;

        if (facts_chunk (core, &row.key, &found) != DFS_OK ||
            found.carried != row.limit)
            continue;
        if (list_confirmed (core, &found, workers) + PLANTED (BUG_OFFLOAD_EARLY) >=
            offload_worth (&found))
            proposals_add (core, PROPOSE_OFFLOADED, &row, on_proposed);
        else
            self->stuck++;
    }
    self->n = self->unanswered = 0;
    if (!self->more || self->stuck > core->figures.carried_stuck)
        core->figures.carried_stuck = self->stuck;
    if (!self->more)
        self->stuck = 0;
    schedule (core, self->more ? MS : core->config.carry_delay_ns);
}

void offload_flush (core_t *core)
{
    offload_t *self = core->offload;

    if (!core->leader)
        return;
    if (self->n == 0) {
        if (carried_bytes (core) == 0) {
            core->figures.carried_stuck = self->stuck = self->due = 0;
            self->more = false;
        } else if (self->due == 0)
            schedule (core, core->config.carry_delay_ns);
        if (self->due == 0 || core->now < self->due ||
            proposals_pending (core, on_proposed) > 0)
            return;
        send_batch (core);
    }
    if (self->unanswered == 0 || core->now >= self->due)
        end_batch (core);
}
