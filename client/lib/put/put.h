/* SPDX-License-Identifier: MPL-2.0 */
/* Inside of dfs_put: files, their pages of extents, their chunks, and the way a chunk
 * goes: read and hashed, placed, sent, durable; then the commit. Everything belongs to
 * the I/O thread, but for a job while the pool has it. Other parts of the library use
 * store.h. */
#ifndef CLIENT_LIB_PUT_PUT_H
#define CLIENT_LIB_PUT_PUT_H

#include <stdatomic.h>
#include <sys/queue.h>

#include "client/lib/put/carry.h"
#include "client/lib/put/store.h"
#include "client/lib/session/client.h"
#include "client/lib/util/job_batch.h"
#include "common/map.h"
#include "msgs/copykey.h"
#include "msgs/frames/frame.h"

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
    CHUNK_ENCODE,  /* granted; a job compresses it */
    CHUNK_SEND,    /* granted, in its worker's lane */
    CHUNK_SENT,    /* waits for Durable */
    CHUNK_STATES
};

TAILQ_HEAD (chunk_queue, put_chunk);

/* The memory that the job of a chunk may take (put_memory.c). */
typedef struct put_memory {
    uint64_t reserved;  /* set aside in the pool of the handle */
    slice_pool_t *pool; /* for the slices beyond RESERVED; NULL: that of the handle */
    bool greedy;        /* the chunk may need all of POOL */
    bool grows;         /* the chunk ends early if other streams hold POOL */
    unsigned grown;     /* its share of the engine's GROWN */
} put_memory_t;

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
    bool indexed;           /* it is in the map of the engine */
    put_chunk_t *followers; /* same key, by follow; also of other puts */
    put_chunk_t *follow;
    put_chunk_t *leader; /* that it follows */
    uint64_t offset;     /* in the source */
    uint64_t length;     /* in the source */
    uint64_t size;       /* as the cluster sees it: LENGTH, or that of the ciphertext */
    chunk_cipher_t cipher;
    copykey_t key;
    uint8_t sha[32]; /* of what a job has just read */
    uint32_t *crcs;  /* one per DIGEST_BLOCK */
    slice_t **slices;
    size_t n_slices;
    bool held;         /* there are bytes in slices */
    bool compress;     /* the broker has asked for that with the grant */
    bool encoded;      /* the form of the slices is final */
    uint64_t stored_len; /* of the slices, once they are ENCODED; below SIZE if
                            compressed */
    bool unhashed;     /* of a stream: one job reads them, another hashes them */
    bool cut_short;    /* of a stream that goes on: there was no memory for more */
    put_memory_t memory;
    bool durable;      /* told so while a job had it */
    uint64_t due;      /* WAIT: ask then; PLACING, SENT: ask again then */
    uint64_t asked;    /* seq of the Place */
    uint32_t attempts;
    bool lacks_workers;     /* it waits for absent workers */
    uint64_t failing_since; /* see is_out_of_time */
    uint64_t failing_bytes; /* the progress of the put at that time */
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

enum page_state { PAGE_OPEN, PAGE_STAGING, PAGE_STAGED };

struct put_page {
    change_t change; /* OpStage */
    put_file_t *file;
    TAILQ_ENTRY (put_page) link;
    enum page_state state;
    uint32_t number;
    size_t n, cap, open; /* extents, of which open are not durable */
    uint64_t index;
    extent_t *extents;
};

/* What was read of a file that grew meanwhile: when it is never seen shorter, and the
 * same is read once more, that is a state in which the file was. */
typedef struct put_seen {
    bool grew;
    uint64_t size, size_after;
    uint64_t sum; /* over its chunks and holes */
} put_seen_t;

/* One source, from the request to its result. A task may take several runs. */
typedef struct put_task {
    put_source_t source;
    put_placement_t placement;
    bool guessed; /* PLACEMENT has the default policy, and was not looked up */
    /* A task of put_store_chunks has CONTENT, which receives the result. */
    put_content_t *content;
    /* A task of put_commit_files has the members of its request instead. */
    dfs_put_item_t *item;
    const char *dest; /* the item's destination, as this cluster names it */
    Dfs__OpSetattr *attributes;
    bool plain_attributes, new_inode;
    const write_key_t *fixed_key;
    put_version_t *version;

    int code;
    dfs_error_t *error; /* borrowed; may hold a warning if CODE is 0 */
    /* The reason not to read the source at all: a quota has no space for it, its key is
     * not available, or the destination is in another cluster. Owned, or NULL. */
    dfs_error_t *refused;
    bool unread;     /* the last run was refused */
    put_seen_t seen; /* by the previous run, and then by this one */
} put_task_t;

