/* SPDX-License-Identifier: MPL-2.0 */
/* Verifies and syncs the last batch that was written before a crash. Only this batch
 * can be torn, or exist only in the page cache. Recovery calls these functions before
 * the threads of the disk start. */
#ifndef WORKER_STORE_RECOVERY_LAST_BATCH_H
#define WORKER_STORE_RECOVERY_LAST_BATCH_H

#include "worker/store/disk/disk.h"
#include "worker/store/records/scan.h"

/* Checks that the extent that REC completes exists and, with BYTES, that its data
 * matches the CRCs. Returns DFS_EDAMAGED if not. Any other error says nothing about the
 * extent. */
int last_batch_check_extent (disk_t *disk, const record_t *rec, bool bytes,
                             dfs_error_t *err);
/* Returns 1 if BATCH and all data that it refers to are intact, 0 if not, and a
 * negative error code if that cannot be determined. */
int last_batch_is_intact (disk_t *disk, scan_batch_t *batch, const batch_head_t *head,
                          dfs_error_t *err);
/* Makes BATCH, which is stored in BATCH_VOLUME, and the extents that it completes
 * durable. */
int last_batch_sync (disk_t *disk, scan_batch_t *batch, const volume_t *batch_volume,
                     const batch_head_t *head, dfs_error_t *err);

#endif
