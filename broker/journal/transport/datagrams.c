/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the UDP transport. A datagram consists of a header, the payload and an
 * AEAD trailer, which precedes an encrypted payload. The stream ID of the key
 * identifies the sender. */
#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "common/bytes.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/net/resolve.h"
#include "common/rng.h"
#include "common/units.h"
#include "msgs/frames/aead.h"

#include "broker/journal/transport/datagrams.h"

#define NAMES_MAX   32
#define INVALID_MAX 64 /* invalid datagrams that one read skips before it gives up */
/* how long a peer counts as received after a datagram */
#define RECEIVED_NS    (1200 * MS)
#define HEAD           4 /* header size: kind, flags and two zero bytes */
#define FLAG_RECEIVING 1 /* the sender has recently received from the recipient */
#define FLAG_PINGS     2 /* see datagrams_accepts_pings */
#define FLAG_DECRYPTS  4 /* the sender accepts encrypted datagrams */
#define FLAG_ENCRYPTED 8
#define PLAIN_MAX      512 /* earlier releases drop a larger payload */

/* The keys and the address of one other broker. */
typedef struct peer {
    char name[JOURNAL_NAME];
    aead_key_t key; /* for outgoing datagrams */
    aead_t *out;
    aead_t *in;      /* NULL until the peer has sent its key */
    uint64_t run_id; /* identifies the peer's process; sent with the key */
    struct sockaddr_storage to;
    socklen_t to_len;
    uint64_t received_at;  /* arrival of the last valid datagram; 0: never */
    uint64_t confirmed_at; /* arrival of the last datagram with FLAG_RECEIVING */
    uint8_t flags;         /* of the last datagram */
} udp_peer_t;

struct datagrams {
    int fd;
    int family;
    uint16_t port;
    uint64_t run_id; /* random number that identifies this process */
    udp_peer_t *peers[NAMES_MAX];
    size_t n;
};

static int open_socket (int family, const char *host, uint16_t port)
{
    char service[8];
    struct addrinfo hints = {.ai_family = family,
                             .ai_socktype = SOCK_DGRAM,
                             .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV | AI_PASSIVE |
                                         AI_V4MAPPED};
    struct addrinfo *at = NULL;
    snprintf (service, sizeof service, "%u", port);
    if (getaddrinfo (host, service, &hints, &at) != 0)
        return -1;
    int no = 0, yes = 1;
    int fd = socket (family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd >= 0 && family == AF_INET6)
        setsockopt (fd, IPPROTO_IPV6, IPV6_V6ONLY, &no, sizeof no);
    if (fd >= 0 && (setsockopt (fd, SOL_SOCKET, SO_TIMESTAMPNS, &yes, sizeof yes) < 0 ||
                    bind (fd, at->ai_addr, at->ai_addrlen) < 0)) {
        close (fd);
        fd = -1;
    }
    freeaddrinfo (at);
    return fd;
}

static uint16_t port_of (int fd)
{
    struct sockaddr_storage addr;
    socklen_t len = sizeof addr;
    if (getsockname (fd, (struct sockaddr *)&addr, &len) < 0)
        return 0;
    return ntohs (addr.ss_family == AF_INET6 ? ((struct sockaddr_in6 *)&addr)->sin6_port
                                             : ((struct sockaddr_in *)&addr)->sin_port);
}

datagrams_t *datagrams_new (const char *host, uint16_t port)
{
    const int families[] = {AF_INET6, AF_INET};
    const uint16_t ports[] = {port, 0};
    int fd = -1, family = 0;
    if (aead_best () == AEAD_NONE)
        return NULL;
    if (host && strcmp (host, "*") == 0)
        host = NULL;
    char address[64];
    if (host && resolve_local (host, address, sizeof address, 0, NULL) == DFS_OK) {
        address[strcspn (address, "]")] = 0;
        host = address + (*address == '[');
    }
    for (int i = 0; i < 4 && fd < 0; i++) {
        family = families[i % 2];
        fd = open_socket (family, host, ports[i / 2]);
    }
    if (fd < 0) {
        log_warn ("no_datagrams", "errno=%d", errno);
        return NULL;
    }
    datagrams_t *self = memory_zalloc (sizeof *self);
    self->fd = fd;
    self->family = family;
    self->port = port_of (fd);
    self->run_id = rng_secret_u64 ();
    return self;
}

