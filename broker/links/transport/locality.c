/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the address and location helpers. IPv4 addresses are compared in their
 * IPv4-mapped IPv6 form. */
#include "broker/links/transport/locality.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stddef.h>
#include <string.h>
#include <sys/socket.h>

bool locality_peer_address (int fd, uint8_t out[16])
{
    struct sockaddr_storage addr;
    socklen_t len = sizeof addr;

    if (fd < 0 || getpeername (fd, (struct sockaddr *)&addr, &len) < 0)
        return false;
    if (addr.ss_family == AF_INET6) {
        memcpy (out, &((struct sockaddr_in6 *)&addr)->sin6_addr, 16);
        return true;
    }
    if (addr.ss_family != AF_INET)
        return false;
    memset (out, 0, 10);
    out[10] = out[11] = 0xff;
    memcpy (out + 12, &((struct sockaddr_in *)&addr)->sin_addr, 4);
    return true;
}

const char *locality_address_text (const uint8_t address[16], char out[LOCALITY_TEXT])
{
    static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff};

    return memcmp (address, mapped, sizeof mapped) == 0
               ? inet_ntop (AF_INET, address + sizeof mapped, out, LOCALITY_TEXT)
               : inet_ntop (AF_INET6, address, out, LOCALITY_TEXT);
}

void locality_common_prefix (char *location, const char *other)
{
    size_t end = 0, i = 0;

    for (;; i++) {
        bool stop = location[i] == '/' || location[i] == 0;
        if (stop && (other[i] == '/' || other[i] == 0))
            end = i;
        if (location[i] == 0 || location[i] != other[i])
            break;
    }
    location[end] = 0;
}

conn_t *locality_next_worker (const map_t *workers, const uint8_t address[16],
                              size_t *pos)
{
    conn_t *conn;

    while ((conn = map_next (workers, pos)) &&
           memcmp (conn->address, address, sizeof conn->address) != 0)
        continue;
    return conn;
}
