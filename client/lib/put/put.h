/* SPDX-License-Identifier: MPL-2.0 */
/* Inside of dfs_put: files, their pages of extents, their chunks, and the way a chunk
 * goes: read and hashed, placed, sent, durable; then the commit. Everything belongs to
 * the I/O thread, but for a job while the pool has it. */
#ifndef CLIENT_LIB_PUT_PUT_H
#define CLIENT_LIB_PUT_PUT_H

#include <stdatomic.h>
#include <sys/queue.h>

#include "client/lib/put/split.h"
#include "client/lib/session/client.h"
#include "client/lib/util/job_batch.h"
#include "common/map.h"
#include "msgs/copykey.h"
#include "msgs/frames/frame.h"

#define PUT_PAGE    512          /* extents in a page */
#define PUT_SMALL   (256 * 1024) /* files up to here are read when opened */
#define PUT_BESIDE  (256 * 1024) /* chunks from here on are hashed beside others */
#define PUT_FILES   512          /* in flight */
#define PUT_CHUNKS  1024         /* in flight */
#define PUT_AVOID   8
#define PUT_TARGETS 8

typedef struct put put_t;
typedef struct put_file put_file_t;
typedef struct put_page put_page_t;
typedef struct put_chunk put_chunk_t;

enum chunk_state {
    CHUNK_HASH,    /* a job reads it, the first time */
    CHUNK_FOLLOW,  /* another chunk in flight has the same bytes */
    CHUNK_PLACE,   /* to be asked about */
    CHUNK_PLACING, /* asked */
    CHUNK_WAIT,    /* to be asked about again, later */
    CHUNK_MEMORY,  /* granted, but its bytes must be read again: waits for memory */
    CHUNK_REREAD,  /* a job does that */
    CHUNK_SEND,    /* granted, in its worker's lane */
    CHUNK_SENT,    /* waits for Durable */
    CHUNK_STATES
};

TAILQ_HEAD (chunk_queue, put_chunk);

struct put_chunk {
    job_t job;
    put_t *put;
    put_file_t *file;
    put_page_t *page;
    uint32_t slot; /* in the page */
    enum chunk_state state;
    uint64_t since;            /* in it */
    struct chunk_queue *queue; /* it is in, by LINK */
    TAILQ_ENTRY (put_chunk) link;
    bool indexed; /* it is in the map of the engine */
    put_chunk_t *followers; /* same key, by follow; also of other puts */
    put_chunk_t *follow;
    put_chunk_t *leader; /* that it follows */
    uint64_t offset;     /* in the source */
    uint64_t length;
    copykey_t key;
    uint8_t sha[32]; /* of what a job has just read */
    uint32_t *crcs;  /* one per DIGEST_BLOCK */
    slice_t **slices;
    size_t n_slices;
    bool held;         /* there are bytes in slices */
    bool unhashed;     /* of a stream: one job reads them, another hashes them */
    bool greedy;       /* its job waits for memory instead of having it reserved */
    uint64_t reserved; /* memory set aside for slices to come */
    bool durable;      /* told so while a job had it */
    uint64_t due;      /* WAIT: ask then; PLACING, SENT: ask again then */
    uint64_t asked;    /* seq of the Place */
    uint32_t attempts;
    uint32_t avoid[PUT_AVOID];
    size_t n_avoid;
    uint8_t grant[FRAME_GRANT_MAX];
    size_t grant_len;
    uint32_t targets[PUT_TARGETS];
    size_t n_targets;
    uint64_t credit, consumed; /* credit 0: all of it */
    uint64_t sent;             /* offset of the next frame */
    uint64_t index;            /* log index of the answer */
    uint32_t copies;
    dfs_error_t *why; /* of the job that failed, or the last refusal; owned */
};

typedef struct put_extent {
    uint64_t offset, length;
    bool hole;
    uint8_t digest[32];
} put_extent_t;

enum page_state { PAGE_OPEN, PAGE_STAGING, PAGE_STAGED };

struct put_page {
    change_t change; /* OpStage */
    put_file_t *file;
    TAILQ_ENTRY (put_page) link;
    enum page_state state;
    uint32_t number;
    size_t n, cap, open; /* extents, of which open are not durable */
    uint64_t index;
    put_extent_t *extents;
};

/* What a file is placed under. */
typedef struct put_policy {
    uint32_t id;       /* 0: the default */
    uint32_t replicas; /* 0: not known */
} put_policy_t;

/* What was read of a file that grew meanwhile: when it is never seen shorter, and the
 * same is read once more, that is a state in which the file was. */
typedef struct put_seen {
    bool grew;
    uint64_t size, size_after;
    uint64_t sum; /* over its chunks and holes */
} put_seen_t;

