/* SPDX-License-Identifier: MPL-2.0 */
/* From extents to pieces: as many as the window has room for, in file order. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/lib/get/get.h"
#include "common/clock.h"
#include "common/units.h"

#define FLIGHT_MIN   (32 * MIB) /* bytes of pieces that a get may have in flight … */
#define FLIGHT_LANE  (8 * MIB)  /* … or for each lane: one is hashed, one comes */
#define FLIGHT_ALL   (64 * MIB) /* of all gets of a handle, unless it is told */
#define FLIGHT_SLOW                                                                    \
    (16 * MIB) /* on a slow link, where more streams only lose packets */
#define PIECE_PROMPT (1 * SEC) /* a piece that takes longer has waited in a queue */
#define PIECES_MAX   512
#define FILES_OPEN   64  /* temporary files of several pieces */
#define EXTENTS_LEFT 256 /* ask for the next page when fewer are left */
#define INLINE_LEN   FRAME_MAX
#define PASSED_MAX   (4 * MIB) /* of a chunk at once, for a function that may wait … */
#define PASSED_MIN   (1 * MIB) /* … when others wait, too: each has a piece */

/* PIECE leaves its state. */
static void note_time (get_piece_t *piece)
{
    static const char *const steps[PIECE_STATES] = {[PIECE_WANT] = "wait to fetch",
                                                    [PIECE_ASKED] = "fetch piece",
                                                    [PIECE_COMING] =
                                                        "receive and check",
                                                    [PIECE_WAIT] = "wait and retry",
                                                    [PIECE_LOCAL] = "write"};
    trace_t *trace = op_hops (&piece->get->op);

    if (!trace)
        return;
    trace_since (trace, steps[piece->state], piece->since, piece->hi - piece->lo);
    piece->since = clock_mono ();
}

/* PIECE is one that others may wait for, to be hashed beside it. */
static bool is_awaited (const get_piece_t *piece)
{
    return piece->kind == EXTENT_CHUNK && piece->state != PIECE_LOCAL &&
           get_goes_beside (piece, piece->end - piece->begin);
}

void get_piece_move (get_piece_t *piece, enum piece_state state)
{
    note_time (piece);
    piece->get->dfs->gets->pieces_beside -= is_awaited (piece);
    TAILQ_REMOVE (&piece->get->pieces[piece->state], piece, link);
    piece->state = state;
    piece->get->dfs->gets->pieces_beside += is_awaited (piece);
    TAILQ_INSERT_TAIL (&piece->get->pieces[state], piece, link);
}

void get_piece_free (get_piece_t *piece)
{
    get_t *get = piece->get;

    assert (!piece->running);
    note_time (piece);
    TAILQ_REMOVE (&get->pieces[piece->state], piece, link);
    if (piece->ordered)
        TAILQ_REMOVE (&get->order, piece, order);
    get->dfs->gets->pieces_beside -= is_awaited (piece);
    get_attempts_free (piece);
    get->dfs->gets->frames_queued -= piece->inbox_bytes + piece->work_bytes;
    get_decode_reset (piece);
    get_frames_free (&piece->inbox);
    get_frames_free (&piece->work);
    get_frames_free (&piece->held);
    get_frames_free (&piece->kept);
    get->flight -= piece->flight;
    get->dfs->gets->pieces_flight -= piece->flight;
    get->n_pieces--;
    piece->file->pieces--;
    if (piece->digest && get->n_spare < sizeof get->spare / sizeof *get->spare)
        get->spare[get->n_spare++] = piece->digest;
    else
        digest_destroy (&piece->digest);
    explicit_bzero (&piece->keys, sizeof piece->keys);
    free (piece->why);
    free (piece);
}

void dfs_limit_reads (dfs_t *dfs, uint64_t bytes)
{
    if (dfs)
        atomic_store (&dfs->gets->most_read, bytes);
}

static uint64_t flight_all (dfs_t *dfs)
{
    uint64_t most = atomic_load (&dfs->gets->most_read);

    return most > 0 ? most : FLIGHT_ALL;
}

uint64_t get_window (const dfs_t *dfs)
{
    uint64_t bytes = pool_lanes (dfs->pool) * FLIGHT_LANE;

    return bytes > FLIGHT_MIN ? bytes : FLIGHT_MIN;
}

void get_adjust_window (const get_piece_t *piece, uint64_t took)
{
    const dfs_t *dfs = piece->get->dfs;
    uint64_t *growth = &dfs->gets->window_growth;

    if (took > PIECE_PROMPT)
        *growth -= MIN (*growth, piece->flight);
    else
        *growth = MIN (*growth + 4 * piece->flight, get_window (dfs) - FLIGHT_SLOW);
}

