/* SPDX-License-Identifier: MPL-2.0 */
/* Finds background work that is late, paused or stuck, and policies that refuse writes
 * or whose history lock is about to get shorter. */
#include "broker/links/conditions/conditions.h"
#include "broker/links/membership/registry.h"

/* The totals can be a second old. */
#define JOB_PAUSE_MAX  (3 * SEC)
#define BACKUP_AGE_MAX (60 * SEC)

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

/* The core judges the default policy. A variant applies only to single files. */
static void check_writes (const Dfs__Policy *policy, const core_status_t *core,
                          condition_list_t *list)
{
    if (!core->writes_need && !policy->variant_of && policy->replicas <= REPLICAS_MAX &&
        policy->min_replicas <= REPLICAS_MAX &&
        core->refuses[policy->replicas][policy->min_replicas])
        condition_add (list, COND_WRITES_REFUSED, NULL,
                       "writes with replicas = %u are refused (policy %s): too few "
                       "workers accept new chunks",
                       policy->replicas, policy->name ? policy->name : "default");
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
    for (size_t i = 0; i < directory->n_backups; i++)
        check_scheduled_backup (&directory->backups[i], links_log_time (links), list);
    for (size_t i = 0; i < directory->n_policies; i++) {
        check_lock (directory->policies[i], directory->running_ns, list);
        check_writes (directory->policies[i], &mail->core, list);
    }
}
