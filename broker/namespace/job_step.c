/* SPDX-License-Identifier: MPL-2.0 */
/* Each job's step function returns 1 when the job is complete, 0 if work remains, or a
 * negative code. */
#include "broker/namespace/job_step.h"

#include "broker/namespace/access/restore_gate.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/ops/upload.h"
#include "broker/namespace/records/dirstat.h"
#include "broker/namespace/records/job.h"
#include "broker/namespace/records/recount.h"
#include "broker/namespace/restore/restore.h"
#include "broker/namespace/restore/restore_links.h"
#include "broker/namespace/retention/erase.h"
#include "broker/namespace/retention/snapshot.h"

enum { STEP_MIN = 16 };

int op_job_step (op_t *op, const Dfs__OpJobStep *step, dfs_error_t *err)
{
    if (step->max_records < STEP_MIN || step->max_records > ENTRY_RECORDS)
        return fail (err, DFS_EINVAL, "a step takes %d to %d records", STEP_MIN,
                     ENTRY_RECORDS);
    uint8_t key[KEY_MAX];
    size_t len = key_id (key, step->job);
    Dfs__RecJob *job;
    int rc = table_read (op->view, T_JOB, key, len, &dfs__rec_job__descriptor,
                         op->scratch, &job, err);
    if (rc == 0)
        return fail (err, DFS_ENOENT, "no such job");
    if (rc < 0)
        return rc;
    if (step->job != op->ns->counters[C_RESTORE_JOB] &&
        restore_gate_history (op, err) < 0)
        return DFS_EAGAIN;
    op->limit = step->max_records - 1; /* reserve one for the job's own record */
    switch (job->kind) {
    case DFS__JOB_KIND__JOB_REMOVE_TREE:
        rc = job_remove_below (op, job->root, job->parent, &job->current, err);
        break;
    case DFS__JOB_KIND__JOB_UPLOAD:
        rc = upload_clear (op, job, err);
        break;
    case DFS__JOB_KIND__JOB_ERASE:
        rc = erase_step (op, job, err);
        break;
    case DFS__JOB_KIND__JOB_COPIED:
        rc = restore_links_step (op, job, err);
        break;
    case DFS__JOB_KIND__JOB_SNAPSHOT:
        rc = snapshot_step (op, job, err);
        break;
    case DFS__JOB_KIND__JOB_COUNT:
        rc = dirstat_backfill_step (op, job, err);
        break;
    case DFS__JOB_KIND__JOB_RECOUNT:
        rc = recount_step (op, job, err);
        break;
    case DFS__JOB_KIND__JOB_RESTORE:
    case DFS__JOB_KIND__JOB_ROLLBACK:
        if (!restore_needs_leader (job, op->time))
            return fail (err, DFS_EAGAIN, "its client goes on with it");
        rc = job->restore ? restore_step (op, job, err)
                          : restore_level2_abandon (op, job, err);
        break;
    default:
        return broken (op->view, err, DFS_EVERSION, "a job has an unknown type",
                       step->job);
    }
    if (rc < 0)
        return rc;
    if (rc > 0) {
        op->ns->counters[C_JOBS]--;
        return table_del (op, T_JOB, key, len, err);
    }
    set_field (job, done, job->done + op->records);
    set_field (op->result, job, step->job);
    return job_write (op, step->job, job, PUT_ANY, err);
}
