/* SPDX-License-Identifier: MPL-2.0 */
/* OpErase: the past of a path goes before its time, out of snapshots as well, by a job
 * that the leader goes on with. What is locked stays. */
#ifndef BROKER_NAMESPACE_RETENTION_ERASE_H
#define BROKER_NAMESPACE_RETENTION_ERASE_H

#include "broker/namespace/db/state.h"

int op_erase (op_t *op, const Dfs__OpErase *request, dfs_error_t *err);
/* 1: that is all. */
int erase_step (op_t *op, Dfs__RecJob *job, dfs_error_t *err);

#endif
