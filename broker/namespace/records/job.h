/* SPDX-License-Identifier: MPL-2.0 */
/* Work that is too large for one entry: visible at once, finished by OpJobStep entries,
 * each bounded. A job knows where it is, so a step may end anywhere. */
#ifndef BROKER_NAMESPACE_RECORDS_JOB_H
#define BROKER_NAMESPACE_RECORDS_JOB_H

#include "broker/namespace/db/state.h"
#include "broker/namespace/db/tables.h"
#include "msgs/path.h"

enum { JOB_DEPTH = PATH_MAX_LEN / 2 }; /* directories under way, at most */

/* Adds JOB; the result names it. */
int job_add (op_t *op, Dfs__RecJob *job, dfs_error_t *err);
/* Stores JOB as the record of job ID. */
int job_write (op_t *op, uint64_t id, const Dfs__RecJob *job, enum put_how how,
               dfs_error_t *err);
/* JOB, as the table has it, goes through a tree: it gets room for one directory more
 * than are under way at most, and for any path. */
int job_widen (op_t *op, Dfs__RecJob *job, dfs_error_t *err);
/* Removes the detached directory ROOT with all below it: small trees at once, others
 * by a job. */
int job_remove_tree (op_t *op, uint64_t root, dfs_error_t *err);

/* Runs one step of that job. Returns 1 when ROOT is gone, 0 or a negative code. */
int job_remove_below (op_t *op, uint64_t root, uint64_t parent, uint64_t *current,
                      dfs_error_t *err);

#endif