void datagrams_destroy (datagrams_t **self_p)
{
    datagrams_t *self = *self_p;
    if (!self)
        return;
    while (self->n > 0)
        datagrams_forget (self, self->peers[0]->name);
    close (self->fd);
    free (self);
    *self_p = NULL;
}

/* --- keys --- */

static udp_peer_t *find (datagrams_t *self, const char *name)
{
    for (size_t i = 0; i < self->n; i++)
        if (strcmp (self->peers[i]->name, name) == 0)
            return self->peers[i];
    return NULL;
}

void datagrams_forget (datagrams_t *self, const char *name)
{
    for (size_t i = 0; i < self->n; i++) {
        udp_peer_t *peer = self->peers[i];
        if (strcmp (peer->name, name) != 0)
            continue;
        self->peers[i] = self->peers[--self->n];
        aead_destroy (&peer->out);
        aead_destroy (&peer->in);
        free (peer);
        return;
    }
}

static void rotate_key (udp_peer_t *peer)
{
    aead_destroy (&peer->out);
    aead_new_key (aead_best (), &peer->key);
    peer->out = aead_new (&peer->key);
    peer->confirmed_at = 0;
    peer->flags = 0;
}

/* Returns NULL if the table is full. NAME must be an authenticated broker. */
static udp_peer_t *find_or_add (datagrams_t *self, const char *name)
{
    udp_peer_t *peer = find (self, name);
    if (peer || self->n == NAMES_MAX)
        return peer;
    peer = memory_zalloc (sizeof *peer);
    snprintf (peer->name, sizeof peer->name, "%s", name);
    rotate_key (peer);
    self->peers[self->n++] = peer;
    return peer;
}

void datagrams_export_key (datagrams_t *self, const char *name,
                           uint8_t out[DATAGRAM_KEY])
{
    const udp_peer_t *peer = find_or_add (self, name);
    memset (out, 0, DATAGRAM_KEY);
    if (!peer)
        return;
    aead_key_pack (&peer->key, out);
    put_le16 (out + AEAD_KEY_MESSAGE, self->port);
    put_le64 (out + AEAD_KEY_MESSAGE + 2, self->run_id);
}

void datagrams_import_key (datagrams_t *self, const char *name, const char *address,
                           const void *key, size_t len)
{
    struct addrinfo hints = {.ai_family = self->family,
                             .ai_socktype = SOCK_DGRAM,
                             .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV | AI_V4MAPPED};
    struct addrinfo *at = NULL;
    aead_key_t peer_key;
    char service[8];
    udp_peer_t *peer = find_or_add (self, name);
    if (!peer || len != DATAGRAM_KEY ||
        aead_key_unpack (key, AEAD_KEY_MESSAGE, &peer_key, NULL) < 0)
        return;
    aead_t *in = aead_new (&peer_key);
    if (peer->in && aead_stream (in) == aead_stream (peer->in)) {
        aead_destroy (&in); /* a fresh counter would allow replays */
    } else {
        aead_destroy (&peer->in);
        peer->in = in;
    }
    const uint8_t *port = (const uint8_t *)key + AEAD_KEY_MESSAGE;
    if (peer->run_id != get_le64 (port + 2))
        rotate_key (peer); /* a new process could not detect replays */
    peer->run_id = get_le64 (port + 2);
    snprintf (service, sizeof service, "%u", get_le16 (port));
    if (getaddrinfo (address, service, &hints, &at) != 0)
        return;
    memcpy (&peer->to, at->ai_addr, at->ai_addrlen);
    peer->to_len = at->ai_addrlen;
    freeaddrinfo (at);
}

/* --- messages --- */

int datagrams_fd (const datagrams_t *self)
{
    return self->fd;
}

bool datagrams_accepts_pings (datagrams_t *self, const char *name)
{
    const udp_peer_t *peer = find (self, name);
    return peer && (peer->flags & FLAG_PINGS);
}

static bool send_sealed (datagrams_t *self, udp_peer_t *peer, const uint8_t *packet,
                         size_t len, uint64_t within)
{
    ssize_t rc = sendto (self->fd, packet, HEAD + len + AEAD_TRAILER, MSG_NOSIGNAL,
                         (const struct sockaddr *)&peer->to, peer->to_len);
    return rc >= 0 && peer->confirmed_at && clock_mono () - peer->confirmed_at < within;
}

static uint8_t flags_for (const udp_peer_t *peer)
{
    const bool receiving =
        peer->received_at && clock_mono () - peer->received_at < RECEIVED_NS;

    return FLAG_PINGS | FLAG_DECRYPTS | (receiving ? FLAG_RECEIVING : 0);
}

