/* SPDX-License-Identifier: MPL-2.0 */
/* Verifies, hashes and writes the frames of a piece, in the threads of the job pool.
 * Frames are processed in the order of their offsets, and early frames are held back.
 * Large whole chunks are hashed in batches, one in each SIMD lane. A piece has at most
 * one job at a time. */
#include <stdlib.h>

#include "client/lib/get/get.h"
#include "common/memory.h"

/* Less data than this is not worth hashing in a batch. */
#define BATCH_BYTES_MIN (256 * 1024)

void get_piece_remember (get_piece_t *piece, int code, bool local, const char *text)
{
    if (!piece->why)
        piece->why = memory_alloc (sizeof *piece->why);
    fail (piece->why, code, "%s", text);
    piece->code = code;
    piece->local = local;
}

static void restart (get_piece_t *piece)
{
    piece->next = piece->begin;
    get_frames_free (&piece->kept);
    get_frames_free (&piece->held);
    if (piece->digest)
        digest_start (piece->digest);
}

/* Delivers the wanted bytes of FRAME from the offset START on to the target. */
static int deliver_bytes (get_piece_t *piece, get_frame_t *frame, uint64_t start,
                          dfs_error_t *err)
{
    get_file_t *file = piece->file;
    uint64_t end = frame->offset + frame->length;
    const uint8_t *data = zmq_msg_data (&frame->bytes);
    uint64_t from = start > piece->lo ? start : piece->lo;
    uint64_t to = end < piece->hi ? end : piece->hi;
    int rc = 0;

    if (from < to && file->frames) {
        frame->data = data + (from - frame->offset);
        frame->len = to - from;
        frame->at = piece->to + (from - piece->lo);
    } else if (from < to && file->target.kind != TARGET_STREAM) {
        if (piece->alone && !file->ready) {
            rc = target_open (&file->target, err);
            file->ready = rc == 0;
        }
        if (rc == 0)
            rc = target_write (&file->target, data + (from - frame->offset), to - from,
                               piece->to + (from - piece->lo), err);
        if (rc < 0)
            get_piece_remember (piece, rc, true, err->text);
    }
    return rc;
}

/* Decodes FRAME, and delivers its bytes from the piece's NEXT offset on. Ciphertext is
 * delivered only when the piece is complete. */
static int deliver_frame (get_piece_t *piece, get_frame_t *frame, dfs_error_t *err)
{
    int rc = get_decode_frame (piece, frame, err);

    if (rc < 0) {
        get_piece_remember (piece, rc, false, err->text);
        piece->by_second = frame->second;
        return rc;
    }
    if (!piece->cipher.generation)
        rc = deliver_bytes (piece, frame, piece->next, err);
    if (rc == 0)
        piece->next = frame->offset + frame->length;
    return rc;
}

static void keep_frame (get_piece_t *piece, get_frame_t *frame)
{
    get_frame_t **at = &piece->kept;

    while (*at)
        at = &(*at)->next;
    frame->next = NULL;
    *at = frame;
}

static void drop_other_attempts (get_frame_t **list, uint64_t attempt)
{
    while (*list) {
        get_frame_t *frame = *list;
        if (frame->attempt == attempt) {
            list = &frame->next;
            continue;
        }
        *list = frame->next;
        frame->next = NULL;
        get_frames_free (&frame);
    }
}

/* The shards of a chunk come from several workers, so nearly a complete piece may be
 * early. The limit leaves space for two attempts. If FRAME is dropped and no other
 * attempt has its bytes, the piece times out. */
void get_hold_frame (const get_piece_t *piece, get_frame_t **list, get_frame_t *frame)
{
    uint64_t length = piece->end - piece->begin;
    uint64_t limit = 2 * (length < STRIPE_BYTES_MAX ? length : STRIPE_BYTES_MAX);
    uint64_t all = frame->length, own = frame->length;
    bool duplicate = false;

    for (const get_frame_t *held = *list; held; held = held->next) {
        all += held->length;
        if (held->attempt != frame->attempt)
            continue;
        own += held->length;
        duplicate |= held->offset == frame->offset && held->length >= frame->length;
    }
    frame->next = NULL;
    if (duplicate || own > limit) {
        get_frames_free (&frame);
        return;
    }
    if (all > limit)
        drop_other_attempts (list, frame->attempt);
    while (*list && (*list)->offset < frame->offset)
        list = &(*list)->next;
    frame->next = *list;
    *list = frame;
}

/* Returns the thread's digest if the chunk arrives in one frame, and the piece's own
 * digest otherwise. Returns NULL for a partial chunk. */
static digest_t *select_digest (get_piece_t *piece, const get_frame_t *frame,
                                digest_t *thread_digest)
{
    if (!piece->whole)
        return NULL;
    if (piece->next == piece->begin && !piece->digest &&
        frame->offset + frame->length == piece->end) {
        digest_start (thread_digest);
        return thread_digest;
    }
    if (!piece->digest)
        piece->digest = digest_new ();
    if (piece->next == piece->begin)
        digest_start (piece->digest);
    return piece->digest;
}

static void finish_file (get_piece_t *piece, dfs_error_t *err)
{
    get_file_t *file = piece->file;
    const dfs_get_item_t *item = file->item;

    if (target_finish (&file->target, file->end - file->begin,
                       item->keep_attributes ? file->mode : UINT32_MAX,
                       item->keep_attributes ? file->mtime_ns : UINT64_MAX,
                       file->get->options->sync, err) < 0)
        get_piece_remember (piece, err->code, true, err->text);
    else
        file->ended = true;
}

