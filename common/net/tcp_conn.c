/* SPDX-License-Identifier: MPL-2.0 */
/* Reads the kernel's counters of a TCP connection with TCP_INFO and FIONREAD. */
#include <linux/tcp.h> /* glibc's ends before the count of bytes */
#include <netinet/in.h>
#include <stddef.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include "common/net/tcp_conn.h"

bool tcp_conn_bytes_read (int fd, uint64_t *bytes)
{
    struct tcp_info info;
    socklen_t len = sizeof info;
    int waiting = 0;
    if (getsockopt (fd, IPPROTO_TCP, TCP_INFO, &info, &len) < 0 ||
        len < offsetof (struct tcp_info, tcpi_bytes_received) + 8 ||
        ioctl (fd, FIONREAD, &waiting) < 0)
        return false;
    uint64_t all = info.tcpi_bytes_received;
    *bytes = all > (uint64_t)waiting ? all - (uint64_t)waiting : 0;
    return true;
}

uint64_t tcp_conn_bytes_acked (int fd)
{
    struct tcp_info info = {0};

    getsockopt (fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof info});
    return info.tcpi_bytes_acked;
}

uint64_t tcp_conn_idle (int fd, uint64_t closed)
{
    struct tcp_info info = {0}; /* the state 1 is TCP_ESTABLISHED */

    getsockopt (fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof info});
    return info.tcpi_last_data_recv * 1000000ULL + (info.tcpi_state == 1 ? 0 : closed);
}

uint16_t tcp_conn_local_port (int fd)
{
    struct sockaddr_in6 own = {0}; /* IPv4 has the port at the same offset */
    socklen_t len = sizeof own;

    return getsockname (fd, (struct sockaddr *)&own, &len) == 0 ? ntohs (own.sin6_port)
                                                                : 0;
}

void tcp_conn_defer_accept (int fd)
{
    const int seconds = 3;

    setsockopt (fd, IPPROTO_TCP, TCP_DEFER_ACCEPT, &seconds, sizeof seconds);
}

void tcp_conn_shutdown (int fd)
{
    shutdown (fd, SHUT_RDWR);
}
