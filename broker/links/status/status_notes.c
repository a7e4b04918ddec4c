/* SPDX-License-Identifier: MPL-2.0 */
/* Writes the notes of the status reply, which explain faults and running work in plain
 * text. This code runs on the reactor thread. */
#include <inttypes.h>
#include <string.h>

#include "broker/links/health/stall.h"
#include "broker/links/health/state_check.h"
#include "broker/links/membership/registry.h"
#include "broker/links/membership/upgrade.h"
#include "broker/links/status/status.h"
#include "broker/links/workers/backend.h"
#include "msgs/features.h"

#define STATUS_NOTES           64
#define REBALANCE_NOTE_SECONDS 600 /* how long a finished rebalance is shown */

void status_add_note (links_t *self, Dfs__ClusterStatusReply *out, char *text)
{
    if (text && out->n_notes < STATUS_NOTES)
        links_add (self, out, notes, text);
}

static void note_worker (links_t *self, const mail_totals_t *mail,
                         Dfs__ClusterStatusReply *out, size_t i)
{
    const core_status_t *core = &mail->core;
    const Dfs__WorkerStatus *w = out->workers[i];

    if (w->damped_ns > 0)
        status_note (self, out,
                     "%s is flapping (it dropped out and returned %u times): it gets "
                     "no new chunks for %" PRIu64 " s",
                     w->name, w->flaps, (uint64_t)(w->damped_ns / SEC + 1));
    if (w->drained)
        status_note (self, out, "%s is drained and can be removed", w->name);
    else if (strcmp (w->state, "draining") == 0)
        status_note (self, out,
                     "%s is being drained; chunks found so far that still have to "
                     "move: %" PRIu64,
                     w->name, mail->workers[i].leaving);
    else if (strcmp (w->state, "dead") == 0)
        status_note (
            self, out, "%s is dead; %s", w->name,
            core->lost > 0 ? "some chunks have no reachable replica"
            : core->under_replicated > 0
                ? "its chunks are under-replicated until repair has copied them"
            : core->stripes_exposed + core->stripes_weak > 0
                ? "its shards have been rebuilt, but on too few workers"
            : core->health == HEALTH_OK
                ? "all its chunks have replicas on other workers"
                : "its chunks are being checked for missing replicas");
    else if (w->behind)
        status_note (
            self, out,
            "%s is behind in reporting its chunks, so its replicas are not relied on",
            w->name);
}

static const char *plural (uint64_t n)
{
    return n == 1 ? "" : "s";
}

/* Explains why chunks stay under-replicated or cannot be moved. */
static void note_waiting (links_t *self, const core_status_t *core,
                          Dfs__ClusterStatusReply *out)
{
    for (size_t copies = 1; copies <= CORE_REPLICAS; copies++) {
        uint64_t n = core->waiting_few[copies];

        if (n > 0)
            status_note (
                self, out,
                "placement rule not met: %zu replicas are required for %" PRIu64
                " chunk%s, but only %" PRIu64 " worker%s accept%s new chunks",
                copies, n, plural (n), core->takers, plural (core->takers),
                core->takers == 1 ? "s" : "");
    }
    if (core->waiting_moves > 0)
        status_note (self, out,
                     "%" PRIu64
                     " chunk%s cannot be moved: no other worker accepts new chunks",
                     core->waiting_moves, plural (core->waiting_moves));
    if (core->waiting_room > 0)
        status_note (
            self, out,
            "%" PRIu64
            " chunk%s %s waiting for free space: no eligible worker has enough",
            core->waiting_room, plural (core->waiting_room),
            core->waiting_room == 1 ? "is" : "are");
    if (core->stripes_exposed > 0)
        status_note (self, out,
                     "placement rule not met: %" PRIu64
                     " erasure-coded chunk%s would not survive the loss of another "
                     "worker (add a worker, or set the policy to --code off)",
                     core->stripes_exposed, plural (core->stripes_exposed));
    if (core->stripes_weak > 0)
        status_note (self, out,
                     "placement rule not met: %" PRIu64
                     " erasure-coded chunk%s would survive fewer failures than "
                     "replicas; repair needs all workers up and 20%% free (or set the "
                     "policy to --lower-tolerance accept)",
                     core->stripes_weak, plural (core->stripes_weak));
    if (core->coding_too_weak > 0)
        status_note (
            self, out,
            "cannot erasure-code %" PRIu64
            " chunk%s: the shards would survive fewer failures, so the replicas are "
            "kept (choose another code, or set the policy to --lower-tolerance accept)",
            core->coding_too_weak, plural (core->coding_too_weak));
    uint64_t no_domains = core->coding_no_domains - core->coding_too_weak;
    if (no_domains > 0)
        status_note (self, out,
                     "cannot erasure-code %" PRIu64
                     " chunk%s: too few failure domains accept "
                     "shards, so the replicas are kept",
                     no_domains, plural (no_domains));
    if (core->coding_no_room > 0)
        status_note (self, out,
                     "cannot erasure-code %" PRIu64
                     " chunk%s: too many workers are nearly full, "
                     "so the replicas are kept",
                     core->coding_no_room, plural (core->coding_no_room));
    if (core->bucket_blocked > 0)
        status_note (self, out,
                     "cannot move %" PRIu64 " chunk%s to a bucket: no worker with a "
                     "bucket accepts chunks",
                     core->bucket_blocked, plural (core->bucket_blocked));
    if (core->bucket_damaged > 0)
        status_note (self, out,
                     "cannot read %" PRIu64 " chunk%s: a bucket has returned wrong "
                     "bytes or lacks the objects (check them again with 'dfs-client "
                     "admin scrub')",
                     core->bucket_damaged, plural (core->bucket_damaged));
    for (size_t i = 0; i < out->n_placement_unmet; i++) {
        const Dfs__UnmetRule *rule = out->placement_unmet[i];

        status_note (self, out,
                     "placement rule not met: replicas are not in separate failure "
                     "domains at location level %u (such as %s) for %" PRIu64
                     " chunk%s",
                     rule->level, rule->example, rule->chunks, plural (rule->chunks));
    }
}

