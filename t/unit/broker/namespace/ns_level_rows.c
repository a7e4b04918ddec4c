/* SPDX-License-Identifier: MPL-2.0 */
/* Replaces broker/namespace/db/format_level_rows.c and msgs/level_rows.c in tests. It
 * declares some tables, counters, fields and operations of release 1 as level 2, so
 * that the tests can check format levels with features that all fixtures support. */
#include "broker/namespace/db/format_level.h"
#include "msgs/level.h"
#include "msgs/record.pb-c.h"

const uint32_t format_level_tables[T_COUNT] = {[T_FREE] = 2, [T_DROP] = 2};
const uint32_t format_level_counters[C_COUNT] = {[C_CONDEMNED] = 2, [C_FORGOTTEN] = 2};
const level_field_t level_fields[] = {
    {&dfs__op__descriptor, "symlink", 2},
    {&dfs__op_mkdir__descriptor, "mode", 2},
    {&dfs__extent__descriptor, "domain", 2},
    {&dfs__rec_chunk__descriptor, "freed", 2},
    {&dfs__rec_seed__descriptor, "raised_ns", 2},
};
const size_t level_n_fields = sizeof level_fields / sizeof level_fields[0];
const level_value_t level_values[] = {
    {&dfs__extent_kind__descriptor, "EXTENT_HOLE", 2},
};
const size_t level_n_values = sizeof level_values / sizeof level_values[0];
