/* SPDX-License-Identifier: MPL-2.0 */
/* Decides when to rebalance and how fast, and walks the replicas of the fullest worker
 * to find chunks to move. */
#include "broker/core/chunks/balance_private.h"
#include "broker/core/chunks/repair.h"

const core_part_t balance_part = {.size = sizeof (balance_t)};

void balance_begin (core_t *core)
{
    balance_t *self = core->balance;

    self->start_logged = false;
    self->end = END_NONE;
    self->next = core->now + CHECK_FAST;
    core_alarm (core, TIMER_BALANCE, self->next);
}

void balance_request (core_t *core, const event_t *event)
{
    (void)event;
    core->balance->manual = true;
    core->balance->pause = 0;
    core->balance->next = core->now;
    core_ring (core, TIMER_BALANCE);
}

/* --- starting and stopping --- */

/* Records and logs the end of a run. A later walk that ends in the same way without
 * moving anything is not logged again. */
static void record_end (core_t *core, enum balance_end how)
{
    balance_t *self = core->balance;

    if (self->end == how && !self->start_logged)
        return;
    core_log (core, LOG_INFO, "rebalance_ends",
              "mean=%llu farthest=%llu moved=%llu as_even_as_possible=%d",
              (unsigned long long)core->figures.fill_mean,
              (unsigned long long)core->figures.fill_farthest,
              (unsigned long long)core->figures.rebalance_moved, how == END_STUCK);
    self->start_logged = false;
    self->end = how;
    self->ended_at = core->now;
}

/* Starts or stops rebalancing, depending on the largest deviation from the mean
 * fill. */
static void check_imbalance (core_t *core)
{
    balance_t *self = core->balance;
    bool moving = core->figures.rebalance_moves > 0;

    self->wait = false;
    core->figures.rebalance_refused = false;
    self->active =
        self->n_workers > 1 &&
        (core->figures.fill_farthest >
             (self->manual || self->active ? STOP_DEVIATION : START_DEVIATION) ||
         PLANTED (BUG_BALANCE_EVER));
    core->figures.rebalance_looks++;
    if (!self->active && !moving) {
        self->manual = false;
        if (self->start_logged || self->end == END_STUCK)
            record_end (core, END_EVEN);
    }
    self->next = core->now + (self->active || moving ? CHECK_FAST : CHECK_SLOW);
}

/* --- moves --- */

static bool may_start_move (const core_t *core)
{
    const balance_t *self = core->balance;
    const core_status_t *now = &core->figures;
    const uint64_t divisor =
        !self->manual && repair_clients_busy (core) ? BUSY_DIVISOR : 1;

    /* A refused move would be planned again at once, so it waits for the next check. */
    return !now->rebalance_refused && now->rebalance_moves < MOVES_MAX / divisor &&
           now->rebalance_bytes < BYTES_MAX / divisor &&
           (self->manual || core->now >= self->paced);
}

/* Returns the utilization of the busiest disk among the workers with moves. */
static uint32_t utilization (const core_t *core)
{
    uint32_t most = 0;
    size_t n;
    worker_t *const *all = members_all (core, &n);

    for (size_t i = 0; i < n; i++)
        if ((all[i]->moved || all[i]->moving != 0) && all[i]->beat.disk_permille > most)
            most = all[i]->beat.disk_permille;
    for (size_t i = 0; i < n; i++)
        all[i]->moved = false;
    return most;
}

/* Scales the rate that the moves have achieved by the ratio of the desired to the
 * measured utilization, but at most doubles it. Each change waits for the heartbeats
 * that show the effect of the previous one. */
static void adjust_rate (core_t *core)
{
    balance_t *self = core->balance;
    const uint64_t passed = core->now - self->rate_at;
    const bool busy = repair_clients_busy (core);
    const uint64_t goal = busy ? UTILIZATION_BUSY : UTILIZATION;
    const uint64_t least = RATE_MIN * self->n_workers / (busy ? BUSY_DIVISOR : 1);

    if (passed < CHECK_FAST || passed < 2 * core->config.heartbeat_ns)
        return;
    const uint64_t measured = utilization (core);
    const uint64_t achieved = self->started * (SEC / MS) / (passed / MS);

    self->rate = achieved < self->rate ? achieved : self->rate;
    self->rate = 2 * measured < goal ? 2 * self->rate : self->rate * goal / measured;
    if (self->rate < least)
        self->rate = least;
    self->started = 0;
    self->rate_at = core->now;
}

/* Limits the rate of automatic rebalancing. The next move may start only when LENGTH
 * more bytes would have been transferred at that rate. */
static void pace (core_t *core, uint32_t target, uint64_t length)
{
    balance_t *self = core->balance;
    const uint64_t cost = length > MOVE_COST_MIN ? length : MOVE_COST_MIN;

    adjust_rate (core);
    members_find (core, self->source)->moved = true;
    members_find (core, target)->moved = true;
    self->started += cost;
    /* A late timer must not lower the rate. */
    if (self->paced + CATCH_UP < core->now)
        self->paced = core->now - CATCH_UP;
    if (self->rate > 0)
        self->paced += cost * SEC / self->rate;
}

