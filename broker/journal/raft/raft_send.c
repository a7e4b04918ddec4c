/* SPDX-License-Identifier: MPL-2.0 */
/* Messages of the core, filled with entries and configurations, as packets. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "broker/journal/raft/raft_private.h"

#define DATAGRAM_BYTES   1024 /* of the entries, as bytes_of counts them */
#define DATAGRAM_ENTRIES 4    /* unconfirmed entries that end the use of datagrams */

static void send_packet (raft_driver_t *self, wire_packet_t *packet)
{
    raft_peer_t *peer = driver_peer (self, packet->to);
    packet->from = self->config.id;
    packet->boot = self->config.boot;
    packet->founding = self->founding;
    packet->seq = ++peer->sent;
    size_t len;
    uint8_t *bytes = wire_encode (packet, &len);
    self->config.ops.send (packet->to, bytes, len, self->config.ops.arg);
    free (bytes);
}

/* Entries from FROM on, at most N, of the tail or the disk: as many as fit in one
 * packet; 0: none now. *ENTRIES, returned owned, point into the tail or into *READ. */
static unsigned gather (raft_driver_t *self, uint64_t from, unsigned n,
                        struct raft_entry **entries, wal_entries_t *read)
{
    *read = (wal_entries_t){0};
    n = n < WIRE_ENTRIES_MAX ? n : WIRE_ENTRIES_MAX;
    bool here = raft_tail_get (&self->tail, from);
    if (!here) {
        uint64_t to = from + n - 1;
        to = to < self->tail.first ? to : self->tail.first - 1;
        int rc = to < from ? DFS_ENOENT
                           : self->config.ops.read (from, to, WIRE_DATA_MAX, false,
                                                    read, self->config.ops.arg);
        if (rc != DFS_OK && rc != DFS_EAGAIN)
            driver_fail (self, DFS_EDAMAGED, "cannot read log entry %" PRIu64, from);
        if (rc != DFS_OK)
            return 0;
        n = (unsigned)read->n;
    }
    *entries = calloc (n, sizeof **entries);
    if (!*entries)
        abort ();
    size_t bytes = 0;
    unsigned k = 0;
    for (; k < n; k++) {
        const wal_entry_t *e =
            here ? raft_tail_get (&self->tail, from + k) : &read->entries[k];
        if (!e || (k && bytes + e->len > WIRE_DATA_MAX))
            break;
        bytes += e->len;
        (*entries)[k] = (struct raft_entry){e->term,
                                            (enum raft_entry_type)e->type,
                                            {(void *)(uintptr_t)e->data, e->len},
                                            NULL};
    }
    return k;
}

/* --- entries on their way ---
 * The core bounds their number, not their bytes, and while it probes it sends the same
 * ones with each heartbeat. Here what is too much is not sent: the follower then
 * refuses what comes behind, and gets it again from where it is. And what was sent is
 * not sent again, unless it was refused or nothing was heard of it for an election
 * timeout. */

static void take_off (raft_driver_t *self, raft_peer_t *peer, uint64_t last,
                      size_t bytes)
{
    if (peer->n_flights == peer->flights_cap) {
        peer->flights_cap = peer->flights_cap ? 2 * peer->flights_cap : 64;
        peer->flights =
            reallocarray (peer->flights, peer->flights_cap, sizeof *peer->flights);
        if (!peer->flights)
            abort ();
    }
    peer->flights[peer->n_flights++] = (raft_flight_t){last, bytes};
    peer->flying += bytes;
    peer->flight_at = self->r.now;
}

static void ground (raft_peer_t *peer)
{
    peer->n_flights = 0;
    peer->flying = 0;
    peer->gap = false;
}

void driver_ground (raft_driver_t *self)
{
    for (size_t i = 0; i < self->n_peers; i++) {
        ground (&self->peers[i]);
        self->peers[i].resend.active = false;
        self->peers[i].received = self->peers[i].arrived = 0;
        self->peers[i].offered = self->peers[i].ordered = 0;
    }
    self->early = 0;
}

