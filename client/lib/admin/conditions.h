/* SPDX-License-Identifier: MPL-2.0 */
/* Converts the health conditions of a status reply to the public structures. The module
 * has no state, and any thread may call it. */
#ifndef CLIENT_LIB_ADMIN_CONDITIONS_H
#define CLIENT_LIB_ADMIN_CONDITIONS_H

#include "client/lib/session/client.h"

/* Fills HEALTH, and stores its contents in SPACE. Returns their size, which a first
 * call with NULL for SPACE determines. */
size_t conditions_read (const Dfs__ClusterStatusReply *reply, void *space,
                        dfs_health_t *health);

#endif
