/* SPDX-License-Identifier: MPL-2.0 */
/* The clock, the leader and the oracle of the world in stripe_world.h. */
#include "t/sim/core/stripe_world.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/memory.h"

#define EPOCH      (20000 * SITE_DAY)
#define SETTLE_MAX (900 * SEC)

bool site_hunts;

static void print_copies (const site_t *self)
{
    for (uint32_t c = 0; c < self->config.chunks; c++) {
        const site_copies_t *disks = &self->chunks[c].disks;

        fprintf (stderr, "# chunk %u refs %" PRIu64 ":", c, self->chunks[c].refs);
        for (uint32_t i = 0; i < disks->n; i++)
            fprintf (stderr, " w%u:%x/%02x%s", disks->of[i].worker, disks->of[i].part,
                     (unsigned)(disks->of[i].stripe.id & 0xff),
                     disks->of[i].wrong ? "!" : "");
        fprintf (stderr, "\n");
    }
}

void site_fail (const site_t *self, const char *what, const char *file, int line)
{
    if (site_hunts)
        _exit (1);
    fprintf (stderr, "# %s:%d: failed at %" PRIu64 " ms: %s\n", file, line,
             (uint64_t)(self->now / MS), what);
    print_copies (self);
    abort ();
}

uint64_t site_log_time (const site_t *self)
{
    return EPOCH + self->now;
}

uint32_t site_domain (const site_t *self, uint32_t worker)
{
    return self->config.domains > 0 ? worker % self->config.domains : worker;
}

core_status_t site_status (const site_t *self)
{
    core_status_t status;

    core_status (self->core, &status);
    return status;
}

/* --- the oracle --- */

void site_check_restorable (const site_t *self, uint32_t chunk)
{
    const site_copies_t *disks = &self->chunks[chunk].disks;
    bool restorable = self->chunks[chunk].refs == 0 || self->chunks[chunk].doomed ||
                      self->chunks[chunk].carried;

    for (uint32_t i = 0; i < disks->n; i++) {
        uint32_t indexes = 0;

        if (disks->of[i].worker == self->config.bucket) {
            restorable |= disks->of[i].verified && !disks->of[i].wrong;
            continue;
        }
        for (uint32_t k = 0; k < disks->n; k++)
            if (disks->of[k].stripe.id == disks->of[i].stripe.id && !disks->of[k].wrong)
                indexes |= 1U << disks->of[k].part % 256;
        restorable |= __builtin_popcount (indexes) >= disks->of[i].part / 256;
    }
    REQUIRE (self, restorable);
}

/* Only the workers that are up and not draining count. */
static bool is_settled (const site_t *self, const site_chunk_t *chunk, bool coded)
{
    const chunk_code_t *code = &self->config.code;
    uint32_t replicas = 0, shards = 0, indexes = 0, loads[SITE_WORKERS] = {0};
    uint32_t objects = 0, want = self->config.replicas;
    uint64_t stripe = 0;

    for (uint32_t i = 0; i < chunk->disks.n; i++) {
        const site_copy_t *copy = &chunk->disks.of[i];

        if (!self->workers[copy->worker].up || self->workers[copy->worker].draining)
            continue;
        objects += copy->worker == self->config.bucket;
        replicas += copy->part == 0 && copy->worker != self->config.bucket;
        if (copy->part == 0)
            continue;
        if (copy->wrong || copy->part / 256 != code->k ||
            (stripe && stripe != copy->stripe.id) ||
            ++loads[site_domain (self, copy->worker)] > code->m)
            return false;
        stripe = copy->stripe.id;
        shards++;
        indexes |= 1U << copy->part % 256;
    }
    if (chunk->carried)
        return false;
    if (chunk->refs == 0)
        return !chunk->wanted && replicas + shards + objects == 0;
    if (code->bucket && chunk->stored >= STRIPE_BYTES_MIN)
        return objects == 1 && shards == 0 &&
               replicas == (want > BUCKET_WORTH ? want - BUCKET_WORTH : 0);
    if (objects > 0)
        return false;
    if (!coded || chunk->stored < STRIPE_BYTES_MIN || chunk->stored > STRIPE_BYTES_MAX)
        return replicas == want && shards == 0;
    return replicas == 0 && shards == code->k + code->m &&
           indexes == (1U << shards) - 1;
}