/* A slow reader makes room for one piece at a time, and each would be hashed alone. So
 * a stream that was full waits until there is room for a piece in every lane. */
static bool lanes_fit (const get_t *get)
{
    uint64_t lanes = pool_lanes (get->dfs->pool) * FLIGHT_LANE / 2;

    return get->flight + lanes <= get_window (get->dfs);
}

/* Room for a piece of LENGTH bytes? One may always be on its way, whatever other gets
 * of the handle have; two, so that one is written while the next comes, if nobody else
 * has any; for a stream only as much as can be kept. */
static bool room (const get_t *get, const get_file_t *file, uint64_t length)
{
    uint64_t others = get->dfs->gets->pieces_flight - get->flight;
    uint64_t all = flight_all (get->dfs);

    if (get->n_pieces >= PIECES_MAX || !bandwidth_is_available (&get->dfs->bandwidth))
        return false;
    if (get->n_pieces == 0)
        return true;
    if (get->full && file->target.kind == TARGET_STREAM && !lanes_fit (get))
        return false;
    if (others + get->flight + length > all && others > 0)
        return false;
    if (get->flight + length <= MIN (all, FLIGHT_SLOW + get->dfs->gets->window_growth))
        return true;
    return get->n_pieces < 2 && file->target.kind != TARGET_STREAM;
}

/* Sets the range of the chunk that PIECE must obtain. */
static void set_range (get_piece_t *piece)
{
    if (piece->cipher.generation)
        chunk_cipher_range (&piece->cipher, piece->lo, piece->hi, &piece->begin,
                            &piece->end);
    else if (piece->kind == EXTENT_INLINE) /* it was verified when it arrived */
        piece->end = piece->chunk_length;
    else if (piece->kind == EXTENT_CHUNK) {
        piece->begin = piece->lo / DIGEST_BLOCK * DIGEST_BLOCK;
        piece->end = (piece->hi + DIGEST_BLOCK - 1) / DIGEST_BLOCK * DIGEST_BLOCK;
        if (piece->end > piece->chunk_length)
            piece->end = piece->chunk_length;
        piece->whole = piece->begin == 0 && piece->end == piece->chunk_length;
    }
    piece->next = piece->begin;
    piece->flight = piece->end - piece->begin;
    if (piece->cipher.n_parts && piece->flight < piece->hi - piece->lo)
        piece->flight = piece->hi - piece->lo;
}

static get_piece_t *new_piece (get_file_t *file, const extent_t *extent,
                               uint64_t length)
{
    get_t *get = file->get;
    get_piece_t *piece = calloc (1, sizeof *piece);

    assert (piece);
    piece->get = get;
    piece->file = file;
    piece->kind = extent->kind;
    piece->state = PIECE_WANT;
    piece->since = op_hops (&get->op) ? clock_mono () : 0;
    piece->inbox_tail = &piece->inbox;
    piece->key.domain = extent->domain;
    memcpy (piece->key.digest, extent->digest, 32);
    piece->chunk_length = extent->chunk_length;
    piece->extent_offset = extent->offset;
    piece->lo = extent->chunk_offset + (file->next - extent->offset);
    piece->hi = piece->lo + length;
    piece->to = file->next - file->begin;
    piece->cipher = extent->cipher;
    set_range (piece);
    piece->alone = file->next == file->begin && file->next + length == file->end &&
                   file->target.kind == TARGET_FILE;
    TAILQ_INSERT_TAIL (&get->pieces[PIECE_WANT], piece, link);
    if (file->target.kind == TARGET_STREAM) {
        piece->ordered = true;
        TAILQ_INSERT_TAIL (&get->order, piece, order);
    }
    bandwidth_charge (&get->dfs->bandwidth, piece->flight);
    get->flight += piece->flight;
    get->dfs->gets->pieces_flight += piece->flight;
    get->dfs->gets->pieces_beside += is_awaited (piece);
    get->n_pieces++;
    file->pieces++;
    return piece;
}

/* Bytes that came with the extents: as one frame that needs no check. */
static void inline_piece (get_piece_t *piece, const extent_t *extent)
{
    get_frame_t *frame = calloc (1, sizeof *frame);

    assert (frame && extent->chunk_length <= INLINE_LEN);
    zmq_msg_init_size (&frame->bytes, extent->chunk_length);
    memcpy (zmq_msg_data (&frame->bytes), extent->data, extent->chunk_length);
    frame->offset = 0;
    frame->length = (uint32_t)extent->chunk_length;
    piece->inbox = frame;
    piece->inbox_tail = &frame->next;
}

