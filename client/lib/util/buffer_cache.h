/* SPDX-License-Identifier: MPL-2.0 */
/* Large buffers between two uses: the kernel clears each page of new memory when it is
 * touched, which takes longer than to copy bytes there. Any thread. */
#ifndef CLIENT_LIB_UTIL_BUFFER_CACHE_H
#define CLIENT_LIB_UTIL_BUFFER_CACHE_H

#include <stddef.h>

#include "common/units.h"

#define BUFFER_CACHE_PAYLOAD (4 * MIB) /* and a header before it */
#define BUFFER_CACHE_SIZE (BUFFER_CACHE_PAYLOAD + 16)

typedef struct spares buffer_cache_t;

buffer_cache_t *buffer_cache_new (void);
void buffer_cache_destroy (buffer_cache_t **self_p);
/* Returns one of BUFFER_CACHE_SIZE bytes, owned; NULL: there is none. */
void *buffer_cache_get (buffer_cache_t *self);
/* Takes BUFFER, from malloc and of BUFFER_CACHE_SIZE bytes. */
void buffer_cache_put (buffer_cache_t *self, void *buffer);
/* Frees all: nobody writes any more. */
void buffer_cache_trim (buffer_cache_t *self);

#endif
