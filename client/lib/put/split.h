/* SPDX-License-Identifier: MPL-2.0 */
/* What a put reads: a file or memory that can be read anywhere and again, a stream that
 * comes once and in order, or contents that are known by their digests before they are
 * read; and how it is cut into chunks. A source is used by one
 * thread at a time, but for source_read of what can be read anywhere. */
#ifndef CLIENT_LIB_PUT_SPLIT_H
#define CLIENT_LIB_PUT_SPLIT_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <time.h>

#include "client/lib/util/extents.h"
#include "client/lib/util/stream_pipe.h"
#include "common/error.h"

#define CHUNK_SIZE_MIN (64ULL * 1024)
#define CHUNK_SIZE_MAX (64ULL * 1024 * 1024)

/* Contents that another cluster has. Only what is missing here is read. */
typedef struct source_known {
    const extents_t *extents; /* all of the file */
    /* LEN bytes at OFFSET, or an error; ends early when *CANCEL. Any thread. */
    int (*read) (void *arg, void *buf, size_t len, uint64_t offset,
                 const atomic_bool *cancel, dfs_error_t *err);
    void *arg;
    /* The bytes are encrypted or decrypted on their way, so the digests are useless. */
    bool recoded;
    /* The extents are ciphertext, and are stored as they are. READ then returns the
     * complete chunk of the extent at OFFSET. */
    bool verbatim;
} source_known_t;

/* Reference counting for a buffer, so that frames can point into it instead of copying
 * it. ZeroMQ may release the last reference after the upload has ended. */
typedef struct source_sharing {
    const uint8_t *(*retain) (const uint8_t *data);
    void (*release) (const uint8_t *data);
} source_sharing_t;

typedef struct source {
    int fd;                /* -1: closed, or none */
    const uint8_t *memory; /* not NULL: the bytes themselves, borrowed */
    const source_sharing_t *sharing; /* of MEMORY; NULL if it must be copied */
    stream_pipe_t
        *feed; /* not NULL: a stream that the program writes to, for stream_pipe_read */
    const source_known_t *known; /* not NULL: only source_load reads it; borrowed */
    bool own;                    /* ours to close */
    bool stream;                 /* comes once, in order; its size is not known */
    bool sparse;                 /* has holes worth looking for */
    bool small_holes;            /* a hole need not consist of complete chunks */
    uint64_t base; /* where it starts in the file behind fd, or memory in it */
    uint64_t size;
    uint32_t mode;     /* permission bits; of a stream those that the umask leaves */
    uint64_t mtime_ns; /* UINT64_MAX: not known */
    uint64_t inode;
    /* What source_look found, when everything was read: */
    bool changed;
    uint64_t size_after;
} source_t;

/* PATH, or FD (borrowed) when PATH is NULL. A file whose size says 0 and that has bytes
 * (/proc) is a stream. */
int source_open (source_t *self, const char *path, int fd, dfs_error_t *err);
/* DATA, or what comes out of FEED when that is not NULL. */
void source_bytes (source_t *self, const void *data, uint64_t size,
                   stream_pipe_t *feed);
void source_contents (source_t *self, const source_known_t *known, uint64_t size);
/* Reads LEN bytes at OFFSET of known contents: SELF is memory with just these then.
 * Returns them, owned, or NULL. */
void *source_load (source_t *self, size_t len, uint64_t offset,
                   const atomic_bool *cancel, dfs_error_t *err);
/* PATH again, to read once more what is compared with what was read; DFS_ECHANGED when
 * it is another file now, or shorter. */
int source_reopen (source_t *self, const char *path, dfs_error_t *err);
void source_close (source_t *self);
/* Reads LEN bytes at OFFSET. A file that is shorter now is DFS_ECHANGED. Of a stream
 * OFFSET is ignored and fewer bytes mean its end; *CANCEL ends the wait for more.
 * Returns the bytes read. */
ssize_t source_read (const source_t *self, void *buf, size_t len, uint64_t offset,
                     const atomic_bool *cancel, dfs_error_t *err);
/* After everything was read, while it is open: has it changed since it was opened? */
void source_look (source_t *self);

enum split_kind { SPLIT_END, SPLIT_CHUNK, SPLIT_HOLE, SPLIT_KNOWN };
/* The next run at OFFSET: a chunk of at most CHUNK_SIZE (which all chunks but the last
 * have), or a hole made of whole chunks. A stream only ever gives full chunks. Known
 * contents are cut as they were: what is a chunk of its own need not be read. */
enum split_kind split_next (const source_t *source, uint64_t offset,
                            uint64_t chunk_size, uint64_t *length);

#endif
