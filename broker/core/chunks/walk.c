/* SPDX-License-Identifier: MPL-2.0 */
/* Reads one page of rows through facts.h, and looks up the chunk of each row. */
#include "broker/core/chunks/walk.h"

int walk_next_group (const core_t *core, uint32_t after, core_group_t *out)
{
    const core_facts_t *facts = &core->config.facts;

    return after == UINT32_MAX ? 0 : facts->group (facts->arg, after + 1, out);
}

size_t walk_holders (const core_chunk_t *found,
                     uint32_t out[CORE_REPLICAS + CORE_SHARDS])
{
    size_t n = 0;

    for (uint32_t i = 0; i < found->n_copies; i++)
        if (!found->copies[i].damaged)
            out[n++] = found->copies[i].worker;
    for (uint32_t i = 0; i < found->n_shards; i++)
        if (!found->shards[i].damaged && !is_among (found->shards[i].worker, out, n))
            out[n++] = found->shards[i].worker;
    return n;
}

/* Fills OUT with the sample of GROUP, which gets the key and the birth of ROW and the
 * mean length of the group's chunks. */
static void sample_row (const core_group_t *group, const reclaim_row_t *row,
                        core_chunk_t *out)
{
    *out = group->sample;
    out->key = row->key;
    out->length = group->bytes / group->chunks;
    for (uint32_t i = 0; i < out->n_copies; i++) {
        out->copies[i].birth = row->index;
        out->copies[i].stored = (uint32_t)group->sample.length;
    }
    for (uint32_t i = 0; i < out->n_shards; i++)
        out->shards[i].birth = row->index;
}

/* Visits up to MAX rows of the list, or of GROUP if that is not NULL. */
static int visit_rows (core_t *core, chunk_walk_t *walk, const core_group_t *group,
                       size_t max, size_t *visited, walk_visit_f *visit)
{
    const core_facts_t *facts = &core->config.facts;
    bool keys_only = walk->list == LIST_FREE || walk->list == LIST_DROPS;
    reclaim_row_t rows[WALK_PAGE];
    int n = facts->rows (facts->arg, walk->list, walk->group,
                         walk->begun ? &walk->after : NULL, rows, max);

    for (int i = 0; i < n; i++) {
        core_chunk_t found;
        int code = DFS_OK;

        if (group && rows[i].index >= walk->before)
            return WALK_END;
        if (group && walk->samples)
            sample_row (group, &rows[i], &found);
        else if (!keys_only)
            code = chunks_lookup (core, &rows[i].key, &found);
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

static int visit_groups (core_t *core, chunk_walk_t *walk, size_t max, size_t *visited,
                         walk_visit_f *visit)
{
    size_t rows = 0, groups = 0;
    int code = DFS_OK;

    while (rows < max && groups < WALK_PAGE) {
        core_group_t group;

        code = walk_next_group (core, walk->group - (walk->before > 0), &group);
        if (code <= 0) {
            code = code < 0 ? code : WALK_END;
            break;
        }
        if (group.id != walk->group) {
            walk->group = group.id;
            walk->begun = false;
            walk->before = walk->select (core, &group);
            groups++;
        }
        code = walk->before > 0
                   ? visit_rows (core, walk, &group, max - rows, &rows, visit)
                   : WALK_END;
        if (code != WALK_END)
            break;
        walk->before = 0;
        code = DFS_OK;
    }
    *visited = rows + groups;
    return code;
}

int walk_page (core_t *core, chunk_walk_t *walk, size_t max, size_t *visited,
               walk_visit_f *visit)
{
    *visited = 0;
    return walk->list == LIST_GROUP
               ? visit_groups (core, walk, max, visited, visit)
               : visit_rows (core, walk, NULL, max, visited, visit);
}
