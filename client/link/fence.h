/* SPDX-License-Identifier: MPL-2.0 */
/* Fences an old primary that was unreachable during a takeover. When its cluster is
 * reachable again, the new primary makes the directory there read-only and points it at
 * itself. The directory stays fenced until the changes that it accepted meanwhile have
 * been merged. Any thread may call these functions. */
#ifndef CLIENT_LINK_FENCE_H
#define CLIENT_LINK_FENCE_H

#include "client/link/mirror_record.h"

/* Tries once to fence the old primary of RECORD, a record of the cluster LOCAL. On
 * success, must_fence is cleared in the stored record. CONFIG is the path of the local
 * cluster.cfg. */
void fence_old_primary (dfs_t *local, const mirror_record_t *record,
                        const char *config);
/* If RECORD is a primary that has nothing left to fence, records as its error whether
 * the directory in REMOTE accepts changes too. */
void fence_check (dfs_t *local, dfs_t *remote, mirror_record_t *record,
                  const char *config);
/* Makes the old primary of TREE a mirror that has the local VERSION, and saves its
 * record OLD. VERSION 0 fences it, so that no dfs-link overwrites its unmerged changes.
 */
int fence_demote (dfs_t *remote, mirror_record_t *old, const mirror_record_t *tree,
                  const char *config, uint64_t version, dfs_error_t *err);
/* Release 5 did not record a demotion. If REMOTE has taken over from the mirror TREE,
 * writes LINK_KEPT and the primary's LINK_HOLDERS, and marks TREE as demoted. Returns
 * false if that is still unknown.
 */
bool fence_find_demotion (dfs_t *local, dfs_t *remote, mirror_record_t *tree,
                          const char *config);
/* Returns true if a dfs-link updates the mirror at PATH. */
bool fence_is_locked (dfs_t *dfs, const char *path);

#endif
