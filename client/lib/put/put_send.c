/* SPDX-License-Identifier: MPL-2.0 */
/* The way of granted chunks to their first worker: a lane per worker, frames as long as
 * socket and credit take them. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/put/put.h"
#include "common/clock.h"
#include "common/units.h"

#define SILENCE                                                                        \
    (25 * SEC) /* the broker looks after late workers; this is for lost words */

static struct chunk_queue *lane_of (put_t *put, uint32_t worker)
{
    for (size_t i = 0; i < put->n_lanes; i++)
        if (put->lanes[i].worker == worker)
            return &put->lanes[i].queue;
    return NULL;
}

struct chunk_queue *put_lane (put_t *put, uint32_t worker)
{
    struct chunk_queue *queue = lane_of (put, worker);

    if (queue)
        return queue;
    /* queues are linked to by their chunks: those stay where they are */
    assert (put->n_lanes < PUT_LANES);
    put_lane_t *lane = &put->lanes[put->n_lanes++];
    lane->worker = worker;
    TAILQ_INIT (&lane->queue);
    return &lane->queue;
}

static void encode_done (job_t *job)
{
    put_chunk_t *chunk = (put_chunk_t *)job;
    put_t *put = chunk->put;

    put->working--;
    if (put->aborting) {
        put_chunk_free (chunk);
        return;
    }
    op_progress (&put->op);
    if (chunk->durable)
        put_chunk_done (chunk);
    else if (chunk->grant_len == 0) /* the connection to the broker was lost */
        put_chunk_move (chunk, CHUNK_PLACE);
    else
        put_send_start (chunk);
}

/* Decides once in which form the bytes of CHUNK are sent. */
static void encode (put_chunk_t *chunk)
{
    chunk->encoded = true;
    chunk->stored_len = chunk->size;
    put_chunk_move (chunk, chunk->compress ? CHUNK_ENCODE : CHUNK_SEND);
    if (!chunk->compress)
        return;
    put_encode_job (chunk);
    chunk->job.done = encode_done;
    put_submit (chunk->put, &chunk->job);
}

/* Makes CHUNK wait for the Durable message. */
static void sent (put_chunk_t *chunk)
{
    if (!chunk->file->source.stream)
        put_chunk_drop_bytes (chunk);
    chunk->due = clock_mono () + SILENCE;
    put_chunk_move (chunk, CHUNK_SENT);
}

bool put_is_unsendable (const put_chunk_t *chunk)
{
    return chunk->file->source.stream && !chunk->held;
}

void put_send_start (put_chunk_t *chunk)
{
    bool known = chunk->put->n_lanes < PUT_LANES ||
                 lane_of (chunk->put, chunk->targets[0]) != NULL;

    if (put_is_unsendable (chunk))
        sent (chunk); /* the grant expires, and repair copies a remaining replica */
    else if (!known)
        put_chunk_again (chunk, chunk->targets[0], true, DFS_EAGAIN,
                         "the upload is sending to too many workers at once");
    else if (chunk->held && !chunk->encoded)
        encode (chunk);
    else
        put_chunk_move (chunk, chunk->held ? CHUNK_SEND : CHUNK_MEMORY);
}

/* PUT has chunks but CHUNK that are about to be sent, perhaps to the same worker. */
static bool has_next (put_t *put, const put_chunk_t *chunk)
{
    const struct chunk_queue *lane = lane_of (put, chunk->targets[0]);

    return (lane && !TAILQ_EMPTY (lane) && TAILQ_LAST (lane, chunk_queue) != chunk) ||
           !TAILQ_EMPTY (&put->queues[CHUNK_ENCODE]) ||
           !TAILQ_EMPTY (&put->queues[CHUNK_PLACE]) ||
           !TAILQ_EMPTY (&put->queues[CHUNK_PLACING]);
}

/* Others than CHUNK, which is in a lane, are to be sent soon. What a stream has not
 * given yet may take long; what was hashed beside a large one, for any put, does not.
 */
static bool others_follow (const put_chunk_t *chunk)
{
    put_t *put = chunk->put;
    put_t *other;

    if (chunk->file->task->placement.streaming || has_next (put, chunk) ||
        put->next_item < put->n_items ||
        (!chunk->file->source.stream && (put->working > 0 || !TAILQ_EMPTY (&put->big))))
        return true;
    if (chunk->length <= SLICE_MAX)
        return false;
    TAILQ_FOREACH (other, &put->dfs->puts->active, link)
    if (has_next (other, chunk))
        return true;
    return false;
}

