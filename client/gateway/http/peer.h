/* SPDX-License-Identifier: MPL-2.0 */
/* Describes the address of a client. The module has no state. */
#ifndef CLIENT_GATEWAY_HTTP_PEER_H
#define CLIENT_GATEWAY_HTTP_PEER_H

#include <netinet/in.h>
#include <stdbool.h>

typedef struct http_peer {
    char address[INET6_ADDRSTRLEN];
    /* The IPv4 address, or the /64 prefix in which an IPv6 host can choose its own. */
    char network[INET6_ADDRSTRLEN];
    bool loopback;
} http_peer_t;

/* ADDRESS has the family AF_INET or AF_INET6. */
void http_peer_describe (http_peer_t *self, const struct sockaddr *address);
/* Follows HOPS, a value of X-Forwarded-For, from its end for as long as SELF is one of
 * the PROXIES. Returns false if it stops early, so that earlier headers do not count.
 */
bool http_peer_follow (http_peer_t *self, const char *hops, const char *proxies);

#endif
