/* SPDX-License-Identifier: MPL-2.0 */
/* What level 1 left: one log of all past records, whatever keeps them. */
#ifndef BROKER_NAMESPACE_RETENTION_PRUNE_H
#define BROKER_NAMESPACE_RETENTION_PRUNE_H

#include "broker/namespace/db/state.h"
#include "broker/namespace/history/past.h"

/* Level 1: takes away what is due, from PRUNE->from on. */
int prune_level1 (op_t *op, const Dfs__OpPrune *prune, dfs_error_t *err);
bool prune_level1_due (namespace_t *ns, uint64_t now, namespace_place_t *at);
/* When the first was replaced; UINT64_MAX: there is none. */
uint64_t prune_level1_oldest (namespace_t *ns);
/* From level 2 on: moves rows of that log to the policies that keep them, until the
 * entry is full. 1: there are more. */
int prune_level1_migrate (op_t *op, dfs_error_t *err);

/* Applies OpPrune: deletes history records whose retention period has ended. */
int op_prune (op_t *op, const Dfs__OpPrune *prune, dfs_error_t *err);
/* Deletes the history record ROW, and releases its extent pages. The last record of a
 * deleted directory also releases its settings. */
int past_drop (op_t *op, const past_row_t *row, dfs_error_t *err);

#endif
