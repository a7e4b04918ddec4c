/* SPDX-License-Identifier: MPL-2.0 */
/* Each broker publishes the workers that it lacks. A worker that this broker lacks too
 * is down, which other notes report. Every broker counts, so a new leader already knows
 * the result. */
#include "broker/links/health/worker_check.h"

#include "broker/links/membership/registry.h"

/* A node needs less time to connect after a restart, or to notice a failed host. Ticks
 * are counted because they also slow down on an overloaded machine. */
#define GRACE_TICKS 15
#define NAMED_MAX   8

static uint64_t find_missing (const links_t *links)
{
    uint64_t missing = 0;

    for (size_t i = 0; i < links->registry->n_workers; i++) {
        uint32_t id = links->registry->sorted_workers[i]->id;

        if (!map_get (links->workers, id))
            missing |= UINT64_C (1) << id % WORKER_CHECK_BITS;
    }
    return missing;
}

bool worker_check_tick (worker_check_t *self, const links_t *links,
                        const journal_stats_t *journal)
{
    const uint64_t before = self->missing;

    if (self->tick_at == links->tick_at)
        return false;
    self->tick_at = links->tick_at;
    self->missing = find_missing (links);
    for (size_t i = 0; i < journal->n_members; i++) {
        const journal_member_t *m = &journal->members[i];
        bool counts = m->connected && m->id == self->brokers[i].id;
        uint64_t bits = counts ? m->word.missing_workers & ~self->missing : 0;
        uint8_t *ticks = self->brokers[i].ticks;

        self->brokers[i].id = m->id;
        for (unsigned bit = 0; bit < WORKER_CHECK_BITS; bit++)
            if (!(bits >> bit & 1))
                ticks[bit] = 0;
            else if (ticks[bit] < GRACE_TICKS)
                ticks[bit]++;
    }
    return self->missing != before;
}

/* Appends the workers that share BIT to LIST, which may be NULL. */
static char *append_names (const links_t *links, char *list, unsigned bit)
{
    const char *separator = ", ";

    for (size_t i = 0; i < links->registry->n_workers; i++) {
        const Dfs__Member *worker = links->registry->sorted_workers[i];

        if (worker->id % WORKER_CHECK_BITS != bit)
            continue;
        list = links_printf (links, "%s%s%s", list ? list : "", list ? separator : "",
                             worker->name);
        separator = " or ";
    }
    return list;
}

char *worker_check_note (const worker_check_t *self, const links_t *links,
                         const journal_member_t *m)
{
    char *list = NULL;
    size_t i = 0, n = 0;

    while (i < JOURNAL_MEMBERS && self->brokers[i].id != m->id)
        i++;
    for (unsigned bit = 0; i < JOURNAL_MEMBERS && bit < WORKER_CHECK_BITS; bit++)
        if (self->brokers[i].ticks[bit] == GRACE_TICKS && ++n <= NAMED_MAX)
            list = append_names (links, list, bit);
    if (!list)
        return NULL;
    return links_printf (links,
                         "broker %s is not connected to %s%s, so it could not serve "
                         "all replicas as the leader (check the firewall, and the "
                         "workers' logs and cluster.cfg)",
                         m->name, list, n > NAMED_MAX ? " and others" : "");
}
