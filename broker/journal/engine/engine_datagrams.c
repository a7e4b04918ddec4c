/* SPDX-License-Identifier: MPL-2.0 */
/* Chooses between datagrams (datagrams.h) and connections, on the engine thread. A
 * datagram wakes fewer threads. It carries only messages that are repeated if they are
 * lost: hellos, the heartbeats of an idle cluster, the pings that confirm reads, and
 * small log entries. The heartbeats of an active leader use the connection, and reveal
 * a lost entry.
 *
 * An idle leader reads datagrams only when its own timer wakes it. Raft receives each
 * datagram with its arrival time, so the Raft timers behave as if every datagram had
 * woken the engine. */
#include <string.h>

#include "common/units.h"

#include "broker/journal/engine/journal_private.h"

#define IDLE_MS      1000       /* time without work after which a leader is idle */
#define HEARTBEAT_NS (250 * MS) /* maximum age of a confirmation for UDP heartbeats */
#define HELLO_NS     (1200 * MS)

static bool is_idle_leader (const journal_t *self)
{
    return self->role == JOURNAL_LEADER && self->clock > self->active_at + IDLE_MS;
}

int engine_datagram_fd (const journal_t *self)
{
    return self->datagrams && !is_idle_leader (self) ? datagrams_fd (self->datagrams)
                                                     : -1;
}

void engine_listen (journal_t *self, uint64_t now)
{
    datagram_t d;
    raft_driver_calm (self->driver, is_idle_leader (self));
    while (self->datagrams && self->datagrams_due &&
           datagrams_read (self->datagrams, &d)) {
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
    }
}

/* Returns true if the packet confirms reads, and a datagram is enough for it. A
 * repeated request uses the connection, and so does a request to a leader that may be
 * idle. A reply takes the same path as the packet that caused it. A lost receipt only
 * makes the leader wait for the commit. */
static bool send_confirmation (journal_t *self, const char *name, const void *bytes,
                               size_t len)
{
    const uint32_t kind = wire_kind (bytes, len);
    bool suitable = kind == WIRE_PING || kind == WIRE_READ
                        ? !raft_driver_reads_late (self->driver)
                        : kind == WIRE_RECEIPT || (kind > WIRE_PING && self->answers);

    if (kind == WIRE_READ) {
        suitable &= self->clock < self->read_sent_at + IDLE_MS / 2;
        self->read_sent_at = self->clock;
    }
    return suitable && self->datagrams &&
           datagrams_accepts_pings (self->datagrams, name) &&
           datagrams_send (self->datagrams, name, PEERS_PACKET, bytes, len, HELLO_NS);
}

/* A follower's confirmation takes the same path as the leader's last packet. */
static bool send_heartbeat (journal_t *self, const char *name, const void *bytes,
                            size_t len)
{
    const bool suitable = wire_kind (bytes, len) == RAFT_APPEND_ENTRIES
                              ? is_idle_leader (self)
                              : self->append_by_udp;

    return suitable && self->datagrams &&
           datagrams_send (self->datagrams, name, PEERS_PACKET, bytes, len,
                           HEARTBEAT_NS);
}

static bool send_entries (journal_t *self, const char *name, const void *bytes,
                          size_t len)
{
    return self->datagrams && self->driver &&
           raft_driver_fits_datagram (self->driver) &&
           peers_connected (self->peers, name) &&
           datagrams_send_encrypted (self->datagrams, name, bytes, len, HEARTBEAT_NS);
}

void engine_send (journal_t *self, const char *name, const void *bytes, size_t len)
{
    const bool heartbeat = wire_is_beat (bytes, len);

    if (send_confirmation (self, name, bytes, len))
        return;
    /* Raft needs packets in order, and a heartbeat could overtake this packet. The
     * leader therefore leaves the idle state. */
    if (!heartbeat)
        self->active_at = self->clock;
    if (!(heartbeat ? send_heartbeat : send_entries) (self, name, bytes, len))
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