static bool visit_chunk (core_t *core, const reclaim_row_t *row,
                         const core_chunk_t *found)
{
    balance_t *self = core->balance;
    uint64_t bytes;
    uint32_t target = 0;
    uint16_t part = 0;

    (void)row;
    if (self->walk_source != self->source || !may_start_move (core))
        return false; /* another worker is now the fullest, or a limit is reached */
    if (found->refs == 0 || chunks_find (core, &found->key))
        return true;
    if (health_has_replica (core, found, FOR_TRIM, self->source))
        target = balance_target (core, found, &bytes);
    for (uint32_t i = 0; i < found->n_shards && target == 0; i++) {
        if (found->shards[i].worker != self->source)
            continue;
        part = found->shards[i].part;
        target = balance_shard_target (core, found, part, &bytes);
    }
    if (target == 0)
        return true;
    if (!self->start_logged) {
        self->start_logged = true;
        self->end = END_NONE;
        core_log (core, LOG_INFO, "rebalance_begins", "mean=%llu farthest=%llu",
                  (unsigned long long)core->figures.fill_mean,
                  (unsigned long long)core->figures.fill_farthest);
    }
    if (!self->manual)
        pace (core, target, bytes);
    self->found_move = true;
    repair_move (core, chunks_get (core, &found->key), found, part, bytes, self->source,
                 target);
    balance_pick_source (core);
    return true;
}

/* Selects the groups from which the source can give a replica or a shard away. */
static uint64_t select_movable (core_t *core, const core_group_t *group)
{
    const core_chunk_t *sample = &group->sample;
    uint32_t holders[CORE_REPLICAS + CORE_SHARDS];
    uint64_t bytes;

    return sample->refs > 0 &&
                   is_among (core->balance->source, holders,
                             walk_holders (sample, holders)) &&
                   (sample->n_shards > 0 || balance_target (core, sample, &bytes) > 0)
               ? UINT64_MAX
               : 0;
}

/* Begins a walk with the group that follows AFTER. */
static void begin_walk (balance_t *self, uint32_t after)
{
    self->walk =
        (chunk_walk_t){.list = LIST_GROUP, .select = select_movable, .group = after};
    self->walk_source = self->source;
    self->walk_partial = after > 0;
}

/* Handles the end of the source's replicas. The walk restarts if it found a move.
 * Otherwise the workers are as even as domains and chunk sizes allow, and the next
 * check follows after a growing pause. */
static void end_walk (core_t *core)
{
    balance_t *self = core->balance;
    const bool partial = self->walk_partial;

    begin_walk (self, 0);
    if (partial)
        return;
    self->wait = !self->found_move;
    if (self->wait && core->figures.rebalance_moves == 0) {
        if (self->pause < PAUSE_MAX)
            self->pause = self->pause > 0 ? 2 * self->pause : CHECK_SLOW;
        record_end (core, END_STUCK);
        self->active = self->manual = false;
        self->next = core->now + self->pause;
    }
    if (self->found_move)
        self->pause = 0;
    self->found_move = false;
}

static void scan_page (core_t *core)
{
    balance_t *self = core->balance;
    size_t visited;

    /* A random start spreads the moves over the groups. */
    if (self->walk_source != self->source)
        begin_walk (self, (uint32_t)rng_next (&core->rng));
    if (walk_page (core, &self->walk, WALK_COLD_PAGE, &visited, visit_chunk) != DFS_OK)
        end_walk (core);
}

void balance_flush (core_t *core)
{
    balance_t *self = core->balance;

    if (!core->leader || !core_rang (core, TIMER_BALANCE))
        return;
    if (!repair_settled (core)) {
        core_alarm (core, TIMER_BALANCE, core->now + CHECK_FAST);
        return;
    }
    balance_measure (core);
    balance_pick_source (core);
    if (core->now >= self->next)
        check_imbalance (core);
    if (self->active && !self->wait && self->source != 0 && may_start_move (core)) {
        scan_page (core);
        if (self->active && !self->wait && may_start_move (core))
            core_alarm (core, TIMER_BALANCE, core->now + 1);
    }
    core_alarm (core, TIMER_BALANCE, self->next);
    if (self->active && !self->manual && self->paced > core->now)
        core_alarm (core, TIMER_BALANCE, self->paced);
}

void balance_status (const core_t *core, core_status_t *out)
{
    const balance_t *self = core->balance;

    out->rebalancing = self->manual || self->active;
    out->rebalance_even = self->end == END_EVEN;
    out->rebalance_stuck = self->end == END_STUCK;
    out->rebalance_ended_ns = self->end == END_NONE ? 0 : core->now - self->ended_at;
}
