/* SPDX-License-Identifier: MPL-2.0 */
/* The last batch before a crash: the only one that may be torn, or stand in the page
 * cache alone. For recovery, before any other thread of the disk runs. */
#ifndef WORKER_STORE_RECOVERY_LAST_BATCH_H
#define WORKER_STORE_RECOVERY_LAST_BATCH_H

#include "worker/store/disk/disk.h"
#include "worker/store/records/scan.h"

/* Is the extent that REC seals there (with BYTES: and sound)? DFS_EDAMAGED when not;
 * other codes say nothing of it. */
int tail_extent (disk_t *disk, const record_t *rec, bool bytes, dfs_error_t *err);
/* Is BATCH sound down to the last byte that it names? 1, 0, or negative when that
 * cannot be found out. */
int tail_whole (disk_t *disk, scan_batch_t *batch, const batch_head_t *head,
                dfs_error_t *err);
/* Makes BATCH, which stands in HOME, and the extents that it seals durable. */
int tail_settle (disk_t *disk, scan_batch_t *batch, const volume_t *home,
                 const batch_head_t *head, dfs_error_t *err);

#endif
