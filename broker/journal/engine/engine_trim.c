/* SPDX-License-Identifier: MPL-2.0 */
/* Decides how much of the log to keep, on the engine thread. The log reaches back to
 * the position of the slowest broker or backup, as far as its size limits allow
 * (doc/design/consensus.md). Followers apply the same rule as the leader. */
#include <sys/param.h>

#include "broker/journal/engine/journal_private.h"

#define TRIM_EVERY_MS 500
#define ABSENT_MS     5000 /* without a message, after which a broker counts as absent */
#define MARGIN_BYTES  (64 << 20)
#define ENTRIES_MAX   (UINT32_MAX / 2) /* the Raft library counts entries in 32 bits */

/* Returns the index after which the broker SERVER needs the log, or UINT64_MAX. */
static uint64_t broker_needs (journal_t *self, const raft_server_info_t *server,
                              uint64_t now)
{
    const known_t *known = brokers_known (self, server->address);
    const uint64_t first = raft_driver_first (self->driver);

    /* A broker that has come back under another ID has lost its log. */
    if (server->id == self->id || !known || (known->id && known->id != server->id))
        return UINT64_MAX;
    if (!known->hello)
        return 0; /* its position is not known since the start of this process */
    /* A hello includes entries that are not durable yet. After a lost packet, the
     * leader continues from the last confirmed entry. */
    if (server->match && server->match + 1 >= first && server->match < known->last)
        return server->match;
    if (known->last + 1 >= first)
        return known->last;
    /* The log cannot continue this broker, so it will receive a copy of the namespace.
     * The entire log is kept until its hellos report the point of that copy. */
    return now > known->heard + ABSENT_MS ? UINT64_MAX : 0;
}

static uint64_t brokers_need (journal_t *self, uint64_t now)
{
    raft_server_info_t servers[JOURNAL_MEMBERS];
    const size_t n = brokers_servers (self, servers);
    uint64_t oldest = UINT64_MAX;

    for (size_t i = 0; i < n; i++) {
        const uint64_t needs = broker_needs (self, &servers[i], now);
        oldest = MIN (oldest, needs);
    }
    return oldest;
}

/* Returns the first entry to keep for a reader at POSITION. The margin covers a
 * position that falls back, because its last entries were not committed or not synced.
 * It does not reach into the segments that were sealed after an erasure. A leader needs
 * the term of the entry at POSITION, which only a point at APPLIED can replace. */
static uint64_t with_margin (const journal_t *self, uint64_t position, uint64_t applied)
{
    const uint64_t by_count = MAX (position, self->trailing) - self->trailing + 1;
    const uint64_t by_size = wal_within (self->wal, position, MARGIN_BYTES);
    const uint64_t unsealed = wal_sealed (self->wal) + 1;
    const uint64_t needed = MIN (position, applied + 1) + (position == applied);

    return MAX (by_count, MIN (MAX (by_size, unsealed), needed));
}

static uint64_t first_to_keep (journal_t *self, uint64_t applied, uint64_t now)
{
    pthread_mutex_lock (&self->lock);
    const uint64_t leased = log_retention_oldest (&self->retention, now);
    const uint64_t backups = MIN (leased, self->pinned);
    const uint64_t limit = MAX (self->log_bytes, self->state_bytes);
    const uint64_t space = self->space_bytes;
    pthread_mutex_unlock (&self->lock);

    const uint64_t brokers = brokers_need (self, now);
    const uint64_t wanted = with_margin (self, MIN (brokers, backups), applied);
    const uint64_t affordable = wal_within (self->wal, UINT64_MAX, space);
    const uint64_t allowed =
        wal_within (self->wal, UINT64_MAX, writer_stuck (self->writer) ? 0 : limit);
    const uint64_t readable = wal_readable (self->wal);
    uint64_t first =
        MIN (MAX (wanted, affordable), with_margin (self, applied, applied));

    first = MAX (first, MAX (allowed, readable));
    first = MAX (first, MAX (applied, ENTRIES_MAX) - ENTRIES_MAX);
    return MIN (first, applied + 1);
}

void engine_trim (journal_t *self, bool due, uint64_t now)
{
    if (!due && now < self->trim_at)
        return;
    self->trim_at = now + TRIM_EVERY_MS;
    if (self->installing || !atomic_load (&self->trims))
        return;
    const uint64_t applied = atomic_load (&self->applied);
    const uint64_t point = raft_driver_point (self->driver);
    const uint64_t first = first_to_keep (self, applied, now);

    if (self->cleared > wal_sealed (self->wal))
        writer_trim (self->writer, 0, self->cleared);
    raft_driver_trim (self->driver, first - 1);
    if (applied >= point + self->trailing || first > point + 1)
        raft_driver_snapshot (self->driver, applied);
}
