/* SPDX-License-Identifier: MPL-2.0 */
/* Opens the gateway's ports. In the user namespace of its unit, no capability lets a
 * gateway bind a port below 1024. A short process outside the sandbox therefore opens
 * such ports, and leaves them in the file descriptor store of systemd. The functions
 * run on the main thread. */
#ifndef CLIENT_GATEWAY_HTTP_PORTS_H
#define CLIENT_GATEWAY_HTTP_PORTS_H

#include <stdint.h>

#include "common/error.h"

/* Opens PORT and sends it to systemd, if it is below 1024. */
int ports_store (const char *host, uint16_t port, dfs_error_t *err);
/* Works like listen_on, but prefers a socket from systemd. */
int ports_open (const char *host, uint16_t port, uint16_t *actual, dfs_error_t *err);

#endif
