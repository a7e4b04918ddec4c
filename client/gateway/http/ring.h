/* SPDX-License-Identifier: MPL-2.0 */
/* A ring buffer of bytes with a fixed capacity. It does no locking, so threads that
 * share one must hold a common lock. */
#ifndef CLIENT_GATEWAY_HTTP_RING_H
#define CLIENT_GATEWAY_HTTP_RING_H

#include <stddef.h>
#include <stdint.h>

typedef struct ring {
    uint8_t *bytes; /* allocated by the first ring_put */
    size_t cap, at, len;
} ring_t;

/* Appends as many of the LEN bytes at DATA as fit, and returns their number. */
size_t ring_put (ring_t *self, const void *data, size_t len);
/* Moves at most CAP bytes to BUF, and returns their number. */
size_t ring_take (ring_t *self, void *buf, size_t cap);
/* Points *BYTES at up to CAP contiguous bytes without copying them, and returns their
 * number. The bytes stay valid until ring_drop removes them. */
size_t ring_peek (const ring_t *self, uint8_t **bytes, size_t cap);
void ring_drop (ring_t *self, size_t len);

#endif
