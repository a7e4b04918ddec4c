/* SPDX-License-Identifier: MPL-2.0 */
/* Inside of dfs_get: files, their extents, and the pieces that are asked for, come in
 * as frames, are checked and written. Everything belongs to the I/O thread, but for
 * what a job works on while the pool has it. */
#ifndef CLIENT_LIB_GET_GET_H
#define CLIENT_LIB_GET_GET_H

#include <sys/queue.h>

#include "client/lib/get/verify_write.h"
#include "client/lib/keys/dirkeys.h"
#include "client/lib/session/client.h"
#include "client/lib/session/history_hold.h"
#include "client/lib/util/extents.h"
#include "client/lib/util/job_batch.h"
#include "common/map.h"
#include "msgs/copykey.h"
#include "msgs/frames/cells.h"
#include "msgs/frames/frame.h"

#define GET_AVOID   8
#define GET_SAMPLES 64
#define GET_SLOW    4
#define OPEN_BATCH  64 /* files in one request */

typedef struct get get_t;
typedef struct get_file get_file_t;
typedef struct get_piece get_piece_t;

/* Bytes of a piece as they came. */
typedef struct get_frame {
    struct get_frame *next;
    zmq_msg_t bytes;
    uint64_t offset;
    uint32_t length;
    uint32_t n_crcs;
    uint32_t crcs[FRAME_BLOCKS];
    bool second;      /* of the second worker asked */
    aead_body_t seal; /* opens BYTES, unless its cipher is AEAD_NONE */
    /* Of a compressed frame, whose OFFSET and LENGTH refer to the stored form: */
    uint64_t stored_len; /* 0 if the frame is not compressed */
    uint64_t attempt;
    bool decoded; /* it is decrypted and its CRCs are checked, or it was decompressed
                     here */
    /* Checked: LEN bytes at AT of the range that was wanted. */
    const uint8_t *data;
    size_t len;
    uint64_t at;
} get_frame_t;

/* One asking for a piece: its number on the wire. */
typedef struct get_attempt {
    struct get_attempt *older;  /* of the same piece: its frames are still good */
    get_piece_t *piece;
    uint64_t id;
} get_attempt_t;

/* Decompresses the frames of one attempt. Two workers may store different forms of a
 * chunk, so the frames of different attempts never mix. */
typedef struct get_stream {
    uint64_t attempt;
    uint64_t offset; /* of the next frame */
    uint64_t stored_len;
    cells_stream_t *cells;
    const struct get_frame *input; /* the frame that CELLS is reading */
} get_stream_t;

enum piece_state {
    PIECE_WANT,   /* to be asked for */
    PIECE_ASKED,  /* in a Fetch */
    PIECE_COMING, /* a worker was told to send it */
    PIECE_WAIT,   /* to be asked for later */
    PIECE_LOCAL,  /* needs no worker, or all of it is here and checked */
    PIECE_STATES
};

TAILQ_HEAD (piece_queue, get_piece);

