/* SPDX-License-Identifier: MPL-2.0 */
/* The rating is twice the number of nodes from which this broker receives heartbeats,
 * plus one if its own host is not slow and has neither a wrong MTU nor a wrong clock.
 * It is at least 1, and earlier releases send none, so they never receive the
 * leadership for this reason.
 *
 * Nodes on hosts with a wrong MTU do not count. The leader sends them more than a
 * follower does, so every leader in turn would lose them first.
 *
 * The leader does not count a follower whose relays fail. Its established connections
 * still work, but no new client can reach it, for example because its host name now
 * belongs to another machine. */
#include "broker/links/health/connectivity.h"

#include <string.h>
#include <sys/param.h>

#include "broker/links/health/key_check.h"
#include "broker/links/health/network.h"
#include "broker/links/health/state_check.h"
#include "broker/links/transport/relay.h"
#include "msgs/health/heartbeat.h"
#include "msgs/health/path_fault.h"

#define LATE (2 * SEC) /* a worker with a later heartbeat does not count */
#define PERSISTENCE (4 * SEC) /* exceeds the delay of a rating or a reconnection */
#define PAUSE_MIN (30 * SEC) /* between two handovers of one broker; it doubles */
#define PAUSE_MAX (3600 * SEC)
#define LAG_MAX   1024 /* committed entries that the successor may lack */

static const network_node_t *running_worker (links_t *links, const conn_t *conn)
{
    const network_node_t *node = network_node (links, conn->name);

    if (!node || !node->heard_at)
        return NULL;
    return links_time_since (links, node->heard_at) < node->interval_ns + LATE ? node
                                                                               : NULL;
}

static void add_mtu_partner (network_host_t *host, const network_host_t *other,
                             uint64_t now)
{
    if (host->mtu_counted_at != now)
        host->mtu_partner = other;
    else if (host->mtu_partner != other)
        host->mtu_failed_at = now;
    host->mtu_counted_at = now;
}

/* A path has two ends, so a host is at fault only if it has two such partners. */
static void find_wrong_mtus (links_t *links)
{
    const conn_t *conn;

    for (size_t pos = 0; (conn = map_next (links->workers, &pos));) {
        const network_node_t *from = running_worker (links, conn);

        for (size_t i = 0; from && from->report && i < from->report->n_faults; i++) {
            const Dfs__PathFault *fault = from->report->faults[i];
            const network_node_t *to =
                fault->kind == PATH_MTU ? network_node (links, fault->peer) : NULL;

            if (to) {
                add_mtu_partner (from->host, to->host, links->now);
                add_mtu_partner (to->host, from->host, links->now);
            }
        }
    }
}

static bool counts (const links_t *links, const network_node_t *node)
{
    return node && node->host->mtu_failed_at != links->now;
}

static bool has_good_link (links_t *links, const char *broker)
{
    const network_node_t *node = network_node (links, broker);

    return counts (links, node) && !node->host->slow;
}

static uint16_t own_rating (links_t *links, const journal_stats_t *journal)
{
    const conn_t *conn;
    size_t nodes = 0;

    find_wrong_mtus (links);
    for (size_t pos = 0; (conn = map_next (links->workers, &pos));)
        nodes += counts (links, running_worker (links, conn));
    for (size_t i = 0; i < journal->n_members; i++) {
        const journal_member_t *m = &journal->members[i];

        nodes += m->connected && counts (links, network_node (links, m->name)) &&
                 !(links->role == JOURNAL_LEADER && m->word.relays_fail);
    }
    const bool good_host =
        has_good_link (links, links->config.broker->name) && !links->time.ahead;
    return (uint16_t)MIN (MAX (2 * nodes + good_host, 1), UINT16_MAX);
}

/* No other rule may move the leadership back from the successor. */
static const journal_member_t *find_successor (links_t *links,
                                               const journal_stats_t *journal)
{
    const journal_member_t *best = NULL;
    uint16_t rating = links->check->connectivity;

    for (size_t i = 0; i < journal->n_members; i++) {
        const journal_member_t *m = &journal->members[i];

        if (journal_can_succeed (m) && m->word.locations_complete &&
            !key_check_lacks_key (m) && m->match + LAG_MAX >= journal->committed &&
            m->word.connectivity > rating && has_good_link (links, m->name)) {
            best = m;
            rating = m->word.connectivity;
        }
    }
    return best;
}

/* A follower counts a failed worker for FOLLOWER_BEATS intervals. The leader may have
 * missed the last heartbeat, such as the first one after a start, and not count it. */
static uint64_t handover_delay (const links_t *links)
{
    return PERSISTENCE + FOLLOWER_BEATS * links->config.cluster->heartbeat_ns;
}

static void hand_over (links_t *links, const journal_member_t *to)
{
    state_check_t *self = links->check;
    const uint64_t since = links->now - self->network_handover_at;

    if (since < self->network_pause)
        return;
    self->network_pause = since / 4 >= self->network_pause
                              ? PAUSE_MIN
                              : MIN (2 * self->network_pause, PAUSE_MAX);
    self->network_handover_at = links->now;
    log_warn ("network_handover", "to=%s rating=%u own_rating=%u", to->name,
              to->word.connectivity, self->connectivity);
    journal_transfer (links->journal, to->name, 0);
}

void connectivity_tick (links_t *links)
{
    state_check_t *self = links->check;
    journal_stats_t journal;

    if (links->voters < 2)
        return;
    journal_stats (links->journal, &journal);
    const uint16_t rating = own_rating (links, &journal);
    const bool failing = relays_fail (links);
    if (rating != self->connectivity || failing != self->relays_fail) {
        self->relays_fail = failing;
        self->connectivity = rating;
        state_check_publish (links);
    }
    const journal_member_t *successor =
        links_is_serving (links) ? find_successor (links, &journal) : NULL;
    if (!successor || !self->best_connected_at)
        self->best_connected_at = links->now;
    else if (links_time_since (links, self->best_connected_at) > handover_delay (links))
        hand_over (links, successor);
}