static void note_balance (links_t *self, const core_status_t *core,
                          Dfs__ClusterStatusReply *out)
{
    double farthest = (double)core->fill_farthest / 10;
    uint64_t ago = core->rebalance_ended_ns / SEC;

    if (core->rebalancing && core->rebalance_moves > 0)
        status_note (self, out,
                     "rebalancing is in progress: %" PRIu64
                     " chunks moved; the largest deviation from the mean disk usage "
                     "(%s) is %.1f percentage points",
                     core->rebalance_moved, out->fill_farthest_worker, farthest);
    else if (core->rebalance_stuck)
        status_note (self, out,
                     "rebalancing stopped %" PRIu64
                     " s ago, because failure domains and chunk sizes allow no better "
                     "balance: %s deviates most, by %.1f percentage points from the "
                     "mean disk usage of %.1f %%",
                     ago, out->fill_farthest_worker, farthest,
                     (double)core->fill_mean / 10);
    else if (core->rebalance_even && ago < REBALANCE_NOTE_SECONDS)
        status_note (self, out,
                     "rebalancing finished %" PRIu64 " s ago: %" PRIu64
                     " chunks moved, and every worker is within %.1f percentage points "
                     "of the mean disk usage",
                     ago, core->rebalance_moved, farthest);
}

/* Adds the notes about this broker. */
static void note_broker (links_t *self, const core_status_t *core,
                         Dfs__ClusterStatusReply *out)
{
    char *clock = state_check_clock_note (self);

    status_add_note (self, out, stall_note (self));
    status_add_note (self, out, clock);
    if (clock && strcmp (out->health, core_health_name (HEALTH_OK)) == 0)
        out->health = links_strdup (self, core_health_name (HEALTH_DEGRADED));
    if (self->time.jump)
        status_note (
            self, out,
            "the clock of broker %s has jumped by %lld s: pruning and expiry are "
            "suspended until the clock is corrected or the broker is restarted",
            self->config.broker->name, (long long)self->time.jump / (long long)SEC);
    if (self->leads && !core->knows)
        status_note (self, out,
                     "repair is waiting until every worker has reported its chunks");
    if (self->config.cluster->memory_durability)
        status_note (
            self, out,
            "durability = memory: writes are acknowledged before they reach the disk");
}

