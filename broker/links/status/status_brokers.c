/* SPDX-License-Identifier: MPL-2.0 */
/* Fills in the brokers of the status reply, on the reactor thread. */
#include "broker/links/status/status.h"

#include <string.h>

#include "broker/links/health/state_check.h"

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
     * or a candidate soon receives from every running broker. A new term does not
     * restart that wait, because failing elections follow each other faster. */
    if (m->heard_ns > BROKER_DOWN_NS &&
        self->now - self->followed_at > BROKER_DOWN_NS &&
        (self->role == JOURNAL_LEADER || !leader))
        return "down";
    return leader && strcmp (leader, m->name) == 0 ? "leader" : "follower";
}

static Dfs__BrokerStatus *member_status (links_t *self, const journal_stats_t *journal,
                                         const journal_member_t *m,
                                         const mail_totals_t *totals, uint64_t memory)
{
    Dfs__BrokerStatus *out = new_broker_status (
        self, m->self ? self->config.broker->name : m->name, role_of (self, m));

    out->trouble = state_check_broker_note (self, m);
    BROKER_COUNTERS (STATUS_SET)
    return out;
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