struct get_piece {
    job_t job;
    get_t *get;
    get_file_t *file;
    TAILQ_ENTRY (get_piece) link;  /* by state */
    TAILQ_ENTRY (get_piece) order; /* of streams: as they are written */
    enum piece_state state;
    get_attempt_t *attempt; /* the latest */
    enum extent_kind kind;
    copykey_t key;
    uint64_t chunk_length;
    uint64_t extent_offset; /* of its extent, in the file */
    uint64_t lo, hi;        /* wanted bytes of the chunk */
    uint64_t begin, end;    /* those, in whole blocks: what is asked for */
    /* Of an encrypted chunk. LO and HI then count plaintext, and all other offsets
     * count ciphertext. Its tags authenticate the piece, so it is never WHOLE. */
    chunk_cipher_t cipher;
    content_keys_t keys;
    uint64_t flight;        /* its share of the window */
    uint64_t to;            /* where byte LO goes in the target */
    bool whole;             /* the whole chunk: checked by SHA-256 */
    bool ordered;           /* in get->order */
    uint64_t turn;          /* to be written */
    bool alone;             /* the whole file: its job does all that is left */
    /* the job's while running */
    bool running;
    uint64_t next;     /* checked up to here */
    digest_t *digest;  /* of a chunk that comes in several frames */
    get_frame_t *work; /* to check */
    get_frame_t *held; /* came too early, by offset */
    get_frame_t *held_compressed; /* the same, by offset in the stored form */
    get_frame_t *kept; /* checked, for a stream, in order */
    get_stream_t streams[2]; /* for the first and the second worker, in any order */
    int code;          /* what the job found */
    bool local;        /* … writing, so no other worker helps */
    bool by_second;    /* … in bytes of the second worker */
    dfs_error_t *why;
    /* the loop's */
    get_frame_t *inbox, **inbox_tail;
    uint64_t inbox_bytes, work_bytes;
    uint64_t asked_at, heard_at, due;
    uint64_t ordered_at; /* when the broker named its worker */
    uint64_t since;     /* in its state */
    uint64_t failed_at; /* the first time */
    uint64_t unreachable_at, unreachable_next; /* since when, and `next` then */
    uint64_t seq;       /* of the Fetch */
    uint32_t worker;
    uint32_t bucket_worker; /* the last one that had to fetch it from a bucket, or 0 */
    get_attempt_t *second;  /* the same bytes of another worker, the first being slow */
    uint32_t second_worker; /* 0: the broker has not said yet */
    uint64_t second_seq;    /* of its Fetch */
    uint64_t second_at;     /* the time at which the broker named that worker */
    bool doubled;           /* once is enough */
    bool first_lost;        /* the latest frame came from the second worker */
    bool anybody;           /* of slow workers too */
    uint32_t avoid[GET_AVOID];
    size_t n_avoid;
    unsigned attempts;
    unsigned spoilt; /* times that it came damaged from a worker that sent it whole */
    uint64_t spoilt_at; /* … with the same `next` */
    bool soft;          /* it failed by time or connection, which may pass */
    bool damaged;
};

/* A worker that another one was faster than by far: it gets nothing new for a while. */
typedef struct get_slow {
    uint32_t worker;
    uint64_t until;
} get_slow_t;

enum file_stage { FILE_UNOPENED, FILE_OPENING, FILE_CUTTING, FILE_CUT, FILE_ENDING };

struct get_file {
    job_t job; /* the end of it */
    get_t *get;
    dfs_get_item_t *item;
    TAILQ_ENTRY (get_file) link; /* by stage */
    enum file_stage stage;
    uint64_t seq;   /* of the Open */
    uint64_t inode; /* not 0: its source is a path from there */
    uint64_t layout; /* of its extents: a new handle must have the same */
    uint64_t key_id; /* its directory key, which the handle has accepted; 0: none */
    uint8_t handle[256];
    size_t handle_len;
    archive_attributes_t stored; /* only with get->hooks */
    uint32_t mode;
    uint64_t mtime_ns;
    uint64_t size;       /* of the whole file */
    uint64_t begin, end; /* wanted */
    uint64_t next;       /* cut up to here */
    extents_t extents;
    extents_t *lend; /* gets them back at the end; may be NULL */
    bool asking;     /* for extents, or for a new handle */
    bool stale;      /* the handle ran out */
    target_t target;
    get_frame_t *
        *frames;   /* not NULL: all that comes stays there, by AT; holes are gaps */
    bool ready;    /* target can be written */
    bool counted;  /* in get->n_open */
    bool ended;    /* a job did the ending */
    bool broken;   /* it could not be written; under the lock of turns */
    size_t pieces; /* in flight */
};

TAILQ_HEAD (get_file_queue, get_file);

