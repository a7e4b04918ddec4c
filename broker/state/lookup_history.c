/* SPDX-License-Identifier: MPL-2.0 */
/* Answers the requests about points in time, snapshots and erasures, on the storage
 * thread. */
#include "broker/state/storage_private.h"

int lookup_moment (tables_t *tables, job_t *job, void *out, dfs_error_t *err)
{
    return namespace_moment (tables->ns, job->env->moment, job->log_time, out, err);
}

int lookup_snapshots (tables_t *tables, job_t *job, void *out, dfs_error_t *err)
{
    return namespace_snapshots (tables->ns, job->env->snapshots, job->out, out, err);
}

int lookup_job_state (tables_t *tables, job_t *job, void *out, dfs_error_t *err)
{
    return namespace_job_state (tables->ns, job->env->job_state->job, job->user,
                                job->out, out, err);
}