TAILQ_HEAD (page_queue, put_page);

struct put_file {
    job_t job;       /* open, and read when small */
    change_t change; /* OpCommit */
    put_t *put;
    put_task_t *task;
    put_policy_t policy;         /* that of the task */
    const write_key_t *key;      /* that of the task */
    uint64_t chunk_size;         /* the bytes of the source in a full chunk */
    TAILQ_ENTRY (put_file) link; /* in files or big */
    source_t source;
    uint64_t sum; /* as in put_seen_t */
    bool part;    /* it has grown since it was SEEN: only what was there then is read */
    put_chunk_t *first; /* read by the opening job */
    uint8_t *inline_data; /* the bytes of its only extent, if inline or carried */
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
    put_task_t *const *tasks;
    size_t n_items, next_item, done_items;
    const dfs_put_options_t *options;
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
    bool streaming;  /* the placement of the last batched job says so */
    uint64_t stored; /* chunks that were sent and became durable */
    atomic_bool cancel;
    bool aborting;
    dfs_error_t why;  /* … that */

    /* The last failure of a worker's connection. It explains a later timeout. */
    char unreachable[300];

    uint64_t shortage_since; /* the start of the wait for absent workers, or 0 */

    bool inline_full; /* the namespace took no content: they go to workers */
    int code;         /* first failure of an item */
    dfs_error_t error;
    dfs_progress_t progress;
};

/* The state that all uploads of a handle share. */
struct put_engine {
    TAILQ_HEAD (, put) active;
    map_t *chunks; /* being placed or sent, by key, so that each is sent only once */
    job_batch_t reads; /* jobs that wait to be hashed together */
    carry_t carry;
    uint64_t frames_sent;
    uint64_t shortage_since;      /* replaces that of each put after dfs_fail_fast */
    slice_pool_t *large, *growth; /* made when first needed */
    bool greedy;                  /* a job is reading into LARGE */
    atomic_uint grown; /* the slices of GROWTH in chunks that are still being read */
};

/* put.c */
void put_submit (put_t *put, job_t *job);
void put_file_failed (put_file_t *file, int code, const char *text);
/* Works like put_file_failed, and keeps the reason of a refusal by the brokers. */
void put_file_refused (put_file_t *file, int code, const dfs_error_t *err);
/* Something of FILE ended: goes on with it, or ends it. */
void put_file_step (put_file_t *file);
/* LENGTH bytes at OFFSET were read the first time; SHA NULL: they are a hole. */
void put_file_read (put_file_t *file, uint64_t offset, uint64_t length,
                    const uint8_t *sha);

/* put_open.c: takes in the next item; false when there is no room for it now */
bool put_open (put_t *put);

/* put_memory.c */
/* Claims the memory to read LENGTH bytes of FILE. Returns false if it is not free now. */
bool put_memory_claim (const put_file_t *file, uint64_t length, put_memory_t *memory);
/* Ends the claim of CHUNK, which keeps its slices. */
void put_memory_release (put_chunk_t *chunk);
/* Returns false if CHUNK must end before its next slice. For jobs. */
bool put_memory_may_grow (put_chunk_t *chunk);
/* Takes memory for a slice of CHUNK, or returns NULL if the upload was canceled. For
 * jobs. */
slice_t *put_chunk_slice (put_chunk_t *chunk, uint32_t capacity);
/* Makes the jobs that wait for memory check whether their upload was canceled. */
void put_memory_wake (dfs_t *dfs);
/* Frees spare buffers after the last upload. */
void put_memory_trim (dfs_t *dfs);

/* put_read.c */
/* Reads and hashes LENGTH bytes at OFFSET into slices; returns bytes read. For jobs. */
int64_t put_chunk_read (put_chunk_t *chunk, const source_t *source, digest_t *digest,
                        dfs_error_t *err);
/* Makes the job of CHUNK one that reads it, or hashes what was read. */
void put_read_job (put_chunk_t *chunk);

/* put_chunk.c: from the source to Placed */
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
/* Creates the chunk of extent SLOT of PAGE, whose digest is known, and places it. */
void put_chunk_of_extent (put_page_t *page, size_t slot);
/* Records the digest and the encryption of CHUNK in its extent. */
void put_chunk_record (const put_chunk_t *chunk);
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
/* Exchanges the roles of CHUNK and its leader, which is in the state CHUNK_WAIT. */
void put_chunk_overtake (put_chunk_t *chunk);

/* put_shortage.c */
/* Places CHUNK again later, because workers are absent, or fails it if its placement
 * has NO_WAIT. Returns false instead if the put has already waited for the timeout of
 * its handle. */
