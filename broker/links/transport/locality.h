/* SPDX-License-Identifier: MPL-2.0 */
/* Where a client is: where the workers at its address are. */
#ifndef BROKER_LINKS_TRANSPORT_LOCALITY_H
#define BROKER_LINKS_TRANSPORT_LOCALITY_H

#include <stdbool.h>
#include <stdint.h>

#include "broker/links/transport/session.h"

/* The other end of FD as an IPv6 address; false when it has none. */
bool locality_peer_address (int fd, uint8_t out[16]);
/* Cuts the location PLACE to the components that it shares with OTHER. */
void locality_common_prefix (char *place, const char *other);

/* Those of WORKERS (conn_t) at ADDRESS, one after the other: *POS is 0 at first; NULL
 * at the end. */
conn_t *locality_next_worker (const map_t *workers, const uint8_t address[16], size_t *pos);

#endif
