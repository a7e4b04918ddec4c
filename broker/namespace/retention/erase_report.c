/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the table `erasure`, and the query for the state of a job. */
#include "broker/namespace/retention/erase_report.h"

#include <string.h>

#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "msgs/transport/envelope.h"

enum { REPORTS_MAX = 4096 };

/* Returns the path of the visited name, relative to the erased path. */
static ProtobufCBinaryData visited_path (op_t *op, const Dfs__RecJob *job)
{
    const uint8_t *slash = memchr (job->after.data, '/', job->after.len);
    const size_t skipped = job->erase->only_depth || !job->sources[0] ? job->after.len
                           : !job->one_name                           ? 0
                           : slash ? (size_t)(slash - job->after.data) + 1
                                   : job->after.len;
    ProtobufCBinaryData path = {job->after.len - skipped, NULL};

    path.data = arena_need (op->scratch, path.len + 1);
    memcpy (path.data, job->after.data + skipped, path.len);
    return path;
}

void erase_report_kept (op_t *op, Dfs__RecJob *job, const past_record_t *record,
                        const lock_t *lock)
{
    Dfs__EraseReport *report = job->erase->report;
    const uint64_t left = lock->deadline - op->ns->counters[C_RUNNING];

    if (record->row.key[8] == T_PAST_DENTRY)
        set_field (report, kept_names, report->kept_names + 1);
    else if (!record->is_directory)
        set_field (report, kept_versions, report->kept_versions + 1);
    else
        return;
    if (!report->has_path)
        set_field (report, path, visited_path (op, job));
    if (left <= report->locked_ns)
        return;
    set_field (report, locked_ns, left);
    message_tell (report, policy, lock->policy);
    report->snapshot =
        lock->policy ? NULL
                     : arena_dup (op->scratch, lock->snapshot, strlen (lock->snapshot));
}

int erase_report_store (op_t *op, uint64_t id, const Dfs__EraseReport *report,
                        dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    MDB_val k, v;
    int rc = table_size (op->view, T_ERASURE) < REPORTS_MAX
                 ? 0
                 : table_seek (op->view, T_ERASURE, key, key_id (key, 0), &k, &v, err);

    if (rc > 0)
        rc = table_del (op, T_ERASURE, key, key_id (key, get_be64 (k.mv_data)), err);
    return rc < 0 ? rc
                  : table_write (op, T_ERASURE, key, key_id (key, id), &report->base,
                                 PUT_NEW, err);
}

int namespace_job_state (namespace_t *self, uint64_t id, uint32_t user, arena_t *arena,
                         Dfs__JobStateReply *out, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    const size_t len = key_id (key, id);
    Dfs__RecJob *job;

    dfs__job_state_reply__init (out);
    if (user && !principal_is_admin (&self->catalog, user))
        return refuse (err, DFS_EPERM);
    int rc = state_begin (self, err);
    if (rc == 0)
        rc = table_read (&self->view, T_JOB, key, len, &dfs__rec_job__descriptor, arena,
                         &job, err);
    out->running = rc > 0;
    if (rc > 0 && job->erase)
        out->erasure = job->erase->report;
    else if (rc == 0)
        rc = table_read (&self->view, T_ERASURE, key, len,
                         &dfs__erase_report__descriptor, arena, &out->erasure, err);
    return rc < 0 ? rc : 0;
}