/* What goes with an item besides what the caller of dfs_put sees. */
typedef struct put_extra {
    put_seen_t seen;
    /* DATA, FEED or KNOWN not NULL: the source, instead of a file */
    const void *data;
    uint64_t size;
    bool shared; /* DATA is from overlay_share, and need not be copied */
    feed_t *feed;
    const source_known_t *known;
    /* It is one chunk, to which no file refers yet: */
    bool no_file;
    uint8_t digest[32]; /* out */
    uint64_t index;     /* out: log index since which it is known to be there */
    /* Why it is not even read: a quota has no room for it, or it goes to another
     * cluster. NULL: it is; owned. */
    dfs_error_t *refused;
    bool untouched; /* out: the first run has read nothing of it */
    /* Attributes that go with the commit; looked at only then. NULL: none. */
    Dfs__OpSetattr *set;
} put_extra_t;

TAILQ_HEAD (page_queue, put_page);

struct put_file {
    job_t job;       /* open, and read when small */
    change_t change; /* OpCommit */
    put_t *put;
    dfs_put_item_t *item;
    put_policy_t policy;
    put_extra_t *extra;          /* what was seen by the run before; then by this one */
    TAILQ_ENTRY (put_file) link; /* in files or big */
    source_t source;
    uint64_t sum; /* as in put_seen_t */
    bool part;    /* it has grown since it was SEEN: only what was there then is read */
    put_chunk_t *first; /* read by the opening job */
    uint8_t *inline_data;
    uint64_t offset; /* next to split */
    bool ended;      /* everything is split */
    bool reading;    /* of a stream: a chunk is being read */
    bool big;        /* in the queue of those being split */
    bool committing;
    bool finished;
    bool checked;     /* all was read, and the source looked at once more */
    size_t hashing;   /* chunks that are read the first time */
    size_t rereading; /* chunks that are read once more */
    size_t chunks;    /* in flight */
    size_t stages;    /* in flight */
    unsigned missing; /* times that a commit or page had to be placed again */
    struct page_queue pages;
    size_t n_pages; /* in the queue */
    uint32_t next_page;
    uint64_t upload; /* of staged pages; 0: none */
    uint64_t index;  /* lowest of all placed chunks */
    uint32_t copies;
};

TAILQ_HEAD (file_queue, put_file);

typedef struct put_lane {
    uint32_t worker;
    struct chunk_queue queue;
} put_lane_t;

#define PUT_LANES 256 /* workers that one put sends to */

struct put {
    op_t op;
    dfs_t *dfs;
    TAILQ_ENTRY (put) link; /* in the engine */
    dfs_put_item_t *items;
    size_t n_items, next_item, done_items;
    const dfs_put_options_t *options;
    int flags;
    uint64_t chunk_size;
    put_policy_t *policies;  /* of each item */
    put_extra_t *extras;     /* of each item */
    uint64_t upload;         /* pins of all chunks, with the policy's number added */
    struct file_queue files; /* all in flight, but big ones */
    struct file_queue big;   /* being split */
    size_t n_files;
    struct chunk_queue queues[CHUNK_STATES];
    put_lane_t lanes[PUT_LANES]; /* stay in place: chunks link to their queues */
    size_t n_lanes;
    size_t n_chunks;
    size_t placing; /* Place messages out */
    size_t working; /* jobs that have not ended */
    job_t *jobs;    /* to submit at the end of this turn */
    job_t **jobs_tail;
    bool batched;    /* others may be in the engine's batch */
    uint64_t stored; /* chunks that were sent and became durable */
    atomic_bool cancel;
    bool aborting;
    dfs_error_t why;  /* … that */
    bool inline_full; /* the namespace took no content: they go to workers */
    int code;         /* first failure of an item */
    dfs_error_t error;
    dfs_progress_t progress;
};

/* The state that all uploads of a handle share. */
struct put_engine {
    TAILQ_HEAD (, put) active;
    map_t *chunks;     /* being placed or sent, by key, so that each is sent only once */
    job_batch_t reads; /* jobs that wait to be hashed together */
    uint64_t frames_sent;
    size_t greedy; /* jobs that wait for memory */
};

/* put.c */
/* Submits the batch of hash jobs if it is due. Returns its deadline otherwise. */
uint64_t put_submit_due (dfs_t *dfs, uint64_t now);
void put_submit (put_t *put, job_t *job);
void put_file_failed (put_file_t *file, int code, const char *text);
/* Something of FILE ended: goes on with it, or ends it. */
void put_file_step (put_file_t *file);
/* LENGTH bytes at OFFSET were read the first time; SHA NULL: they are a hole. */
void put_file_read (put_file_t *file, uint64_t offset, uint64_t length,
                    const uint8_t *sha);

/* put_open.c: takes in the next item; false when there is no room for it now */
bool put_open (put_t *put);

