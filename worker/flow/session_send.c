/* SPDX-License-Identifier: MPL-2.0 */
/* Sends the queued pieces of a session, on the streams thread. Each frame is read into
 * a buffer of the send window, encrypted if required, and sent. Pieces and refusals
 * leave in the order of the queue, except that a piece whose chunk is still being
 * gathered lets the others pass. */
#include <inttypes.h>

#include "common/clock.h"
#include "common/log.h"
#include "common/units.h"
#include "msgs/control.pb-c.h"
#include "msgs/frames/bundle.h"
#include "msgs/frames/cells.h"
#include "msgs/frames/frame_send.h"
#include "worker/flow/session_private.h"

#define BUNDLE_BYTES   ((size_t)256 * 1024) /* one of the window's buffer sizes */
#define READ_AHEAD_MAX 7

/* Clients know only chunks, so the frames of a shard carry the key of its chunk. */
static copykey_t chunk_key (const stream_piece_t *piece)
{
    copykey_t key = piece->key;

    key.part = 0;
    return key;
}

static enum session_result send_refusal (session_t *self, uint64_t now)
{
    const stream_piece_t *piece = piece_at (self, 0);
    frame_t frame = {.kind = FRAME_REFUSE,
                     .flags = FRAME_LAST,
                     .code = self->failed,
                     .session = self->id,
                     .seq = piece->piece,
                     .trace = piece->trace,
                     .key = chunk_key (piece)};
    zmq_msg_t body;
    zmq_msg_init (&body);
    if (frame_send (self->socket, self->aead, &frame, &body, false) < 0) {
        zmq_msg_close (&body);
        return SESSION_FULL;
    }
    char text[COPYKEY_TEXT];
    log_info ("piece_refused", "req=%016" PRIx64 " chunk=%s err=%d", piece->trace,
              copykey_text (&piece->key, text), self->failed);
    self->progress = now;
    self->refusals++;
    self->refused_at = self->lent;
    piece_done (self);
    return SESSION_SENT;
}

static chunk_source_t head_source (session_t *self)
{
    return (chunk_source_t){.stored = self->chunk,
                            .cached = piece_at (self, 0)->cached};
}

/* A gather fails for temporary reasons too, such as a lack of memory. DFS_EAGAIN lets
 * the client return to this worker. */
static int check_decoded (const cached_chunk_t *cached, dfs_error_t *err)
{
    const enum cached_state state =
        cached ? cached_chunk_state (cached) : CACHED_FAILED;

    if (state == CACHED_DAMAGED)
        return fail (err, DFS_EDAMAGED, "the shards do not match the chunk ID");
    return state == CACHED_READY
               ? DFS_OK
               : fail (err, DFS_EAGAIN, "this worker has not decoded the chunk");
}

static int open_piece (session_t *self, dfs_error_t *err)
{
    stream_piece_t *piece = piece_at (self, 0);

    if (piece->gathered)
        return check_decoded (piece->cached, err);
    if (piece->ahead) {
        store_close_chunk (&self->chunk);
        self->chunk = piece->ahead;
        piece->ahead = NULL;
    }
    if (self->chunk &&
        copykey_cmp (&store_chunk_info (self->chunk)->key, &piece->key) != 0)
        store_close_chunk (&self->chunk);
    if (!self->chunk)
        self->chunk = store_open_chunk (self->config->store, &piece->key, err);
    return self->chunk ? DFS_OK : err->code;
}

/* Finds the range [*FIRST, *LIMIT) that a piece may request from the copy INFO. For a
 * shard, the range is in the stored form of the chunk, and is empty for parity. */
static void readable_range (const store_info_t *info, uint64_t *first, uint64_t *limit)
{
    stripe_t stripe = {.length = info->stripe.length};
    unsigned index;

    *first = 0;
    *limit = info->key.part ? 0 : info->true_len;
    if (stripe_split_part (info->key.part, &stripe.k, &index) && index < stripe.k) {
        *first = stripe_shard_offset (&stripe, index);
        *limit = *first + info->stored_len;
    }
}

