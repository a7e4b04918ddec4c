/* SPDX-License-Identifier: MPL-2.0 */
/* Implements stall detection by polling the storage thread's progress. */
#include "broker/links/health/stall.h"

#include <inttypes.h>
#include <stdlib.h>

#include "broker/links/health/location_check.h"
#include "broker/links/health/state_check.h"

/* A namespace commit writes much more than a log append, so it may take longer. The
 * limit counts ticks instead of time, because after a suspension of the process every
 * task would look old. */
#define STALL_TICKS 10
/* A follower gives up sooner, because its clients only move to another broker. */
#define SLOW_TICKS 4
/* interval between requests for totals on an idle log */
#define IDLE_REFRESH (5 * SEC)

static void check_space (links_t *links)
{
    bool full = storage_room (links->storage) != STORAGE_ROOM;

    if (full == links->disk_full)
        return;
    links->disk_full = full;
    state_check_publish (links);
}

/* Refreshes the cached totals. Each request wakes two threads, so requests are rare
 * while the log is idle and the location table is complete. */
static void request_totals (links_t *links)
{
    stall_t *self = links->stall;

    if (links->log_index == self->requested_index && links->check->locations_complete &&
        links->now < self->requested_at + IDLE_REFRESH)
        return;
    self->requested_index = links->log_index;
    self->requested_at = links->now;
    storage_push (links->storage, mail_new (MAIL_TOTALS, sizeof (mail_totals_t)));
}

static unsigned count_ticks (stall_watch_t *self, uint64_t busy_since)
{
    self->stuck_ticks =
        busy_since && busy_since == self->busy_since ? self->stuck_ticks + 1 : 0;
    self->busy_since = busy_since;
    return self->stuck_ticks;
}

void stall_tick (links_t *links)
{
    stall_t *self = links->stall;

    check_space (links);
    uint64_t busy_since = storage_busy_since (links->storage);
    const unsigned storage = count_ticks (&self->storage, busy_since);
    const unsigned reader =
        count_ticks (&self->reader, storage_reader_busy_since (links->storage));
    const bool stalled = storage >= STALL_TICKS;

    journal_beat (links->journal);
    links->slow = storage >= SLOW_TICKS || reader >= SLOW_TICKS;
    if (storage > 0 || reader > 0)
        state_check_probe_log (links);
    if (!stalled)
        request_totals (links);
    if (stalled == links->stalled)
        return;
    links->stalled = stalled;
    if (stalled)
        log_error ("namespace_hangs",
                   "index=%" PRIu64 " seconds=%" PRIu64
                   " err=\"the metadata disk is not responding\"",
                   links->log_index, (uint64_t)((links->now - busy_since) / SEC));
    else
        log_info ("namespace_goes_on", "index=%" PRIu64, links->log_index);
    state_check_publish (links);
}

void stall_cache_totals (links_t *links, mail_totals_t *mail)
{
    stall_t *self = links->stall;

    location_check_update (links, mail);
    if (mail->core.reads != links->check->reads) {
        links->check->reads = mail->core.reads;
        state_check_publish (links);
    }
    free (self->last.workers);
    self->cached_at = links->now;
    self->last = *mail;
    self->last.job = NULL;
    self->last.disks = NULL; /* replica totals are reported only when current */
    self->last.n_disks = 0;
    mail->workers = NULL;
}

char *stall_note (const links_t *links)
{
    const stall_t *self = links->stall;
    const char *name = links->config.broker->name;

    if (!links->stalled)
        return NULL;
    if (self->cached_at == 0)
        return links_printf (links,
                             "the metadata database of broker %s is not responding, so "
                             "its statistics are unavailable",
                             name);
    return links_printf (links,
                         "the metadata database of broker %s is not responding, so its "
                         "statistics are %" PRIu64 " s old",
                         name, (uint64_t)((links->now - self->cached_at) / SEC));
}