struct get {
    op_t op;
    dfs_t *dfs;
    dfs_get_item_t *items;
    size_t n_items, next_item, opened_items, done_items;
    const dfs_get_options_t *options;
    const archive_get_hooks_t *hooks; /* may be NULL */
    struct get_file_queue files[FILE_ENDING + 1];
    size_t n_files;
    struct piece_queue pieces[PIECE_STATES];
    struct piece_queue order; /* streams: pieces as they are written */
    size_t writing;           /* of the first of them; one waits for the other */
    uint64_t began_writing;
    pthread_mutex_t turn; /* what follows, of the jobs that write */
    pthread_cond_t next;
    uint64_t written;
    size_t n_pieces;
    uint64_t flight;          /* bytes of pieces in flight */
    bool full;                /* the last piece found no room */
    size_t working;           /* jobs that have not ended */
    size_t n_open;            /* temporary files of several pieces */
    size_t opening, fetching; /* questions out */
    bool waited_out;          /* a piece has waited the whole timeout for its workers */
    bool in_order;            /* streams: one question after the other */
    digest_t *spare[64];
    size_t n_spare;
    uint64_t samples[GET_SAMPLES]; /* how long pieces took */
    size_t n_samples;
    uint64_t came; /* pieces, from workers */
    uint64_t asked_bytes, doubled_bytes;
    get_slow_t slow[GET_SLOW]; /* a ring */
    size_t n_slow;
    uint64_t checked_at;   /* for late pieces */
    uint64_t connected_at; /* last reconnection */
    uint64_t bucket_heard_at; /* the last frame that came from a bucket */
    history_hold_t hold;   /* of the files as they are now */
    bool aborting;
    dfs_error_t why; /* … that */
    int code;
    dfs_error_t error;
    dfs_progress_t progress;
};

/* The state that all downloads of a handle share. */
struct get_engine {
    /* The attempts in flight, by ID. IDs are unique in the session, because downloads
     * share the streams from workers. */
    map_t *attempts;
    uint64_t last_piece;    /* the ID of the last attempt */
    uint64_t frames_queued; /* bytes of frames that wait for a job */
    uint64_t pieces_flight; /* bytes of pieces in flight */
    uint64_t window_growth; /* see get_adjust_window */
    size_t pieces_beside;   /* pieces in flight that are yet to be hashed in a batch */
    job_t *jobs, **jobs_tail; /* submitted at the end of the turn */
    job_batch_t checks;       /* jobs that wait to be hashed together */
    /* Any thread may set these: */
    atomic_ullong most_read; /* dfs_limit_reads; 0 selects the default */
    atomic_bool distant;     /* the network may be slow, so timeouts are longer */
};

/* get.c */
struct get_engine *get_engine_new (void);
void get_engine_destroy (struct get_engine **self_p);
/* Submits the batch of hash jobs if it is due. Returns its deadline otherwise. */
uint64_t get_submit_due (dfs_t *dfs, uint64_t now);
/* Lengthens the timeouts of downloads, for a remote cluster. Any thread may call this.
 */
void get_expect_slow_network (dfs_t *dfs);
void get_submit (get_t *get, job_t *job);
/* Hands what was submitted to the pool: at the end of a turn of the loop. */
void get_flush (dfs_t *dfs);
void get_file_failed (get_file_t *file, int code, const char *text);
/* Something of FILE ended: goes on with it, or ends it. */
void get_file_step (get_file_t *file);
void get_file_stage (get_file_t *file, enum file_stage stage);
/* Runs GET until all its files have ended, or gives up; returns the first failure. */
int get_run (get_t *get, call_t *call, dfs_error_t *err);
/* Borrows ITEMS and OPTIONS. */
get_t *get_new (dfs_t *dfs, dfs_get_item_t *items, size_t n,
                const dfs_get_options_t *options);
void get_destroy (get_t **self_p);
/* A file of GET, still to be opened. */
get_file_t *get_file_new (get_t *get, dfs_get_item_t *item);

/* get_open.c: handles and extents */
void get_open (get_t *get);
/* More extents of FILE, from AT on. */
void get_more_extents (get_file_t *file, uint64_t at);
void get_new_handle (get_file_t *file);

/* get_cut.c: from extents to pieces */
void get_cut (get_t *get);
/* Bytes of pieces that one get may have in flight. */
uint64_t get_window (const dfs_t *dfs);
/* Lets the bytes in flight grow toward get_window while pieces arrive promptly. */
void get_adjust_window (const get_piece_t *piece, uint64_t took);
void get_piece_free (get_piece_t *piece);
void get_piece_move (get_piece_t *piece, enum piece_state state);

/* get_fetch.c: asking for pieces */
void get_fetch (get_t *get, uint64_t now);
get_attempt_t *get_attempt_find (dfs_t *dfs, uint64_t id);
void get_attempts_free (get_piece_t *piece);
/* Another number for PIECE; those it has stay valid. The new one is the piece's own
 * from now on if FIRST. */
