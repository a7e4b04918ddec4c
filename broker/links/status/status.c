/* SPDX-License-Identifier: MPL-2.0 */
/* Fills in the workers, counters and placement rules of the status reply. */
#include "broker/links/status/status.h"

#include <stdlib.h>
#include <string.h>

#include "broker/links/conditions/conditions.h"
#include "broker/links/membership/registry.h"
#include "broker/links/membership/upgrade.h"
#include "broker/links/status/lost_files.h"
#include "broker/links/transport/reply.h"
#include "common/clock.h"
#include "common/memory.h"

#define SET_FROM_CORE(field, source, ...) STATUS_SET (field, core->source)
#define SET_RELAYED(field, ...)           STATUS_SET (field, *relayed++)

static Dfs__FormUsage *usage_row (links_t *self, uint32_t tier, uint32_t form,
                                  const form_usage_t *usage)
{
    Dfs__FormUsage *row = links_new_message (self, form_usage);

    row->form = form;
    row->copies = usage->copies;
    row->true_bytes = usage->true_bytes;
    row->stored_bytes = usage->stored_bytes;
    message_set (row, disk_class, tier);
    return row;
}

static Dfs__WorkerStatus *worker_status_of (links_t *self,
                                            const core_worker_status_t *w)
{
    Dfs__WorkerStatus *out = links_new_message (self, worker_status);
    const event_heartbeat_t *beat = &w->beat;
    out->name = links_strdup (self, w->member.name);
    out->endpoint = links_printf (self, "%s:%u", w->member.host, w->member.port);
    out->state = links_strdup (self, worker_state_name (w->state));
    out->condition = links_strdup (self, worker_condition_name (w->condition));
    out->location = links_strdup (self, w->member.location);
    if (beat->received_ns) {
        const uint64_t *relayed = beat->relayed;

        RELAYED_COUNTERS (SET_RELAYED)
        message_set (out, clock_received_ns, beat->received_ns);
    }
    WORKER_COUNTERS (STATUS_SET)
    out->bytes_free = beat->capacity > beat->used ? beat->capacity - beat->used : 0;
    message_set (out, id, w->member.id);
    const Dfs__Member *member = registry_worker_by_id (self->registry, w->member.id);
    if (member && member->has_key)
        message_set (out, key, member->key);
    message_set (out, sealed_port, w->member.sealed_port); /* may change at a restart */
    message_set (out, behind, w->behind);
    message_tell (out, bucket, w->member.bucket);
    for (uint32_t tier = DISK_SSD; tier < DISK_CLASSES; tier++)
        for (uint32_t form = 0; form < FORMS; form++)
            if (beat->usage.forms[tier][form].copies > 0)
                links_add (
                    self, out, usage,
                    usage_row (self, tier, form, &beat->usage.forms[tier][form]));
    for (size_t i = 0; i < beat->n_disks && !w->member.bucket; i++) {
        Dfs__DiskStatus *disk =
            links_add (self, out, disks, links_new_message (self, disk_status));

        disk->disk_class = beat->disks[i].disk_class;
        disk->capacity = beat->disks[i].capacity;
        disk->used = beat->disks[i].used;
    }
    if (beat->trouble[0])
        out->trouble = links_strdup (self, beat->trouble);
    out->has_heard_ago_ns = w->heard > 0;
    out->heard_ago_ns = self->now > w->heard ? self->now - w->heard : 0;
    return out;
}

/* Adds up the replicas that the worker has reported so far. Their number is unknown
 * while the storage thread is stalled. */
static void fill_replica_totals (const mail_totals_t *mail, Dfs__WorkerStatus *w)
{
    w->has_bytes_live = true;
    w->has_copies = mail->disks != NULL;
    for (size_t k = 0; k < mail->n_disks; k++)
        if (mail->disks[k].worker == w->id) {
            w->bytes_live += mail->disks[k].bytes;
            w->copies += mail->disks[k].copies;
        }
}

static void fill_workers (links_t *self, const mail_totals_t *mail,
                          Dfs__ClusterStatusReply *out)
{
    const core_worker_status_t *list = mail->workers;

    for (size_t i = 0; i < mail->n_workers; i++) {
        Dfs__WorkerStatus *worker =
            links_add (self, out, workers, worker_status_of (self, &list[i]));

        fill_replica_totals (mail, worker);
        /* Clients of all releases add these fields up to the cluster's capacity. The
         * bytes in a bucket appear only in the usage rows. */
        if (list[i].member.bucket)
            worker->bytes_used = worker->bytes_free = worker->bytes_live = 0;
        else if (list[i].state != WORKER_DEAD)
            out->bytes_stored += list[i].beat.used;
    }
    out->has_bytes_stored = true;
}

