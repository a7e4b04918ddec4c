/* SPDX-License-Identifier: MPL-2.0 */
/* Serves the kernel between the mount and the first connection to the cluster. Requests
 * wait in a bounded queue, as they would during an outage, and the FUSE threads take
 * them over afterward. No handler runs before the connection is ready. */
#ifndef CLIENT_MOUNT_EARLY_REQUESTS_H
#define CLIENT_MOUNT_EARLY_REQUESTS_H

#include <linux/fuse.h>

#include "client/mount/connector.h"
#include "client/mount/mount.h"

/* Queues a copy of REQUEST, before early_requests_serve. Returns false if the queue is
 * full. */
bool early_requests_add (const mount_t *mount, const struct fuse_in_header *request);
/* Runs in the main thread until CONNECTOR is ready. Returns false if the file system is
 * unmounted or a signal arrives first. */
bool early_requests_serve (const mount_t *mount, connector_t *connector);
/* Moves a waiting request into BUF, a receive buffer of libfuse. Returns its size, or 0
 * if no request waits. Any thread may call this function. */
size_t early_requests_take (void *buf);

#endif
