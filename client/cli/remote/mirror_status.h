/* SPDX-License-Identifier: MPL-2.0 */
/* Reports the state of mirrors, for the commands "mirror list" and "status". The
 * functions run on the main thread and only read. */
#ifndef CLIENT_CLI_REMOTE_MIRROR_STATUS_H
#define CLIENT_CLI_REMOTE_MIRROR_STATUS_H

#include <jansson.h>

#include "client/lib/dfs_admin.h"
#include "client/link/mirror_record.h"

/* Returns the conditions in STATUS that name a mirror or a primary, as the JSON array
 * "trees_stuck". The caller owns the array. */
json_t *mirror_status_stuck (const dfs_status_t *status);
/* Builds the same array from the records, for a leader before release 4, which does not
 * check mirrors. */
json_t *mirror_status_stuck_records (dfs_t *dfs);

#endif
