/* SPDX-License-Identifier: MPL-2.0 */
/* Dispatches OpJobStep to the module that implements the job. It runs on the storage
 * thread. A step writes a bounded number of records. The leader serves the jobs in
 * turn, except that all other jobs wait while a restore is running. */
#ifndef BROKER_NAMESPACE_JOB_STEP_H
#define BROKER_NAMESPACE_JOB_STEP_H

#include "broker/namespace/db/state.h"

/* Advances the job that STEP names, and deletes its record when the job is complete. */
int op_job_step (op_t *op, const Dfs__OpJobStep *step, dfs_error_t *err);

#endif
