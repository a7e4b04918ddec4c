/* SPDX-License-Identifier: MPL-2.0 */
/* A walk through one of the tables' lists, a page at a time: it goes on where it was,
 * whatever changes meanwhile. */
#ifndef BROKER_CORE_CHUNKS_WALK_H
#define BROKER_CORE_CHUNKS_WALK_H

#include "broker/core/chunks/chunks.h"

#define WALK_PAGE 256 /* rows that one step looks at */
#define WALK_END  1

typedef struct chunk_walk {
    enum chunk_list list;
    uint32_t worker; /* of LIST_COPIES */
    bool begun;      /* it goes on behind AFTER */
    reclaim_row_t after;
} chunk_walk_t;

/* FOUND is what is known of the chunk now; NULL in the lists of free chunks and of
 * drops. False: the page ends before this row, which comes again. */
typedef bool (walk_visit_f) (core_t *core, const reclaim_row_t *row,
                             const core_chunk_t *found);

/* Up to MAX rows more, at most WALK_PAGE, of which *LOOKED were looked at. Returns
 * DFS_OK, WALK_END when none are left, or why there is nothing to be seen. */
int walk_page (core_t *core, chunk_walk_t *walk, size_t max, size_t *visited,
               walk_visit_f *visit);

#endif
