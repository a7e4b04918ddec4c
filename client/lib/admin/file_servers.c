/* SPDX-License-Identifier: MPL-2.0 */
/* Declares file servers, and checks that a host can serve. Any thread may call this. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/internal.h"
#include "client/lib/session/client.h"
#include "common/net/resolve.h"
#include "common/net/tcp_probe.h"

int client_watch_file_server (dfs_t *dfs, const char *name, bool watch,
                              dfs_error_t *err)
{
    return client_change (
        dfs, OP (file_server, .name = message_text (name), .remove = !watch), err);
}

bool client_reaches_workers (dfs_t *dfs)
{
    char addresses[TCP_PROBE_MAX][64] = {0}, *port;
    tcp_target_t targets[TCP_PROBE_MAX];
    dfs_status_t all = {0};
    size_t n = 0, open = 0;
    const int rc = dfs_status (dfs, &all, &(dfs_error_t){0});

    for (size_t i = 0; i < all.n_workers; i += 1 + all.n_workers / TCP_PROBE_MAX) {
        char *host = all.workers[i].endpoint;

        if (strcmp (all.workers[i].state, "up") != 0 || !(port = strrchr (host, ':')))
            continue;
        *port++ = 0;
        targets[n] = (tcp_target_t){addresses[n], .port = (uint16_t)atoi (port)};
        n += resolve_peer (host, targets[n].port, addresses[n], 64, 100, NULL) !=
             DFS_ETIMEOUT;
    }
    tcp_probe_all (targets, n, 1300, NULL); /* allows for one lost SYN */
    for (size_t i = 0; i < n; i++)
        open += targets[i].result == TCP_PORT_OPEN;
    const bool enough = 2 * open >= n && (open == n || open >= all.min_replicas);
    dfs_status_clear (&all);
    return rc == 0 && enough;
}
