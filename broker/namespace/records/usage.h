/* SPDX-License-Identifier: MPL-2.0 */
/* How much belongs to each user, and how much may. Files count, symlinks and
 * directories do not, nor what was made before level 2. */
#ifndef BROKER_NAMESPACE_RECORDS_USAGE_H
#define BROKER_NAMESPACE_RECORDS_USAGE_H

#include "broker/namespace/records/dirstat.h"

typedef struct usage {
    uint64_t bytes, files;
    uint64_t quota_bytes, quota_files; /* 0: none */
} usage_t;

/* The owner of REC, for whom it counts; 0: for nobody. */
uint32_t usage_owner (const Dfs__RecInode *rec);
/* Zeros for who has nothing. */
int usage_read (view_t *view, uint32_t user, usage_t *out, dfs_error_t *err);
/* NEW stands in place of OLD; NULL: nothing does. */
int usage_change (op_t *op, const Dfs__RecInode *old, const Dfs__RecInode *new,
                  dfs_error_t *err);
/* The limits that REQUEST has for request->who. */
int usage_set_quota (op_t *op, const Dfs__OpQuotaSet *request, dfs_error_t *err);
/* As clients are told; from ARENA. */
int usage_describe (const usage_t *usage, arena_t *arena, Dfs__Below **out,
                    dfs_error_t *err);

#endif
