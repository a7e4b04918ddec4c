/* SPDX-License-Identifier: MPL-2.0 */
/* Binds the socket of a stream to a free port in the configured range, or to a port
 * that the kernel chooses if there is no range. It runs on the streams thread, which
 * owns the table of used ports. */
#ifndef WORKER_FLOW_STREAM_PORT_H
#define WORKER_FLOW_STREAM_PORT_H

#include "worker/flow/session.h"

/* Binds SOCKET for the session ID. Returns DFS_EINUSE if all ports are in use. */
int stream_port_bind (const session_config_t *config, uint64_t id, void *socket,
                      uint16_t *bound, dfs_error_t *err);

#endif
