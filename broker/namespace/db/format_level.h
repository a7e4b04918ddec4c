/* SPDX-License-Identifier: MPL-2.0 */
/* Applies the format level in force to the state machine, on the storage thread. The
 * tables, fields and counters of a higher level behave as if they did not exist: writes
 * store nothing, and reads find nothing. An operation therefore needs no level check of
 * its own. */
#ifndef BROKER_NAMESPACE_DB_FORMAT_LEVEL_H
#define BROKER_NAMESPACE_DB_FORMAT_LEVEL_H

#include "broker/namespace/db/state.h"

/* The format level that introduced each table and each counter, or 0 if release 1
 * already had it. format_level_rows.c defines these arrays. */
extern const uint32_t format_level_tables[T_COUNT];
extern const uint32_t format_level_counters[C_COUNT];

bool format_level_has_table (uint32_t level, enum table table);
/* Resets the counters that the level in force lacks. They must be 0 after each
 * entry. */
void format_level_clear_counters (namespace_t *ns);
/* Returns the number of counters at LEVEL. They are the first ones of enum counter. */
size_t format_level_n_counters (uint32_t level);

/* Puts LEVEL in force for all further writes, including those of OP. If this program
 * does not support LEVEL, the namespace is marked as broken, and the other brokers
 * continue without this one. */
int format_level_enter (op_t *op, uint32_t level, const char *needs, dfs_error_t *err);

#endif
