/* SPDX-License-Identifier: MPL-2.0 */
/* What the namespace and the table of locations know. The core runs beside them and
 * asks in the middle of a step; an answer holds until the step ends. The table of
 * locations is the core's to change. Whoever makes a core says who answers. */
#ifndef BROKER_CORE_FACTS_H
#define BROKER_CORE_FACTS_H

#include "broker/core/event.h"

typedef struct event_extent {
    int code; /* DFS_OK; DFS_ESTALE (version gone), DFS_EINVAL (no such extent, or
                 offset and length beyond the chunk): echoed for the piece */
    core_chunk_t chunk;
} event_extent_t;

typedef struct core_facts {
    void *arg;
    /* Records and copies of KEY. DFS_OK, or why they cannot be told. */
    int (*chunk) (void *arg, const copykey_t *key, core_chunk_t *out);
    /* The chunks that N pieces of files are in; each has its own code. */
    void (*extents) (void *arg, const event_piece_t *pieces, size_t n,
                     event_extent_t *out);
    /* Rows of LIST (of WORKER) in order behind AFTER (NULL: from the start). Their
     * number, at most MAX, or why not. */
    int (*rows) (void *arg, enum chunk_list list, uint32_t worker,
                 const reclaim_row_t *after, reclaim_row_t *out, size_t max);
    /* An entry holds reclaim; *INDEX is that of the last one that did or ended it. */
    bool (*held) (void *arg, uint64_t *index);
    /* Bytes of the copies that are known on WORKER. */
    uint64_t (*bytes) (void *arg, uint32_t worker);
    /* The N stores are all that WORKER has: what it had in others, or in another
     * incarnation, is gone. MARKS gets how far each is known (seq 0: not at all).
     * DFS_OK, or why that cannot be told. */
    int (*keep) (void *arg, uint32_t worker, const core_store_t *stores, size_t n,
                 core_mark_t *marks);
    /* DFS_OK; DFS_ESTALE: a gap, nothing changed; others: disk trouble. *MARK is that
     * of the store then (0: a listing is not complete). */
    int (*apply) (void *arg, const event_changes_t *report, uint64_t *mark);
} core_facts_t;

#endif
