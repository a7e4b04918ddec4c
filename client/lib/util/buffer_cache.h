/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps a few large buffers for reuse. The kernel zeroes each page of new memory on
 * first use, which takes longer than copying data into the page. Any thread may call
 * these functions, and none of them waits for another thread. */
#ifndef CLIENT_LIB_UTIL_BUFFER_CACHE_H
#define CLIENT_LIB_UTIL_BUFFER_CACHE_H

#include <stddef.h>

#include "common/units.h"

#define BUFFER_CACHE_PAYLOAD (4 * MIB) /* a buffer also has space for a header */
#define BUFFER_CACHE_SIZE    (BUFFER_CACHE_PAYLOAD + 16)

typedef struct buffer_cache buffer_cache_t;

buffer_cache_t *buffer_cache_new (void);
void buffer_cache_destroy (buffer_cache_t **self_p);
/* Returns a buffer of BUFFER_CACHE_SIZE bytes, which the caller then owns, or NULL if
 * none is available. */
void *buffer_cache_get (buffer_cache_t *self);
/* Takes ownership of BUFFER, which must come from malloc and have BUFFER_CACHE_SIZE
 * bytes. Frees the buffer if the cache is full or busy. */
void buffer_cache_put (buffer_cache_t *self, void *buffer);
/* Frees the cached buffers. Call this function when no file has buffered writes
 * left. */
void buffer_cache_trim (buffer_cache_t *self);

#endif
