/* SPDX-License-Identifier: MPL-2.0 */
/* Frames on their way into files: taken in by the loop, checked (get_check.c) and
 * written by jobs, in the order of their bytes. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/get/get.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"

#define SPOILT_MAX  16       /* the same bytes may come damaged so often on their way */
#define BESIDE_NS   (20 * MS) /* that frames wait for those of each other piece */
#define WRITING_MAX 2        /* pieces of a stream: one waits for the other */

void get_frames_free (get_frame_t **list)
{
    while (*list) {
        get_frame_t *frame = *list;
        *list = frame->next;
        zmq_msg_close (&frame->bytes);
        free (frame);
    }
}

static void sample (const get_piece_t *piece, uint64_t took)
{
    piece->get->samples[piece->get->n_samples++ % GET_SAMPLES] = took;
    get_adjust_window (piece, took);
}

/* PIECE is whole: what came of it is the file's, between what came of others. */
static void hand_over (get_piece_t *piece)
{
    get_frame_t **at = piece->file->frames, *frame;

    while ((frame = piece->kept)) {
        piece->kept = frame->next;
        while (*at && (*at)->at < frame->at)
            at = &(*at)->next;
        frame->next = *at;
        *at = frame;
    }
}

static void submit_check (get_piece_t *piece);

/* Workers check what they send: bytes that come damaged were damaged on the way, which
 * says nothing of the replica and passes, if it does not happen again and again. */
static bool may_pass (get_piece_t *piece)
{
    if (piece->next != piece->spoilt_at)
        piece->spoilt = 0;
    piece->spoilt_at = piece->next;
    return piece->spoilt++ < SPOILT_MAX;
}

/* The second worker sent bad bytes, or both together did: then one alone sends all of
 * it again. False: it was the first. */
static bool bad_of_two (get_piece_t *piece)
{
    bool second = piece->by_second, both = piece->next == piece->begin;

    piece->by_second = false;
    if (!piece->second || (!second && !both))
        return false;
    get_cancel (piece->second);
    get_second_failed (piece);
    if (!both) {
        piece->heard_at = clock_mono ();
        if (piece->inbox)
            submit_check (piece);
        return true;
    }
    get_cancel (piece->attempt);
    piece->get->dfs->gets->frames_queued -= piece->inbox_bytes;
    piece->inbox_bytes = 0;
    get_decode_reset (piece);
    get_frames_free (&piece->inbox);
    piece->inbox_tail = &piece->inbox;
    get_piece_move (piece, PIECE_WANT);
    return true;
}

/* Frames that the job did not come to are first in the next one. One of them may have
 * been held since an earlier job. WORK_BYTES then wraps, which adds that frame to the
 * queued bytes again. */
static void leave (get_piece_t *piece)
{
    get_frame_t **end = &piece->work;

    for (; *end; end = &(*end)->next) {
        piece->work_bytes -= (*end)->length;
        piece->inbox_bytes += (*end)->length;
    }
    if (end == &piece->work)
        return;
    *end = piece->inbox;
    if (!piece->inbox)
        piece->inbox_tail = end;
    piece->inbox = piece->work;
    piece->work = NULL;
}

static void check_done (job_t *job)
{
    get_piece_t *piece = (get_piece_t *)job;
    get_t *get = piece->get;
    get_file_t *file = piece->file;

    get->working--;
    piece->running = false;
    if (piece->code == 0 && piece->next < piece->end)
        leave (piece);
    else
        get_decode_reset (piece);
    get_frames_free (&piece->work);
    get->dfs->gets->frames_queued -= piece->work_bytes;
    piece->work_bytes = 0;
    op_progress (&get->op);
    if (file->item->code < 0 || get->aborting) {
        get_file_step (file);
        return;
    }
    if (piece->code < 0) {
        int code = piece->code;
        piece->code = 0;
        if (!piece->local && piece->state == PIECE_COMING && bad_of_two (piece))
            return;
        if (piece->local)
            get_file_failed (file, code, piece->why->text);
        else if (piece->state == PIECE_LOCAL)
            get_file_failed (file, code, piece->why->text);
        else
            get_piece_again (piece, piece->worker, may_pass (piece), code,
                             piece->why->text);
        get_file_step (file);
        return;
    }
    if (piece->next < piece->end) {
        if (piece->inbox)
            submit_check (piece);
        return;
    }
    if (piece->state != PIECE_LOCAL) {
        sample (piece, clock_mono () - piece->asked_at);
        get->came++;
        get_second_done (piece);
        get_piece_move (piece, PIECE_LOCAL);
    }
    if (piece->ordered)
        return; /* get_write_order does the rest */
    if (file->frames)
        hand_over (piece);
    get->progress.bytes += piece->hi - piece->lo;
    file->item->size += piece->hi - piece->lo;
    get_piece_free (piece);
    get_file_step (file);
}

