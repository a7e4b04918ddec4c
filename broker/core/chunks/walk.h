/* SPDX-License-Identifier: MPL-2.0 */
/* A cursor that pages through one of the chunk lists in the tables. The cursor stores
 * the last row that it visited, so it stays valid when the list changes between pages.
 * It is used on the storage thread. */
#ifndef BROKER_CORE_CHUNKS_WALK_H
#define BROKER_CORE_CHUNKS_WALK_H

#include "broker/core/chunks/chunks.h"

#define WALK_PAGE 256 /* the most rows in one page */
#define WALK_END  1

typedef struct chunk_walk {
    enum chunk_list list;
    uint32_t worker; /* for LIST_COPIES */
    bool begun;      /* the walk resumes after AFTER */
    reclaim_row_t after;
} chunk_walk_t;

/* Visits ROW. FOUND is the current state of its chunk, or NULL for LIST_FREE and
 * LIST_DROPS. If the function returns false, the page ends, and the next page starts
 * with this row. */
typedef bool (walk_visit_f) (core_t *core, const reclaim_row_t *row,
                             const core_chunk_t *found);

/* Visits up to MAX more rows, and stores their number in *VISITED. MAX must not exceed
 * WALK_PAGE. Returns DFS_OK, WALK_END at the end of the list, or an error. */
int walk_page (core_t *core, chunk_walk_t *walk, size_t max, size_t *visited,
               walk_visit_f *visit);

#endif
