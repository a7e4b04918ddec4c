/* SPDX-License-Identifier: MPL-2.0 */
/* The first and the last address of a network belong to no host. */
#include "common/net/interface.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

static bool is_host_in (const uint8_t *ip, const uint8_t *own, const uint8_t *mask,
                        size_t len)
{
    bool first = true, last = true;

    for (size_t i = 0; i < len; i++) {
        if ((ip[i] ^ own[i]) & mask[i])
            return false;
        first &= (ip[i] | mask[i]) == mask[i];
        last &= (ip[i] | mask[i]) == UINT8_MAX;
    }
    return !first && !last;
}

int interface_find (const char *address, interface_t *found, dfs_error_t *err)
{
    const int family = strchr (address, ':') ? AF_INET6 : AF_INET;
    const size_t len = family == AF_INET ? 4 : 16;
    const size_t offset = family == AF_INET ? offsetof (struct sockaddr_in, sin_addr)
                                            : offsetof (struct sockaddr_in6, sin6_addr);
    struct ifaddrs *all;
    uint8_t ip[16] = {0};

    *found = (interface_t){0};
    if (inet_pton (family, address, ip) != 1)
        return fail (err, DFS_EINVAL, "%s is not an IP address", address);
    if (getifaddrs (&all) < 0)
        return fail_errno (err, "list the network interfaces");
    for (const struct ifaddrs *at = all; at; at = at->ifa_next) {
        if (!at->ifa_addr || at->ifa_addr->sa_family != family || !at->ifa_netmask)
            continue;
        const uint8_t *own = (const uint8_t *)at->ifa_addr + offset;
        found->has_address |= memcmp (ip, own, len) == 0;
        if (!*found->name && (at->ifa_flags & IFF_BROADCAST) &&
            is_host_in (ip, own, (const uint8_t *)at->ifa_netmask + offset, len))
            snprintf (found->name, sizeof found->name, "%.*s",
                      (int)strcspn (at->ifa_name, ":"), at->ifa_name);
    }
    freeifaddrs (all);
    return *found->name
               ? DFS_OK
               : fail (err, DFS_ECONFIG,
                       "%s is not a host address in a network of this host", address);
}