bool put_chunk_await_workers (put_chunk_t *chunk);
/* Ends that wait, if there was one, because CHUNK has been placed. */
void put_chunk_found_workers (put_chunk_t *chunk);
/* Handles the chunks of PUT that follow a chunk which waits for workers. */
void put_follow_shortage (put_t *put, uint64_t now);

/* put_encode.c: from the bytes of the source to the bytes that workers store */
/* Encodes SLICE, which was just read and starts at OFFSET of CHUNK. For jobs. */
void put_encode_slice (put_chunk_t *chunk, const slice_t *slice, uint64_t offset);
/* Makes the job of CHUNK one that compresses its slices, if that saves enough. */
void put_encode_job (put_chunk_t *chunk);
/* Describes the next frame of CHUNK in FRAME, and returns the slice with its bytes. */
slice_t *put_encode_frame (const put_chunk_t *chunk, frame_t *frame);

/* put_encrypt.c: for jobs */
/* Returns the bytes that LENGTH bytes of FILE take in memory and in the cluster, at
 * most. */
uint64_t put_encrypted_size (const put_file_t *file, uint64_t length);
/* Replaces the plaintext in the slices of N CHUNKS with ciphertext, and sets their
 * sizes, ciphers, CRCs and SHA-256. Each chunk's cipher must have its plain_length. A
 * chunk whose upload was canceled gets the size 0. */
void put_encrypt_chunks (put_chunk_t *const *chunks, digest_t *const *digests,
                         size_t n);

/* put_inline.c */
/* FILE, of LENGTH bytes, may go with its commit. */
bool put_inline_fits (const put_file_t *file, uint64_t length);
/* Returns true and takes CHUNK, which is all of FILE, if its bytes go with the commit.
 */
bool put_inline_keep (put_file_t *file, put_chunk_t *chunk);
/* Sends the content of FILE to workers, after the brokers have refused its bytes. */
void put_inline_refused (put_file_t *file);

/* put_place.c */
void put_place (put_t *put, uint64_t now);
void put_placed (put_t *put, const Dfs__Placed *placed);
void put_message (op_t *op, const Dfs__Envelope *env);
void put_reconnected (op_t *op, bool new_session);
void put_timeouts (put_t *put, uint64_t now);

/* put_send.c */
/* CHUNK was granted: into its lane, or first read again. */
void put_send_start (put_chunk_t *chunk);
/* Returns true if CHUNK belongs to a stream, and its data was already released. */
bool put_is_unsendable (const put_chunk_t *chunk);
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

/* --- these functions run in the calling thread --- */

/* put.c: runs N tasks once, under the policies that they name. Each gets its result,
 * unless the run fails before it has looked at any. */
int put_run (dfs_t *dfs, put_task_t *const *tasks, size_t n,
             const dfs_put_options_t *options, dfs_error_t *err);

/* put_again.c: stores and commits N files in the cluster of DFS. It runs a task again
 * if its source or its policy has changed during the run. */
int put_with_retries (dfs_t *dfs, put_task_t *const *tasks, size_t n,
                      const dfs_put_options_t *options, dfs_error_t *err);
/* Returns the result of the first task that has failed, or 0. */
int put_first_failure (put_task_t *const *tasks, size_t n, dfs_error_t *err);

/* put_placement.c: sets the policy and the key of N tasks, and refuses those whose key
 * is not available. Returns 0, or the error of a lookup that got no reply. */
int put_placements (dfs_t *dfs, put_task_t *const *tasks, size_t n,
                    const dfs_put_options_t *options, dfs_error_t *err);

/* put_policy_stat.c: sets the policy of N tasks from the attributes of their
 * destinations. The result is as in put_placements. */
int put_policies_by_stat (dfs_t *dfs, put_task_t *const *tasks, size_t n,
                          const dfs_put_options_t *options, dfs_error_t *err);

/* put_quota.c: marks the tasks that exceed a quota, or belong in another cluster. */
void put_quotas (dfs_t *dfs, put_task_t *const *tasks, size_t n,
                 const dfs_put_options_t *options);
/* Shortens PATH to its parent directory. Returns false at the root. */
bool put_cut_to_parent (char *path);

/* --- put_source.c; any thread --- */

/* Returns false for a stream or a descriptor, which may be readable only once. */
bool put_source_is_repeatable (const put_source_t *source);
/* Returns 1 if SOURCE has a known *SIZE. Otherwise *SIZE is 0, and the result is 0 for
 * a stream or a pipe, and -1 for a file that cannot be examined. */
int put_source_size (const put_source_t *source, uint64_t *size);
int put_source_open (const put_source_t *source, source_t *opened, dfs_error_t *err);

#endif