static bool too_many_open (const get_file_t *file, bool alone)
{
    return file->target.kind == TARGET_FILE && !file->ready && !alone &&
           file->get->n_open >= FILES_OPEN;
}

/* How much of a chunk, from LO on, FILE is to get at once. */
static uint64_t most_of (const get_file_t *file, const extent_t *extent, uint64_t lo)
{
    uint64_t all = flight_all (file->get->dfs);
    bool crowded = file->get->dfs->gets->pieces_flight > all || all < 4 * PASSED_MAX;
    uint64_t most = crowded && file->target.take ? PASSED_MIN : PASSED_MAX;

    /* An encrypted piece stays in memory until it is complete, and takes whole parts.
     */
    if (extent->cipher.n_parts &&
        most < chunk_cipher_part_size (extent->cipher.plain_length))
        most = PASSED_MAX;
    return file->target.take || extent->cipher.generation ? most - lo % most
                                                          : UINT64_MAX;
}

/* One more piece of FILE; false when there is no room, or it waits for its extents. */
static bool cut_one (get_file_t *file)
{
    dfs_error_t err = {0};
    const extent_t *extent = extents_find (&file->extents, file->next);

    if (!extent) {
        if (!file->extents.more && file->extents.n > 0 &&
            file->next >= extents_end (&file->extents))
            get_file_failed (
                file, DFS_EPROTO,
                "the broker's extent list ends before the end of the file");
        else if (file->extents.n > 0 && file->next != extents_end (&file->extents)) {
            /* a range far into the file: from there */
            extents_clear (&file->extents);
            get_more_extents (file, file->next);
        } else
            get_more_extents (file, file->next);
        return false;
    }
    uint64_t length = extent->offset + extent->length - file->next;
    if (length > file->end - file->next)
        length = file->end - file->next;
    bool hole = extent->kind == EXTENT_HOLE;
    uint64_t most =
        most_of (file, extent, extent->chunk_offset + (file->next - extent->offset));
    if (extent->kind == EXTENT_CHUNK && length > most)
        length = most;
    if (hole && file->target.kind == TARGET_FILE) {
        file->next += length;
        file->get->progress.bytes += length;
        return true;
    }
    file->get->full = !room (file->get, file, hole ? 0 : length + 2 * DIGEST_BLOCK);
    if (file->get->full)
        return false;
    bool alone = file->next == file->begin && file->next + length == file->end;
    if (too_many_open (file, alone))
        return false;
    if (file->target.kind == TARGET_FILE && !file->ready && !alone) {
        if (target_open (&file->target, &err) < 0) {
            get_file_failed (file, err.code, err.text);
            return false;
        }
        file->ready = file->counted = true;
        file->get->n_open++;
    }
    content_keys_t keys = {0};
    if (dirkeys_for_extent (file->get->dfs->keys, file->key_id, extent, &keys, &err) <
        0) {
        get_file_failed (file, err.code, err.text);
        return false;
    }
    get_piece_t *piece = new_piece (file, extent, length);
    piece->keys = keys;
    explicit_bzero (&keys, sizeof keys);
    file->next += length;
    if (extent->kind == EXTENT_INLINE)
        inline_piece (piece, extent);
    if (extent->kind != EXTENT_CHUNK)
        get_piece_local (piece);
    return true;
}

void get_cut (get_t *get)
{
    get_file_t *file, *next;

    for (file = TAILQ_FIRST (&get->files[FILE_CUTTING]); file; file = next) {
        next = TAILQ_NEXT (file, link);
        while (file->item->code == 0 && file->next < file->end && cut_one (file))
            ;
        if (file->extents.more && !file->asking && file->next < file->end &&
            file->item->code == 0) {
            uint64_t end = extents_end (&file->extents);
            const extent_t *at = extents_find (&file->extents, file->next);
            size_t left = at ? file->extents.n - (size_t)(at - file->extents.list) : 0;
            if (left < EXTENTS_LEFT && end < file->end && at)
                get_more_extents (file, end);
        }
        bool stop = file->item->code == 0 && file->next < file->end;
        if (!stop) {
            get_file_stage (file, FILE_CUT);
            get_file_step (file);
        } else if (!file->asking)
            break; /* no room: those behind it wait too */
        else if (file->target.kind == TARGET_STREAM)
            break; /* streams are written in the order of their items */
    }
}