/* Sends the next frame of CHUNK; 1 sent, 0 not now, negative: the worker is gone. */
static int send_frame (put_chunk_t *chunk, dfs_error_t *err)
{
    put_t *put = chunk->put;
    frame_t frame = {
        .kind = FRAME_DATA,
        .session = put->dfs->session,
        .trace = put->op.call->number,
    };
    slice_t *slice = put_encode_frame (chunk, &frame);
    size_t i = chunk->sent / SLICE_MAX;
    zmq_msg_t bytes;

    if (chunk->credit > 0 &&
        chunk->sent + slice->len > chunk->consumed + chunk->credit &&
        chunk->sent > chunk->consumed)
        return 0;
    frame.seq = put->dfs->puts->frames_sent + 1;
    if (chunk->credit > 0)
        frame.flags |= FRAME_CREDIT;
    if (chunk->n_slices == 1)
        frame.flags |= FRAME_SMALL;
    if (others_follow (chunk))
        frame.flags |= FRAME_MORE;
    if (op_hops (&put->op))
        frame.flags |= FRAME_TRACED;
    if (chunk->sent == 0) {
        frame.grant_len = (uint32_t)chunk->grant_len;
        memcpy (frame.grant, chunk->grant, chunk->grant_len);
    }
    slice_message (slice, &bytes);
    int rc = uplinks_send (put->dfs->uplinks, chunk->targets[0], &frame, &bytes, err);
    if (rc < 0) {
        zmq_msg_close (&bytes);
        return rc == DFS_EAGAIN ? 0 : rc;
    }
    put->dfs->puts->frames_sent++;
    /* Progress counts uncompressed bytes, so that the rest is what was deduplicated. */
    put->progress.bytes_sent -= chunk->sent * chunk->length / chunk->stored_len;
    chunk->sent += slice->len;
    put->progress.bytes_sent += chunk->sent * chunk->length / chunk->stored_len;
    if (!chunk->file->source.stream)
        slice_unref (&chunk->slices[i]);
    return 1;
}

static void send_lane (put_t *put, put_lane_t *lane)
{
    put_chunk_t *chunk, *next;
    dfs_error_t err = {0};

    for (chunk = TAILQ_FIRST (&lane->queue); chunk; chunk = next) {
        int rc;
        uint64_t before = chunk->sent;
        next = TAILQ_NEXT (chunk, link);
        while ((rc = send_frame (chunk, &err)) == 1 && chunk->sent < chunk->stored_len)
            ;
        if (rc < 0) {
            put_uplink_broken (&put->op, lane->worker, err.text);
            return;
        }
        if (chunk->sent == chunk->stored_len) {
            sent (chunk);
            continue;
        }
        /* half a chunk waits for its credit: the next one may use the line */
        if (chunk->credit == 0 ||
            chunk->sent + SLICE_MAX <= chunk->consumed + chunk->credit)
            return;
        if (chunk->sent != before)
            op_progress (&put->op);
    }
}

void put_send (put_t *put)
{
    for (size_t i = 0; i < put->n_lanes; i++)
        send_lane (put, &put->lanes[i]);
}

void put_uplink_broken (op_t *op, uint32_t worker, const char *why)
{
    put_t *put = (put_t *)op;
    put_chunk_t *chunk, *next;

    snprintf (put->unreachable, sizeof put->unreachable, "%s", why);
    struct chunk_queue *lane = lane_of (put, worker);
    for (chunk = lane ? TAILQ_FIRST (lane) : NULL; chunk; chunk = next) {
        next = TAILQ_NEXT (chunk, link);
        put_chunk_again (chunk, worker, false, DFS_EUNAVAIL, why);
    }
    for (chunk = TAILQ_FIRST (&put->queues[CHUNK_SENT]); chunk; chunk = next) {
        next = TAILQ_NEXT (chunk, link);
        if (chunk->targets[0] == worker)
            put_chunk_again (chunk, worker, false, DFS_EUNAVAIL, why);
    }
}