void driver_landed (raft_driver_t *self, uint64_t from,
                    const struct raft_append_entries_result *result)
{
    raft_peer_t *peer = driver_peer (self, from);
    if (result->term != self->r.current_term)
        return;
    if (result->rejected) {
        ground (peer);
        return;
    }
    peer->arrived = result->last_log_index;
    if (peer->gap && result->last_log_index > peer->gap_after)
        peer->gap_after = result->last_log_index; /* it has them from elsewhere */
    size_t k = 0;
    for (; k < peer->n_flights && peer->flights[k].last <= result->last_log_index; k++)
        peer->flying -= peer->flights[k].bytes;
    peer->n_flights -= k;
    if (k)
        memmove (peer->flights, peer->flights + k,
                 peer->n_flights * sizeof *peer->flights);
}

/* True when entries from FIRST on may be sent. */
static bool may_send (raft_driver_t *self, raft_peer_t *peer, uint64_t first)
{
    if (peer->gap && first > peer->gap_after + 1)
        return false; /* they would be refused */
    if (peer->n_flights && first <= peer->flights[peer->n_flights - 1].last) {
        if (self->r.now < peer->flight_at + self->config.election_ms)
            return false;
        ground (peer);
    }
    peer->gap = false; /* the core has gone back before it, or goes on from it */
    return true;
}

static size_t bytes_of (const struct raft_entry *entries, unsigned n)
{
    size_t bytes = 0;
    for (unsigned i = 0; i < n; i++)
        bytes += entries[i].buf.len + sizeof *entries;
    return bytes;
}

bool raft_driver_fits_datagram (const raft_driver_t *self)
{
    return self->fits_datagram;
}

/* A datagram must not overtake entries on the connection. Repeated entries and longer
 * bursts need the retransmissions and the congestion control of TCP. */
static void send_flight (raft_driver_t *self, raft_peer_t *peer, wire_packet_t *packet)
{
    const struct raft_append_entries *a = &packet->message.append_entries;
    const uint64_t prev = a->prev_log_index, last = prev + a->n_entries;
    const uint64_t arrived = MAX (peer->arrived, peer->received);
    const size_t bytes = bytes_of (a->entries, a->n_entries);

    self->fits_datagram = bytes <= DATAGRAM_BYTES && prev == peer->offered &&
                          arrived >= peer->ordered && prev < arrived + DATAGRAM_ENTRIES;
    peer->offered = MAX (peer->offered, last);
    if (!self->fits_datagram)
        peer->ordered = peer->offered;
    take_off (self, peer, last, bytes);
    send_packet (self, packet);
    self->fits_datagram = false;
}

/* One message of the core may be many packets: each is a whole message of its own. */
static void send_entries (raft_driver_t *self, const struct raft_message *m)
{
    wire_packet_t packet = {
        .to = m->server_id, .kind = RAFT_APPEND_ENTRIES, .message = *m};
    struct raft_append_entries *a = &packet.message.append_entries;
    raft_peer_t *peer = driver_peer (self, m->server_id);
    unsigned left = m->append_entries.n_entries;
    uint64_t end = a->prev_log_index + left;
    if (left && !may_send (self, peer, a->prev_log_index + 1))
        left = 0;
    bool none = left == 0;
    bool late = false;
    while (left && !late &&
           (peer->n_flights == 0 || peer->flying < self->config.flight_bytes)) {
        struct raft_entry *entries = NULL;
        wal_entries_t read = {0};
        unsigned n = gather (self, a->prev_log_index + 1, left, &entries, &read);
        if (n) {
            a->entries = entries;
            a->n_entries = n;
            packet.wants_receipt = self->early > a->prev_log_index;
            send_flight (self, peer, &packet);
            a->prev_log_index += n;
            a->prev_log_term = entries[n - 1].term;
        }
        left -= n;
        late = n == 0;
        wal_entries_free (&read);
        free (entries);
    }
    if (self->failed.code)
        return;
    if (late) {
        /* They are on their way from the disk. A heartbeat from where it is; what the
         * core believes to be sent is refused then, and sent. */
        peer->gap = true;
        peer->gap_after = a->prev_log_index;
    } else if (left) {
        /* Where the core thinks the follower will be: that is refused once all before
         * it has arrived, and so asks for the rest. */
        peer->gap = true;
        peer->gap_after = a->prev_log_index;
        a->prev_log_index = end;
        a->prev_log_term = driver_term_of (self, end);
    }
    if (none || left) {
        a->n_entries = 0;
        a->entries = NULL;
        send_packet (self, &packet);
    }
}

