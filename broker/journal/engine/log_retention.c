/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps the minimum of the current period and of the previous one. */
#include "broker/journal/engine/log_retention.h"

void log_retention_add (log_retention_t *self, uint64_t index, uint64_t now_ms)
{
    const uint64_t period = now_ms / LOG_RETENTION_PERIOD_MS;
    const uint64_t until = (period + 2) * LOG_RETENTION_PERIOD_MS, i = period % 2;

    if (self->periods[i].until != until || index < self->periods[i].index)
        self->periods[i].index = index;
    self->periods[i].until = until;
}

uint64_t log_retention_oldest (const log_retention_t *self, uint64_t now_ms)
{
    uint64_t oldest = UINT64_MAX;

    for (int i = 0; i < 2; i++)
        if (now_ms < self->periods[i].until && self->periods[i].index < oldest)
            oldest = self->periods[i].index;
    return oldest;
}
