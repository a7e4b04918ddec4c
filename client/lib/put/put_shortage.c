/* SPDX-License-Identifier: MPL-2.0 */
/* Lets chunks wait for absent workers, without delaying the uploads of other files.
 * These functions run in the I/O thread. */
#include <sys/param.h>

#include "client/lib/put/put.h"
#include "common/clock.h"
#include "common/units.h"

#define WAIT_MIN (50 * MS)
#define WAIT_MAX (1 * SEC)
#define STALL    (2 * SEC) /* see dfs_was_stalled */

/* All chunks of a put share one timeout. After it, each fails at once, and the files
 * whose policy needs fewer workers are still stored. After dfs_fail_fast, all puts of
 * the handle share it. */
static uint64_t *shortage_since (put_t *put)
{
    return put->dfs->fail_fast ? &put->dfs->puts->shortage_since : &put->shortage_since;
}

/* Records that the file of CHUNK lacks workers. Returns the start of its wait, or 0 if
 * it must not wait, in which case CHUNK has failed. */
static uint64_t note_shortage (put_chunk_t *chunk, uint64_t now)
{
    const put_placement_t *placement = &chunk->file->task->placement;
    uint64_t since = 0;

    if (!placement->shortage_since ||
        atomic_compare_exchange_strong (placement->shortage_since, &since, now))
        since = now;
    if (!placement->no_wait)
        return MAX (since, placement->called_at);
    put_chunk_failed (chunk, DFS_ENOREPLICAS, dfs_error_text (DFS_ENOREPLICAS));
    return 0;
}

void put_follow_shortage (put_t *put, uint64_t now)
{
    put_chunk_t *chunk, *next;

    for (chunk = TAILQ_FIRST (&put->queues[CHUNK_FOLLOW]); chunk; chunk = next) {
        const put_chunk_t *leader = chunk->leader;
        next = TAILQ_NEXT (chunk, link);
        if (!leader->lacks_workers || leader->state != CHUNK_WAIT)
            continue;
        if (leader->file->policy.id == chunk->file->policy.id)
            note_shortage (chunk, now);
        else if (chunk->due <= now) /* if both lack workers, they take turns */
            put_chunk_overtake (chunk);
    }
}

bool put_chunk_await_workers (put_chunk_t *chunk)
{
    dfs_t *dfs = chunk->put->dfs;
    uint64_t *since = shortage_since (chunk->put);
    const uint64_t now = clock_mono (), start = note_shortage (chunk, now);

    if (start == 0)
        return true;
    if (*since == 0) {
        *since = start;
        client_log (dfs, LOG_WARN, "waiting_for_workers");
    }
    const uint64_t waited = loop_waited (dfs, *since, now);
    if (waited >= dfs->timeout_ns)
        return false;
    if (waited > STALL)
        dfs->stalled = true;
    if (chunk->file->task->source.kind == PUT_SOURCE_MEMORY)
        put_chunk_drop_bytes (chunk); /* other uploads need the memory */
    chunk->lacks_workers = true;
    chunk->due = now + MIN (MAX (waited / 4, WAIT_MIN), WAIT_MAX);
    put_chunk_move (chunk, CHUNK_WAIT);
    return true;
}

void put_chunk_found_workers (put_chunk_t *chunk)
{
    const put_placement_t *placement = &chunk->file->task->placement;

    if (!chunk->lacks_workers)
        return;
    *shortage_since (chunk->put) = 0;
    if (placement->shortage_since)
        *placement->shortage_since = 0;
    chunk->lacks_workers = false;
}
