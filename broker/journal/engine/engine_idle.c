/* SPDX-License-Identifier: MPL-2.0 */
/* Reduces wakeups while the cluster is idle, by sending heartbeats and hellos as
 * datagrams (datagrams.h). This code runs on the engine thread.
 *
 * A follower polls for datagrams often enough that the leader receives its replies in
 * time. Raft receives each datagram with its arrival time, so the Raft timers behave as
 * if every datagram had woken the engine. */
#include <string.h>

#include "common/units.h"

#include "broker/journal/engine/journal_private.h"

#define IDLE_MS      1000 /* time without work after which a leader is idle */
#define POLL_MS      150  /* poll interval: half of the shortest election timeout */
#define RETRY_MS     50   /* poll interval while the leader's heartbeat is late */
#define LATE_MS      300  /* end of those retries; the leader then uses TCP */
#define HEARTBEAT_NS (250 * MS) /* maximum age of a confirmation for UDP heartbeats */
#define HELLO_NS     (1200 * MS)

static bool is_idle_leader (const journal_t *self)
{
    return self->role == JOURNAL_LEADER && self->clock > self->active_at + IDLE_MS;
}

/* Schedules the next poll. A poll stays scheduled even if another event wakes the
 * engine earlier, and an empty poll is retried, because the leader must learn that its
 * datagrams arrive. */
void engine_looked (journal_t *self, uint64_t now, bool found)
{
    if (found) {
        self->beat_at = now;
        self->listen_at = now + POLL_MS;
    } else if (self->listen_at && self->listen_at <= now)
        self->listen_at = now < self->beat_at + LATE_MS ? now + RETRY_MS : 0;
}

void engine_listen (journal_t *self, uint64_t now)
{
    datagram_t d;
    bool found = false;
    raft_driver_calm (self->driver, is_idle_leader (self));
    while (self->datagrams && datagrams_read (self->datagrams, &d)) {
        note_t note = {.kind = d.kind == PEERS_HELLO ? NOTE_HELLO : NOTE_PACKET,
                       .bytes = d.bytes,
                       .len = d.len};
        memcpy (note.name, d.name, sizeof note.name);
        uint64_t age = d.age / MS;
        if (now > self->clock + age)
            self->clock = now - age;
        self->answers = true;
        engine_take (self, &note, self->clock);
        self->answers = false;
        found |= d.kind == PEERS_PACKET && self->role != JOURNAL_LEADER;
    }
    engine_looked (self, now, found);
}

void engine_send (journal_t *self, const char *name, const void *bytes, size_t len)
{
    bool heartbeat = wire_is_beat (bytes, len);
    if ((self->answers || is_idle_leader (self)) && self->datagrams && heartbeat &&
        datagrams_send (self->datagrams, name, PEERS_PACKET, bytes, len, HEARTBEAT_NS))
        return;
    /* Raft needs packets in order, and a datagram could overtake this packet. The
     * leader therefore leaves the idle state. */
    if (!heartbeat)
        self->active_at = self->clock;
    peers_send (self->peers, name, PEERS_PACKET, bytes, len);
}

void engine_hello (journal_t *self, const known_t *to, const void *bytes, size_t len)
{
    uint8_t key[DATAGRAM_KEY];
    if (self->datagrams && !self->founding && !brokers_empty (self) &&
        datagrams_send (self->datagrams, to->name, PEERS_HELLO, bytes, len, HELLO_NS))
        return;
    peers_send (self->peers, to->name, PEERS_HELLO, bytes, len);
    if (!self->datagrams || !to->keys)
        return;
    datagrams_export_key (self->datagrams, to->name, key);
    peers_send (self->peers, to->name, PEERS_KEY, key, sizeof key);
}
