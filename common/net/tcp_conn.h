/* SPDX-License-Identifier: MPL-2.0 */
/* Inspects and shuts down a TCP connection whose descriptor belongs to a library such
 * as libzmq. These functions never close the descriptor, and any thread may call
 * them. */
#ifndef COMMON_NET_TCP_CONN_H
#define COMMON_NET_TCP_CONN_H

#include <stdbool.h>
#include <stdint.h>

/* Stores in *BYTES the number of bytes that have been read from FD so far. Returns
 * false if FD is not a TCP connection or the kernel does not count its bytes. */
bool tcp_conn_bytes_read (int fd, uint64_t *bytes);
/* Returns the number of bytes that the peer of FD has acknowledged, or 0. */
uint64_t tcp_conn_bytes_acked (int fd);
/* Returns the ns since FD last received data. If the peer has closed FD, that data may
 * have been delayed, so the result is EXTRA plus the longest possible age. */
uint64_t tcp_conn_idle (int fd, uint64_t extra);
/* Lets the listening socket FD ignore a new connection until it sends data, or for
 * some seconds. */
void tcp_conn_defer_accept (int fd);
/* Shuts down both directions of FD, so that its owner sees a closed connection. */
void tcp_conn_shutdown (int fd);

#endif