void driver_send_message (raft_driver_t *self, const struct raft_message *m)
{
    if (m->type == RAFT_APPEND_ENTRIES) {
        send_entries (self, m);
        return;
    }
    wire_packet_t packet = {.to = m->server_id, .kind = m->type, .message = *m};
    if (m->type == RAFT_INSTALL_SNAPSHOT) {
        if (m->install_snapshot.last_index != self->point.index ||
            m->install_snapshot.last_term != self->point.term) {
            driver_fail (self, DFS_EINTERNAL,
                         "Raft snapshot %llu is not the latest snapshot",
                         m->install_snapshot.last_index);
            return;
        }
        packet.message.install_snapshot.conf_index = self->point.conf_index;
        packet.conf = (struct raft_buffer){self->point.conf, self->point.conf_len};
    }
    send_packet (self, &packet);
}

/* --- followers that were rolled back ---
 * The core never lowers a match index within a term, so the driver sends the entries up
 * to that index itself, one packet at a time. A new term would reset the index too, but
 * in its election the follower could vote for a broker that lacks committed entries. */

/* Sends entries after PREV, or the snapshot. Returns the last index that was sent. */
static uint64_t resend_after (raft_driver_t *self, uint64_t to, uint64_t prev,
                              uint64_t match)
{
    wire_packet_t packet = {.to = to, .kind = RAFT_APPEND_ENTRIES};
    struct raft_message *m = &packet.message;
    struct raft_entry *entries = NULL;
    const uint64_t prev_term = driver_term_of (self, prev);
    wal_entries_t read;

    m->server_id = to;
    if (prev < self->r.trail.offset || (prev && !prev_term) ||
        (!prev && self->point.index)) {
        m->type = RAFT_INSTALL_SNAPSHOT;
        m->install_snapshot =
            (struct raft_install_snapshot){.term = self->r.current_term,
                                           .last_index = self->point.index,
                                           .last_term = self->point.term};
        driver_send_message (self, m);
        return self->point.index;
    }
    const unsigned n = gather (
        self, prev + 1, (unsigned)MIN (match - prev, WIRE_ENTRIES_MAX), &entries, &read);
    m->type = RAFT_APPEND_ENTRIES;
    m->append_entries = (struct raft_append_entries){
        .term = self->r.current_term,
        .prev_log_index = prev,
        .prev_log_term = prev_term,
        .leader_commit = MIN (self->r.commit_index, prev + n),
        .entries = entries,
        .n_entries = n};
    send_packet (self, &packet);
    wal_entries_free (&read);
    free (entries);
    return prev + n;
}

void driver_resend (raft_driver_t *self, uint64_t now, uint64_t from,
                    const struct raft_append_entries_result *result)
{
    raft_peer_t *peer = driver_peer (self, from);
    const uint64_t last = result->last_log_index;
    raft_index match;

    if (self->r.state != RAFT_LEADER || result->term != self->r.current_term ||
        raft_match_index (&self->r, from, &match) != 0)
        return;
    if (last >= match) {
        peer->resend.active &= result->rejected != 0;
        return;
    }
    if (!peer->resend.active && !result->rejected)
        return;
    if (!peer->resend.active)
        memset (&peer->resend, 0, sizeof peer->resend);
    peer->resend.active = true;
    if (!result->rejected)
        peer->resend.has = MAX (peer->resend.has, last);
    const bool answered = result->rejected ? result->rejected == peer->resend.prev
                                           : last >= peer->resend.end;
    if (!answered && (!result->rejected || now < peer->resend.due))
        return;
    peer->resend.prev = last;
    peer->resend.end = resend_after (self, from, last, match);
    peer->resend.due = now + self->config.election_ms;
}

void driver_send_ping (raft_driver_t *self, uint64_t to, unsigned kind, uint64_t term,
                       uint64_t round)
{
    wire_packet_t packet = {.to = to, .kind = kind, .ping = {term, round, 0}};
    send_packet (self, &packet);
}

void driver_send_index (raft_driver_t *self, uint64_t to, unsigned kind, uint64_t round,
                        uint64_t index)
{
    wire_packet_t packet = {
        .to = to, .kind = kind, .ping = {self->r.current_term, round, index}};
    send_packet (self, &packet);
}