bool site_is_settled (const site_t *self, bool coded)
{
    for (uint32_t c = 0; c < self->config.chunks; c++)
        if (!is_settled (self, &self->chunks[c], coded))
            return false;
    return true;
}

void site_settle (site_t *self, bool coded)
{
    uint64_t limit = self->now + SETTLE_MAX;

    /* Chunks whose workers have yet to return have no job. */
    while (!site_is_settled (self, coded) || site_status (self).memory_chunks > 0 ||
           site_status (self).lost + site_status (self).repair_waiting > 0) {
        REQUIRE (self, self->now < limit);
        site_run (self, SEC);
    }
    const core_status_t status = site_status (self);

    REQUIRE (self, status.coding_running + status.bucket_running == 0 &&
                       status.stripes_degraded == 0);
    REQUIRE (self,
             status.under_replicated == 0 && status.lost == 0 && status.moves == 0);
}

/* --- time --- */

void site_later (site_t *self, uint64_t mean, const site_task_t *task)
{
    site_task_t *copy = memory_zalloc (sizeof *copy);

    *copy = *task;
    copy->process = self->workers[task->worker].process;
    timer_heap_add (self->agenda, self->now + mean / 2 + rng_below (&self->rng, mean),
                    0, (uintptr_t)copy);
}

/* Actions only schedule tasks, so the core is never stepped from within this loop. */
void site_feed (site_t *self, event_t event)
{
    event.now = self->now;
    event.log_time = site_log_time (self);
    event.log_index = self->index;
    actions_reset (self->actions);
    sim_groups_touch_all (self->groups, self->config.chunks);
    core_step (self->core, &event, self->actions);
    const char *wrong = sim_groups_recount (self->groups, self->core);
    if (wrong)
        site_fail (self, wrong, __FILE__, __LINE__);
    for (size_t i = 0; i < actions_count (self->actions); i++) {
        const action_t *action = actions_at (self->actions, i);

        if (action->type == ACTION_PROPOSE)
            site_propose (self, action);
        site_worker_action (self, i);
        site_client_action (self, action);
    }
}

static void free_task (site_task_t *task)
{
    free (task->rows);
    free (task);
}

static void run_until (site_t *self, uint64_t end, uint64_t steps)
{
    while (self->steps < steps) {
        uint64_t wake = core_wake (self->core), next = timer_heap_next (self->agenda),
                 id;
        uint64_t when = wake < next ? wake : next;
        uint32_t kind;

        self->now = when > end ? end : when > self->now ? when : self->now;
        if (when > end)
            return;
        if (wake < next || !timer_heap_pop (self->agenda, self->now, &kind, &id)) {
            site_feed (self, (event_t){.type = core_waits (self->core) ? EVENT_IDLE
                                                                       : EVENT_TICK});
            continue;
        }
        site_task_t *task = (site_task_t *)(uintptr_t)id;
        const site_worker_t *worker = &self->workers[task->worker];

        if ((task->worker == 0 || (worker->up && worker->process == task->process)) &&
            (task->term == 0 || task->term == self->term))
            task->fn (self, task);
        free_task (task);
    }
}

void site_run (site_t *self, uint64_t duration)
{
    run_until (self, self->now + duration, UINT64_MAX);
}

bool site_run_to_step (site_t *self, uint64_t steps)
{
    run_until (self, self->now + 60 * SEC, steps);
    return self->steps >= steps;
}

/* --- the leader --- */

void site_announce_member (site_t *self, uint32_t worker)
{
    event_t event = {.type = EVENT_MEMBER,
                     .u.member = {.id = worker,
                                  .port = 7000,
                                  .bucket = worker == self->config.bucket,
                                  .draining = self->workers[worker].draining,
                                  .removed = self->workers[worker].removed}};

    snprintf (event.u.member.name, sizeof event.u.member.name, "w%u", worker);
    if (self->config.hosts)
        snprintf (event.u.member.host, sizeof event.u.member.host, "h%u", worker);
    snprintf (event.u.member.location, sizeof event.u.member.location, "rack%u/host%u",
              self->config.racks[worker], site_domain (self, worker));
    site_feed (self, event);
}

