/* SPDX-License-Identifier: MPL-2.0 */
/* Calls getaddrinfo with the same hints as ssh, so both programs find the same hosts.
 */
#include "common/net/addresses.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PROBE_MS 1500 /* TCP repeats a lost SYN after 1 s */
/* Debian maps the machine's own name to this address in /etc/hosts. */
#define OWN_NAME_ADDRESS "127.0.1.1"

static bool format (const struct sockaddr *address, char out[ADDRESS_TEXT])
{
    char bare[ADDRESS_TEXT - 2];
    bool six = address && address->sa_family == AF_INET6;

    if (!address || (!six && address->sa_family != AF_INET) ||
        getnameinfo (address,
                     six ? sizeof (struct sockaddr_in6) : sizeof (struct sockaddr_in),
                     bare, sizeof bare, NULL, 0, NI_NUMERICHOST) != 0)
        return false;
    snprintf (out, ADDRESS_TEXT, six ? "[%s]" : "%s", bare);
    return true;
}

/* Returns the index of ADDRESS, or the length of the list. */
static size_t find (const addresses_t *self, const char *address)
{
    size_t i = 0;

    while (i < self->n && strcmp (self->all[i], address) != 0)
        i++;
    return i;
}

static void add (addresses_t *self, const struct sockaddr *address)
{
    if (self->n < TCP_PROBE_MAX && format (address, self->all[self->n]) &&
        find (self, self->all[self->n]) == self->n)
        self->n++;
}

static int query (const char *host, int flags, addresses_t *out)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = flags};
    struct addrinfo *list;
    int rc = getaddrinfo (host, NULL, &hints, &list);

    out->n = 0;
    if (rc != 0)
        return rc;
    for (const struct addrinfo *at = list; at; at = at->ai_next)
        add (out, at->ai_addr);
    freeaddrinfo (list);
    return out->n ? 0 : EAI_NONAME;
}

bool addresses_parse (const char *host, addresses_t *out)
{
    struct sockaddr_in four = {.sin_family = AF_INET};
    char bare[ADDRESS_TEXT];
    int len = (int)strlen (host), bracket = *host == '[' && host[len - 1] == ']';

    out->n = 0;
    if (inet_pton (AF_INET, host, &four.sin_addr) == 1)
        add (out, (const struct sockaddr *)&four);
    else if (strchr (host, ':') && len < ADDRESS_TEXT) {
        snprintf (bare, sizeof bare, "%.*s", len - 2 * bracket, host + bracket);
        query (bare, AI_NUMERICHOST, out);
    }
    return out->n > 0;
}

bool addresses_is_host_name (const char *bind)
{
    addresses_t numeric;

    return strcmp (bind, "*") != 0 && !addresses_parse (bind, &numeric) &&
           if_nametoindex (bind) == 0;
}

const char *addresses_look_up (const char *host, addresses_t *out)
{
    struct ifaddrs *interfaces;
    int rc = query (host, 0, out);

    if (rc != 0)
        return gai_strerror (rc);
    /* A node that binds one address of this machine does not listen on loopback. */
    if (find (out, OWN_NAME_ADDRESS) < out->n && getifaddrs (&interfaces) == 0) {
        for (const struct ifaddrs *at = interfaces; at; at = at->ifa_next)
            if (!(at->ifa_flags & IFF_LOOPBACK))
                add (out, at->ifa_addr);
        freeifaddrs (interfaces);
    }
    return NULL;
}

void addresses_prefer (addresses_t *self, const char *address)
{
    char moved[ADDRESS_TEXT];
    size_t i = find (self, address);

    if (i == self->n)
        return;
    memcpy (moved, self->all[i], sizeof moved);
    memmove (self->all + 1, self->all, i * sizeof moved);
    memcpy (self->all[0], moved, sizeof moved);
}

void addresses_prefer_reachable (addresses_t *self, uint16_t port)
{
    const char *list[TCP_PROBE_MAX];
    size_t best;

    if (self->n < 2)
        return;
    for (size_t i = 0; i < self->n; i++)
        list[i] = self->all[i];
    tcp_probe_best (list, self->n, port, PROBE_MS, &best);
    addresses_prefer (self, self->all[best]);
}

static bool is_loopback (const char *address)
{
    return strncmp (address, "127.", 4) == 0 || strcmp (address, "[::1]") == 0;
}

const char *addresses_find_local (const addresses_t *self)
{
    struct ifaddrs *interfaces;
    char text[ADDRESS_TEXT];
    size_t first = self->n;

    if (getifaddrs (&interfaces) == 0) {
        for (const struct ifaddrs *at = interfaces; at; at = at->ifa_next)
            if (format (at->ifa_addr, text) && !is_loopback (text) &&
                find (self, text) < first)
                first = find (self, text);
        freeifaddrs (interfaces);
    }
    if (first == self->n)
        first = find (self, "127.0.0.1");
    for (size_t i = 0; i < self->n && first == self->n; i++)
        if (is_loopback (self->all[i]))
            first = i;
    return first < self->n ? self->all[first] : NULL;
}

bool addresses_to_ipv6 (const char *text, size_t len, struct in6_addr *ip)
{
    char copy[INET6_ADDRSTRLEN] = "";

    if (len >= sizeof copy)
        return false;
    memcpy (copy, text, len);
    *ip = (struct in6_addr){.s6_addr = {[10] = 0xff, 0xff}};
    return inet_pton (AF_INET, copy, ip->s6_addr + 12) == 1 ||
           inet_pton (AF_INET6, copy, ip) == 1;
}

static bool share_prefix (const uint8_t *a, const uint8_t *b, size_t bits)
{
    const size_t bytes = bits / 8, rest = bits % 8;

    return memcmp (a, b, bytes) == 0 &&
           (!rest || (a[bytes] ^ b[bytes]) >> (8 - rest) == 0);
}

int addresses_match (const char *list, const char *address)
{
    struct in6_addr ip, network;
    bool found = false;

    if (!addresses_to_ipv6 (address, strlen (address), &ip))
        return -1;
    for (const char *p = list; p && *p; p += strspn (p, ", ")) {
        const size_t len = strcspn (p, "/, "), width = memchr (p, ':', len) ? 128 : 32;
        const size_t digits = p[len] == '/' ? strspn (p + len + 1, "0123456789") : 0;
        const size_t bits = digits ? strtoul (p + len + 1, NULL, 10) : width;

        if (!addresses_to_ipv6 (p, len, &network) || bits > width)
            return -1;
        p += digits ? len + 1 + digits : len;
        if (*p && !strchr (", ", *p))
            return -1;
        found |= share_prefix (ip.s6_addr, network.s6_addr, 128 - width + bits);
    }
    return found;
}
