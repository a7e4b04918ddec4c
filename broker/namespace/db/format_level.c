/* SPDX-License-Identifier: MPL-2.0 */
#include "broker/namespace/db/format_level.h"

#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/past.h"
#include "broker/namespace/records/dirstat.h"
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
    int rc = level_known (level, needs, "the cluster", err);

    if (rc < 0)
        op->view->broken = true;
    else
        atomic_store (&op->ns->level, level);
    return rc;
}

/* Level 1 did not record how much history was pruned, nor the sizes of directories. */
static int begin_level_2 (op_t *op, dfs_error_t *err)
{
    int rc = history_set_complete_from (op, 0, op->index, err);

    return rc < 0 ? rc : dirstat_backfill_start (op, err);
}

int op_level (op_t *op, const Dfs__OpLevel *ask, dfs_error_t *err)
{
    namespace_t *ns = op->ns;
    uint32_t before = namespace_level (ns);

    if (ask->level <= before)
        return DFS_OK; /* asked for twice */
    int known = format_level_enter (op, ask->level, ask->needs, err);
    if (known < 0)
        return known;
    Dfs__RecSeed seed = *ns->seed;
    seed.feature_level = ask->level;
    set_field (&seed, raised_ns, op->time);
    int rc = table_write (op, T_META, "seed", 4, &seed.base, PUT_ANY, err);
    if (rc == 0 && before < 2)
        rc = begin_level_2 (op, err);
    return rc < 0 ? rc : state_load_seed (ns, err);
}
