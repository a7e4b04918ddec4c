/* SPDX-License-Identifier: MPL-2.0 */
#include "client/cli/util/idset.h"

bool idset_has (const idset_t *self, uint64_t id)
{
    return self->map && map_get (self->map, id);
}

bool idset_add (idset_t *self, uint64_t id)
{
    static char member; /* a map entry must not be NULL */

    if (idset_has (self, id))
        return false;
    if (!self->map)
        self->map = map_new (0);
    map_put (self->map, id, &member);
    return true;
}

void idset_clear (idset_t *self)
{
    map_destroy (&self->map, NULL);
}

/* FNV-1a, mixed so that all bits depend on all bytes. */
uint64_t idset_text (uint64_t seed, const char *text, size_t len)
{
    uint64_t h = seed ? seed : 0xcbf29ce484222325ULL;
    for (size_t i = 0; i < len; i++)
        h = (h ^ (unsigned char)text[i]) * 0x100000001b3ULL;
    h = (h ^ h >> 32) * 0xd6e8feb86659fd93ULL;
    return h ^ h >> 32;
}
