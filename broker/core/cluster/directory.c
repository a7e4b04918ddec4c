/* SPDX-License-Identifier: MPL-2.0 */
/* Publishes the membership: the directory of worker addresses, and the announcements
 * that list dead workers. This file also counts failure domains. It is part of the
 * members module and runs on the storage thread. */
#include <stdlib.h>

#include "broker/core/cluster/members_private.h"

#define STEADY_AFTER (10 * SEC)
#define STEADY_BEATS 10 /* heartbeats between announcements in steady state */

/* Here a failure domain is a complete location path. A domain has failed if all its
 * workers are dead, and the last one died after SINCE and in this term. Bucket workers
 * do not count, because they usually fail with the host of another worker. */
void members_failed_domains (const core_t *core, uint64_t since, size_t *gone,
                             size_t *all)
{
    enum { DEAD_BEFORE = 1, DEAD_SINCE, ALIVE };
    const members_t *self = core->members;
    map_t *seen = map_new (0); /* the highest status of a worker in each domain */
    size_t cursor = 0;
    uintptr_t status;

    for (size_t i = 0; i < self->n_all; i++) {
        const worker_t *worker = self->all[i];
        uint64_t domain = worker->site.domain[TOLERANCE_WORKERS - 1];

        status = worker->state != WORKER_DEAD                   ? ALIVE
                 : worker->since >= since && !worker->long_dead ? DEAD_SINCE
                                                                : DEAD_BEFORE;
        if (!worker->member.bucket && (uintptr_t)map_get (seen, domain) < status)
            map_put (seen, domain, (void *)status);
    }
    *all = map_count (seen);
    *gone = 0;
    while ((status = (uintptr_t)map_next (seen, &cursor)))
        *gone += status == DEAD_SINCE;
    map_destroy (&seen, NULL);
}

static void count_members (members_t *self)
{
    if (!self->stale && self->verdicts)
        return;
    domains_clear (&self->member_domains);
    map_destroy (&self->verdicts, NULL);
    self->verdicts = map_new (0);
    free (self->sites.sites);
    self->sites = (tolerance_cluster_t){
        .sites = memory_zalloc ((self->n_all + 1) * sizeof (tolerance_site_t))};
    for (size_t i = 0; i < self->n_all; i++) {
        if (self->all[i]->member.draining || self->all[i]->member.bucket)
            continue;
        domains_count (&self->member_domains, &self->all[i]->path, 1);
        self->sites.sites[self->sites.n++] = self->all[i]->site;
    }
    tolerance_count (&self->sites);
    self->stale = false;
}

uint32_t members_domains (core_t *core, uint32_t level)
{
    count_members (core->members);
    return core->members->member_domains.levels[level];
}

tolerance_stripe_t members_stripe (const core_t *core, const chunk_code_t *code,
                                   worker_t *const *holders)
{
    tolerance_stripe_t stripe = {.cluster = &core->members->sites,
                                 .k = code->k,
                                 .m = code->m,
                                 .replicas = code->match_replicas};

    count_members (core->members);
    for (size_t i = 0; holders && i < STRIPE_SHARDS_MAX; i++)
        stripe.shards[i] = holders[i] ? &holders[i]->site : NULL;
    return stripe;
}

bool members_keep_tolerance (const core_t *core, const chunk_code_t *code)
{
    enum { UNKNOWN, LOWERS, KEEPS };
    const tolerance_stripe_t stripe = members_stripe (core, code, NULL);
    uint64_t key = (uint64_t)code->match_replicas << 16 | code->k << 8 | code->m;
    uintptr_t verdict = (uintptr_t)map_get (core->members->verdicts, key);

    if (verdict == UNKNOWN) {
        verdict = tolerance_is_possible (stripe, NULL) ? KEEPS : LOWERS;
        map_put (core->members->verdicts, key, (void *)verdict);
    }
    return verdict == KEEPS;
}

uint32_t members_eligible_domains (const core_t *core, uint32_t level)
{
    return core->members->eligible_domains.levels[level];
}

/* --- announcements --- */

static void send_announcement (core_t *core)
{
    members_t *self = core->members;
    action_t *action = actions_add (core->out, ACTION_ANNOUNCE);
    uint32_t *lost =
        actions_alloc (core->out, self->in_state[WORKER_DEAD] * sizeof *lost);
    size_t n = 0;

    for (size_t i = 0; i < self->n_all && n < self->in_state[WORKER_DEAD]; i++)
        if (self->all[i]->state == WORKER_DEAD)
            lost[n++] = self->all[i]->member.id;
    action->u.announce.number = ++self->announcement;
    action->u.announce.directory_version = self->directory;
    action->u.announce.lost = lost;
    action->u.announce.n_lost = n;
}

/* A new leader does not trust earlier deaths, because it may itself have been cut off
 * at the time. Dead workers return to JOINING, which gives them as much time to report
 * as at startup. */
void members_role (core_t *core)
{
    const members_t *self = core->members;

    for (size_t i = 0; core->leader && i < self->n_all; i++) {
        worker_t *worker = self->all[i];

        if (worker->state != WORKER_DEAD)
            continue;
        /* A worker that has long been dead does not count as part of a mass failure
         * when it times out again. */
        worker->long_dead |=
            core->now > worker->since + 2 * core->config.heartbeat_timeout_ns;
        members_set_state (core, worker, WORKER_JOINING);
    }
    core->members->announce = true;
    core->members->directory_changed |= core->leader;
    members_schedule_announce (core);
}

void members_schedule_announce (core_t *core)
{
    core->members->changed_at = core->now;
    core_alarm (core, TIMER_ANNOUNCE, core->now + core->config.heartbeat_ns);
}

/* An announcement can be lost, so it is repeated frequently for a while after a
 * change. */
static void announce_again (core_t *core)
{
    members_t *self = core->members;
    uint64_t interval = core->config.heartbeat_ns;

    self->announce = true;
    self->directory_changed |= self->states_changed;
    if (core->now > self->changed_at + STEADY_AFTER)
        interval *= STEADY_BEATS;
    core_alarm (core, TIMER_ANNOUNCE, core->now + interval);
}

void members_flush (core_t *core)
{
    members_t *self = core->members;

    members_free_removed (self);
    if (core_rang (core, TIMER_ANNOUNCE))
        announce_again (core);
    if (self->directory_changed) {
        action_t *action = actions_add (core->out, ACTION_DIRECTORY);
        core_address_t *workers =
            actions_alloc (core->out, self->n_all * sizeof *workers);

        for (size_t i = 0; i < self->n_all; i++)
            workers[i] = (core_address_t){self->all[i]->member, self->all[i]->state};
        action->u.directory.version = self->directory;
        action->u.directory.workers = workers;
        action->u.directory.n = self->n_all;
        self->directory_changed = self->states_changed = false;
    }
    if (self->announce) {
        self->announce = false;
        send_announcement (core);
    }
}
