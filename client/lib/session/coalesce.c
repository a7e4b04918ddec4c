/* SPDX-License-Identifier: MPL-2.0 */
#include "client/lib/session/coalesce.h"

#include "common/units.h"

#define LATELY   8         /* answers */
#define ENOUGH   32        /* more make a message hardly cheaper for each */
#define WAIT_MAX (20 * MS) /* and no longer than half of what an answer takes */
#define FEW      4         /* less than that do not wait for each other */

uint64_t coalesce_deadline (coalesce_t *self, size_t n, size_t under_way, uint64_t since,
                       uint64_t now)
{
    size_t all = n + under_way;
    uint64_t wait = self->took / 2 < WAIT_MAX ? self->took / 2 : WAIT_MAX;

    if (all > self->most)
        self->most = all;
    size_t most = self->most > self->before ? self->most : self->before;
    size_t wanted = most < FEW ? 1 : most - most / 4;
    wanted = wanted < ENOUGH ? wanted : ENOUGH;
    return n >= wanted || now >= since + wait ? 0 : since + wait;
}

void coalesce_record_reply (coalesce_t *self, uint64_t ns)
{
    self->took = self->took > 0 ? (7 * self->took + ns) / 8 : ns;
    if (++self->answers < LATELY)
        return;
    self->before = self->most;
    self->most = 0;
    self->answers = 0;
}
