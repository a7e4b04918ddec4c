/* SPDX-License-Identifier: MPL-2.0 */
/* The read-ahead is a list of pieces, each of which is fetched by one asynchronous
 * call. The window grows with the length of the sequential read. */
#include "client/lib/file/read_ahead.h"

#include <stdlib.h>
#include <string.h>

#include "client/lib/file/file.h"
#include "client/lib/get/get.h"
#include "client/lib/session/async.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/thread/thread.h"
#include "common/units.h"

#define BUDGET      (64 * MIB)
#define WINDOW_MIN  (1 * MIB)
#define WINDOW_MAX  (16 * MIB)
#define WINDOW_WIDE (48 * MIB) /* for a CPU that hashes many chunks in parallel */
#define PIECE_MAX   (4 * MIB)  /* pieces end at multiples of this, like most chunks */
/* The reads of several threads may arrive this far out of order. */
#define REORDER_SLACK (4 * MIB)
#define GAP_MAX       (16 * MIB) /* the same with a gap; an SMB read has 8 MiB */
#define QUEUED_MAX                                                                     \
    (100 * MS) /* the longest wait for a piece that has no thread yet                  \
                */
#define POLL_INTERVAL (20 * MS)

enum load_state { LOAD_QUEUED, LOAD_RUNNING, LOAD_READY, LOAD_FAILED };

typedef struct read_ahead_piece {
    TAILQ_ENTRY (read_ahead_piece) link;
    dfs_file_t *file; /* holds a reference while the piece is in flight */
    enum load_state state;
    bool dropped; /* removed from the list; its loader or last borrower frees it */
    unsigned borrowers;
    uint64_t layout, offset;
    size_t len;
    size_t used;         /* bytes that readers have consumed */
    get_frame_t *frames; /* the data, in the frames that carried it */
} piece_t;

void read_ahead_init (read_ahead_t *self)
{
    memset (self, 0, sizeof *self);
    TAILQ_INIT (&self->pieces);
}

static void free_piece (dfs_t *dfs, piece_t *piece)
{
    get_frames_free (&piece->frames);
    atomic_fetch_sub (&dfs->files->ahead, piece->len);
    free (piece);
}

static void drop_piece (dfs_file_t *file, piece_t *piece)
{
    TAILQ_REMOVE (&file->ahead.pieces, piece, link);
    piece->dropped = true;
    if (piece->state >= LOAD_READY && piece->borrowers == 0)
        free_piece (file->dfs, piece);
}

void read_ahead_clear (dfs_file_t *file)
{
    piece_t *piece;

    while ((piece = TAILQ_FIRST (&file->ahead.pieces)))
        drop_piece (file, piece);
    file->ahead.bytes = 0;
}

/* --- fetching --- */

static int load_piece (dfs_t *dfs, void *arg, dfs_error_t *err)
{
    piece_t *piece = arg;
    dfs_file_t *file = piece->file;
    file_version_t version;
    int rc = 0;

    pthread_mutex_lock (&file->lock);
    piece->state = LOAD_RUNNING;
    file_version (file, &version);
    bool wanted =
        !piece->dropped && version.layout == piece->layout && version.handle_len > 0;
    pthread_mutex_unlock (&file->lock);
    if (wanted)
        rc = file_fetch (file, &version, (file_sink_t){.frames = &piece->frames},
                         piece->len, piece->offset, err);
    pthread_mutex_lock (&file->lock);
    piece->state = wanted && rc == 0 ? LOAD_READY : LOAD_FAILED;
    if (piece->dropped)
        free_piece (dfs, piece);
    pthread_cond_broadcast (&file->io_done);
    pthread_mutex_unlock (&file->lock);
    file_unref (&file);
    return 0;
}

/* Starts to fetch LEN bytes at OFFSET. Returns false if the budget is exhausted, or if
 * the call cannot be queued. */
static bool start_fetch (dfs_file_t *file, uint64_t offset, size_t len)
{
    dfs_t *dfs = file->dfs;

    if (atomic_fetch_add (&dfs->files->ahead, len) + len > BUDGET) {
        atomic_fetch_sub (&dfs->files->ahead, len);
        return false;
    }
    piece_t *piece = memory_alloc (sizeof *piece);
    *piece = (piece_t){
        .file = file, .layout = file->attr.layout, .offset = offset, .len = len};
    file_ref (file);
    TAILQ_INSERT_TAIL (&file->ahead.pieces, piece, link);
    if (async_run (dfs, load_piece, piece))
        return true;
    piece->state = LOAD_FAILED;
    drop_piece (file, piece);
    file_unref (&(dfs_file_t *){file}); /* the reader still holds a reference */
    return false;
}

/* --- reading --- */

static piece_t *find_piece (const dfs_file_t *file, uint64_t offset)
{
    piece_t *piece;

    TAILQ_FOREACH (piece, &file->ahead.pieces, link)
    if (offset >= piece->offset && offset - piece->offset < piece->len)
        return piece;
    return NULL;
}

