/* SPDX-License-Identifier: MPL-2.0 */
/* A pass covers a span of log time, which corresponds to a range of digests. It reads
 * that range in each deduplication domain. */
#include "broker/core/scan/stripe_audit.h"

#include <string.h>

#include "broker/core/chunks/repair.h"
#include "broker/core/chunks/walk.h"
#include "broker/core/cluster/policies.h"
#include "common/bytes.h"

#define POSITIONS   (1ULL << 32) /* a position is the first four bytes of a digest */
#define PASSES      16           /* in one period, at least */
#define RETRY_DELAY SEC

typedef struct stripe_audit {
    uint64_t done; /* the log time up to which the checks have been started, or 0 */
    bool running;
    uint64_t low, high; /* the positions of the pass, without HIGH */
    uint64_t until;     /* the log time that HIGH stands for */
    chunk_walk_t walk;
} stripe_audit_t;

const core_part_t stripe_audit_part = {.size = sizeof (stripe_audit_t)};

/* Makes the walk continue with the first position of the pass in DOMAIN. */
static void jump (stripe_audit_t *self, uint32_t domain)
{
    copykey_t *after = &self->walk.after.key;

    *after = (copykey_t){.domain = domain - (self->low == 0)};
    memset (after->digest, 0xff, sizeof after->digest);
    put_be32 (after->digest, (uint32_t)(self->low - 1));
    self->walk.begun = domain > 0 || self->low > 0;
}

static void end_pass (stripe_audit_t *self)
{
    self->running = false;
    self->done = self->until;
}

static bool visit_chunk (core_t *core, const reclaim_row_t *row,
                         const core_chunk_t *found)
{
    stripe_audit_t *self = core->stripe_audit;
    const uint64_t position = get_be32 (row->key.digest);

    if (position >= self->high && row->key.domain == UINT32_MAX) {
        end_pass (self);
        return false;
    }
    if (position < self->low || position >= self->high) {
        jump (self, row->key.domain + (position >= self->high));
        return false;
    }
    if (found->n_shards > 0 && health_classify (core, found, &(claim_t){0}).coded)
        repair_audit (core, chunks_get (core, &found->key), found);
    return true;
}

/* Returns the position that is due at OFFSET within the period. */
static uint64_t position_at (const core_t *core, uint64_t offset)
{
    return (uint64_t)((double)offset / (double)core->config.stripe_check_ns *
                      (double)POSITIONS);
}

/* A pass ends at the present, or else at the end of a period. */
static void begin_pass (core_t *core)
{
    stripe_audit_t *self = core->stripe_audit;
    const uint64_t period = core->config.stripe_check_ns;

    if (core->log_time - self->done > period)
        self->done = core->log_time - period;
    const uint64_t start = self->done - self->done % period;

    self->until = core->log_time - start < period ? core->log_time : start + period;
    self->low = position_at (core, self->done - start);
    self->high = position_at (core, self->until - start);
    self->walk = (chunk_walk_t){.list = LIST_CHUNKS};
    self->running = true;
    jump (self, 0);
}

void stripe_audit_flush (core_t *core)
{
    stripe_audit_t *self = core->stripe_audit;
    uint64_t interval = core->config.stripe_check_ns / PASSES;
    size_t visited;

    if (!core->leader)
        return;
    if (interval > core->config.pass_ns)
        interval = core->config.pass_ns;
    /* A new leader repeats the span that the previous one may not have finished. So
     * does a leader whose log time has gone back. */
    if ((self->done == 0 || self->done > core->log_time) && core->log_time > interval)
        self->done = core->log_time - interval;
    if (!self->running && core->log_time > self->done + interval) {
        if (policies_have_code (core)) {
            begin_pass (core);
            core_ring (core, TIMER_STRIPE_AUDIT);
        } else {
            self->done = core->log_time;
        }
    }
    if (!core_rang (core, TIMER_STRIPE_AUDIT) || !self->running)
        return;
    if (!repair_settled (core) || repair_load (core) >= REPAIR_LOAD_HALF) {
        core_alarm (core, TIMER_STRIPE_AUDIT, core->now + RETRY_DELAY);
        return;
    }
    int code = walk_page (core, &self->walk, WALK_COLD_PAGE, &visited, visit_chunk);

    if (code == WALK_END)
        end_pass (self);
    if (self->running)
        core_alarm (core, TIMER_STRIPE_AUDIT, core->now + (code < 0 ? RETRY_DELAY : 1));
}
