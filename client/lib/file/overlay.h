/* SPDX-License-Identifier: MPL-2.0 */
/* What was written of a file and is not committed yet: runs of bytes and holes over its
 * committed content, and where it ends. Plain data, under the lock of who has it. */
#ifndef CLIENT_LIB_FILE_OVERLAY_H
#define CLIENT_LIB_FILE_OVERLAY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "client/lib/util/buffer_cache.h"
#include "client/lib/util/extents.h"

#define OVERLAY_END ((uint64_t)INT64_MAX) /* a hole up to here has no end */

enum run_kind {
    RUN_DATA,   /* bytes in memory */
    RUN_HOLE,   /* zeros */
    RUN_EXTENT, /* content that the cluster has */
};

typedef struct run {
    uint64_t offset, length;
    enum run_kind kind;
    uint8_t *data; /* ROOM bytes; others may have them, too: overlay_share */
    size_t capacity;
    extent_t extent; /* RUN_EXTENT: its content; RUN_DATA: the same once it is stored */
    bool stored;
    uint64_t index;  /* stored: log index since which it is known to be there */
    uint32_t policy; /* stored: under which */
    bool storing;    /* somebody is storing these bytes */
} run_t;

typedef struct overlay {
    run_t *runs; /* by offset, without overlap */
    size_t n, cap;
    bool append; /* offsets are counted from the end of what is below */
    bool truncated;    /* the file ends at SIZE; else not before END */
    uint64_t size, end;
    uint64_t memory;  /* of all runs */
    buffer_cache_t *spares; /* for large ones; NULL: none */
} overlay_t;

void overlay_clear (overlay_t *self);
bool overlay_is_empty (const overlay_t *self);
/* There is more than where the file ends. */
bool overlay_has_content (const overlay_t *self);

/* No run grows over a multiple of CHUNK_SIZE. */
void overlay_write (overlay_t *self, const void *data, size_t len, uint64_t offset,
                    uint64_t chunk_size);
void overlay_punch (overlay_t *self, uint64_t offset, uint64_t length);
void overlay_truncate (overlay_t *self, uint64_t size);
/* EXTENT, whose place is in it; there since log index INDEX. It cannot be read from
 * here. */
void overlay_add_extent (overlay_t *self, const extent_t *extent, uint64_t index);

/* Where the file ends over BELOW bytes. */
uint64_t overlay_size (const overlay_t *self, uint64_t base_size);
/* Returns true if nothing of the content below shows through. */
bool overlay_rewrites (const overlay_t *self);
/* Returns the run at OFFSET of the file over BELOW bytes, or NULL. Reduces *LEN to the
 * bytes for which the answer holds. */
const run_t *overlay_run (const overlay_t *self, uint64_t base_size, uint64_t offset,
                          uint64_t *len);
/* What is at OFFSET of the file over BELOW bytes: true, and up to *LEN bytes are in
 * BUF; or it is not from here, and so are all *LEN. Cuts *LEN down to what that is true
 * of. */
bool overlay_read (const overlay_t *self, uint64_t base_size, void *buf, uint64_t offset,
                   size_t *len);

/* Puts LATER, of the same kind unless SELF is empty, on top of SELF and empties it. */
void overlay_merge (overlay_t *self, overlay_t *newer);
/* Joins small runs that touch each other, up to multiples of CHUNK_SIZE. */
void overlay_join (overlay_t *self, uint64_t chunk_size);
/* Leaves about MEMORY, from its start, and gives the rest to NEXT, which is empty; also
 * the last run when it may yet grow. */
void overlay_split_off (overlay_t *self, overlay_t *next, uint64_t memory,
                        uint64_t chunk_size);
/* The first N runs are committed. */
void overlay_drop_committed (overlay_t *self, size_t n);

/* DATA of a run, or already shared, stays as it is until it is given back as often,
 * whatever becomes of the run. */
const uint8_t *overlay_share (const uint8_t *data);
void overlay_unshare (const uint8_t *data);
/* The run that has just these bytes; NULL: it was changed. Looks first at *NEXT, and
 * leaves there where the one behind it is. */
run_t *overlay_find (const overlay_t *self, const uint8_t *data, uint64_t length,
                     size_t *next);

#endif
