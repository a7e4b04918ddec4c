/* SPDX-License-Identifier: MPL-2.0 */
/* A bounded run of bytes between two threads; whoever uses it holds the lock. */
#ifndef GATEWAY_RING_H
#define GATEWAY_RING_H

#include <stddef.h>
#include <stdint.h>

typedef struct ring {
    uint8_t *bytes; /* NULL: nothing was put yet */
    size_t cap, at, len;
} ring_t;

/* How many of the LEN bytes at DATA found room. */
size_t ring_put (ring_t *self, const void *data, size_t len);
/* How many bytes were there, at most CAP. */
size_t ring_take (ring_t *self, void *buf, size_t cap);
/* The same without a copy: *BYTES has those that lie together, until they are dropped.
 */
size_t ring_peek (const ring_t *self, uint8_t **bytes, size_t cap);
void ring_drop (ring_t *self, size_t len);

#endif