/* Opens the chunk of the first queued piece, and rounds the piece's range to blocks. */
static int start_piece (session_t *self, dfs_error_t *err)
{
    const stream_piece_t *piece = piece_at (self, 0);
    int rc = open_piece (self, err);
    if (rc < 0)
        return rc;
    const chunk_source_t source = head_source (self);
    const store_info_t *info = chunk_source_info (&source);
    uint64_t size;
    readable_range (info, &self->base, &size);
    if (piece->length == 0 || piece->offset < self->base || piece->offset >= size ||
        piece->length > size - piece->offset)
        return fail (err, DFS_EINVAL, "the requested range is outside the chunk");
    uint64_t end = piece->offset + piece->length;
    self->position = piece->offset / DIGEST_BLOCK * DIGEST_BLOCK;
    self->end = (end + DIGEST_BLOCK - 1) / DIGEST_BLOCK * DIGEST_BLOCK;
    if (self->end > size)
        self->end = size;
    bool shard = info->key.part != 0;
    bool as_stored =
        !shard && piece->stored && self->position == 0 && self->end == size;
    self->decompress = info->encoding == ENCODING_CELLS && !as_stored && !shard;
    if (as_stored)
        self->end = info->stored_len;
    if (!piece->gathered)
        notes_client_read (self->config->notes, self->chunk);
    self->started = true;
    self->started_at = clock_mono ();
    if (piece->trace && log_get_level () >= LOG_DEBUG) {
        char text[COPYKEY_TEXT];
        log_debug ("piece_goes", "req=%016" PRIx64 " chunk=%s length=%" PRIu64,
                   piece->trace, copykey_text (&piece->key, text),
                   (uint64_t)piece->length);
    }
    return DFS_OK;
}

/* Reports the timing of a completely sent PIECE if it is traced or was slow. */
static void report_timing (session_t *self, const stream_piece_t *piece)
{
    uint64_t now = clock_mono (), wait = self->started_at - piece->queued_at;
    if (piece->traced) {
        note_step_t steps[] = {
            {DFS__TRACE_STEP__STEP_WAIT, wait, 0},
            {DFS__TRACE_STEP__STEP_SEND, now - self->started_at, piece->length}};
        notes_traced (self->config->notes, self->orderer, self->id, piece->trace, steps,
                      2);
    }
    if (piece->queued_at && log_is_slow (now - piece->queued_at)) {
        char text[COPYKEY_TEXT];
        log_warn ("slow",
                  "req=%016" PRIx64 " kind=read chunk=%s ms=%" PRIu64
                  " wait_ms=%" PRIu64,
                  piece->trace, copykey_text (&piece->key, text),
                  (uint64_t)((now - piece->queued_at) / MS), (uint64_t)(wait / MS));
    }
}

static bool is_waiting (const stream_piece_t *piece)
{
    return piece->cached && cached_chunk_state (piece->cached) == CACHED_PENDING;
}

/* Moves the first piece that is not waiting for a Recode to the head of the queue.
 * Returns false if there is no such piece. */
static bool skip_waiting (session_t *self)
{
    size_t i = 0;

    while (i < self->n && is_waiting (piece_at (self, i)))
        i++;
    if (i == self->n)
        return false;
    if (i == 0)
        return true;
    stream_piece_t piece = *piece_at (self, i);
    for (; i > 0; i--)
        *piece_at (self, i) = *piece_at (self, i - 1);
    *piece_at (self, 0) = piece;
    return true;
}

/* Starts the download of the piece at index I. A compressed chunk is downloaded whole,
 * so its consecutive pieces share one download. */
static void read_ahead (session_t *self, size_t i)
{
    stream_piece_t *piece = piece_at (self, i);
    dfs_error_t err;

    if (piece->gathered || piece->download_at)
        return;
    piece->download_at = clock_mono ();
    if (!(piece->ahead = store_open_chunk (self->config->store, &piece->key, &err)))
        return;
    const store_info_t *info = store_chunk_info (piece->ahead);
    uint64_t from = piece->offset / DIGEST_BLOCK * DIGEST_BLOCK;
    uint64_t to = (piece->offset + piece->length + DIGEST_BLOCK - 1) / DIGEST_BLOCK *
                  DIGEST_BLOCK;

    if (info->encoding == ENCODING_PLAIN)
        store_read_ahead (piece->ahead, from,
                          (to < info->stored_len ? to : info->stored_len) - from);
    else if (copykey_cmp (&piece->key, &piece_at (self, i - 1)->key) != 0)
        store_read_ahead (piece->ahead, 0, info->stored_len);
    else
        store_close_chunk (&piece->ahead);
}