bool datagrams_send (datagrams_t *self, const char *name, enum peers_kind kind,
                     const void *bytes, size_t len, uint64_t within)
{
    udp_peer_t *peer = find (self, name);
    if (!peer || !peer->to_len || len > PLAIN_MAX)
        return false;
    uint8_t packet[HEAD + PLAIN_MAX + AEAD_TRAILER] = {(uint8_t)kind, flags_for (peer)};
    memcpy (packet + HEAD, bytes, len);
    aead_seal (peer->out, packet, HEAD + len, NULL, NULL, 0);
    return send_sealed (self, peer, packet, len, within);
}

bool datagrams_send_encrypted (datagrams_t *self, const char *name, const void *bytes,
                               size_t len, uint64_t within)
{
    udp_peer_t *peer = find (self, name);
    if (!peer || !peer->to_len || len > DATAGRAM_MAX || !(peer->flags & FLAG_DECRYPTS))
        return false;
    uint8_t packet[HEAD + AEAD_TRAILER + DATAGRAM_MAX] = {
        PEERS_PACKET, flags_for (peer) | FLAG_ENCRYPTED};
    aead_seal (peer->out, packet, HEAD, bytes, packet + HEAD + AEAD_TRAILER, len);
    return send_sealed (self, peer, packet, len, within);
}

#define AGE_MAX (300 * SEC)

static uint64_t age_of (struct msghdr *msg)
{
    struct timespec at;
    for (struct cmsghdr *c = CMSG_FIRSTHDR (msg); c; c = CMSG_NXTHDR (msg, c))
        if (c->cmsg_level == SOL_SOCKET && c->cmsg_type == SCM_TIMESTAMPNS) {
            memcpy (&at, CMSG_DATA (c), sizeof at);
            uint64_t arrived = (uint64_t)at.tv_sec * SEC + (uint64_t)at.tv_nsec;
            uint64_t now = clock_wall ();
            /* A larger difference comes from a change of the clock. */
            return now - arrived < AGE_MAX ? now - arrived : 0;
        }
    return 0;
}

static bool decrypt (datagrams_t *self, const uint8_t *packet, size_t len,
                     datagram_t *out)
{
    aead_body_t body;
    udp_peer_t *from = NULL;
    if (len < HEAD + AEAD_TRAILER)
        return false;
    const bool encrypted = packet[1] & FLAG_ENCRYPTED;
    const size_t sealed = encrypted ? HEAD + AEAD_TRAILER : len;
    uint64_t stream = aead_stream_of (packet, sealed), now = clock_mono ();
    for (size_t i = 0; i < self->n && !from; i++)
        if (self->peers[i]->in && aead_stream (self->peers[i]->in) == stream)
            from = self->peers[i];
    if (!from || aead_open (from->in, packet, sealed, &body, NULL) < 0 ||
        (packet[0] != PEERS_PACKET && packet[0] != PEERS_HELLO))
        return false;
    out->kind = (enum peers_kind)packet[0];
    out->len = len - HEAD - AEAD_TRAILER;
    memcpy (out->name, from->name, sizeof out->name);
    memcpy (out->bytes, packet + (encrypted ? sealed : HEAD), out->len);
    if (encrypted && aead_open_body (&body, out->bytes, out->len, NULL) < 0)
        return false;
    from->received_at = now > out->age ? now - out->age : now;
    from->flags = packet[1];
    if (packet[1] & FLAG_RECEIVING)
        from->confirmed_at = from->received_at;
    return true;
}

bool datagrams_read (datagrams_t *self, datagram_t *out)
{
    uint8_t packet[HEAD + DATAGRAM_MAX + AEAD_TRAILER];
    for (int i = 0; i < INVALID_MAX; i++) {
        uint8_t control[CMSG_SPACE (sizeof (struct timespec))];
        struct iovec iov = {packet, sizeof packet};
        struct msghdr msg = {.msg_iov = &iov,
                             .msg_iovlen = 1,
                             .msg_control = control,
                             .msg_controllen = sizeof control};
        ssize_t n = recvmsg (self->fd, &msg, 0);
        if (n < 0)
            return false;
        out->age = age_of (&msg);
        if (!(msg.msg_flags & MSG_TRUNC) && decrypt (self, packet, (size_t)n, out))
            return true;
    }
    return false;
}
