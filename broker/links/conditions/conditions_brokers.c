/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the faults of the brokers and of their quorum. */
#include <stdlib.h>
#include <string.h>

#include "broker/links/conditions/conditions.h"
#include "broker/links/health/stall.h"
#include "broker/links/health/state_check.h"
#include "common/clock.h"

/* A follower's clock is measured with the delay of the network and of both brokers. */
#define CLOCK_TOLERANCE ((int64_t)(30 * SEC))

static void check_quorum (links_t *links, const Dfs__ClusterStatusReply *out,
                          condition_list_t *list)
{
    const char *leader = links_leader (links);
    const size_t voters = links->voters;
    size_t up = 0;

    for (size_t i = 0; i < out->n_brokers; i++)
        up += out->brokers[i]->voter && strcmp (out->brokers[i]->role, "down") != 0;
    for (size_t i = 0; i < out->n_brokers; i++) {
        const Dfs__BrokerStatus *b = out->brokers[i];

        if (strcmp (b->role, "down") == 0)
            condition_add (
                list, COND_BROKER_DOWN, b->name, "broker %s is down%s", b->name,
                up == voters / 2 + 1
                    ? links_printf (links,
                                    "; %zu of %zu voting brokers are up: if one more "
                                    "fails, the cluster loses its quorum",
                                    up, voters)
                    : "");
        else if (!b->voter)
            condition_add (
                list, COND_BROKER_NOT_VOTER, b->name,
                "broker %s is not a voter, because it is new or has lost its data",
                b->name);
        else if (b->trouble)
            condition_add (list, COND_METADATA_DAMAGED, b->name, "%s", b->trouble);
    }
    if (up < voters && up <= voters / 2)
        condition_add (list, COND_NO_QUORUM, NULL,
                       "no quorum: only %zu of %zu voting brokers are reachable, and a "
                       "majority is needed",
                       up, voters);
    if (links->role == JOURNAL_LEADER && !links->leads)
        condition_add (list, COND_CHUNKS_UNCHECKED, NULL,
                       "the new leader is still applying the metadata log");
    if (links->role == JOURNAL_LEADER)
        return;
    /* A follower does not know since when the client has missed the leader. */
    if (leader)
        condition_add (list, COND_LEADER_UNREACHABLE, leader,
                       "this status comes from broker %s, which is not the leader; the "
                       "leader is %s",
                       links->config.broker->name, leader)
            ->since_ns = clock_wall ();
    else
        condition_add (list, COND_NO_QUORUM, NULL,
                       "there is no leader, so the cluster accepts no changes (this "
                       "status comes from broker %s)",
                       links->config.broker->name);
}

static enum condition_code code_of (enum journal_trouble trouble)
{
    return trouble == JOURNAL_WELL || trouble == JOURNAL_REFUSES
               ? COND_BROKER_STALLED
               : COND_BROKER_DISK_FAULT;
}

static void add_wrong_clock (condition_list_t *list, const char *name, int64_t ahead)
{
    condition_add (list, COND_CLOCK_WRONG, name,
                   "the clock of broker %s is %lld s %s the other brokers: pruning and "
                   "expiry are suspended while it leads",
                   name, llabs (ahead / (int64_t)SEC),
                   ahead < 0 ? "behind" : "ahead of");
}

static void add_lack_of_cache (condition_list_t *list, const char *name)
{
    condition_add (
        list, COND_METADATA_EXCEEDS_CACHE, name,
        "the metadata of broker %s is on a rotating disk, and is larger than "
        "the memory that can cache it",
        name);
}

static void add_repeated_damage (const links_t *links, condition_list_t *list,
                                 const char *name)
{
    const cluster_node_t *node = cluster_broker (links->config.cluster, name);

    if (node)
        condition_add (list, COND_BROKER_DISK_UNRELIABLE, name,
                       "broker %s has found damage repeatedly, on "
                       "the disk of %s:%s",
                       name, node->host, node->data[0]);
}

