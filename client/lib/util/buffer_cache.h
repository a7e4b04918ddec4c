/* SPDX-License-Identifier: MPL-2.0 */
/* Large buffers between two uses: the kernel clears each page of new memory when it is
 * touched, which takes longer than to copy bytes there. Any thread. */
#ifndef CLIENT_LIB_UTIL_BUFFER_CACHE_H
#define CLIENT_LIB_UTIL_BUFFER_CACHE_H

#include <stddef.h>

#include "common/units.h"

#define SPARE_ROOM (4 * MIB) /* and a header before it */
#define SPARE_SIZE (SPARE_ROOM + 16)

typedef struct spares spares_t;

spares_t *spares_new (void);
void spares_destroy (spares_t **self_p);
/* Returns one of SPARE_SIZE bytes, owned; NULL: there is none. */
void *spares_take (spares_t *self);
/* Takes BUFFER, from malloc and of SPARE_SIZE bytes. */
void spares_give (spares_t *self, void *buffer);
/* Frees all: nobody writes any more. */
void spares_trim (spares_t *self);

#endif
