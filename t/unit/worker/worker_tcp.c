/* SPDX-License-Identifier: MPL-2.0 */
/* Provides a bound loopback port that refuses connections. This is a separate file
 * because names in <sys/socket.h> and msgs/transport/sock.h conflict. */
#include <arpa/inet.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

int rig_shut_port (uint16_t *port);

int rig_shut_port (uint16_t *port)
{
    struct sockaddr_in at = {.sin_family = AF_INET,
                             .sin_addr.s_addr = htonl (INADDR_LOOPBACK)};
    socklen_t len = sizeof at;
    int fd = socket (AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (bind (fd, (struct sockaddr *)&at, len) != 0 ||
        getsockname (fd, (struct sockaddr *)&at, &len) != 0)
        return -1;
    *port = ntohs (at.sin_port);
    return fd;
}
