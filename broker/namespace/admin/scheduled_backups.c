/* SPDX-License-Identifier: MPL-2.0 */
/* Implements OpBackupReport. Only a success clears an error or renews the deadline, so
 * scheduling a backup again hides no fault. */
#include "broker/namespace/admin/scheduled_backups.h"

#include <string.h>

#include "broker/namespace/db/tables.h"
#include "msgs/check.h"

enum { BACKUPS_MAX = 16, TEXT_MAX = 512 };

static bool is_valid (const Dfs__OpBackupReport *report)
{
    return report->event >= DFS__BACKUP_EVENT__BACKUP_SCHEDULED &&
           report->event <= DFS__BACKUP_EVENT__BACKUP_UNSCHEDULED &&
           check_text (report->name, TEXT_MAX, "name", NULL) == 0 &&
           (report->event != DFS__BACKUP_EVENT__BACKUP_FAILED ||
            check_text (report->error, TEXT_MAX, "error", NULL) == 0);
}

int op_backup_report (op_t *op, const Dfs__OpBackupReport *report, dfs_error_t *err)
{
    const bool removes = report->event == DFS__BACKUP_EVENT__BACKUP_UNSCHEDULED;
    const Dfs__RecSeed *old = op->ns->seed;
    Dfs__RecSeed seed = *old;
    Dfs__ScheduledBackup backup = DFS__SCHEDULED_BACKUP__INIT, *kept[BACKUPS_MAX];

    if (!is_valid (report))
        return fail_reason (err, DFS_EINVAL, REASON_BACKUP_REPORT_INVALID, TEXT_MAX);
    backup.name = report->name;
    backup.scheduled_ns = op->time;
    backup.has_directory = backup.directory = report->directory;
    seed.backups = kept;
    seed.n_backups = 0;
    for (size_t i = 0; i < old->n_backups && i < BACKUPS_MAX; i++)
        if (strcmp (old->backups[i]->name, report->name) == 0 &&
            !old->backups[i]->directory == !report->directory)
            backup = *old->backups[i];
        else
            kept[seed.n_backups++] = old->backups[i];
    if (seed.n_backups == old->n_backups && (removes || !report->max_age_ns))
        return report->directory
                   ? fail_reason (err, DFS_ENOENT, REASON_NO_DIRECTORY_SYNC)
                   : fail_reason (err, DFS_ENOENT, REASON_NO_SCHEDULED_BACKUP);
    if (seed.n_backups == BACKUPS_MAX)
        return fail_reason (err, DFS_ETOOBIG, REASON_TOO_MANY_BACKUPS, BACKUPS_MAX);
    if (report->max_age_ns)
        backup.max_age_ns = report->max_age_ns;
    if (report->event == DFS__BACKUP_EVENT__BACKUP_SUCCEEDED) {
        backup.succeeded_ns = op->time;
        backup.error = NULL;
    } else if (report->event == DFS__BACKUP_EVENT__BACKUP_FAILED)
        backup.error = report->error;
    if (!removes)
        kept[seed.n_backups++] = &backup;
    const int rc = table_write (op, T_META, "seed", 4, &seed.base, PUT_ANY, err);
    return rc < 0 ? rc : state_load_seed (op->ns, err);
}
