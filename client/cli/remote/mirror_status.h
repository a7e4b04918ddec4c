/* SPDX-License-Identifier: MPL-2.0 */
/* How trees that follow their homes in other clusters get on. Main thread. */
#ifndef CLIENT_CLI_REMOTE_MIRROR_STATUS_H
#define CLIENT_CLI_REMOTE_MIRROR_STATUS_H

#include <jansson.h>

#include "client/link/mirror_record.h"

/* "follower", "stuck", "home" … */
const char *mirror_status_state (const mirror_record_t *tree);

/* Those of DFS that have been getting nowhere for a minute, and why: for `status`. Returns
 * owned. */
json_t *mirror_status_stuck (dfs_t *dfs);
void mirror_status_print_stuck (const json_t *stuck);

#endif