static void submit_check (get_piece_t *piece)
{
    piece->running = true;
    piece->work = piece->inbox;
    piece->work_bytes = piece->inbox_bytes;
    piece->inbox = NULL;
    piece->inbox_tail = &piece->inbox;
    piece->inbox_bytes = 0;
    get_check_job (piece);
    piece->job.done = check_done;
    piece->job.waits = false;
    if (!piece->job.together) {
        get_submit (piece->get, &piece->job);
        return;
    }
    dfs_t *dfs = piece->get->dfs;
    piece->get->working++;
    job_batch_add (&dfs->gets->checks, dfs->pool, &piece->job, 0, BESIDE_NS);
}

void get_piece_local (get_piece_t *piece)
{
    get_piece_move (piece, PIECE_LOCAL);
    if (piece->kind == EXTENT_INLINE || piece->alone)
        submit_check (piece);
    else if (!piece->ordered) { /* a hole in memory */
        if (!piece->file->frames)
            target_zeros (&piece->file->target, piece->hi - piece->lo, piece->to, NULL);
        piece->file->item->size += piece->hi - piece->lo;
        piece->get->progress.bytes += piece->hi - piece->lo;
        get_piece_free (piece);
    }
}

/* --- streams: what is checked is written in order --- */

/* Waits for the piece before; false: that one could not be written. */
static bool wait_turn (const get_piece_t *piece)
{
    get_t *get = piece->get;

    pthread_mutex_lock (&get->turn);
    while (get->written != piece->turn)
        pthread_cond_wait (&get->next, &get->turn);
    bool broken = piece->file->broken;
    pthread_mutex_unlock (&get->turn);
    return !broken;
}

static void end_turn (const get_piece_t *piece)
{
    get_t *get = piece->get;

    pthread_mutex_lock (&get->turn);
    get->written++;
    piece->file->broken = piece->file->broken || piece->code < 0;
    pthread_cond_signal (&get->next);
    pthread_mutex_unlock (&get->turn);
}

static int write_piece (get_piece_t *piece, dfs_error_t *err)
{
    target_t *target = &piece->file->target;
    uint64_t at = 0;
    int rc = 0;

    if (piece->kind == EXTENT_HOLE)
        rc = target_zeros (target, piece->hi - piece->lo, 0, err);
    for (get_frame_t *frame = piece->kept; frame && rc == 0; frame = frame->next) {
        uint64_t end = frame->offset + frame->length;
        uint64_t from = at > piece->lo ? at : piece->lo;
        uint64_t to = end < piece->hi ? end : piece->hi;
        if (from < to)
            rc = target_write (target,
                               (uint8_t *)zmq_msg_data (&frame->bytes) +
                                   (from - frame->offset),
                               to - from, 0, err);
        at = end;
    }
    return rc;
}

static void write_run (job_t *job, digest_t *digest)
{
    get_piece_t *piece = (get_piece_t *)job;
    dfs_error_t err = {0};

    (void)digest;
    int rc = wait_turn (piece) ? write_piece (piece, &err) : 0;
    if (rc < 0)
        get_piece_remember (piece, rc, true, err.text);
    end_turn (piece);
}

static void write_done (job_t *job)
{
    get_piece_t *piece = (get_piece_t *)job;
    get_t *get = piece->get;
    get_file_t *file = piece->file;

    get->working--;
    piece->running = false;
    get->writing--;
    op_progress (&get->op);
    if (piece->code < 0)
        get_file_failed (file, piece->code, piece->why->text);
    else if (file->item->code == 0) {
        get->progress.bytes += piece->hi - piece->lo;
        file->item->size += piece->hi - piece->lo;
    }
    if (!get->aborting)
        get_piece_free (piece);
    get_file_step (file);
}

/* The next piece that can be written: the first, or the one behind it, whose thread
 * then goes on as soon as the first is written. */
static get_piece_t *next_to_write (const get_t *get)
{
    const get_piece_t *first = TAILQ_FIRST (&get->order);
    get_piece_t *piece =
        get->writing ? TAILQ_NEXT (first, order) : TAILQ_FIRST (&get->order);

    return get->writing < WRITING_MAX && piece && !piece->running &&
                   piece->state == PIECE_LOCAL && piece->next >= piece->end &&
                   piece->file->item->code == 0 && piece->file == first->file
               ? piece
               : NULL;
}

