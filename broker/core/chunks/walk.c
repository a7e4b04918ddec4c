/* SPDX-License-Identifier: MPL-2.0 */
/* Reads one page of rows through facts.h, and looks up the chunk of each row. */
#include "broker/core/chunks/walk.h"

int walk_page (core_t *core, chunk_walk_t *walk, size_t max, size_t *visited,
               walk_visit_f *visit)
{
    const core_facts_t *facts = &core->config.facts;
    bool keys_only = walk->list == LIST_FREE || walk->list == LIST_DROPS;
    reclaim_row_t rows[WALK_PAGE];
    int n = facts->rows (facts->arg, walk->list, walk->worker,
                         walk->begun ? &walk->after : NULL, rows, max);

    *visited = 0;
    for (int i = 0; i < n; i++) {
        core_chunk_t found;
        int code = keys_only ? DFS_OK : chunks_lookup (core, &rows[i].key, &found);

        if (code != DFS_OK)
            return code;
        if (!visit (core, &rows[i], keys_only ? NULL : &found))
            return DFS_OK;
        walk->after = rows[i];
        walk->begun = true;
        ++*visited;
    }
    return n < 0 ? n : (size_t)n < max ? WALK_END : DFS_OK;
}
