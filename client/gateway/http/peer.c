/* SPDX-License-Identifier: MPL-2.0 */
/* An IPv4 client of an IPv6 socket counts as IPv4. */
#include "client/gateway/http/peer.h"

#include <arpa/inet.h>
#include <string.h>

#include "common/net/addresses.h"

static void describe_ipv4 (http_peer_t *self, const void *address)
{
    inet_ntop (AF_INET, address, self->address, sizeof self->address);
    memcpy (self->network, self->address, sizeof self->network);
    self->loopback = *(const unsigned char *)address == IN_LOOPBACKNET;
}

void http_peer_describe (http_peer_t *self, const struct sockaddr *address)
{
    if (address->sa_family == AF_INET) {
        describe_ipv4 (self,
                       &((const struct sockaddr_in *)(const void *)address)->sin_addr);
        return;
    }
    struct in6_addr ip =
        ((const struct sockaddr_in6 *)(const void *)address)->sin6_addr;
    if (IN6_IS_ADDR_V4MAPPED (&ip)) {
        describe_ipv4 (self, ip.s6_addr + 12);
        return;
    }
    self->loopback = IN6_IS_ADDR_LOOPBACK (&ip);
    inet_ntop (AF_INET6, &ip, self->address, sizeof self->address);
    memset (ip.s6_addr + 8, 0, 8);
    inet_ntop (AF_INET6, &ip, self->network, sizeof self->network);
}

bool http_peer_follow (http_peer_t *self, const char *hops, const char *proxies)
{
    for (size_t len = strlen (hops); addresses_match (proxies, self->address) > 0;) {
        const char *comma = memrchr (hops, ',', len), *hop = comma ? comma + 1 : hops;
        struct sockaddr_in6 address = {.sin6_family = AF_INET6};

        hop += strspn (hop, " \t");
        if (!addresses_to_ipv6 (hop, strcspn (hop, ", \t"), &address.sin6_addr))
            break;
        http_peer_describe (self, (const struct sockaddr *)&address);
        if (!comma)
            return true;
        len = (size_t)(comma - hops);
    }
    return false;
}
