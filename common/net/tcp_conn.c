/* SPDX-License-Identifier: MPL-2.0 */
/* Reads the kernel's counters of a TCP connection with TCP_INFO and FIONREAD. */
#include <linux/tcp.h> /* glibc's ends before the count of bytes */
#include <netinet/in.h>
#include <stddef.h>
#include <sys/ioctl.h>
#include <sys/param.h>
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

uint64_t tcp_conn_idle (int fd, uint64_t extra)
{
    struct tcp_info info = {0}; /* the states 1 and 8 are ESTABLISHED and CLOSE_WAIT */

    getsockopt (fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof info});
    uint64_t ms = info.tcpi_last_data_recv + (info.tcpi_state == 1 ? 0 : 120000ULL);
    if (info.tcpi_state == 8 && !info.tcpi_unacked && !info.tcpi_total_retrans)
        ms = MIN (ms, MAX (info.tcpi_last_data_recv, info.tcpi_last_data_sent));
    return ms * 1000000 + (info.tcpi_state == 1 ? 0 : extra);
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
