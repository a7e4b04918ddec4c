/* SPDX-License-Identifier: MPL-2.0 */
/* Packs and unpacks bundles. Unpacking treats the body as untrusted input. */
#include "msgs/frames/bundle.h"

#include <assert.h>
#include <string.h>

size_t bundle_frame_size (size_t length)
{
    return FRAME_HEADER_MAX + length;
}

bool bundle_fits (const bundle_t *self, size_t length)
{
    return length <= BUNDLE_FRAME_MAX &&
           bundle_frame_size (length) <= self->cap - self->len;
}

void bundle_add (bundle_t *self, const frame_t *frame, const void *bytes)
{
    assert (frame->kind == FRAME_DATA && bundle_fits (self, frame->length));
    self->len += frame_pack (frame, self->data + self->len);
    memcpy (self->data + self->len, bytes, frame->length);
    self->len += frame->length;
}

frame_t bundle_header (const bundle_t *self)
{
    return (frame_t){.kind = FRAME_BUNDLE, .length = (uint32_t)self->len};
}

int bundle_next (const void *body, size_t len, size_t *at, frame_t *frame,
                 zmq_msg_t *bytes, dfs_error_t *err)
{
    if (*at == len)
        return 0;
    const uint8_t *header = (const uint8_t *)body + *at;
    int rc = frame_unpack (header, len - *at, frame, err);
    if (rc < 0)
        return rc;
    size_t skip = frame_header_length (header);
    if (frame->kind != FRAME_DATA || frame->length > BUNDLE_FRAME_MAX)
        return fail (err, DFS_EPROTO,
                     "bundle contains a frame that is not a small data frame");
    if (frame->length > len - *at - skip)
        return fail (err, DFS_EPROTO, "bundle contains a truncated frame");
    zmq_msg_close (bytes);
    rc = zmq_msg_init_size (bytes, frame->length);
    assert (rc == 0);
    memcpy (zmq_msg_data (bytes), header + skip, frame->length);
    *at += skip + frame->length;
    return 1;
}
