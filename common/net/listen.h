/* SPDX-License-Identifier: MPL-2.0 */
/* Sockets for HTTP. Plain functions. */
#ifndef COMMON_NET_LISTEN_H
#define COMMON_NET_LISTEN_H

#include <stdint.h>

#include "common/error.h"

/* A listening socket on HOST ("*": every address, of both families) and PORT (0: the
 * kernel picks); *ACTUAL is the port. Returns the descriptor. */
int listen_on (const char *host, uint16_t port, uint16_t *actual, dfs_error_t *err);

#endif
