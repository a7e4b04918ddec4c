/* SPDX-License-Identifier: MPL-2.0 */
/* Resolves host names in the background, because ZeroMQ would block its I/O thread. The
 * process remembers the last good addresses of each name, and a call starts a new
 * lookup if they are older than a second. A caller therefore resolves again for as long
 * as it cannot connect. Any thread may call these functions. */
#ifndef COMMON_NET_RESOLVE_H
#define COMMON_NET_RESOLVE_H

#include <stddef.h>
#include <stdint.h>

#include "common/error.h"

/* The timeout for a thread that has other work and will call again. */
#define RESOLVE_BRIEF_MS 300
/* The timeout that lets the C library try every name server and search domain. */
#define RESOLVE_FULL_MS 30000

/* Stores a numeric address of HOST in OUT, such as "10.0.0.1" or "[::1]". Among several
 * addresses, it prefers one at which PORT is open. Returns DFS_ETIMEOUT while the first
 * lookup is in flight, for at most RESOLVE_FULL_MS. TIMEOUT_MS counts from the start of
 * the lookup, so repeated calls do not wait again. */
int resolve_peer (const char *host, uint16_t port, char *out, size_t cap,
                  int timeout_ms, dfs_error_t *err);
/* Works like resolve_peer, but probes no port. */
int resolve_host (const char *host, char *out, size_t cap, int timeout_ms,
                  dfs_error_t *err);
/* Works like resolve_host, but finds an address that belongs to this machine. Returns
 * DFS_ENOENT if HOST is another machine. */
int resolve_local (const char *host, char *out, size_t cap, int timeout_ms,
                   dfs_error_t *err);
/* Enables the logging of failed and slow lookups, which a library must not do. */
void resolve_enable_log (void);

#endif