/* Adds the notes about the redundancy of the metadata. */
static void note_metadata (links_t *self, Dfs__ClusterStatusReply *out)
{
    uint32_t replicas = registry_replicas (self->registry, 0);

    /* Inline data has one replica for each voter, even if its policy has since been
     * changed to require more. */
    if (out->inline_bytes > 0 && self->voters > 0 && self->voters < replicas)
        status_note (
            self, out,
            "small files stored inline in the metadata are on only %u broker%s, but "
            "replicas = %u: write these files again to store them on workers",
            self->voters, plural (self->voters), replicas);
    status_add_note (self, out, backend_backup_warning (self));
    if (self->bounds.keys.rewrapping)
        status_note (self, out,
                     "a rotation of the master key is not finished: keep the old keys, "
                     "and run 'dfs-client admin encryption %s' again",
                     self->bounds.keys.previous ? "rotate" : "recover");
}

/* Warns of each history lock that is about to get shorter, or is not fully enforced. */
static void note_locks (links_t *self, Dfs__ClusterStatusReply *out)
{
    const mail_directory_t *directory = self->registry->directory;
    char old[32], new[32], left[32];

    for (size_t i = 0; i < directory->n_policies; i++) {
        const Dfs__Policy *policy = directory->policies[i];
        const char *name = policy->name ? policy->name : "default";
        const Dfs__FormerLock *last =
            policy->n_former_locks ? policy->former_locks[policy->n_former_locks - 1]
                                   : NULL;

        if (last && last->until > directory->running_ns)
            status_note (
                self, out,
                "the history lock of policy %s changes from %s to %s in %s (to cancel "
                "this, set the old --lock again with 'dfs-client admin policy set')",
                name, units_format_duration (old, sizeof old, last->lock_ns),
                policy->lock_ns
                    ? units_format_duration (new, sizeof new, policy->lock_ns)
                    : "none",
                units_format_duration (
                    left, sizeof left,
                    ((last->until - directory->running_ns) / SEC + 1) * SEC));
        if (policy->lock_ns && directory->level < FEATURE_PATH_RETENTION)
            status_note (self, out,
                         "the history lock of policy %s does not protect the parent "
                         "directories: run 'dfs-client admin upgrade'",
                         name);
    }
}

/* Adds the faults that workers report, and warns if too few workers are up. */
static void note_troubles (links_t *self, Dfs__ClusterStatusReply *out)
{
    uint32_t replicas = registry_replicas (self->registry, 0);
    size_t usable = 0;

    for (size_t i = 0; i < out->n_workers; i++)
        usable += strcmp (out->workers[i]->state, "up") == 0 ||
                  strcmp (out->workers[i]->state, "suspect") == 0;
    if (usable < replicas)
        status_note (self, out, "too few workers are up: %zu, but replicas = %u",
                     usable, replicas);
    for (size_t i = 0; i < out->n_workers; i++) {
        const Dfs__WorkerStatus *w = out->workers[i];

        if (w->trouble)
            status_note (self, out, "%s: %s", w->name, w->trouble);
        if (w->scrub_passes)
            status_note (self, out, "%s: a scrub is in progress", w->name);
        status_add_note (self, out, upgrade_note (self, w));
    }
}

void status_notes (links_t *self, const mail_totals_t *mail,
                   Dfs__ClusterStatusReply *out)
{
    const core_status_t *core = &mail->core;
    char left[32];

    const enum core_health brokers = status_broker_notes (self, out);
    if ((int)brokers > core->health)
        out->health = links_strdup (self, core_health_name (brokers));
    note_broker (self, core, out);
    note_troubles (self, out);
    note_metadata (self, out);
    note_locks (self, out);
    if (core->repair_held)
        status_note (
            self, out,
            "repair is paused for another %s, because too many workers became "
            "unreachable at once (resume it with 'dfs-client admin repair resume')",
            units_format_duration (left, sizeof left,
                                   (core->repair_held_ns / SEC + 1) * SEC));
    note_waiting (self, core, out);
    if (core->surplus > 0)
        status_note (self, out,
                     "%" PRIu64
                     " chunks are over-replicated; each extra replica is deleted after "
                     "the remaining replicas have been verified",
                     core->surplus);
    if (out->reclaim_held)
        status_note (
            self, out,
            "reclaim is paused: %s (resume it with 'dfs-client admin reclaim resume')",
            out->reclaim_why);
    note_balance (self, core, out);
    for (size_t i = 0; i < mail->n_quotas; i++)
        status_add_note (self, out, links_strdup (self, mail->quotas[i]));
    for (size_t i = 0; i < out->n_workers; i++)
        note_worker (self, mail, out, i);
}
