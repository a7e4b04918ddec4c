/* SPDX-License-Identifier: MPL-2.0 */
/* Opens listening TCP sockets for the HTTP servers. The module has no state, and any
 * thread may call it. */
#ifndef COMMON_NET_LISTEN_H
#define COMMON_NET_LISTEN_H

#include <stdint.h>

#include "common/error.h"

/* Returns a nonblocking socket that listens on HOST and PORT, or a negative error code.
 * The host "*" means all IPv4 and IPv6 addresses, and port 0 lets the kernel choose.
 * *ACTUAL receives the port. */
int listen_on (const char *host, uint16_t port, uint16_t *actual, dfs_error_t *err);
/* Returns the local port of the TCP socket FD. */
uint16_t listen_port (int fd);

#endif
