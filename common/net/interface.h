/* SPDX-License-Identifier: MPL-2.0 */
/* Relates an IP address to the networks of this machine. The module has no state, and
 * any thread may call it. */
#ifndef COMMON_NET_INTERFACE_H
#define COMMON_NET_INTERFACE_H

#include <stdbool.h>

#include "common/error.h"

typedef struct interface {
    char name[16];
    bool has_address; /* the address is assigned to this machine */
} interface_t;

/* Finds the broadcast interface in whose network a host could have the numeric ADDRESS.
 * Returns DFS_ECONFIG if there is none. */
int interface_find (const char *address, interface_t *found, dfs_error_t *err);

#endif
