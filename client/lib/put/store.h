/* SPDX-License-Identifier: MPL-2.0 */
/* The interface of the upload engine. Every byte that libdfs stores goes through one of
 * two functions:
 *
 * - put_store_chunks stores chunks, and leaves the commit to its caller. Open files use
 *   it, because they commit ranges of an existing file.
 * - put_commit_files stores the content of whole files and commits each of them.
 *   dfs_put, streaming uploads and copies from other clusters use it.
 *
 * Both block the calling thread, which may be any thread, while the I/O thread does the
 * work (put.h). A chunk counts as stored only when all its replicas are durable. */
#ifndef CLIENT_LIB_PUT_STORE_H
#define CLIENT_LIB_PUT_STORE_H

#include "client/lib/dfs_bucket.h"
#include "client/lib/keys/dirkeys.h"
#include "client/lib/put/split.h"
#include "client/lib/session/conn.h"

/* --- the engine of a handle, for dfs.c --- */

struct put_engine *put_engine_new (void);
void put_engine_destroy (struct put_engine **self_p);
/* Submits the batch of hash jobs if it is due. Returns its deadline otherwise. This
 * runs in the I/O thread. */
uint64_t put_submit_due (dfs_t *dfs, uint64_t now);

/* --- sources --- */

enum put_source_kind {
    PUT_SOURCE_FILE,   /* a local file, or a pipe */
    PUT_SOURCE_MEMORY, /* a buffer */
    PUT_SOURCE_STREAM, /* data that another thread is still producing */
    PUT_SOURCE_REMOTE, /* a file of another cluster; only missing chunks are read */
};

/* A source borrows everything that it points to. */
typedef struct put_source {
    enum put_source_kind kind;
    uint64_t size; /* of a buffer or a remote file */
    union {
        struct {
            const char *path; /* NULL selects FD */
            int fd;
            /* If not NULL, examines the open file, and may adjust OPENED. */
            int (*on_opened) (source_t *opened, void *arg, dfs_error_t *err);
            void *arg;
        } file;
        struct {
            const void *data;
            const source_sharing_t *sharing; /* if this is NULL, DATA is copied */
        } memory;
        stream_pipe_t *stream;
        const source_known_t *remote;
    };
} put_source_t;

/* DATA may be NULL if SIZE is 0. */
static inline put_source_t put_source_memory (const void *data, uint64_t size)
{
    return (put_source_t){
        .kind = PUT_SOURCE_MEMORY, .size = size, .memory.data = data ? data : ""};
}

/* --- placement --- */

/* The settings of a policy that a client applies. The leader derives the compression,
 * the erasure code and the workers of each chunk from the ID. */
typedef struct put_policy {
    uint32_t id;       /* 0 selects the default policy */
    uint32_t replicas; /* 0 if the number is not known */
    uint64_t chunk_size;
} put_policy_t;

/* Says how to store the content of one file. Only POLICY and KEY need an initial value,
 * and put_recover and carry.h maintain the other members. */
typedef struct put_placement {
    put_policy_t policy;
    write_key_t key;
    bool no_inline;   /* the brokers have refused inline data */
    bool no_carry;    /* the leader has refused carried chunks */
    bool streaming;   /* many more chunks follow, so workers may delay their syncs */
    uint64_t carried; /* the bytes that the current commit may carry */
    unsigned missing_retries, policy_retries;
    uint32_t test_worker; /* not 0: store test chunks on this worker */
    /* If not NULL, holds the monotonic time since which the file lacks workers, or 0.
     * The wait for them counts from that time, or from CALLED_AT if that is later. */
    _Atomic uint64_t *shortage_since;
    uint64_t called_at;
    bool no_wait; /* absent workers cause DFS_ENOREPLICAS at once */
} put_placement_t;

/* Returns true if LENGTH bytes travel with the commit and are kept in the metadata,
 * instead of being sent to workers. */
bool put_fits_inline (const conn_facts_t *facts, const put_placement_t *placement,
                      uint64_t length);

