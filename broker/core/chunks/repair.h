/* SPDX-License-Identifier: MPL-2.0 */
/* Cares for chunks that have copies missing or one too many: one job for each, judged
 * again after each thing that happens to it. Copies go from worker to worker: fewest
 * live copies first, then oldest; many at once over the whole cluster, bounded per
 * worker; tried elsewhere when it fails. A copy goes after the others were hashed. */
#ifndef BROKER_CORE_CHUNKS_REPAIR_H
#define BROKER_CORE_CHUNKS_REPAIR_H

#include "broker/core/chunks/chunks.h"
#include "broker/core/internal_event.h"

typedef struct care care_t;

extern const core_part_t care_part, copying_part; /* that: copy_order_t by id */

/* CHUNK needs copies, or fewer of them, by what FOUND says of it now. */
void care_look (core_t *core, chunk_t *chunk, const core_chunk_t *found);
/* As care_look; if nothing else is the matter it gets a copy on TARGET, and that on
 * SOURCE goes. When that has come about, or will not, TIMER_BALANCE rings. */
void care_move (core_t *core, chunk_t *chunk, const core_chunk_t *found,
                uint32_t source, uint32_t target);
/* Something happened to CHUNK. */
void care_news (core_t *core, chunk_t *chunk, const news_t *note);
/* WORKER refused to take CHUNK. */
void care_refused (core_t *core, chunk_t *chunk, uint32_t worker);
/* True when the order was one of ours. */
bool care_result (core_t *core, const event_order_t *event);
core_timer_f care_order_timer;
/* WORKER is not there any more: its copies do not count for a batch. */
void care_batch_lost (core_t *core, const worker_t *worker);
void care_worker_changed (core_t *core, worker_t *worker);
/* Starts what can be started; at the end of each step. */
void care_pump (core_t *core);
/* Lets go of copies that are too many, when there is time for it; likewise. */
void care_trim (core_t *core);
/* Only chunks with one live copy until UNTIL (0: no hold). */
void care_hold (core_t *core, uint64_t until);
/* Only what an upload waits for until UNTIL (0: no wait): a worker is expected back. */
void care_await (core_t *core, uint64_t until);

/* Copies of CHUNK are on their way. */
bool care_copies (const chunk_t *chunk);
/* How much there is to do. What nothing can be done for now does not count; much of it
 * is forgotten. */
enum care_load {
    CARE_LIGHT,
    CARE_HALF,     /* of what is enough */
    CARE_FULL,     /* only chunks with one copy are taken on */
    CARE_OVERFULL, /* whoever looks for more waits */
};
enum care_load care_load (const core_t *core);
/* Chunks short of copies that something can be done for now. */
size_t care_busy (const core_t *core);
/* Nothing that can be done is left to do. */
bool care_quiet (const core_t *core);
/* Nothing is missing anywhere, and everybody is synced: there is time for
 * what is no necessity. */
bool care_calm (const core_t *core);
/* Chunks with more copies than are wanted. */
size_t care_excess (const core_t *core);
/* So far: copies made and let go, jobs forgotten. */
typedef struct care_tally {
    uint64_t made, trimmed, forgotten;
} care_tally_t;
care_tally_t care_tally (const core_t *core);
void care_status (const core_t *core, core_status_t *out);

#endif
