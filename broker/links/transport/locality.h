/* SPDX-License-Identifier: MPL-2.0 */
/* Helpers that infer the location of a client from the workers that have the same IP
 * address. The functions keep no state, and the reactor thread calls them. */
#ifndef BROKER_LINKS_TRANSPORT_LOCALITY_H
#define BROKER_LINKS_TRANSPORT_LOCALITY_H

#include <stdbool.h>
#include <stdint.h>

#include "broker/links/transport/session.h"

/* Stores the peer address of the socket FD in OUT, as an IPv6 address. Returns false if
 * the socket has no IP peer. */
bool locality_peer_address (int fd, uint8_t out[16]);
#define LOCALITY_TEXT 46
/* Formats such an address in OUT, and returns OUT. */
const char *locality_address_text (const uint8_t address[16], char out[LOCALITY_TEXT]);
/* Truncates LOCATION to the leading components that it shares with OTHER. */
void locality_common_prefix (char *location, const char *other);

/* Returns the next conn_t in WORKERS that has ADDRESS, or NULL at the end. *POS must be
 * 0 for the first call. */
conn_t *locality_next_worker (const map_t *workers, const uint8_t address[16],
                              size_t *pos);

#endif
