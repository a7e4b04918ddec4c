/* SPDX-License-Identifier: MPL-2.0 */
/* Records the new format level in the seed, and starts the migrations that the level
 * needs. */
#include "broker/namespace/admin/upgrade.h"

#include "broker/namespace/db/format_level.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/history_view.h"
#include "broker/namespace/records/dirstat.h"
#include "msgs/features.h"

/* Level 1 did not record how much history was pruned, nor the sizes of directories. */
static int begin_level_2 (op_t *op, dfs_error_t *err)
{
    int rc = history_set_complete_from (op, 0, op->index, err);

    return rc < 0 ? rc : dirstat_backfill_start (op, err);
}

int op_level (op_t *op, const Dfs__OpLevel *request, dfs_error_t *err)
{
    namespace_t *ns = op->ns;
    uint32_t before = namespace_level (ns);

    if (request->level <= before)
        return DFS_OK; /* a repeated request changes nothing */
    int known = format_level_enter (op, request->level, request->needs, err);
    if (known < 0)
        return known;
    Dfs__RecSeed seed = *ns->seed;
    seed.feature_level = request->level;
    set_field (&seed, raised_ns, op->time);
    int rc = table_write (op, T_META, "seed", 4, &seed.base, PUT_ANY, err);
    if (rc == 0 && before < 2)
        rc = begin_level_2 (op, err);
    if (before < FEATURE_PATH_RETENTION)
        ns->counters[C_FIRST_TRACKED] = ns->counters[C_NEXT_INODE];
    return rc < 0 ? rc : state_load_seed (ns, err);
}
