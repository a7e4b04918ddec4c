/* SPDX-License-Identifier: MPL-2.0 */
/* The two parts of a scrub round, which scrub.c runs. The caller holds the disk's mutex
 * `scrubbing` and not its lock. Each part works until *SPENT reaches BUDGET, and saves
 * its position in the index. It returns 1 at its end, 0 if work is left, or an error.
 */
#ifndef WORKER_STORE_MAINTENANCE_SCRUB_H
#define WORKER_STORE_MAINTENANCE_SCRUB_H

#include "worker/store/disk/disk.h"

/* Verifies the records of VOL, which the caller holds, up to the offset LIMIT. */
int scrub_volume (disk_t *disk, volume_t *vol, uint64_t limit, uint64_t budget,
                  uint64_t *spent, dfs_error_t *err);
/* Verifies the replica of KEY through the index, and counts it. Damage is a result and
 * not an error. */
int scrub_replica (disk_t *disk, const copykey_t *key, uint64_t *spent,
                   dfs_error_t *err);
/* Continues the audit of the index, unless its state is AUDIT_IDLE. */
int scrub_audit (disk_t *disk, uint64_t budget, uint64_t *spent, dfs_error_t *err);

#endif