void get_write_order (get_t *get)
{
    get_piece_t *piece;

    while ((piece = next_to_write (get))) {
        get->writing++;
        piece->turn = get->began_writing++;
        piece->running = true;
        piece->job.run = write_run;
        piece->job.together = NULL;
        piece->job.done = write_done;
        piece->job.waits = true; /* for whoever reads */
        get_submit (get, &piece->job);
    }
}

/* --- frames in --- */

/* frame_unpack has checked that the range is aligned, and lies in the stored form. */
static bool fits (const get_piece_t *piece, const frame_t *frame)
{
    if (frame->true_len != piece->chunk_length || frame->length == 0)
        return false;
    if (frame->encoding == ENCODING_CELLS)
        return piece->begin == 0 && piece->end == piece->chunk_length;
    return frame->offset >= piece->begin && frame->offset + frame->length <= piece->end;
}

/* Takes the content of BYTES. */
static get_frame_t *new_frame (const frame_t *frame, zmq_msg_t *bytes,
                               const aead_body_t *seal)
{
    get_frame_t *copy = memory_zalloc (sizeof *copy);

    copy->offset = frame->offset;
    copy->length = frame->length;
    copy->seal = *seal;
    copy->stored_len = frame->encoding == ENCODING_CELLS ? frame->stored_len : 0;
    copy->attempt = frame->seq;
    copy->n_crcs = frame->n_crcs;
    memcpy (copy->crcs, frame->crcs, frame->n_crcs * sizeof *copy->crcs);
    zmq_msg_init (&copy->bytes);
    zmq_msg_move (&copy->bytes, bytes);
    return copy;
}

uint8_t *get_verify_prefetch (prefetch_t *prefetch, const extent_t *extent)
{
    const uint64_t length = extent->chunk_length;
    get_file_t file = {.target.kind = TARGET_MEMORY};
    get_piece_t piece = {.file = &file,
                         .kind = EXTENT_CHUNK,
                         .whole = true,
                         .chunk_length = length,
                         .hi = length,
                         .end = length};

    if (extent->kind != EXTENT_CHUNK || length > DIGEST_BLOCK ||
        prefetch->frame.kind != FRAME_DATA || prefetch->frame.offset != 0 ||
        !fits (&piece, &prefetch->frame))
        return NULL;
    memcpy (piece.key.digest, extent->digest, sizeof piece.key.digest);
    file.target.memory = memory_zalloc (length);
    piece.work = new_frame (&prefetch->frame, &prefetch->bytes, &prefetch->seal);
    piece.digest = digest_new ();
    get_check_job (&piece);
    piece.job.run (&piece.job, NULL);
    get_decode_reset (&piece);
    get_frames_free (&piece.work);
    digest_destroy (&piece.digest);
    free (piece.why);
    if (piece.code == 0 && piece.next == length)
        return file.target.memory;
    free (file.target.memory);
    return NULL;
}

void get_frame (dfs_t *dfs, const frame_t *frame, zmq_msg_t *bytes,
                const aead_body_t *seal)
{
    get_attempt_t *attempt = get_attempt_find (dfs, frame->seq);
    get_piece_t *piece = attempt ? attempt->piece : NULL;

    if (!piece)
        prefetch_receive (&dfs->prefetches, frame, bytes, seal);
    if (!piece || piece->get->aborting || piece->state == PIECE_LOCAL ||
        copykey_cmp (&piece->key, &frame->key))
        return; /* a duplicate, or of a piece that is given up */
    get_t *get = piece->get;
    if (frame->kind == FRAME_REFUSE && piece->second == attempt) {
        get_second_failed (piece);
        return;
    }
    if (frame->kind == FRAME_REFUSE) {
        if (piece->attempt != attempt || piece->state == PIECE_WANT ||
            piece->state == PIECE_WAIT)
            return;
        bool soft = frame->code != DFS_EDAMAGED && frame->code != DFS_ENOENT &&
                    frame->code != DFS_EIO;
        get_piece_again (piece, piece->worker, soft, frame->code,
                         dfs_error_text (frame->code));
        return;
    }
    if (!fits (piece, frame))
        return;
    piece->first_lost = piece->second == attempt;
    piece->heard_at = clock_mono ();
    if (piece->bucket_worker != 0)
        get->bucket_heard_at = piece->heard_at;
    get_frame_t *copy = new_frame (frame, bytes, seal);
    copy->second = piece->second == attempt;
    *piece->inbox_tail = copy;
    piece->inbox_tail = &copy->next;
    piece->inbox_bytes += frame->length;
    dfs->gets->frames_queued += frame->length;
    op_progress (&get->op);
    if (!piece->running)
        submit_check (piece);
}
