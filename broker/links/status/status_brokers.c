/* SPDX-License-Identifier: MPL-2.0 */
/* Fills in the brokers of the status reply and the notes about them, on the reactor
 * thread. */
#include "broker/links/status/status.h"

#include <string.h>

#include "broker/links/health/key_check.h"
#include "broker/links/health/state_check.h"

#define DOWN_NS (2 * SEC) /* a broker is down after this silence */

static char *endpoint (links_t *self, const char *name)
{
    const cluster_node_t *node = cluster_broker (self->config.cluster, name);
    uint16_t port = 0;

    if (!node)
        return links_strdup (self, "?");
    if (node == self->config.broker)
        port = self->ports[0];
    else
        cluster_broker_port (self->config.cluster, node, 0, &port, NULL);
    return links_printf (self, "%s:%u", node->host, port);
}

static Dfs__BrokerStatus *new_broker_status (links_t *self, const char *name,
                                             const char *role)
{
    Dfs__BrokerStatus *b = links_new_message (self, broker_status);

    b->name = links_strdup (self, name);
    b->endpoint = endpoint (self, name);
    b->role = links_strdup (self, role);
    b->has_log_index = b->has_applied = b->has_voter = true;
    return b;
}

static const char *role_of (const links_t *self, const journal_member_t *m)
{
    const char *leader = links_leader (self);

    if (m->self)
        return self->role == JOURNAL_LEADER ? "leader" : "follower";
    /* Followers need not exchange messages, so their silence proves nothing. A leader
     * or a candidate soon receives from every running broker. */
    if (m->heard_ns > DOWN_NS && self->now - self->role_at > DOWN_NS &&
        (self->role == JOURNAL_LEADER || !leader))
        return "down";
    return leader && strcmp (leader, m->name) == 0 ? "leader" : "follower";
}

static Dfs__BrokerStatus *member_status (links_t *self, const journal_stats_t *journal,
                                         const journal_member_t *m,
                                         const mail_totals_t *totals, uint64_t memory)
{
    Dfs__BrokerStatus *b = new_broker_status (
        self, m->self ? self->config.broker->name : m->name, role_of (self, m));

    b->trouble = state_check_broker_note (self, m);
    b->voter = m->part == JOURNAL_VOTER;
    b->log_index = m->self ? journal->last_index : m->match;
    b->applied = m->self ? totals->applied : m->match;
    if (m->self) {
        message_set (b, memory, memory);
        message_set (b, term, journal->term);
    } else if (m->heard_ns != UINT64_MAX) {
        message_set (b, heard_ago_ns, m->heard_ns);
    }
    return b;
}

/* Returns false for a broker that the journal has never had contact with. */
static bool is_known (const links_t *self, const journal_stats_t *journal,
                      const char *name)
{
    for (size_t i = 0; i < journal->n_members; i++)
        if (strcmp (journal->members[i].name, name) == 0)
            return true;
    return strcmp (self->config.broker->name, name) == 0;
}

/* Returns true if M is the old voter of a broker that has lost its data and now runs
 * again under the same name. */
static bool is_replaced (const journal_stats_t *journal, const journal_member_t *m)
{
    for (size_t i = 0; i < journal->n_members; i++) {
        const journal_member_t *other = &journal->members[i];

        if (m->part == JOURNAL_VOTER && other->part != JOURNAL_VOTER &&
            strcmp (other->name, m->name) == 0)
            return true;
    }
    return false;
}

void status_fill_brokers (links_t *self, const mail_totals_t *totals, uint64_t memory,
                          Dfs__ClusterStatusReply *out)
{
    const cluster_t *cluster = self->config.cluster;
    journal_stats_t journal;

    journal_stats (self->journal, &journal);
    for (size_t i = 0; i < journal.n_members; i++)
        if (!is_replaced (&journal, &journal.members[i]))
            links_add (
                self, out, brokers,
                member_status (self, &journal, &journal.members[i], totals, memory));
    for (size_t i = 0; i < cluster->n_brokers; i++)
        if (!is_known (self, &journal, cluster->brokers[i].name))
            links_add (self, out, brokers,
                       new_broker_status (self, cluster->brokers[i].name, "down"));
}