/* The state of one piece while its frames are verified. */
typedef struct check {
    get_piece_t *piece;
    digest_t *thread_digest;
    digest_t *digest;
    get_frame_t *frame;  /* the current frame */
    const uint8_t *data; /* the part of FRAME that is yet to be hashed */
    size_t len;
    dfs_error_t err;
} check_t;

/* Disposes of the current frame after it has been hashed. The piece keeps the frame if
 * the target needs it later. */
static void release_frame (check_t *self)
{
    const get_file_t *file = self->piece->file;

    if (self->frame && (file->frames || file->target.kind == TARGET_STREAM ||
                        self->piece->cipher.generation))
        keep_frame (self->piece, self->frame);
    else
        get_frames_free (&self->frame);
    self->frame = NULL;
}

/* Returns true if the first held frame is now in order. */
static bool held_frame_is_next (const get_piece_t *piece)
{
    return piece->held && piece->held->offset <= piece->next;
}

/* Returns the next cell of the compressed frame that heads the work, or NULL. */
static get_frame_t *next_cell (check_t *self)
{
    get_piece_t *piece = self->piece;
    bool second = piece->work->second;
    get_frame_t *cell = NULL;

    if (get_decode_cell (piece, &cell, &self->err) < 0) {
        get_piece_remember (piece, self->err.code, false, self->err.text);
        piece->by_second = second;
    }
    return cell;
}

/* Processes frames until one has data to hash. Returns false if no such frame
 * remains. */
static bool next_bytes (check_t *self)
{
    get_piece_t *piece = self->piece;
    get_frame_t *frame;

    release_frame (self);
    while (piece->code == 0 && piece->next < piece->end &&
           (frame = held_frame_is_next (piece) ? piece->held : piece->work)) {
        if (frame == piece->held)
            piece->held = frame->next;
        else if (!frame->stored_len)
            piece->work = frame->next;
        else if (!(frame = next_cell (self)))
            continue;
        if (frame->offset > piece->next) {
            get_hold_frame (piece, &piece->held, frame);
            continue;
        }
        frame->next = NULL;
        uint64_t from = piece->next;
        if (frame->offset + frame->length <= from) {
            get_frames_free (&frame);
            continue;
        }
        self->digest = select_digest (piece, frame, self->thread_digest);
        if (deliver_frame (piece, frame, &self->err) < 0) {
            get_frames_free (&frame);
            continue;
        }
        self->frame = frame;
        self->data =
            (const uint8_t *)zmq_msg_data (&frame->bytes) + from - frame->offset;
        self->len = piece->next - from;
        if (piece->whole)
            return true;
        release_frame (self);
    }
    return false;
}

static void hash_rest (check_t *self, bool more)
{
    for (; more; more = next_bytes (self))
        digest_update (self->digest, self->data, self->len);
}

/* Verifies the piece if it is complete, and finishes a file that has no other piece. */
static void finish (check_t *self)
{
    get_piece_t *piece = self->piece;

    if (piece->code != 0 || piece->next < piece->end)
        return;
    if ((piece->whole && get_decode_verify (piece, self->digest, &self->err) < 0) ||
        (piece->cipher.generation && get_decode_decrypt (piece, &self->err) < 0)) {
        get_piece_remember (piece, self->err.code, false, self->err.text);
        restart (piece);
        return;
    }
    if (piece->cipher.generation &&
        deliver_bytes (piece, piece->kept, piece->lo, &self->err) < 0)
        return;
    if (piece->alone)
        finish_file (piece, &self->err);
}

static void check_run (job_t *job, digest_t *thread_digest)
{
    check_t check = {.piece = (get_piece_t *)job, .thread_digest = thread_digest};

    hash_rest (&check, next_bytes (&check));
    finish (&check);
}

/* Hashes N pieces in parallel, as long as more than half of them have frames. The
 * remaining frames can be hashed in a later batch. */
static void check_batch (job_t *const jobs[], size_t n, digest_t *const thread_digest[])
{
    check_t checks[DIGEST_LANES];
    size_t used, with_frames;

    for (size_t i = 0; i < n; i++)
        checks[i] = (check_t){.piece = (get_piece_t *)jobs[i],
                              .thread_digest = thread_digest[i]};
    do {
        digest_input_t inputs[DIGEST_LANES];

        used = with_frames = 0;
        for (check_t *check = checks; check < checks + n; check++)
            if (next_bytes (check)) {
                inputs[used++] =
                    (digest_input_t){check->digest, check->data, check->len};
                with_frames += check->piece->work != NULL;
            }
        digest_update_all (inputs, used);
    } while (2 * with_frames > n);
    for (check_t *check = checks; check < checks + n; check++) {
        /* Process held frames that are now in order, because no new frame may arrive to
         * start another job for them. */
        hash_rest (check, held_frame_is_next (check->piece) && next_bytes (check));
        release_frame (check);
        finish (check);
    }
}

bool get_goes_beside (const get_piece_t *piece, uint64_t bytes)
{
    return piece->whole && bytes >= BATCH_BYTES_MIN;
}

void get_check_job (get_piece_t *piece)
{
    piece->job.run = check_run;
    piece->job.brief =
        piece->file->target.kind == TARGET_MEMORY && piece->flight <= JOB_BRIEF_BYTES;
    piece->job.together =
        get_goes_beside (piece, piece->work_bytes) ? check_batch : NULL;
}
