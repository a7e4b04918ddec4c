/* SPDX-License-Identifier: MPL-2.0 */
/* An overlay holds uncommitted changes of a file: runs of data and holes on top of some
 * base content, and the resulting file size. The runs are sorted and never overlap. An
 * overlay has no lock, so its owner must serialize access. Only the reference counts of
 * the buffers are atomic. */
#ifndef CLIENT_LIB_FILE_OVERLAY_H
#define CLIENT_LIB_FILE_OVERLAY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "client/lib/util/buffer_cache.h"
#include "client/lib/util/extents.h"

#define OVERLAY_END ((uint64_t)INT64_MAX) /* a hole that ends here is unbounded */

enum run_kind {
    RUN_DATA,   /* data in memory */
    RUN_HOLE,   /* zeros */
    RUN_EXTENT, /* content that the cluster already stores */
};

typedef struct run {
    uint64_t offset, length;
    enum run_kind kind;
    uint8_t *data; /* CAPACITY bytes, which overlay_share may have shared */
    size_t capacity;
    extent_t extent; /* valid for RUN_EXTENT, and for RUN_DATA once it is stored */
    bool stored;
    uint64_t index;  /* if STORED: the content is known to exist since this log index */
    uint32_t policy; /* if STORED: the policy under which it was placed */
    bool storing;    /* an upload of this data is in flight */
} run_t;

typedef struct overlay {
    run_t *runs; /* sorted by offset */
    size_t n, cap;
    bool append;    /* offsets are relative to the end of the base */
    bool truncated; /* the file ends at SIZE; otherwise it ends at END or later */
    bool emptied;   /* one of its truncations was to the size 0 */
    uint64_t size, end;
    uint64_t memory;        /* the total capacity of all runs */
    buffer_cache_t *spares; /* supplies large buffers; may be NULL */
} overlay_t;

void overlay_clear (overlay_t *self);
bool overlay_is_empty (const overlay_t *self);
/* Returns true if the overlay has a run that is not a hole. */
bool overlay_has_content (const overlay_t *self);

/* Copies DATA into the overlay. No run grows across a multiple of CHUNK_SIZE. */
void overlay_write (overlay_t *self, const void *data, size_t len, uint64_t offset,
                    uint64_t chunk_size);
void overlay_punch (overlay_t *self, uint64_t offset, uint64_t length);
void overlay_truncate (overlay_t *self, uint64_t size);
/* Adds EXTENT at its own offset. Its content is known to exist since the log index
 * INDEX. overlay_read cannot return that content. */
void overlay_add_extent (overlay_t *self, const extent_t *extent, uint64_t index);

/* Returns the size of the file, given a base of BASE_SIZE bytes. */
uint64_t overlay_size (const overlay_t *self, uint64_t base_size);
/* Returns true if the overlay hides all content of the base. */
bool overlay_rewrites (const overlay_t *self);
/* Returns the run at the file offset OFFSET, or NULL, given a base of BASE_SIZE bytes.
 * Reduces *LEN to the number of bytes for which the result holds. */
const run_t *overlay_run (const overlay_t *self, uint64_t base_size, uint64_t offset,
                          uint64_t *len);
/* Copies data or zeros at the file offset OFFSET into BUF, and returns true. Returns
 * false if the overlay does not hold these bytes. In both cases, it reduces *LEN to the
 * number of bytes for which the result holds. */
bool overlay_read (const overlay_t *self, uint64_t base_size, void *buf,
                   uint64_t offset, size_t *len);

/* Applies NEWER on top of SELF, and empties NEWER. Both must have the same APPEND mode,
 * unless SELF is empty. */
void overlay_merge (overlay_t *self, overlay_t *newer);
/* Joins adjacent data runs, except at multiples of CHUNK_SIZE. No run grows beyond that
 * size, even if overlay_merge has shifted appended runs off those multiples. */
void overlay_join (overlay_t *self, uint64_t chunk_size);
/* Keeps about MEMORY bytes of the first runs, and moves the others to NEXT, which must
 * be empty. A last run that may still grow also moves. A truncated overlay is not
 * split, and neither are appends, because another client could append in between. */
void overlay_split_off (overlay_t *self, overlay_t *next, uint64_t memory,
                        uint64_t chunk_size);
/* Removes the first N runs, which have been committed. */
void overlay_drop_committed (overlay_t *self, size_t n);

/* Adds a reference to DATA, which is the buffer of a run or is already shared. The
 * buffer stays valid and unchanged until the matching overlay_unshare, whatever happens
 * to the run. */
const uint8_t *overlay_share (const uint8_t *data);
void overlay_unshare (const uint8_t *data);
/* Returns the run with exactly this buffer and length, or NULL if the run has changed.
 * The search starts at the position *NEXT, which is then set to the following run. */
run_t *overlay_find (const overlay_t *self, const uint8_t *data, uint64_t length,
                     size_t *next);

#endif
