/* SPDX-License-Identifier: MPL-2.0 */
#include "broker/links/health/stall.h"

#include <inttypes.h>
#include <stdlib.h>

#include "broker/links/health/state_check.h"

/* A commit of the namespace writes much more than one of the log, so it may take
 * longer. Looks are counted, not time: a process that was stopped finds everything
 * old. */
#define LOOKS 10
#define REST  (5 * SEC) /* between questions for totals while the log stands still */

static void look_for_room (links_t *links)
{
    bool full = storage_room (links->storage) != STORAGE_ROOM;

    if (full == links->full)
        return;
    links->full = full;
    state_check_publish (links);
}

/* What will be answered should it hang. Each question wakes two threads. */
static void ask_totals (links_t *links)
{
    stall_t *self = links->stall;

    if (links->log_index == self->asked_index && links->now < self->asked_at + REST)
        return;
    self->asked_index = links->log_index;
    self->asked_at = links->now;
    storage_push (links->storage, mail_new (MAIL_TOTALS, sizeof (mail_totals_t)));
}

void stall_tick (links_t *links)
{
    stall_t *self = links->stall;

    look_for_room (links);
    uint64_t since = storage_busy_since (links->storage);

    self->looks = since && since == self->since ? self->looks + 1 : 0;
    self->since = since;
    bool hangs = self->looks >= LOOKS;
    if (!hangs)
        ask_totals (links);
    if (hangs == links->hangs)
        return;
    links->hangs = hangs;
    if (hangs)
        log_error ("namespace_hangs",
                   "index=%" PRIu64 " seconds=%" PRIu64
                   " err=\"the metadata disk is not responding\"",
                   links->log_index, (uint64_t)((links->now - since) / SEC));
    else
        log_info ("namespace_goes_on", "index=%" PRIu64, links->log_index);
    state_check_publish (links);
}

void stall_cache_totals (links_t *links, mail_totals_t *mail)
{
    stall_t *self = links->stall;

    free (self->last.workers);
    self->told_at = links->now;
    self->last = *mail;
    self->last.job = NULL;
    self->last.disks = NULL; /* what workers hold is told only as it is now */
    self->last.n_disks = 0;
    mail->workers = NULL;
}

char *stall_note (const links_t *links)
{
    const stall_t *self = links->stall;
    const char *name = links->config.broker->name;

    if (!links->hangs)
        return NULL;
    if (self->told_at == 0)
        return links_printf (links,
                            "the metadata database of broker %s is not responding, so "
                            "its statistics are unavailable",
                            name);
    return links_printf (links,
                        "the metadata database of broker %s is not responding, so its "
                        "statistics are %" PRIu64 " s old",
                        name, (uint64_t)((links->now - self->told_at) / SEC));
}
