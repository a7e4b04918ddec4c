/* SPDX-License-Identifier: MPL-2.0 */
/* Each job's step function returns 1 when the job is complete, 0 if work remains, or a
 * negative code. */
#include "broker/namespace/job_step.h"

#include <stdlib.h>

#include "broker/namespace/access/restore_gate.h"
#include "broker/namespace/admin/audit.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/lifecycle/expiry.h"
#include "broker/namespace/ops/label.h"
#include "broker/namespace/ops/upload.h"
#include "broker/namespace/records/dir_path.h"
#include "broker/namespace/records/dirstat.h"
#include "broker/namespace/records/job.h"
#include "broker/namespace/records/recount.h"
#include "broker/namespace/restore/restore.h"
#include "broker/namespace/restore/restore_links.h"
#include "broker/namespace/retention/erase.h"
#include "broker/namespace/retention/snapshot.h"
#include "common/map.h"
#include "common/memory.h"

enum { STEP_MIN = 16 };

/* Returns a value that changes with the position of JOB and with any stored record. */
static uint64_t fingerprint (const op_t *op, const Dfs__RecJob *job)
{
    uint8_t *packed = memory_zalloc (dfs__rec_job__get_packed_size (job));
    const uint64_t hash = map_hash_bytes (packed, dfs__rec_job__pack (job, packed));

    free (packed);
    return hash + (uint64_t)op->ns->sum;
}

static int step_label (op_t *op, uint64_t id, Dfs__RecJob *job, dfs_error_t *err)
{
    ProtobufCBinaryData path;
    int rc = label_step (op, id, job, err);

    if (rc <= 0 || !job->split)
        return rc;
    rc = dir_path_join (op->view, op->ns->item, op->scratch, job->to_base,
                        &(ProtobufCBinaryData){0, &(uint8_t){0}}, &path, err);
    if (rc >= 0)
        rc = audit_write (op, 0,
                          REASON (REASON_AUDIT_LINKS_SPLIT,
                                  reason_path (0, path.data, path.len - 1), job->split),
                          err);
    return rc < 0 ? rc : 1;
}

int op_job_step (op_t *op, const Dfs__OpJobStep *step, dfs_error_t *err)
{
    op->ns->last_job = step->job;
    if (step->max_records < STEP_MIN || step->max_records > ENTRY_RECORDS)
        return fail_reason (err, DFS_EINVAL, REASON_STEP_LIMIT_INVALID, STEP_MIN,
                            ENTRY_RECORDS);
    uint8_t key[KEY_MAX];
    size_t len = key_id (key, step->job);
    Dfs__RecJob *job;
    int rc = table_read (op->view, T_JOB, key, len, &dfs__rec_job__descriptor,
                         op->scratch, &job, err);
    if (rc == 0)
        return fail_reason (err, DFS_ENOENT, REASON_NO_JOB);
    if (rc < 0)
        return rc;
    if (step->job != op->ns->counters[C_RESTORE_JOB] &&
        restore_gate_history (op, err) < 0)
        return DFS_EAGAIN;
    op->limit = step->max_records - 1; /* reserve one for the job's own record */
    const uint64_t before = fingerprint (op, job);
    switch (job->kind) {
    case DFS__JOB_KIND__JOB_REMOVE_TREE:
        rc = job_remove_below (op, job->root, job->parent, &job->current, err);
        break;
    case DFS__JOB_KIND__JOB_UPLOAD:
        rc = upload_clear (op, job, err);
        break;
    case DFS__JOB_KIND__JOB_ERASE:
        rc = erase_step (op, step->job, job, err);
        if (!op->ns->counters[C_ERASED])
            op->ns->counters[C_ERASED] = op->time;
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
    case DFS__JOB_KIND__JOB_EXPIRY_SCAN:
        rc = expiry_scan_step (op, step->job, job, err);
        break;
    case DFS__JOB_KIND__JOB_RECOUNT:
        rc = recount_step (op, job, err);
        break;
    case DFS__JOB_KIND__JOB_LABEL:
        rc = step_label (op, step->job, job, err);
        break;
    case DFS__JOB_KIND__JOB_RESTORE:
    case DFS__JOB_KIND__JOB_ROLLBACK:
        if (!restore_needs_leader (job, op->time))
            return fail_reason (err, DFS_EAGAIN, REASON_JOB_OF_CLIENT);
        rc = job->restore ? restore_step (op, job, err)
                          : restore_level2_abandon (op, job, err);
        break;
    default:
        return broken (op->view, err, DFS_EVERSION, "a job has an unknown type",
                       step->job);
    }
    op->ns->job_step_ns = op->time;
    if (rc < 0 || (rc == 0 && fingerprint (op, job) == before))
        op->ns->job_futile_ns = op->time;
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

/* --- the order of jobs --- */

/* Reads the first job from *ID on. Returns false at the end. *JOB is NULL if its record
 * is damaged, which its step will report. */
static bool seek_job (namespace_t *self, uint64_t *id, Dfs__RecJob **job)
{
    uint8_t key[KEY_MAX];
    MDB_val k, v;

    if (table_seek (&self->view, T_JOB, key, key_id (key, *id), &k, &v, NULL) <= 0)
        return false;
    *id = get_be64 (k.mv_data);
    arena_reset (self->leaf);
    *job = dfs__rec_job__unpack (arena_allocator (self->leaf), v.mv_size, v.mv_data);
    return true;
}

/* Returns true if a job before ID may still move records, which a walk of the history
 * or of all names would then miss. */
static bool follows_removal (namespace_t *self, uint64_t id)
{
    Dfs__RecJob *job;
    uint64_t other = 0;

    for (int i = 0; seek_job (self, &other, &job) && other < id; i++, other++)
        if (i == JOBS_LOOKED || !job || job->kind == DFS__JOB_KIND__JOB_REMOVE_TREE ||
            job->kind == DFS__JOB_KIND__JOB_SNAPSHOT)
            return true;
    return false;
}

static bool is_ready (namespace_t *self, uint64_t id, const Dfs__RecJob *job,
                      uint64_t now)
{
    if (job->kind == DFS__JOB_KIND__JOB_RESTORE || job->restore)
        return restore_needs_leader (job, now);
    if (job->kind == DFS__JOB_KIND__JOB_ERASE &&
        table_size (&self->view, T_PAST_LOG) > 0)
        return false; /* OpPrune is still moving the history of level 1 to its queues */
    return (job->kind != DFS__JOB_KIND__JOB_ERASE &&
            job->kind != DFS__JOB_KIND__JOB_COUNT) ||
           job->done > 0 || !follows_removal (self, id);
}

/* Returns the first job from FIRST on that the leader can advance, or 0. */
static uint64_t find_ready (namespace_t *self, uint64_t first, int max, uint64_t now)
{
    Dfs__RecJob *job;

    for (uint64_t id = first; max-- > 0 && seek_job (self, &id, &job); id++)
        if (!job || is_ready (self, id, job, now))
            return id;
    return 0;
}

uint64_t namespace_next_job (namespace_t *self, uint64_t now)
{
    if (now < self->counters[C_TIME])
        now = self->counters[C_TIME];
    if (self->counters[C_JOBS] == 0 || state_begin (self, NULL) < 0)
        return 0;
    if (self->counters[C_RESTORE_JOB]) /* the others wait for it */
        return find_ready (self, self->counters[C_RESTORE_JOB], 1, now);
    const uint64_t id = find_ready (self, self->last_job + 1, JOBS_LOOKED, now);
    return id ? id : find_ready (self, 0, JOBS_LOOKED, now);
}