/* Sums the usage counters in the latest heartbeats of the workers that are not dead. */
static void fill_usage (links_t *self, const mail_totals_t *mail,
                        Dfs__ClusterStatusReply *out)
{
    form_usage_t sums[DISK_CLASSES][FORMS] = {0};

    out->has_bytes_moved_down = out->has_bytes_moved_up = true;
    out->has_workers_uncounted = true;
    for (size_t i = 0; i < mail->n_workers; i++) {
        const core_worker_status_t *worker = &mail->workers[i];
        const tier_usage_t *usage = &worker->beat.usage;

        if (worker->state == WORKER_DEAD || worker->state == WORKER_REMOVED)
            continue;
        out->workers_uncounted += !worker->beat.has_usage;
        out->bytes_moved_down += usage->moved_down;
        out->bytes_moved_up += usage->moved_up;
        for (uint32_t tier = DISK_SSD; tier < DISK_CLASSES; tier++)
            for (uint32_t form = 0; form < FORMS; form++)
                form_usage_add (&sums[tier][form], &usage->forms[tier][form]);
    }
    for (uint32_t tier = DISK_SSD; tier < DISK_CLASSES; tier++)
        for (uint32_t form = 0; form < FORMS; form++)
            if (sums[tier][form].copies > 0)
                links_add (self, out, usage,
                           usage_row (self, tier, form, &sums[tier][form]));
}

/* Lists the failure domain levels at which the placement rule is not met, each with an
 * example domain. */
static void fill_unmet_rules (links_t *self, const core_status_t *core,
                              Dfs__ClusterStatusReply *out)
{
    for (size_t level = 0; level < CORE_DOMAIN_LEVELS; level++) {
        const char *at = out->n_workers > 0 ? out->workers[0]->location : "";
        Dfs__UnmetRule *rule;
        size_t len = 0;

        if (core->crowded[level] == 0)
            continue;
        for (size_t k = 0; k <= level && at[len]; k++)
            len += strcspn (at + len + (k > 0), "/") + (k > 0);
        rule = links_add (self, out, placement_unmet,
                          links_new_message (self, unmet_rule));
        rule->level = (uint32_t)level + 1;
        rule->chunks = core->crowded[level];
        rule->example = links_printf (self, "%.*s", (int)len, at);
    }
}

static uint64_t follower_reads (const links_t *self)
{
    journal_stats_t journal;

    journal_stats (self->journal, &journal);
    return journal.role == JOURNAL_LEADER ? journal.follower_reads : 0;
}

static uint64_t count_backups (const mail_directory_t *directory)
{
    uint64_t n = 0;

    for (size_t i = 0; i < directory->seed.n_backups; i++)
        n += !directory->seed.backups[i]->directory;
    return n;
}

static uint64_t newest_backup_age (links_t *self)
{
    const mail_directory_t *directory = self->registry->directory;
    const uint64_t now = links_log_time (self);
    uint64_t newest = 0;

    for (size_t i = 0; i < directory->seed.n_backups; i++)
        if (!directory->seed.backups[i]->directory &&
            directory->seed.backups[i]->succeeded_ns > newest)
            newest = directory->seed.backups[i]->succeeded_ns;
    return !newest ? COUNTER_UNSET : now > newest ? now - newest : 0;
}

static void fill_counters (links_t *self, const mail_totals_t *mail,
                           Dfs__ClusterStatusReply *out)
{
    const core_status_t *core = &mail->core;
    const namespace_totals_t *totals = &mail->totals;
    const uint64_t backups_scheduled = count_backups (self->registry->directory);
    const uint64_t file_backup_age_ns = newest_backup_age (self);

    CORE_COUNTERS (SET_FROM_CORE)
    CLUSTER_COUNTERS (STATUS_SET)
    out->reads += follower_reads (self);
    message_set (out, repair_no_worker, core->waiting_moves);
    for (size_t i = 0; i <= CORE_REPLICAS; i++)
        out->repair_no_worker += core->waiting_few[i];
    message_set (out, clock_ns, clock_wall ());
    message_set (out, rebalance_end, core->rebalance_stuck ? 2 : core->rebalance_even);
    out->has_rebalance_ended_ago_ns = out->rebalance_end > 0;
    out->rebalance_ended_ago_ns = core->rebalance_ended_ns;
}

Dfs__ClusterStatusReply *status_build (links_t *self, const mail_totals_t *mail,
                                       bool show_paths)
{
    const core_status_t *core = &mail->core;
    Dfs__ClusterStatusReply *out;

    out = links_new_message (self, cluster_status_reply);
    out->cluster = links_strdup (self, self->config.cluster->name);
    out->epoch = links_epoch (self);
    status_fill_brokers (self, mail, memory_resident (), out);
    fill_workers (self, mail, out);
    fill_usage (self, mail, out);
    fill_counters (self, mail, out);
    fill_unmet_rules (self, core, out);
    if (mail->hold.held)
        out->reclaim_why = links_strdup (self, mail->hold.why);
    out->fill_farthest_worker = links_strdup (self, "");
    for (size_t i = 0; i < out->n_workers; i++)
        if (out->workers[i]->id == core->fill_farthest_worker)
            out->fill_farthest_worker = out->workers[i]->name;
    if (self->leads && self->backup_confirmed_at > self->role_at)
        message_set (out, backup_age_ns, self->now - self->backup_confirmed_at);
    upgrade_fill_status (self, out);
    conditions_fill_status (self, mail, show_paths, out);
    status_notes (self, mail, out);
    out->policy = self->registry->directory->policy;
    out->security =
        links_strdup (self, self->config.cluster->secure ? "curve" : "none");
    return out;
}

void status_reply (links_t *self, job_t *job, const mail_totals_t *mail)
{
    const bool show_paths = registry_can_read_all (self->registry, job->user);
    Dfs__ClusterStatusReply *out = status_build (self, mail, show_paths);

    lost_files_fill_status (self, out);
    if (!show_paths)
        out->n_lost_paths = 0;
    reply_with (self, job, &out->base);
    job_release (job);
}
