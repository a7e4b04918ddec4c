/* SPDX-License-Identifier: MPL-2.0 */
/* An in-memory pipe from a thread that produces data to a thread that uploads it. The
 * reader can distinguish the end of the data from a writer that gave up. A pipe has
 * exactly one writing thread and one reading thread. */
#ifndef CLIENT_LIB_UTIL_STREAM_PIPE_H
#define CLIENT_LIB_UTIL_STREAM_PIPE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "common/error.h"

#define STREAM_PIPE_BLOCK  (1024 * 1024) /* bytes in one contiguous block */
#define STREAM_PIPE_BLOCKS 4             /* blocks by which the writer may be ahead */

typedef struct stream_pipe stream_pipe_t;

/* Creates a pipe that starts with the N bytes in FIRST. FIRST is NULL, or a block from
 * malloc that the pipe then owns. */
stream_pipe_t *stream_pipe_new (uint8_t *first, size_t n);
void stream_pipe_destroy (stream_pipe_t **self_p);

/* Writes DATA, and waits for free space if necessary. Returns false if the reader has
 * closed its end. */
bool stream_pipe_write (stream_pipe_t *self, const void *data, size_t len);
/* Ends the data. If COMPLETE is false, the reader gets DFS_ECANCELED instead of the
 * remaining bytes. */
void stream_pipe_close_writer (stream_pipe_t *self, bool complete);

/* Reads LEN bytes, at most one block, into *BUF. Waits until they are available or
 * *CANCEL becomes true, and returns fewer only at the end of the data. If LEN is a full
 * block, *BUF must come from malloc, because the function may exchange it for the block
 * with the data instead of copying. */
ssize_t stream_pipe_read (stream_pipe_t *self, uint8_t **buf, size_t len,
                          const atomic_bool *cancel, dfs_error_t *err);
/* Tells the writer that the reader accepts no more data. */
void stream_pipe_close_reader (stream_pipe_t *self);

#endif
