/* SPDX-License-Identifier: MPL-2.0 */
/* Fences an old primary that was unreachable during a takeover. When its cluster is
 * reachable again, the new primary makes the directory there read-only and points it at
 * itself. The directory stays fenced until the changes that it accepted meanwhile have
 * been merged. The thread of the mirror's record calls this function. */
#ifndef CLIENT_LINK_FENCE_H
#define CLIENT_LINK_FENCE_H

#include "client/link/mirror_record.h"

/* Tries once to fence the old primary of RECORD, a record of the cluster LOCAL. On
 * success, must_fence is cleared in the stored record. CONFIG is the path of the local
 * cluster.cfg. */
void fence_old_primary (dfs_t *local, const mirror_record_t *record,
                        const char *config);

#endif
