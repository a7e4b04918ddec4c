/* SPDX-License-Identifier: MPL-2.0 */
/* Cares for chunks that have copies missing or one too many: one job for each, judged
 * again after each thing that happens to it. Copies go from worker to worker: fewest
 * live copies first, then oldest; many at once over the whole cluster, bounded per
 * worker; tried elsewhere when it fails. A copy goes after the others were hashed. */
#ifndef BROKER_CORE_CHUNKS_REPAIR_H
#define BROKER_CORE_CHUNKS_REPAIR_H

#include "broker/core/chunks/chunks.h"
#include "broker/core/internal_event.h"

typedef struct repair repair_t;

extern const core_part_t care_part, copying_part; /* that: repair_order_t by id */

/* CHUNK needs copies, or fewer of them, by what FOUND says of it now. */
void repair_schedule (core_t *core, chunk_t *chunk, const core_chunk_t *found);
/* As repair_schedule; if nothing else is the matter it gets a copy on TARGET, and that
 * on SOURCE goes. When that has come about, or will not, TIMER_BALANCE rings. */
void repair_move (core_t *core, chunk_t *chunk, const core_chunk_t *found,
                  uint32_t source, uint32_t target);
/* Something happened to CHUNK. */
void repair_chunk_changed (core_t *core, chunk_t *chunk,
                           const internal_event_t *internal);
/* WORKER refused to take CHUNK. */
void repair_refused (core_t *core, chunk_t *chunk, uint32_t worker);
/* True when the order was one of ours. */
bool repair_result (core_t *core, const event_order_t *event);
core_timer_f repair_order_timer;
/* WORKER is not there any more: its copies do not count for a batch. */
void repair_trim_worker_down (core_t *core, const worker_t *worker);
void repair_worker_changed (core_t *core, worker_t *worker);
/* Starts what can be started; at the end of each step. */
void repair_dispatch (core_t *core);
/* Lets go of copies that are too many, when there is time for it; likewise. */
void repair_trim (core_t *core);
/* Only chunks with one live copy until UNTIL (0: no hold). */
void repair_hold (core_t *core, uint64_t until);
/* Only what an upload waits for until UNTIL (0: no wait): a worker is expected back. */
void repair_defer (core_t *core, uint64_t until);

/* Copies of CHUNK are on their way. */
bool repair_in_flight (const chunk_t *chunk);
/* How much there is to do. What nothing can be done for now does not count; much of it
 * is forgotten. */
enum repair_load {
    REPAIR_LOAD_LIGHT,
    REPAIR_LOAD_HALF,     /* of what is enough */
    REPAIR_LOAD_FULL,     /* only chunks with one copy are taken on */
    REPAIR_LOAD_OVERFULL, /* whoever looks for more waits */
};
enum repair_load repair_load (const core_t *core);
/* Chunks short of copies that something can be done for now. */
size_t repair_backlog (const core_t *core);
/* Nothing that can be done is left to do. */
bool repair_idle (const core_t *core);
/* Nothing is missing anywhere, and everybody is synced: there is time for
 * what is no necessity. */
bool repair_settled (const core_t *core);
/* Chunks with more copies than are wanted. */
size_t repair_surplus (const core_t *core);
/* So far: copies made and let go, jobs forgotten. */
typedef struct repair_totals {
    uint64_t made, trimmed, forgotten;
} repair_totals_t;
repair_totals_t repair_totals (const core_t *core);
void repair_status (const core_t *core, core_status_t *out);

#endif
