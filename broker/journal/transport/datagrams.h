/* SPDX-License-Identifier: MPL-2.0 */
/* What brokers say again and again while nothing happens, as UDP datagrams: heartbeats,
 * their answers, hellos. The kernel keeps them until the engine wakes for a timer of
 * its own, so they wake nobody; each has the time at which it came. Sealed by keys that
 * came over CURVE, one for each direction. Nothing is promised: where they do not
 * arrive, all goes by connections (peers.h).
 *
 * Threads: one owner, the engine. */
#ifndef BROKER_JOURNAL_TRANSPORT_DATAGRAMS_H
#define BROKER_JOURNAL_TRANSPORT_DATAGRAMS_H

#include <stdbool.h>

#include "broker/journal/transport/peers.h"

#define DATAGRAM_MAX 512
#define DATAGRAM_KEY 46 /* bytes of a message PEERS_KEY */

typedef struct datagrams datagrams_t;

typedef struct datagram {
    enum peers_kind kind;
    char name[JOURNAL_NAME]; /* of the sender, proved */
    uint64_t age;            /* ns since it came */
    size_t len;
    uint8_t bytes[DATAGRAM_MAX];
} datagram_t;

/* On HOST (NULL: all) and PORT, or another one when that is taken. NULL: not here. */
datagrams_t *datagrams_new (const char *host, uint16_t port);
void datagrams_destroy (datagrams_t **self_p);

/* What broker NAME has to know to hear this one; to be sent to it over CURVE. */
void datagrams_export_key (datagrams_t *self, const char *name, uint8_t out[DATAGRAM_KEY]);
/* The same of NAME, who is at the numeric ADDRESS. */
void datagrams_import_key (datagrams_t *self, const char *name, const char *address,
                      const void *key, size_t len);

/* Sends it when NAME is known. True: NAME was heard within the last WITHIN ns and hears
 * this one, so that no other way is needed. */
bool datagrams_send (datagrams_t *self, const char *name, enum peers_kind kind,
                     const void *bytes, size_t len, uint64_t within);
/* The next one that came, without waiting. */
bool datagrams_read (datagrams_t *self, datagram_t *out);

#endif
