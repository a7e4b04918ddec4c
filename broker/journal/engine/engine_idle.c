/* SPDX-License-Identifier: MPL-2.0 */
/* An idle set of brokers: what they say again and again goes by datagrams, which wake
 * nobody. A follower looks for them often enough that the leader hears of it in time;
 * the consensus core gets each with the time at which it came, so its timers are what
 * they are when each wakes the engine. */
#include <string.h>

#include "common/units.h"

#include "broker/journal/engine/journal_private.h"

#define CALM_MS   1000       /* without anything to do */
#define LISTEN_MS 150        /* between looks: half of the shortest election timeout */
#define AGAIN_MS  50         /* when the leader is late... */
#define LATE_MS   300        /* ...until it is heard by its connection */
#define BEAT_NS   (250 * MS) /* one whose heartbeats are heard was heard in this */
#define HELLO_NS  (1200 * MS)

static bool leads_calmly (const journal_t *self)
{
    return self->role == JOURNAL_LEADER && self->clock > self->active_at + CALM_MS;
}

/* A look takes place though something else has woken the engine before, and is not the
 * last one when it finds nothing: the leader has to hear that it is heard. */
void engine_looked (journal_t *self, uint64_t now, bool found)
{
    if (found) {
        self->beat_at = now;
        self->listen_at = now + LISTEN_MS;
    } else if (self->listen_at && self->listen_at <= now)
        self->listen_at = now < self->beat_at + LATE_MS ? now + AGAIN_MS : 0;
}

void engine_listen (journal_t *self, uint64_t now)
{
    datagram_t d;
    bool found = false;
    raft_driver_calm (self->driver, leads_calmly (self));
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
    bool beat = wire_is_beat (bytes, len);
    if ((self->answers || leads_calmly (self)) && self->datagrams && beat &&
        datagrams_send (self->datagrams, name, PEERS_PACKET, bytes, len, BEAT_NS))
        return;
    /* A datagram would overtake what goes by the connection, which would be too late
     * then: the core gets packets in order. */
    if (!beat)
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
