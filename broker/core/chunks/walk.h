/* SPDX-License-Identifier: MPL-2.0 */
/* A cursor that pages through one of the chunk lists in the tables, or through the
 * chunks of selected groups. The cursor stores the last row that it visited, so it
 * stays valid when the list changes between pages. It is used on the storage thread. */
#ifndef BROKER_CORE_CHUNKS_WALK_H
#define BROKER_CORE_CHUNKS_WALK_H

#include "broker/core/chunks/chunks.h"

#define WALK_PAGE 256 /* the most rows in one page */
#define WALK_END  1

/* The rows in one page of background work. Their records may not be cached, and
 * requests wait while the page is read. */
#define WALK_COLD_PAGE 16

/* Selects the chunks of GROUP whose oldest replica or shard was born before the
 * returned log index: 0 selects none, and UINT64_MAX all. */
typedef uint64_t (walk_select_f) (core_t *core, const core_group_t *group);

typedef struct chunk_walk {
    enum chunk_list list;
    bool begun; /* the walk resumes after AFTER */
    reclaim_row_t after;
    /* The following fields apply to LIST_GROUP. */
    walk_select_f *select; /* it is called once for each group */
    bool samples;          /* visit the group's sample instead of reading each chunk */
    uint32_t group;        /* the current group, or the last one that was passed */
    uint64_t before;       /* the result of SELECT for it; 0: the group was passed */
} chunk_walk_t;

/* Visits ROW. FOUND is the current state of its chunk, or NULL for LIST_FREE and
 * LIST_DROPS. If the function returns false, the page ends, and the next page starts
 * with this row. */
typedef bool (walk_visit_f) (core_t *core, const reclaim_row_t *row,
                             const core_chunk_t *found);

/* Visits up to MAX more rows. *VISITED receives their number, plus that of the groups
 * that were examined. MAX must not exceed WALK_PAGE. Returns DFS_OK, WALK_END at the
 * end of the list, or an error. */
int walk_page (core_t *core, chunk_walk_t *walk, size_t max, size_t *visited,
               walk_visit_f *visit);

/* Reads the group with the lowest ID above AFTER. Returns 1, 0 if there is none, or an
 * error. */
int walk_next_group (const core_t *core, uint32_t after, core_group_t *out);
/* Lists the distinct workers that have an intact replica or shard of FOUND, and returns
 * their number. */
size_t walk_holders (const core_chunk_t *found,
                     uint32_t out[CORE_REPLICAS + CORE_SHARDS]);

#endif
