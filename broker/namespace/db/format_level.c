/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the checks against the format level in force. The level is atomic, so any
 * thread may call namespace_level. */
#include "broker/namespace/db/format_level.h"

#include "broker/namespace/db/tables.h"
#include "msgs/level.h"

uint32_t namespace_level (const namespace_t *self)
{
    return atomic_load_explicit (&self->level, memory_order_relaxed);
}

bool format_level_has_table (uint32_t level, enum table table)
{
    return format_level_tables[table] <= level;
}

size_t format_level_n_counters (uint32_t level)
{
    size_t n = 0;

    while (n < C_COUNT && format_level_counters[n] <= level)
        n++;
    return n;
}

void format_level_clear_counters (namespace_t *ns)
{
    for (size_t i = format_level_n_counters (namespace_level (ns)); i < C_COUNT; i++)
        ns->counters[i] = 0;
}

int format_level_enter (op_t *op, uint32_t level, const char *needs, dfs_error_t *err)
{
    int rc = level_check_supported (level, needs, "the cluster", err);

    if (rc < 0)
        op->view->broken = true;
    else
        atomic_store (&op->ns->level, level);
    return rc;
}
