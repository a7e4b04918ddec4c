/* SPDX-License-Identifier: MPL-2.0 */
/* Replies to status requests in tests that have no broker: w1 is up, and w2 is dead.
 * The program is linked with $(cli_status_flags), and may make no other request. */
#ifndef T_UNIT_CLIENT_CLI_STATUS_H
#define T_UNIT_CLIENT_CLI_STATUS_H

#include "client/lib/dfs.h"

/* Returns the healthy workers w1 to wN for a dfs_status_t. The caller frees them. */
dfs_worker_info_t *status_workers (size_t n);
/* Makes every later dfs_status wait until FD is readable. */
void status_hold (int fd);

#endif