get_attempt_t *get_attempt_new (get_piece_t *piece, bool first);
/* Asks for N pieces under the numbers IDS: of another worker than they come from if
 * SECOND. Returns the number of the Fetch. */
uint64_t get_ask (get_t *get, get_piece_t *const *pieces, const uint64_t *ids, size_t n,
                  bool second);
/* Tells the worker that it need not send this one. */
void get_cancel (const get_attempt_t *attempt);
/* The same for all of GET. */
void get_cancel_all (get_t *get);
void get_message (op_t *op, const Dfs__Envelope *env);
void get_stream_ended (op_t *op, uint32_t worker);
void get_reconnected (op_t *op, bool new_session);
/* WORKER did not deliver PIECE: somebody else should. SOFT: by time or connection. */
void get_piece_again (get_piece_t *piece, uint32_t worker, bool soft, int code,
                      const char *text);

/* get_late.c: what is slow, late or never comes */
void get_late (get_t *get, uint64_t now);
/* Workers that are slow now; returns how many of them TO (of GET_SLOW) got. */
size_t get_slow_now (const get_t *get, uint64_t now, uint32_t *to);
/* The second worker of PIECE will not send it. */
void get_second_failed (get_piece_t *piece);
/* The first worker of PIECE will not send it; true when the second goes on alone. */
bool get_second_takes_over (get_piece_t *piece);
/* All of PIECE is here: whoever still sends it need not. */
void get_second_done (get_piece_t *piece);

/* get_decode.c: from the bytes of workers to verified bytes; for jobs */
/* Decodes FRAME in place, and verifies it unless PIECE is a whole chunk. */
int get_decode_frame (const get_piece_t *piece, get_frame_t *frame, dfs_error_t *err);
/* Takes the next cell from the compressed frame at the head of the piece's work, and
 * removes that frame when it is used up or early. Returns 1 and the cell as a new
 * *FRAME, 0 if no cell is complete yet, or an error. */
int get_decode_cell (get_piece_t *piece, get_frame_t **frame, dfs_error_t *err);
/* Forgets the state of decompression. This must precede the loss of a frame in work or
 * in the inbox. */
void get_decode_reset (get_piece_t *piece);
/* Replaces the kept frames of a complete encrypted piece with one frame of plaintext.
 */
int get_decode_decrypt (get_piece_t *piece, dfs_error_t *err);
/* Verifies a whole chunk, after DIGEST has been fed all its bytes. */
int get_decode_verify (const get_piece_t *piece, digest_t *digest, dfs_error_t *err);

/* get_check.c */
/* Takes FRAME, which came early, into one of the lists of PIECE. A list holds at most
 * twice the length of the piece, and at most 32 MiB. */
void get_hold_frame (const get_piece_t *piece, get_frame_t **list, get_frame_t *frame);
/* BYTES of PIECE can be hashed beside those of others. */
bool get_goes_beside (const get_piece_t *piece, uint64_t bytes);
/* Makes the job of PIECE one that checks `work`, or a part of it. */
void get_check_job (get_piece_t *piece);
/* Keeps why it failed; LOCAL: no other worker helps. For jobs. */
void get_piece_remember (get_piece_t *piece, int code, bool local, const char *text);

/* get_receive.c */
/* There are gets, and room for what they asked for. */
bool get_receives (const dfs_t *dfs);
/* Hands what has come to get_frame. */
void get_receive (dfs_t *dfs);

/* get_frames.c: frames in, and to the jobs; writes */
/* One came, for whichever get of DFS asked for it; takes BYTES' content, which SEAL
 * opens. */
void get_frame (dfs_t *dfs, const frame_t *frame, zmq_msg_t *bytes,
                const aead_body_t *seal);
/* Returns the owned bytes of EXTENT's chunk if the frame that has arrived in PREFETCH
 * matches its SHA-256, and otherwise NULL. Any thread may call this function. */
uint8_t *get_verify_prefetch (prefetch_t *prefetch, const extent_t *extent);
/* PIECE has all it needs without a worker (a hole, inline bytes in its inbox). */
void get_piece_local (get_piece_t *piece);
void get_write_order (get_t *get);
void get_frames_free (get_frame_t **list);

#endif