void site_set_policy (site_t *self, uint32_t replicas, chunk_code_t code)
{
    code.match_replicas = self->config.accepted ? 0 : replicas;
    self->config.replicas = replicas;
    self->config.code = code;
    site_append_entry (self);
    site_feed (self, (event_t){.type = EVENT_POLICY,
                               .u.policy = {.id = 1,
                                            .replicas = replicas,
                                            .min_replicas = replicas,
                                            .code = code}});
}

void site_new_leader (site_t *self, bool keep_table)
{
    const core_config_t config = {.seed = rng_next (&self->rng),
                                  .facts = site_facts (self),
                                  .now = self->now,
                                  .upload_timeout_ns = 20 * SEC,
                                  .repair_hold_ns = 20 * SEC,
                                  .trim_delay_ns = 3 * SEC,
                                  .pass_ns = 120 * SEC,
                                  .carry_budget = self->config.carry_budget,
                                  .session_window = self->config.session_window,
                                  .shard_delay_ns = self->config.shard_delay_ns,
                                  .stripe_check_ns = self->config.stripe_check_ns};

    core_destroy (&self->core);
    self->core = core_new (&config);
    self->term++;
    for (uint32_t w = 1; w <= self->config.workers; w++) {
        self->workers[w].welcomed = false;
        self->workers[w].marked_incarnation *= keep_table;
        for (uint32_t c = 0; !keep_table && c < self->config.chunks; c++)
            site_remove (&self->chunks[c].table, w, -1);
        site_announce_member (self, w);
    }
    site_set_policy (self, self->config.replicas, self->config.code);
    site_feed (self, (event_t){.type = EVENT_ROLE, .u.role = {true, 1, self->term}});
    site_feed (self, (event_t){.type = EVENT_SESSION_OPEN, .u.session = {.id = 1}});
    for (uint32_t w = 1; w <= self->config.workers; w++)
        site_greet (self, w);
}

site_t *site_new (const site_config_t *config)
{
    site_t *self = memory_zalloc (sizeof *self);

    self->config = *config;
    if (config->capacity == 0)
        self->config.capacity = 100 * GIB;
    rng_seed (&self->rng, config->seed);
    self->actions = actions_new ();
    self->agenda = timer_heap_new ();
    self->now = SEC;
    site_new_leader (self, false);
    for (uint32_t w = 1; w <= config->workers; w++) {
        self->workers[w].incarnation = 1;
        site_start_worker (self, w);
    }
    site_later (self, MS, &(site_task_t){.fn = site_heartbeats});
    site_later (self, SEC, &(site_task_t){.fn = site_retry_uploads});
    for (uint32_t c = 0; c < config->chunks; c++) {
        /* Chunk 1 is compressed, chunk 2 is too small to be coded, and 3 too large. */
        self->chunks[c].length = c == 3 ? 17 * MIB : 4 * MIB;
        self->chunks[c].stored = c == 1   ? 3 * MIB + 5
                                 : c == 2 ? MIB - 1
                                          : self->chunks[c].length;
        if (config->carry_budget)
            self->chunks[c].length = self->chunks[c].stored = 64 * KIB;
        self->chunks[c].wanted = !config->carry_budget;
    }
    return self;
}

void site_destroy (site_t **self_p)
{
    site_t *self = *self_p;
    uint32_t kind;
    uint64_t id;

    while (timer_heap_pop (self->agenda, UINT64_MAX, &kind, &id))
        free_task ((site_task_t *)(uintptr_t)id);
    for (uint32_t w = 0; w < SITE_WORKERS; w++)
        free (self->workers[w].changes);
    sim_groups_destroy (&self->groups);
    timer_heap_destroy (&self->agenda);
    actions_destroy (&self->actions);
    core_destroy (&self->core);
    free (self->times);
    free (self);
    *self_p = NULL;
}
