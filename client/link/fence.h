/* SPDX-License-Identifier: MPL-2.0 */
/* Fences an old primary that was unreachable during a takeover. When its cluster is
 * reachable again, the new primary makes the directory there read-only and points it at
 * itself. The directory stays fenced until the changes that it accepted meanwhile have
 * been merged. Any thread may call these functions. */
#ifndef CLIENT_LINK_FENCE_H
#define CLIENT_LINK_FENCE_H

#include "client/link/mirror_record.h"

/* the lock of a dead dfs-link has expired by then */
#define FENCE_UNLOCK_TIMEOUT (45 * SEC)

/* Tries once to fence the old primary of RECORD, a record of the cluster LOCAL. On
 * success, must_fence is cleared in the stored record. CONFIG is the path of the local
 * cluster.cfg. */
void fence_old_primary (dfs_t *local, const mirror_record_t *record,
                        const char *config);
/* If RECORD is a primary that has nothing left to fence, records as its error whether
 * the directory in REMOTE accepts changes too. */
void fence_check (dfs_t *local, dfs_t *remote, mirror_record_t *record,
                  const char *config);
/* Makes the old primary of TREE a mirror that has the local VERSION of INCARNATION, and
 * saves its record OLD. VERSION 0 fences it, so that no dfs-link overwrites its
 * unmerged changes. */
int fence_demote (dfs_t *remote, mirror_record_t *old, const mirror_record_t *tree,
                  const char *config, uint64_t version, uint64_t incarnation,
                  dfs_error_t *err);
/* Fences the demoted TREE and returns 1 if it has changed since its version
 * HANDED_OVER. LOCAL, which was opened with OPTIONS, must have marked it as a mirror.
 */
int fence_check_handover (dfs_t *local, const dfs_options_t *options,
                          const mirror_record_t *tree, dfs_error_t *err);
/* Release 5 did not record a demotion. If REMOTE has taken over from the mirror TREE,
 * writes LINK_KEPT and the primary's LINK_HOLDERS, and marks TREE as demoted. Returns
 * false if that is still unknown.
 */
bool fence_find_demotion (dfs_t *local, dfs_t *remote, mirror_record_t *tree,
                          const char *config);
/* Makes PATH a mirror of CLUSTER:SOURCE that the user of DFS cannot change either. */
int fence_block_writes (dfs_t *dfs, const char *config, const char *path,
                        const char *cluster, const char *source, dfs_error_t *err);
/* Makes PATH writable again after a failed command, unless its record shows that a
 * round may overwrite it. */
void fence_unblock (dfs_t *dfs, const char *path);
/* Waits until no dfs-link updates the mirror at PATH, or FENCE_UNLOCK_TIMEOUT ends. */
void fence_await_idle (dfs_t *dfs, const char *path);
/* Returns true if a dfs-link updates the mirror at PATH. */
bool fence_is_locked (dfs_t *dfs, const char *path);

#endif
