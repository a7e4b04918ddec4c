/* SPDX-License-Identifier: MPL-2.0 */
/* Finds background work that is late, paused or stuck, and policies that refuse writes
 * or whose history lock is about to get shorter. */
#include "broker/links/conditions/conditions.h"
#include "broker/links/membership/registry.h"

/* The totals can be a second old. */
#define JOB_PAUSE_MAX  (3 * SEC)
#define BACKUP_AGE_MAX (60 * SEC)
#define SCAN_REST      20 /* the pause after a scan, as a multiple of its duration */

static void check_jobs (const namespace_totals_t *totals, uint64_t now,
                        condition_list_t *list)
{
    if (totals->jobs > 0 && now < totals->job_futile_ns + JOB_PAUSE_MAX)
        condition_add (list, COND_JOB_STUCK, NULL,
                       "a background job repeats a step without progress");
    else if (totals->jobs > 0 && now > totals->job_step_ns + JOB_PAUSE_MAX)
        condition_add (list, COND_JOB_STUCK, NULL,
                       "a background job is unfinished, but takes no steps");
}

/* A worker that fails to write its backup also reports that itself, and sooner. */
static void check_backup (const links_t *links, condition_list_t *list)
{
    if (links->registry->n_workers > 0 &&
        links_time_since (links, links->role_at) > BACKUP_AGE_MAX &&
        links_time_since (links, links->backup_confirmed_at) > BACKUP_AGE_MAX)
        condition_add (list, COND_METADATA_BACKUP_OLD, NULL,
                       "no worker has updated its copy of the metadata for a minute: "
                       "if all brokers are lost now, the later changes are lost");
}

/* The name and the error may contain paths, so the conditions are restricted. */
static void check_scheduled_backup (const Dfs__ScheduledBackup *backup, uint64_t now,
                                    condition_list_t *list)
{
    const uint64_t since =
        backup->succeeded_ns ? backup->succeeded_ns : backup->scheduled_ns;
    const char *job = backup->directory ? "directory synchronization on" : "backup";
    Dfs__Condition *c;
    char age[32];

    if (backup->error) {
        c = condition_add (
            list, backup->directory ? COND_DIRECTORY_SYNC_FAILED : COND_BACKUP_FAILED,
            backup->name, "the %s %s has failed: %s", job, backup->name, backup->error);
        c->restricted = true;
    }
    if (now <= since || now - since <= backup->max_age_ns)
        return;
    c = condition_add (
        list, backup->directory ? COND_DIRECTORY_SYNC_OVERDUE : COND_BACKUP_OVERDUE,
        backup->name, "the %s %s %s %s ago", job, backup->name,
        backup->succeeded_ns ? "last succeeded"
                             : "has not succeeded since it was scheduled",
        units_format_duration (age, sizeof age, (now - since) / SEC * SEC));
    c->restricted = true;
    c->since_ns = since + backup->max_age_ns;
}

static void check_lock (const Dfs__Policy *policy, uint64_t running,
                        condition_list_t *list)
{
    const char *name = policy->name ? policy->name : "default";
    const Dfs__FormerLock *last = policy->n_former_locks
                                      ? policy->former_locks[policy->n_former_locks - 1]
                                      : NULL;
    char old[32], new[32], left[32];

    if (last && last->until > running)
        condition_add (
            list, COND_HISTORY_LOCK_SHORTENING, name,
            "the history lock of policy %s changes from %s to %s in %s", name,
            units_format_duration (old, sizeof old, last->lock_ns),
            policy->lock_ns ? units_format_duration (new, sizeof new, policy->lock_ns)
                            : "none",
            units_format_duration (left, sizeof left,
                                   ((last->until - running) / SEC + 1) * SEC));
}

void conditions_policy_use_done (links_t *links, const mail_totals_t *mail)
{
    registry_t *self = links->registry;

    self->policy_scan_at =
        links->now + SCAN_REST * (links->now - self->policy_scan_began);
    if (mail->use.directories + mail->use.files > 0)
        map_put (self->used_policies, mail->use.policy, self);
    else if (mail->code == 0)
        map_remove (self->used_policies, mail->use.policy);
}

/* The core judges the default policy, and a variant applies only to single files. Other
 * policies that refuse writes take turns in a scan for an inode that uses them. */
static void check_writes (links_t *links, const Dfs__Policy *policy,
                          const core_status_t *core, condition_list_t *list)
{
    registry_t *self = links->registry;
    const char *name = policy->name ? policy->name : "default";
    const bool exceeds = policy->replicas > core->members;

    if (core->writes_need || policy->variant_of || policy->replicas > REPLICAS_MAX ||
        policy->min_replicas > REPLICAS_MAX ||
        !core->refuses[policy->replicas][policy->min_replicas]) {
        map_remove (self->used_policies, policy->id);
        return;
    }
    if (policy->id > self->scanned_policy && links->now >= self->policy_scan_at) {
        mail_totals_t *mail = mail_new (MAIL_TOTALS, sizeof *mail);
        self->scanned_policy = mail->use.policy = policy->id;
        self->policy_scan_began = links->now;
        self->policy_scan_at = UINT64_MAX;
        storage_push (links->storage, &mail->head);
    }
    if (map_get (self->used_policies, policy->id))
        condition_add (
            list, exceeds ? COND_POLICY_EXCEEDS_WORKERS : COND_WRITES_REFUSED,
            exceeds ? name : NULL,
            "writes with replicas = %u are refused (policy %s): too few workers %s",
            policy->replicas, name, exceeds ? "exist" : "accept new chunks");
}

void conditions_maintenance (links_t *links, const mail_totals_t *mail,
                             Dfs__ClusterStatusReply *out, condition_list_t *list)
{
    const mail_directory_t *directory = links->registry->directory;

    (void)out;
    if (links->leads) {
        check_jobs (&mail->totals, links_log_time (links), list);
        check_backup (links, list);
    }
    if (mail->hold.held)
        condition_add (list, COND_RECLAIM_PAUSED, NULL, "reclaim is paused: %s",
                       mail->hold.why);
    for (size_t i = 0; i < directory->seed.n_backups; i++)
        check_scheduled_backup (directory->seed.backups[i], links_log_time (links),
                                list);
    for (size_t i = 0; i < directory->n_policies; i++) {
        check_lock (directory->policies[i], directory->running_ns, list);
        check_writes (links, directory->policies[i], &mail->core, list);
    }
    if (links->now >= links->registry->policy_scan_at) /* each has had its turn */
        links->registry->scanned_policy = 0;
}
