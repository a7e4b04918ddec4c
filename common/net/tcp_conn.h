/* SPDX-License-Identifier: MPL-2.0 */
/* What a TCP connection of somebody else's socket library has brought. Any thread. */
#ifndef COMMON_NET_TCP_CONN_H
#define COMMON_NET_TCP_CONN_H

#include <stdbool.h>
#include <stdint.h>

/* How many bytes were read from the connection FD so far; false when it is none. */
bool arrived_bytes (int fd, uint64_t *bytes);
/* Ends it: whoever reads from it finds it closed. */
void arrived_shut (int fd);

#endif
