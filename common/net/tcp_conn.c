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

void tcp_conn_shutdown (int fd)
{
    shutdown (fd, SHUT_RDWR);
}
