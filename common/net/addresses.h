/* SPDX-License-Identifier: MPL-2.0 */
/* Lists the numeric addresses of a host, in the form that tcp://ADDRESS:PORT needs:
 * "10.0.0.1" or "[::1]". The module has no state, and any thread may call it. */
#ifndef COMMON_NET_ADDRESSES_H
#define COMMON_NET_ADDRESSES_H

#include <stdbool.h>

#include "common/net/tcp_probe.h"

#define ADDRESS_TEXT 64

typedef struct addresses {
    size_t n;
    char all[TCP_PROBE_MAX][ADDRESS_TEXT];
} addresses_t;

/* Returns true and fills OUT if HOST is a numeric address, with or without brackets. */
bool addresses_parse (const char *host, addresses_t *out);
/* Returns false for "*", a numeric address and the name of a network interface. */
bool addresses_is_host_name (const char *bind);
/* Looks HOST up, which may take many seconds. Returns NULL, or the cause of the failure
 * as a static text. */
const char *addresses_look_up (const char *host, addresses_t *out);
/* Moves ADDRESS to the front, if the list contains it. */
void addresses_prefer (addresses_t *self, const char *address);
/* Moves the first address at which PORT is open to the front, or else the first one
 * that responds. The call takes at most 1.5 s. */
void addresses_prefer_reachable (addresses_t *self, uint16_t port);
/* Returns the first address that belongs to this machine, or NULL. Loopback addresses
 * come last. */
const char *addresses_find_local (const addresses_t *self);

struct in6_addr; /* its header conflicts with the names of the socket types */

/* Parses the LEN bytes at TEXT as a numeric address. IPv4 is mapped into IPv6. */
bool addresses_to_ipv6 (const char *text, size_t len, struct in6_addr *ip);
/* LIST is NULL, or has addresses and networks (ADDRESS/BITS) between commas. Returns 1
 * if it covers the numeric ADDRESS, 0 if not, and -1 if either is malformed. */
int addresses_match (const char *list, const char *address);

#endif
