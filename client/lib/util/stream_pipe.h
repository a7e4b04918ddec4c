/* SPDX-License-Identifier: MPL-2.0 */
/* Bytes on their way from a thread that has them to one that stores them: a pipe whose
 * reader can tell an end from a writer that gave up. One thread on each side. */
#ifndef CLIENT_LIB_UTIL_STREAM_PIPE_H
#define CLIENT_LIB_UTIL_STREAM_PIPE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "common/error.h"

#define STREAM_PIPE_BLOCK (1024 * 1024) /* bytes lie together in blocks of so many */
#define STREAM_PIPE_BLOCKS 4             /* blocks that the writer may be ahead */

typedef struct feed stream_pipe_t;

/* Begins with N bytes in FIRST, a block from malloc, which is taken; or NULL. */
stream_pipe_t *stream_pipe_new (uint8_t *first, size_t n);
void stream_pipe_destroy (stream_pipe_t **self_p);

/* Waits for room. False when the reader wants no more. */
bool stream_pipe_write (stream_pipe_t *self, const void *data, size_t len);
/* WHOLE: that was all of it; else the reader gets DFS_ECANCELED instead of the rest. */
void stream_pipe_close_writer (stream_pipe_t *self, bool whole);

/* LEN bytes, at most a block, fewer at the end; waits for them until *CANCEL. Who wants
 * a block has one from malloc at *BUF, and may find another there, with the bytes: they
 * need not be copied then. */
ssize_t stream_pipe_read (stream_pipe_t *self, uint8_t **buf, size_t len, const atomic_bool *cancel,
                   dfs_error_t *err);
/* The reader wants no more. */
void stream_pipe_close_reader (stream_pipe_t *self);

#endif