/* Returns the chunk size in the range of libdfs that is nearest to SIZE. */
uint64_t put_valid_chunk_size (uint64_t size);

/* Returns how many bytes of a file make a chunk of CHUNK_SIZE bytes, under the key with
 * the ID KEY_ID. */
uint64_t put_chunk_capacity (uint64_t key_id, uint64_t chunk_size);

enum put_remedy {
    PUT_REMEDY_NONE,        /* the refusal is final */
    PUT_REMEDY_NO_INLINE,   /* store the inline data on workers */
    PUT_REMEDY_STORE_AGAIN, /* store the chunks again; only the missing ones are sent */
    PUT_REMEDY_NEW_POLICY,  /* look up the policy and the key, and store again */
};

/* Decides how to recover from a commit that was refused with CODE, and counts the retry
 * in PLACEMENT. HAD_INLINE says whether the commit carried inline data. */
enum put_remedy put_recover (put_placement_t *placement, int code, bool had_inline);

/* Looks up the policy and the key that a file at DEST will have. */
int put_find_placement (dfs_t *dfs, const char *dest, const dfs_put_options_t *options,
                        put_placement_t *placement, dfs_error_t *err);
/* Looks up only the policy, so the key need not be available. */
int put_find_policy (dfs_t *dfs, dfs_at_t at, const dfs_put_options_t *options,
                     put_policy_t *policy, dfs_error_t *err);

/* --- storing chunks --- */

typedef struct put_content {
    put_source_t source; /* becomes one chunk: its size is 1 to CHUNK_SIZE_MAX bytes */
    /* The results: */
    bool stored;
    extent_t extent;
    uint64_t index; /* the chunk is known to exist since this log index */
} put_content_t;

/* Returns the owned ciphertext of LEN bytes of DATA, which fit into one segment, and
 * describes it in *CIPHER. It equals the ciphertext that the engine would produce. */
uint8_t *put_encrypt_small (const write_key_t *key, const void *data, size_t len,
                            chunk_cipher_t *cipher);

/* Stores N chunks. Returns 0 or the first failure; the other chunks are still stored.
 */
int put_store_chunks (dfs_t *dfs, put_content_t *contents, size_t n,
                      const put_placement_t *placement, dfs_error_t *err);

/* --- committing files --- */

#define PUT_PAGE 512 /* extents in one staged page of a long file */

/* What a commit says about its version in a bucket, and what it learns about it. */
typedef struct put_version {
    Dfs__ObjectLock *lock;        /* borrowed, or NULL */
    Dfs__VersionImport *imported; /* borrowed, or NULL */
    uint32_t event;               /* as in OpCommit */
    dfs_version_info_t info;      /* the result */
} put_version_t;

typedef struct put_request {
    put_source_t source;
    /* Names the destination and its attributes, and receives the result. The engine
     * ignores its members `source` and `fd`. */
    dfs_put_item_t *item;
    /* Further attributes, or NULL. They are not read before the source has ended. */
    Dfs__OpSetattr *attributes;
    bool plain_attributes; /* the engine must encrypt the "content." attributes */
    bool new_inode;        /* as in OpCommit */
    uint64_t *key_id;      /* receives the key of the stored file; may be NULL */
    /* The only key under which the file may be stored, or NULL if the engine is to look
     * it up. For a verbatim source (source_known_t), the key has no generation. */
    const write_key_t *key;
    put_version_t
        *version; /* may be NULL; it is not read before the source has ended */
} put_request_t;

/* Stores and commits N files, as dfs_put describes. OPTIONS may be NULL. */
int put_commit_files (dfs_t *dfs, const put_request_t *requests, size_t n,
                      const dfs_put_options_t *options, dfs_error_t *err);

/* Initializes COMMIT for a file at DEST with everything but its content. MODE and
 * MTIME_NS apply if ITEM names none. COMMIT borrows DEST. */
void put_commit_init (Dfs__OpCommit *commit, const char *dest,
                      const dfs_put_item_t *item, const dfs_put_options_t *options,
                      uint32_t mode, uint64_t mtime_ns);

#endif