static void add_low_disk (condition_list_t *list, const char *name)
{
    condition_add (list, COND_BROKER_DISK_LOW, name,
                   "the disk of broker %s is nearly full", name);
}

static void add_failing_table (condition_list_t *list, const char *name)
{
    condition_add (list, COND_BROKER_DISK_FAULT, name,
                   "broker %s cannot store its location table", name);
}

static void check_self (links_t *links, const journal_stats_t *journal,
                        condition_list_t *list)
{
    const char *name = links->config.broker->name, *stall = stall_note (links);

    if (journal->why[0])
        condition_add (list, code_of (journal->trouble), name, "broker %s: %s", name,
                       journal->why);
    if (stall)
        condition_add (list, COND_BROKER_DISK_FAULT, name, "%s", stall);
    if (links->role == JOURNAL_LEADER &&
        (stall || code_of (journal->trouble) == COND_BROKER_DISK_FAULT))
        condition_add (list, COND_WRITES_REFUSED, NULL,
                       "writes are refused, because the leader cannot store metadata");
    if (links->check->damage_repeats)
        add_repeated_damage (links, list, name);
    if (links->check->locations_fail)
        add_failing_table (list, name);
    if (links->check->disk_low)
        add_low_disk (list, name);
    if (links->alarm_error[0])
        condition_add (list, COND_ALARM_FAILED, name, "the alarm of broker %s: %s",
                       name, links->alarm_error);
    if (links->check->lacks_cache)
        add_lack_of_cache (list, name);
    if (links->time.ahead)
        add_wrong_clock (list, name, links->time.ahead);
    if (links->time.jump)
        condition_add (list, COND_CLOCK_WRONG, name,
                       "the clock of broker %s has jumped by %lld s: pruning and "
                       "expiry are suspended",
                       name, (long long)links->time.jump / (long long)SEC);
    if (llabs (links->time.lead) > LEAP_SMALL_NS)
        condition_add (
            list, COND_CLOCK_WRONG, name,
            "the time of the metadata log, which dates new files, is %lld s %s "
            "the clocks of the brokers",
            llabs (links->time.lead) / (long long)SEC,
            links->time.lead > 0 ? "ahead of" : "behind");
}

static void check_peer (links_t *links, const journal_member_t *m,
                        condition_list_t *list)
{
    if (m->stalled)
        condition_add (list, COND_BROKER_STALLED, m->name,
                       "broker %s is reachable, but makes no progress in storing the "
                       "metadata log",
                       m->name);
    if (m->heard_ns > BROKER_DOWN_NS)
        return;
    if (m->trouble != JOURNAL_WELL)
        condition_add (
            list, code_of (m->trouble), m->name, "broker %s: %s", m->name,
            m->trouble == JOURNAL_STUCK   ? "the journal disk is full or not responding"
            : m->trouble == JOURNAL_HANGS ? "the metadata disk is not responding"
            : m->trouble == JOURNAL_FULL
                ? "the metadata disk is full"
                : "it waits for log entries that it has lost, or cannot install the "
                  "copy of the metadata that it needs to catch up");
    if (m->word.damage_repeats)
        add_repeated_damage (links, list, m->name);
    if (m->word.locations_fail)
        add_failing_table (list, m->name);
    if (m->word.disk_low)
        add_low_disk (list, m->name);
    if (m->word.lacks_cache)
        add_lack_of_cache (list, m->name);
    if (m->clock_known && !links->time.ahead &&
        (m->clock_off_ns > CLOCK_TOLERANCE || m->clock_off_ns < -CLOCK_TOLERANCE))
        add_wrong_clock (list, m->name, m->clock_off_ns);
}

void conditions_brokers (links_t *links, const mail_totals_t *mail,
                         Dfs__ClusterStatusReply *out, condition_list_t *list)
{
    journal_stats_t journal;

    (void)mail;
    journal_stats (links->journal, &journal);
    check_quorum (links, out, list);
    check_self (links, &journal, list);
    for (size_t i = 0; i < journal.n_members; i++)
        if (!journal.members[i].self)
            check_peer (links, &journal.members[i], list);
}
