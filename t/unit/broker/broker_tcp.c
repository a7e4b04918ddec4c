/* SPDX-License-Identifier: MPL-2.0 */
/* Apart from the rest: <sys/socket.h> and msgs/transport/sock.h name the same things.
 */
#include <arpa/inet.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

int rig_dial (uint16_t port);
void rig_throw (uint16_t port, const void *data, size_t len);

int rig_dial (uint16_t port)
{
    struct sockaddr_in to = {.sin_family = AF_INET,
                             .sin_port = htons (port),
                             .sin_addr.s_addr = htonl (INADDR_LOOPBACK)};
    struct timeval patience = {.tv_sec = 60};
    int fd = socket (AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    if (fd >= 0 &&
        (connect (fd, (struct sockaddr *)&to, sizeof to) != 0 ||
         setsockopt (fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience) != 0)) {
        close (fd);
        fd = -1;
    }
    return fd;
}

void rig_throw (uint16_t port, const void *data, size_t len)
{
    int fd = rig_dial (port);

    if (fd < 0)
        return;
    ssize_t rc = send (fd, data, len, MSG_NOSIGNAL);
    (void)rc;
    close (fd);
}
