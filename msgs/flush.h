/* SPDX-License-Identifier: MPL-2.0 */
/* The constants of the protocol that flushes the mounts before a shutdown. */
#ifndef MSGS_FLUSH_H
#define MSGS_FLUSH_H

/* The name in the Hello of a client that has the key of a broker or a worker. No user
 * name contains a slash. */
#define FLUSH_NODE_USER "/node"

enum { FLUSH_HOST_MAX = 255, FLUSH_PATH_MAX = 1024 };

#endif
