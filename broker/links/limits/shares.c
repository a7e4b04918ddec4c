/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the decaying counts. A user is active while its count is not 0. */
#include "broker/links/limits/shares.h"

#include <stdlib.h>

#include "common/map.h"
#include "common/memory.h"
#include "common/units.h"

#define HALF_LIFE SEC

struct shares {
    map_t *by_id;
    uint64_t recent; /* the sums over the active users */
    uint64_t weight;
    uint64_t decayed_at;
};

shares_t *shares_new (void)
{
    shares_t *self = memory_zalloc (sizeof *self);

    self->by_id = map_new (0);
    return self;
}

void shares_destroy (shares_t **self_p)
{
    shares_t *self = *self_p;

    if (!self)
        return;
    map_destroy (&self->by_id, free);
    free (self);
    *self_p = NULL;
}

user_share_t *shares_get (shares_t *self, uint32_t id, uint32_t weight)
{
    user_share_t *share = map_get (self->by_id, id);

    if (!share) {
        share = memory_zalloc (sizeof *share);
        share->id = id;
        map_put (self->by_id, id, share);
    }
    if (share->recent > 0)
        self->weight = self->weight - share->weight + weight;
    share->weight = weight;
    return share;
}

void shares_decay (shares_t *self, uint64_t now)
{
    uint64_t halvings = (now - self->decayed_at) / HALF_LIFE;
    size_t n;

    if (halvings == 0)
        return;
    self->decayed_at += halvings * HALF_LIFE;
    self->recent = self->weight = 0;
    void **all = map_all (self->by_id, &n);
    for (size_t i = 0; i < n; i++) {
        user_share_t *share = all[i];

        share->recent = halvings < 64 ? share->recent >> halvings : 0;
        self->recent += share->recent;
        if (share->recent > 0)
            self->weight += share->weight;
        else if (share->held_bytes == 0)
            free (map_remove (self->by_id, share->id));
    }
    free ((void *)all);
}

void shares_count (shares_t *self, user_share_t *share, uint64_t ops)
{
    if (share->recent == 0 && ops > 0)
        self->weight += share->weight;
    share->recent += ops;
    self->recent += ops;
}

bool shares_exceeded (const shares_t *self, const user_share_t *share)
{
    return share->recent * self->weight > self->recent * share->weight;
}