/* Adds the faults that the brokers report about themselves. Returns false if there are
 * any. */
static bool note_troubles (links_t *self, Dfs__ClusterStatusReply *out)
{
    journal_stats_t journal;
    bool healthy = true;

    journal_stats (self->journal, &journal);
    if (journal.why[0]) {
        status_note (self, out, "broker %s: %s", self->config.broker->name,
                     journal.why);
        healthy = false;
    }
    for (size_t i = 0; i < journal.n_members; i++) {
        const journal_member_t *m = &journal.members[i];

        char *lacks_key = key_check_broker_note (self, m);
        status_add_note (self, out, lacks_key);
        char *lacks_workers = worker_check_note (&self->check->workers, self, m);
        status_add_note (self, out, lacks_workers);
        char *no_restart = state_check_restart_note (self, m);
        status_add_note (self, out, no_restart);
        healthy &= !no_restart && !lacks_key && !lacks_workers && !m->stalled;
        if (m->stalled)
            status_note (self, out,
                         "broker %s is reachable, but makes no progress in storing the "
                         "metadata log (check its log file, its disk and the network)",
                         m->name);
        if (m->self || m->trouble == JOURNAL_WELL || m->heard_ns > DOWN_NS)
            continue;
        status_note (
            self, out, "broker %s: %s", m->name,
            m->trouble == JOURNAL_STUCK   ? "the journal disk is full or not responding"
            : m->trouble == JOURNAL_HANGS ? "the metadata disk is not responding"
            : m->trouble == JOURNAL_FULL
                ? "the metadata disk is full"
                : "cannot install the copy of the metadata that it needs to catch up "
                  "(see its log file)");
        healthy = false;
    }
    return healthy;
}

enum core_health status_broker_notes (links_t *self, Dfs__ClusterStatusReply *out)
{
    size_t voters = self->voters, up = 0;
    bool healthy = note_troubles (self, out);

    for (size_t i = 0; i < out->n_brokers; i++) {
        const Dfs__BrokerStatus *b = out->brokers[i];
        bool down = strcmp (b->role, "down") == 0;

        up += b->voter && !down;
        if (down)
            status_note (self, out, "broker %s is down", b->name);
        else if (!b->voter)
            status_note (self, out,
                         "broker %s is not a voter, because it is new or has lost its "
                         "data (add it with 'dfs-client admin brokers replace %s')",
                         b->name, b->name);
        else if (b->trouble)
            status_add_note (self, out, b->trouble);
        else
            continue;
        healthy = false;
    }
    const bool no_quorum = up < voters && up <= voters / 2;
    if (out->n_brokers == 1)
        status_note (self, out,
                     "the metadata is not replicated: the cluster has only one broker");
    else if (no_quorum)
        status_note (self, out,
                     "no quorum: only %zu of %zu voting brokers are reachable, and a "
                     "majority is needed",
                     up, voters);
    else if (up < voters && up <= voters / 2 + 1)
        status_note (self, out,
                     "%zu of %zu voting brokers are up: if one more fails, the cluster "
                     "loses its quorum and accepts no changes",
                     up, voters);
    else if (voters == 2)
        status_note (self, out,
                     "the cluster stops if either of its two voting brokers fails (add "
                     "a third with 'dfs-cluster add-broker')");
    if (self->role != JOURNAL_LEADER) {
        const char *leader = links_leader (self);

        status_note (
            self, out, "this status comes from broker %s, which is not the leader%s%s",
            self->config.broker->name, leader ? "; the leader is " : "",
            leader ? leader
                   : "; there is no leader, so the cluster accepts no changes");
        healthy &= leader != NULL;
    }
    return no_quorum ? HEALTH_CRITICAL : healthy ? HEALTH_OK : HEALTH_DEGRADED;
}
