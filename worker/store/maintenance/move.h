/* SPDX-License-Identifier: MPL-2.0 */
/* Moves batches of copies between the disks of one store. A move has three steps:
 *
 * 1. Copy. The target disk stores the chunk, which is a `stored` change, and the new
 *    copy is read back and verified.
 * 2. Wait until the leader has acknowledged that change.
 * 3. Release. The source disk records a `gone` change.
 *
 * At every instant, a durable copy exists that the leader knows about, and its birth is
 * the newest that the worker has reported. A crash between the steps leaves the chunk
 * on both disks. Such a move is completed by planning it again.
 *
 * One thread at a time plans, copies and releases. Any thread may call the functions
 * for drops. The lock of the batch is taken before the lock of a disk. */
#ifndef WORKER_STORE_MAINTENANCE_MOVE_H
#define WORKER_STORE_MAINTENANCE_MOVE_H

#include "worker/store/disk/store_private.h"

moves_t *moves_new (store_t *store);
void moves_destroy (moves_t **self_p);
/* Abandons the moves from and to DISK, as a crash would. The mover must be stopped. */
void moves_forget_disk (moves_t *self, const disk_t *disk);

/* Returns the number of moves in the batch. */
size_t moves_count (const moves_t *self);
bool moves_full (const moves_t *self);
/* Adds the move of KEY, which has BYTES stored bytes, to a batch that is not full and
 * not yet copied. If TO already has the chunk, the move uses that copy. */
void moves_plan (moves_t *self, const copykey_t *key, uint64_t bytes, disk_t *from,
                 disk_t *to);
/* Returns how the batch changes the number of other shards of KEY's chunk on DISK. */
int moves_siblings (const moves_t *self, const copykey_t *key, const disk_t *disk);
/* Performs step 1. Moves that were cancelled or have failed leave the batch. Returns
 * DFS_OK or the last failure, which may have left a chunk on two disks. */
int moves_copy (moves_t *self, dfs_error_t *err);
/* Performs step 3 for the moves that are acknowledged. The others stay in the batch.
 * Returns like moves_copy. */
int moves_release (moves_t *self, dfs_error_t *err);

/* Cancels the move of KEY if its copy is still being written, and keeps all moves from
 * advancing until moves_end_drop. If the new copy exists, the function first waits for
 * the acknowledgment: the leader could otherwise confirm the drop before it learns of
 * that copy. Returns DFS_OK, or DFS_EAGAIN if the acknowledgment is overdue; the caller
 * then drops nothing and does not call moves_end_drop. SELF may be NULL. */
int moves_begin_drop (moves_t *self, const copykey_t *key, dfs_error_t *err);
void moves_end_drop (moves_t *self);

#endif
