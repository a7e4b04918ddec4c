/* SPDX-License-Identifier: MPL-2.0 */
/* Builds the journal's view of the brokers for journal_stats: membership, reachability,
 * replication progress and faults. It runs on the engine thread, except for
 * journal_can_succeed and journal_other_well, which only read their arguments. */
#include <stdio.h>
#include <string.h>

#include "common/units.h"

#include "broker/journal/engine/journal_private.h"

#define STALL_MS 10000 /* without progress, after which a follower is reported */

enum journal_trouble brokers_trouble (const journal_t *self, char *why, size_t cap)
{
    bool waiting =
        self->waiting_at && (self->founding || !raft_driver_voters (self->driver));
    if (waiting)
        snprintf (why, cap, "waiting to initialize the metadata log: %s",
                  self->waits_for);
    if (self->floor.term)
        snprintf (why, cap, "it " JOURNAL_WAITS);
    if (self->refused[0])
        snprintf (why, cap, "%s", self->refused);
    if (self->hangs)
        snprintf (why, cap, "the metadata disk is not responding");
    else if (self->stuck)
        snprintf (why, cap, "the journal disk %s",
                  writer_stuck (self->writer) ? "is full" : "is not completing writes");
    else if (self->no_room && !self->refused[0])
        snprintf (why, cap, "the metadata disk is full: only deletions are accepted");
    const bool lacks = self->refused[0] || self->floor.term;
    return self->hangs     ? JOURNAL_HANGS
           : self->stuck   ? JOURNAL_STUCK
           : lacks         ? JOURNAL_REFUSES
           : self->no_room ? JOURNAL_FULL
                           : JOURNAL_WELL;
}

static void fill_member (journal_t *self, uint64_t now, journal_member_t *out)
{
    const known_t *known = brokers_known (self, out->name);
    out->self = out->id == self->id;
    out->heard_ns = UINT64_MAX;
    if (out->self)
        out->heard_ns = 0;
    else if (known && known->id == out->id && known->heard)
        out->heard_ns = now > known->heard ? (now - known->heard) * MS : 0;
    uint64_t timeout_ms =
        self->election_ms > 2 * HELLO_MS ? self->election_ms : 2 * HELLO_MS;
    if (out->self)
        out->trouble = brokers_trouble (self, NULL, 0);
    else if (known && known->id == out->id)
        out->trouble = known->trouble;
    if (out->self) {
        out->word.unfit = self->refetch.needed;
        out->level = self->level;
        memcpy (out->version, self->version, sizeof out->version);
    } else if (known && known->id == out->id) {
        out->level = known->level;
        memcpy (out->version, known->version, sizeof out->version);
    }
    out->connected =
        out->heard_ns <= (timeout_ms + HELLO_MS) * MS && !(known && known->foreign);
    if (known && known->id == out->id && known->hello && !out->self) {
        out->word = known->word;
        out->clock_known = now <= known->hello + CLOCK_MS;
        out->clock_off_ns = known->clock_off;
    }
    if (self->lane && !out->self)
        lane_given (self->lane, out);
}

static bool is_stalled (journal_t *self, uint64_t now, const journal_member_t *m)
{
    known_t *known = brokers_known (self, m->name);

    if (!known || known->id != m->id)
        return false;
    if (self->role != JOURNAL_LEADER || self->stuck || !m->connected ||
        !known->progress_at || m->match >= raft_driver_last (self->driver) ||
        known->progress != m->match + m->copied)
        known->progress_at = now;
    known->progress = m->match + m->copied;
    return now > known->progress_at + STALL_MS;
}

uint32_t brokers_unconnected (journal_t *self)
{
    uint32_t bits = 0;

    for (size_t i = 0; self->peers && i < self->n_known; i++)
        if (strcmp (self->known[i].name, self->name) != 0 &&
            !peers_connected (self->peers, self->known[i].name))
            bits |= 1u << i;
    return bits;
}

/* Converts positions in the list of brokers to positions among the members. */
static void fill_unconnected (journal_t *self, journal_stats_t *out,
                              journal_member_t *m)
{
    const known_t *from = brokers_known (self, m->name);
    const uint32_t bits = m->self ? brokers_unconnected (self)
                          : from  ? from->unconnected
                                  : 0;

    for (size_t i = 0; bits && i < out->n_members; i++) {
        const known_t *to = brokers_known (self, out->members[i].name);

        if (to && bits >> (to - self->known) & 1)
            m->unconnected |= 1u << i;
    }
}

void brokers_stats (journal_t *self, uint64_t now, journal_stats_t *out)
{
    raft_server_info_t s[JOURNAL_MEMBERS];
    size_t n = brokers_servers (self, s), k = 0;
    memset (out, 0, sizeof *out);
    out->part = JOURNAL_JOINER;
    out->trouble = brokers_trouble (self, out->why, sizeof out->why);
    for (size_t i = 0; i < n && k < JOURNAL_MEMBERS; i++) {
        journal_member_t *m = &out->members[k++];
        m->id = s[i].id;
        m->part = s[i].role == MEMBER_VOTER ? JOURNAL_VOTER : JOURNAL_STANDBY;
        m->match = s[i].match;
        snprintf (m->name, sizeof m->name, "%.63s", s[i].address);
        fill_member (self, now, m);
        m->stalled = is_stalled (self, now, m);
        if (m->self)
            out->part = m->part;
    }
    for (size_t i = 0; i < self->n_known && k < JOURNAL_MEMBERS; i++) {
        const known_t *known = &self->known[i];
        bool listed = !known->id;
        for (size_t j = 0; j < n; j++)
            listed |= s[j].id == known->id;
        if (listed)
            continue;
        journal_member_t *m = &out->members[k++];
        m->id = known->id;
        m->part = JOURNAL_JOINER;
        memcpy (m->name, known->name, sizeof m->name);
        fill_member (self, now, m);
    }
    out->n_members = k;
    for (size_t i = 0; i < k; i++)
        fill_unconnected (self, out, &out->members[i]);
}

bool journal_can_succeed (const journal_member_t *m)
{
    return !m->self && m->part == JOURNAL_VOTER && m->connected &&
           m->trouble == JOURNAL_WELL && !m->word.unfit;
}

uint64_t journal_other_well (const journal_stats_t *stats)
{
    for (size_t i = 0; i < stats->n_members; i++)
        if (journal_can_succeed (&stats->members[i]))
            return stats->members[i].id;
    return 0;
}
