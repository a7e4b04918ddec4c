/* SPDX-License-Identifier: MPL-2.0 */
/* Tries each port of the range at most once. */
#include "worker/flow/stream_port.h"

int stream_port_bind (const session_config_t *config, uint64_t id, void *socket,
                      uint16_t *bound, dfs_error_t *err)
{
    if (config->port_lo == 0)
        return sock_bind (socket, config->bind, 0, bound, err);
    /* Each session starts at a different point in the range, so that a port that was
     * just released is not tried first. */
    uint32_t count = (uint32_t)config->port_hi - config->port_lo + 1u;
    uint32_t first = (uint32_t)(id % count);
    int rc = DFS_EINUSE;
    for (uint32_t i = 0; i < count && rc == DFS_EINUSE; i++) {
        uint16_t port = (uint16_t)(config->port_lo + (first + i) % count);
        if (config->taken[port])
            continue;
        rc = sock_bind (socket, config->bind, port, bound, err);
        if (rc == DFS_OK)
            config->taken[port] = true;
    }
    if (rc == DFS_EINUSE)
        return fail (err, DFS_EINUSE, "no free port in the stream-ports range %u-%u",
                     config->port_lo, config->port_hi);
    return rc;
}
