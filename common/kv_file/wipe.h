/* SPDX-License-Identifier: MPL-2.0 */
/* Overwrites the remains of deleted records with zeros, in one pass through an open
 * database. The functions never run in parallel, and only kv_wipe_read may run on
 * another thread than the writer's. kv_close abandons a pass. */
#ifndef COMMON_KV_FILE_WIPE_H
#define COMMON_KV_FILE_WIPE_H

#include "common/kv.h"

/* KV must have just been opened, because LMDB's buffers hold deleted records too. */
int kv_wipe_begin (kv_t *kv, dfs_error_t *err);
/* Reads the pages for the next step. */
void kv_wipe_read (kv_t *kv);
/* TXN is the open write transaction, or NULL. The pass advances only after another
 * commit. Returns 1 if work remains, 0 if all zeros are durable, or a negative code. */
int kv_wipe_step (kv_t *kv, const kv_txn_t *txn, dfs_error_t *err);

#endif
