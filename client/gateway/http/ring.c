/* SPDX-License-Identifier: MPL-2.0 */
/* The buffer holds LEN bytes from offset AT, and wraps around at CAP. */
#include <stdlib.h>
#include <string.h>

#include "client/gateway/http/ring.h"
#include "common/memory.h"

static size_t min_size (size_t a, size_t b)
{
    return a < b ? a : b;
}

size_t ring_put (ring_t *self, const void *data, size_t len)
{
    if (!self->bytes)
        self->bytes = memory_alloc (self->cap);
    len = min_size (len, self->cap - self->len);
    size_t end = (self->at + self->len) % self->cap;
    size_t first = min_size (len, self->cap - end);
    memcpy (self->bytes + end, data, first);
    memcpy (self->bytes, (const uint8_t *)data + first, len - first);
    self->len += len;
    return len;
}

size_t ring_take (ring_t *self, void *buf, size_t cap)
{
    size_t len = min_size (cap, self->len);
    if (len == 0)
        return 0;
    size_t first = min_size (len, self->cap - self->at);
    memcpy (buf, self->bytes + self->at, first);
    memcpy ((uint8_t *)buf + first, self->bytes, len - first);
    ring_drop (self, len);
    return len;
}

size_t ring_peek (const ring_t *self, uint8_t **bytes, size_t cap)
{
    size_t len = min_size (cap, self->len);
    if (len == 0)
        return 0;
    *bytes = self->bytes + self->at;
    return min_size (len, self->cap - self->at);
}

void ring_drop (ring_t *self, size_t len)
{
    self->len -= len;
    /* An empty buffer restarts at offset 0, which is probably still in the CPU
     * cache. */
    self->at = self->len > 0 ? (self->at + len) % self->cap : 0;
}
