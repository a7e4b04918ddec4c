/* SPDX-License-Identifier: MPL-2.0 */
/* The level in force, as the state machine uses it: what belongs to a higher one is not
 * there yet. Writes of such tables, fields and counters leave nothing behind, reads
 * find nothing, so that an operation needs no question of its own. */
#ifndef BROKER_NAMESPACE_DB_FORMAT_LEVEL_H
#define BROKER_NAMESPACE_DB_FORMAT_LEVEL_H

#include "broker/namespace/db/state.h"

/* The rows (format_level_rows.c): levels of tables and counters, 0 for those of
 * release 1. */
extern const uint32_t format_level_tables[T_COUNT];
extern const uint32_t format_level_counters[C_COUNT];

bool format_level_has_table (uint32_t level, enum table table);
/* Counters that the level in force lacks are 0 after each entry. */
void format_level_clear_counters (namespace_t *ns);
/* How many counters LEVEL has: the first ones. */
size_t format_level_n_counters (uint32_t level);

/* LEVEL is in force for what OP writes from now on. One that this program does not know
 * breaks the namespace: others go on without this broker. */
int format_level_enter (op_t *op, uint32_t level, const char *needs, dfs_error_t *err);

#endif