/* Downloads share the link, so on a slow one they would delay the first piece beyond
 * the client's timeout. The read-ahead therefore grows only while downloads are fast.
 * It stays 0 for disks, whose pieces are always READY. */
static void tend_downloads (session_t *self, bool ready)
{
    stream_piece_t *head = piece_at (self, 0);

    if (!ready && !head->download_at)
        head->download_at = clock_mono ();
    if (ready && head->download_at) {
        uint64_t took = clock_mono () - head->download_at;

        head->download_at = 0;
        if (took < 500 * MS)
            self->read_ahead = READ_AHEAD_MAX;
        else if (took > 2 * SEC)
            self->read_ahead /= 2;
        else if (self->read_ahead < READ_AHEAD_MAX)
            self->read_ahead++;
    }
    for (size_t i = 1; i <= self->read_ahead && i < self->n; i++)
        read_ahead (self, i);
}

/* Returns true if a piece is queued, has had no read error so far, and can be read
 * without waiting for the network. */
static bool head_is_ready (session_t *self)
{
    dfs_error_t err = {0};

    if (!skip_waiting (self))
        return false;
    if (self->n > 0 && !self->started && !self->failed)
        self->failed = start_piece (self, &err);
    if (self->n == 0 || self->failed)
        return false;
    if (piece_at (self, 0)->cached)
        return true;
    bool ready = self->decompress
                     ? store_prefetch (self->chunk, 0,
                                       store_chunk_info (self->chunk)->stored_len)
                     : store_prefetch (self->chunk, self->position - self->base,
                                       self->end - self->position);
    tend_downloads (self, ready);
    return ready;
}

/* Reads the next LEN bytes of the first piece into BUF, and fills FRAME with their
 * header. */
static bool read_frame (session_t *self, void *buf, size_t len, frame_t *frame)
{
    const stream_piece_t *piece = piece_at (self, 0);
    const chunk_source_t source = head_source (self);
    const store_info_t *info = chunk_source_info (&source);
    uint64_t form_len = info->key.part ? info->stripe.length : info->stored_len;
    dfs_error_t err = {0};

    *frame = (frame_t){.kind = FRAME_DATA,
                       .flags = self->position + len == self->end ? FRAME_LAST : 0,
                       .encoding = self->decompress ? ENCODING_PLAIN : info->encoding,
                       .session = self->id,
                       .seq = piece->piece,
                       .trace = piece->trace,
                       .key = chunk_key (piece),
                       .offset = self->position,
                       .length = (uint32_t)len,
                       .true_len = info->true_len,
                       .stored_len = self->decompress ? info->true_len : form_len,
                       .n_crcs = (uint32_t)((len + DIGEST_BLOCK - 1) / DIGEST_BLOCK)};
    int rc = self->decompress
                 ? plain_reader_read (self->config->plain_reader, &source,
                                      self->position, buf, len, frame->crcs, &err)
                 : chunk_source_read (&source, self->position - self->base, buf, len,
                                      frame->crcs, &err);
    if (rc == DFS_OK)
        return true;
    store_close_chunk (&self->chunk);
    self->failed = err.code;
    return false;
}

/* Records that LEN more bytes of the first piece are in the most recently leased
 * buffer. */
static void advance (session_t *self, size_t len)
{
    const stream_piece_t *piece = piece_at (self, 0);

    self->position += len;
    if (self->position < self->end)
        return;
    report_timing (self, piece);
    drop_delivered (self);
    if (self->n_in_flight < SESSION_PIECES)
        *in_flight_at (self, self->n_in_flight++) =
            (in_flight_t){.piece = piece->piece, .last = self->lent};
    piece_done (self);
    if (self->n == 0)
        store_close_chunk (&self->chunk);
}

