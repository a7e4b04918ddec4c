/* SPDX-License-Identifier: MPL-2.0 */
/* Records what an erasure has kept because of a lock. The table `erasure` holds the
 * reports of the most recent erasures, so that their clients can fetch them. The
 * functions run on the storage thread. */
#ifndef BROKER_NAMESPACE_RETENTION_ERASE_REPORT_H
#define BROKER_NAMESPACE_RETENTION_ERASE_REPORT_H

#include "broker/namespace/history/lock.h"

/* Adds RECORD, which LOCK protects, to the report of JOB. */
void erase_report_kept (op_t *op, Dfs__RecJob *job, const past_record_t *record,
                        const lock_t *lock);
/* Stores the report of the finished job ID. */
int erase_report_store (op_t *op, uint64_t id, const Dfs__EraseReport *report,
                        dfs_error_t *err);

#endif