/* Waits briefly for PIECE. Returns false if the reader should stop waiting. */
static bool wait_for_piece (dfs_file_t *file, piece_t *piece, uint64_t since)
{
    if (piece->state == LOAD_QUEUED && clock_mono () - since > QUEUED_MAX) {
        /* The reader fetches the data itself, so the piece is not needed. */
        drop_piece (file, piece);
        return false;
    }
    if (client_interrupted (file->dfs))
        return false;
    thread_cond_wait (&file->io_done, &file->lock, POLL_INTERVAL);
    return true;
}

/* Returns the longest contiguous prefix of the LEN bytes at position AT of PIECE. */
static read_ahead_ref_t contiguous_bytes (piece_t *piece, size_t at, size_t len)
{
    static uint8_t zeros[1 * MIB]; /* the data of holes */
    const get_frame_t *frame = piece->frames;
    const uint8_t *data = zeros;
    size_t n = sizeof zeros;

    while (frame && frame->at + frame->len <= at)
        frame = frame->next;
    if (frame && frame->at <= at) {
        data = frame->data + (at - frame->at);
        n = frame->len - (at - frame->at);
    } else if (frame && frame->at - at < n)
        n = frame->at - at;
    return (read_ahead_ref_t){piece, data, n < len ? n : len};
}

bool read_ahead_borrow (dfs_file_t *file, uint64_t layout, size_t len, uint64_t offset,
                        read_ahead_ref_t *ref)
{
    uint64_t since = clock_mono ();
    piece_t *piece;

    while ((piece = find_piece (file, offset)) && piece->layout == layout &&
           piece->state < LOAD_READY)
        if (!wait_for_piece (file, piece, since))
            return false;
    if (!piece || piece->layout != layout || piece->state == LOAD_FAILED)
        return false;
    size_t skip = (size_t)(offset - piece->offset), available = piece->len - skip;
    *ref = contiguous_bytes (piece, skip, available < len ? available : len);
    piece->borrowers++;
    return true;
}

void read_ahead_release (dfs_file_t *file, const read_ahead_ref_t *ref)
{
    piece_t *piece = ref->piece;

    piece->borrowers--;
    piece->used += ref->len;
    if (!piece->dropped && piece->used >= piece->len)
        drop_piece (file, piece);
    else if (piece->dropped && piece->borrowers == 0)
        free_piece (file->dfs, piece);
}

/* Returns the end of the data that was read, or that is buffered or in flight. */
static uint64_t requested_end (const dfs_file_t *file)
{
    const piece_t *last = TAILQ_LAST (&file->ahead.pieces, read_ahead_pieces);
    uint64_t end = last ? last->offset + last->len : 0;

    return end > file->ahead.next ? end : file->ahead.next;
}

/* Returns the number of bytes read sequentially so far, within limits. The wide limit
 * applies only if other files use almost none of the budget. */
static uint64_t window_size (const dfs_file_t *file)
{
    uint64_t window = file->ahead.bytes, own = 0;
    const piece_t *piece;

    TAILQ_FOREACH (piece, &file->ahead.pieces, link)
    own += piece->len;
    bool wide = digest_lanes () > 2 &&
                atomic_load (&file->dfs->files->ahead) <= own + PIECE_MAX;
    uint64_t limit = wide ? WINDOW_WIDE : WINDOW_MAX;
    return window < WINDOW_MIN ? WINDOW_MIN : window > limit ? limit : window;
}

void read_ahead_advance (dfs_file_t *file, uint64_t offset, size_t len)
{
    read_ahead_t *self = &file->ahead;
    piece_t *first = TAILQ_FIRST (&self->pieces);
    const bool has_gap = self->bytes < self->next - self->start;
    const bool sequential =
        find_piece (file, offset) ||
        (offset + (has_gap ? GAP_MAX : REORDER_SLACK) >= self->next &&
         offset <= self->next + GAP_MAX);

    if (!sequential || (first && first->layout != file->attr.layout))
        read_ahead_clear (file);
    if (self->bytes == 0)
        self->start = self->next = offset;
    self->bytes += len;
    self->start = offset < self->start ? offset : self->start;
    self->next = offset + len > self->next ? offset + len : self->next;
    while ((first = TAILQ_FIRST (&self->pieces)) &&
           first->offset + first->len + GAP_MAX < offset)
        drop_piece (file, first);
    /* A file of dfs_file_open gets no read-ahead, because it may outlive its handle.
     * Reads that cover less than half of their range are random. */
    if (self->bytes == len || file->inode == 0 ||
        self->bytes < (self->next - self->start) / 2)
        return;
    uint64_t window = window_size (file), until = self->next + window;
    /* A wide window is refilled by quarters, because chunks that are requested together
     * are hashed in one batch. */
    if (window > WINDOW_MAX && requested_end (file) > until - window / 4)
        return;
    for (uint64_t end; (end = requested_end (file)) < until && end < file->attr.size;) {
        uint64_t piece = PIECE_MAX - end % PIECE_MAX, left = file->attr.size - end;
        piece = piece < window ? piece : window;
        if (!start_fetch (file, end, (size_t)(piece < left ? piece : left)))
            break;
    }
}
