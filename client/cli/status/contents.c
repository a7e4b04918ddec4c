/* SPDX-License-Identifier: MPL-2.0 */
#include "client/cli/status/contents.h"

#include <string.h>

void contents_add (contents_t *self, uint64_t id, uint64_t length, bool inlined)
{
    if (!idset_add (&self->ids, id))
        return;
    self->chunks += !inlined;
    self->bytes += length;
}

void contents_clear (contents_t *self)
{
    idset_clear (&self->ids);
    memset (self, 0, sizeof *self);
}
