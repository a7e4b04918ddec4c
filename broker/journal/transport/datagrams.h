/* SPDX-License-Identifier: MPL-2.0 */
/* Carries small, repeatable messages between brokers over UDP, without the I/O thread
 * of ZeroMQ. Each datagram has its arrival time, so the engine may read it late.
 *
 * Datagrams are authenticated with one key for each direction, and the keys are
 * exchanged over CURVE. Those with log entries are also encrypted. Delivery is not
 * guaranteed. If datagrams do not arrive, all traffic uses the TCP connections
 * (peers.h).
 *
 * Only the engine thread uses this module. */
#ifndef BROKER_JOURNAL_TRANSPORT_DATAGRAMS_H
#define BROKER_JOURNAL_TRANSPORT_DATAGRAMS_H

#include <stdbool.h>

#include "broker/journal/transport/peers.h"

#define DATAGRAM_MAX 1152 /* with all headers, it fits the minimum MTU of IPv6 */
#define DATAGRAM_KEY 46   /* size of a PEERS_KEY message */

typedef struct datagrams datagrams_t;

typedef struct datagram {
    enum peers_kind kind;
    char name[JOURNAL_NAME]; /* authenticated name of the sender */
    uint64_t age;            /* ns since arrival */
    size_t len;
    uint8_t bytes[DATAGRAM_MAX];
} datagram_t;

/* Binds to HOST (NULL for all addresses) and PORT, or to any free port if PORT is in
 * use. Returns NULL if no socket or no cipher is available. */
datagrams_t *datagrams_new (const char *host, uint16_t port);
void datagrams_destroy (datagrams_t **self_p);

/* Writes the key, the port and the run ID that broker NAME needs to exchange
 * datagrams with this broker. The caller must send them over CURVE. */
void datagrams_export_key (datagrams_t *self, const char *name,
                           uint8_t out[DATAGRAM_KEY]);
/* Discards the keys of broker NAME, so that its datagrams are no longer accepted. */
void datagrams_forget (datagrams_t *self, const char *name);
/* Installs the KEY message that broker NAME exported. ADDRESS is the numeric address of
 * that broker. */
void datagrams_import_key (datagrams_t *self, const char *name, const char *address,
                           const void *key, size_t len);

/* Returns a descriptor that is readable while a datagram is waiting. */
int datagrams_fd (const datagrams_t *self);
/* Returns true if datagrams wake broker NAME, and pings may overtake other packets
 * there. Brokers before dfs 0.3.0 do neither. */
bool datagrams_accepts_pings (datagrams_t *self, const char *name);

/* Sends a datagram if the address of broker NAME is known. Returns true if NAME has
 * confirmed within the last WITHIN ns that it receives this broker's datagrams. The
 * caller then does not need to send the message over TCP. */
bool datagrams_send (datagrams_t *self, const char *name, enum peers_kind kind,
                     const void *bytes, size_t len, uint64_t within);
/* Like datagrams_send, but encrypts the Raft packet. A broker before dfs 0.5.0 gets
 * nothing. */
bool datagrams_send_encrypted (datagrams_t *self, const char *name, const void *bytes,
                               size_t len, uint64_t within);
/* Reads the next valid datagram without blocking. Returns false if there is none. */
bool datagrams_read (datagrams_t *self, datagram_t *out);

#endif