/* put_read.c */
/* Reads and hashes LENGTH bytes at OFFSET into slices; returns bytes read. For jobs. */
int64_t put_chunk_read (put_chunk_t *chunk, const source_t *source, digest_t *digest,
                        dfs_error_t *err);
/* Makes the job of CHUNK one that reads it, or hashes what was read. */
void put_read_job (put_chunk_t *chunk);

/* put_chunk.c: from the source to Placed */
struct put_engine *put_engine_new (void);
void put_engine_destroy (struct put_engine **self_p);
put_chunk_t *put_chunk_new (put_t *put, put_file_t *file);
void put_chunk_free (put_chunk_t *chunk);
void put_chunk_move (put_chunk_t *chunk, enum chunk_state state);
void put_chunk_drop_bytes (put_chunk_t *chunk);
/* Forgets its grant; what was sent in part must be sent whole again. */
void put_chunk_rewind (put_chunk_t *chunk);
/* Keeps why it failed. For jobs. */
void put_chunk_remember (put_chunk_t *chunk, int code, const char *text);
/* Starts the job that reads a chunk of a big file. */
void put_chunk_start (put_chunk_t *chunk);
/* CHUNK has its key: finds its twin, or asks about it. */
void put_chunk_hashed (put_chunk_t *chunk);
/* The one of PUT with that key that is asked about or sent. */
put_chunk_t *put_chunk_find (const put_t *put, const copykey_t *key);
/* Durable, or nothing had to be sent. */
void put_chunk_done (put_chunk_t *chunk);
/* Its file failed, or everything did. */
void put_chunk_failed (put_chunk_t *chunk, int code, const char *text);
/* Must be placed again: at once, or after a while that grows. AVOID 0: nobody. */
void put_chunk_again (put_chunk_t *chunk, uint32_t avoid, bool later, int code,
                      const char *text);

/* put_inline.c */
/* FILE, of LENGTH bytes, may go with its commit. */
bool put_inline_fits (const put_file_t *file, uint64_t length);
/* FILE, read whole into CHUNK (taken), goes with its commit. */
void put_inline_keep (put_file_t *file, put_chunk_t *chunk);
/* The commit of FILE was refused with CODE: true when its content goes to workers now,
 * as there was no room for it. */
bool put_inline_refused (put_file_t *file, int code);

/* put.c: dfs_put once, with the policies as they are looked up now. EXTRAS has an
 * element for each item. */
int put_run (dfs_t *dfs, dfs_put_item_t *items, put_extra_t *extras, size_t n,
             const dfs_put_options_t *options, dfs_error_t *err);
/* put_again.c: dfs_put with EXTRAS. */
int put_until (dfs_t *dfs, dfs_put_item_t *items, put_extra_t *extras, size_t n,
               const dfs_put_options_t *options, dfs_error_t *err);

/* put_policy.c: the policy of each of N files; *POLICIES is owned. In the caller's
 * thread. Returns 0, or the error of a look-up that found no answer. If the cluster had
 * only the default policy when the session began, REPEATABLE uploads skip the look-up:
 * the broker refuses a wrong guess, and they run again. */
int put_policies (dfs_t *dfs, const dfs_put_item_t *items, size_t n, bool repeatable,
                  const dfs_put_options_t *options, put_policy_t **policies,
                  dfs_error_t *err);

/* Returns false for a stream, whose bytes can be read only once. */
static inline bool put_is_repeatable (const dfs_put_item_t *item,
                                      const put_extra_t *extra)
{
    return item->source || (extra && (extra->data || extra->known));
}

/* put_quota.c: EXTRAS say which of N items no quota has room for, or go elsewhere. */
void put_quotas (dfs_t *dfs, const dfs_put_item_t *items, put_extra_t *extras, size_t n,
                 const dfs_put_options_t *options);

/* put_place.c */
void put_place (put_t *put, uint64_t now);
void put_placed (put_t *put, const Dfs__Placed *placed);
void put_message (op_t *op, const Dfs__Envelope *env);
void put_reconnected (op_t *op, bool new_session);
void put_timeouts (put_t *put, uint64_t now);

/* put_send.c */
/* CHUNK was granted: into its lane, or first read again. */
void put_send_start (put_chunk_t *chunk);
void put_send (put_t *put);
void put_uplink_broken (op_t *op, uint32_t worker, const char *why);
struct chunk_queue *put_lane (put_t *put, uint32_t worker);

/* put_commit.c */
/* Room for one more extent of FILE; returns its page. */
put_page_t *put_page_extent (put_file_t *file, uint64_t offset, uint64_t length,
                             bool hole);
void put_page_free (put_page_t *page);
/* Stages complete pages and commits a complete file. */
void put_commit_step (put_file_t *file);

/* Sets the mode of COMMIT from ITEM, or to FALLBACK if that names none. */
void put_commit_mode (const dfs_put_item_t *item, uint32_t fallback,
                      Dfs__OpCommit *commit);

#endif
