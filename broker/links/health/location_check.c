/* SPDX-License-Identifier: MPL-2.0 */
/* Exchanges the state of the tables through journal_word_t.locations_complete. Earlier
 * releases never set it, so they never receive the leadership for this reason. */
#include "broker/links/health/location_check.h"

#include "broker/links/health/state_check.h"

#define HANDOVER_INTERVAL (3 * SEC)

/* Returns whether every worker that may serve reads has reported all its replicas. */
static bool is_complete (const mail_totals_t *totals)
{
    for (size_t i = 0; i < totals->n_workers; i++)
        if (totals->workers[i].state != WORKER_DEAD && !totals->workers[i].caught_up)
            return false;
    return !totals->locations_fail;
}

static void hand_over (links_t *links)
{
    journal_stats_t journal;

    journal_stats (links->journal, &journal);
    for (size_t i = 0; i < journal.n_members; i++) {
        const journal_member_t *m = &journal.members[i];

        if (!journal_can_succeed (m) || !m->word.locations_complete)
            continue;
        links->check->handover_at = links->now + HANDOVER_INTERVAL;
        log_warn ("locations_handover", "to=%s", m->name);
        journal_transfer (links->journal, m->name, 0);
        return;
    }
}

void location_check_update (links_t *links, const mail_totals_t *totals)
{
    state_check_t *self = links->check;
    const bool complete = is_complete (totals);

    if (complete != self->locations_complete ||
        totals->locations_fail != self->locations_fail) {
        self->locations_fail = totals->locations_fail;
        self->locations_complete = complete;
        state_check_publish (links);
    }
    if ((totals->core.rebuilding || totals->locations_fail) &&
        links->role == JOURNAL_LEADER && links->now >= self->handover_at)
        hand_over (links);
}