/* Returns the buffer size, up to LIMIT, for a bundle of the first pieces, or 0 if they
 * cannot be bundled. */
static size_t bundle_size (session_t *self, size_t limit)
{
    size_t left = (size_t)(self->end - self->position), size = bundle_frame_size (left),
           n = 1;

    if (!self->aead || left > BUNDLE_FRAME_MAX)
        return 0;
    limit = limit < BUNDLE_BYTES ? limit : BUNDLE_BYTES;
    for (;
         n < self->n && size < limit && piece_at (self, n)->length <= BUNDLE_FRAME_MAX;
         n++)
        size += bundle_frame_size ((size_t)piece_at (self, n)->length);
    return n == 1 ? 0 : size < limit ? size : limit;
}

/* This function and the next return the bytes of chunk data that they put into LEASE,
 * and fill FRAME with the header for the entire buffer. */
static size_t fill_with_bundle (session_t *self, lease_t *lease, frame_t *frame)
{
    bundle_t bundle = {.data = lease_data (lease), .cap = lease_size (lease)};
    uint8_t bytes[BUNDLE_FRAME_MAX];
    size_t all = 0;

    while (head_is_ready (self) && bundle_fits (&bundle, self->end - self->position) &&
           read_frame (self, bytes, self->end - self->position, frame)) {
        bundle_add (&bundle, frame, bytes);
        advance (self, frame->length);
        all += frame->length;
    }
    *frame = bundle_header (&bundle);
    return all;
}

static size_t fill_with_frame (session_t *self, lease_t *lease, size_t len,
                               frame_t *frame)
{
    if (len > lease_size (lease))
        len = lease_size (lease) / DIGEST_BLOCK * DIGEST_BLOCK;
    if (!read_frame (self, lease_data (lease), len, frame))
        return 0;
    advance (self, len);
    return len;
}

enum session_result session_send (session_t *self, size_t frame_limit, size_t share,
                                  uint64_t now, size_t *bytes)
{
    *bytes = 0;
    if (self->n == 0)
        return SESSION_IDLE;
    if (!session_writable (self))
        return SESSION_FULL;
    if (!skip_waiting (self)) {
        /* The Recode has its own timeout, and the client is not the one that stalls. */
        if (share_held (self->share) == 0)
            self->progress = now;
        return SESSION_IDLE;
    }
    if (!head_is_ready (self)) {
        if (self->failed)
            return send_refusal (self, now);
        self->progress = now; /* the store has its own timeout */
        return SESSION_WAITING;
    }
    uint64_t left = self->end - self->position;
    size_t bundled = bundle_size (self, frame_limit);
    size_t want = bundled ? bundled : left < frame_limit ? (size_t)left : frame_limit;
    size_t held = share_held (self->share);
    if (held > 0 && held + want > share)
        return SESSION_NO_ROOM;
    /* When memory is short, a session that holds no buffer accepts a smaller one. */
    size_t minimum = want < DIGEST_BLOCK ? want : DIGEST_BLOCK;
    lease_t *lease =
        window_take (self->config->window, self->share, want, held ? want : minimum);
    if (!lease)
        return SESSION_NO_ROOM;
    self->lent++;

    frame_t frame;
    size_t len = bundled ? fill_with_bundle (self, lease, &frame)
                         : fill_with_frame (self, lease, want, &frame);
    if (len == 0) {
        lease_return (&lease);
        return send_refusal (self, now);
    }
    zmq_msg_t body;
    lease_message (&lease, frame.length, &body);
    /* The socket was writable, so a failure means that the client has disconnected. The
     * client repeats its request if it reconnects. */
    if (frame_send (self->socket, self->aead, &frame, &body, false) < 0) {
        zmq_msg_close (&body);
        return SESSION_FULL;
    }
    *bytes = len;
    /* Data in the socket's queue is not delivered yet. Only returned buffers count as
     * progress. */
    if (held == 0)
        self->progress = now;
    return SESSION_SENT;
}
