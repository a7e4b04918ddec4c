/* SPDX-License-Identifier: MPL-2.0 */
/* The table `expiry`, which queues inodes by the log time at which a lifecycle rule may
 * apply to them. A row may be early, because the leader's entry checks the rules again.
 * It is never late, unless the bucket's scan is still running.
 *
 * While an entry is applied, the changed inodes are only noted. Their rows are computed
 * when the operation has ended, and all versions of their keys are in place. The
 * functions that take an operation run on the storage thread. */
#ifndef BROKER_NAMESPACE_RECORDS_EXPIRY_TABLE_H
#define BROKER_NAMESPACE_RECORDS_EXPIRY_TABLE_H

#include "broker/namespace/db/state.h"
#include "msgs/lifecycle.h"

/* A queued inode has two rows, whose keys are three numbers of 8 bytes each:
 * (EXPIRY_BY_TIME, due time, inode) and (EXPIRY_BY_INODE, inode, due time). */
enum { EXPIRY_BY_TIME = 1, EXPIRY_BY_INODE = 2, EXPIRY_KEY_LEN = 24 };

/* Finds the row with the earliest time. Returns 1, 0 or a negative code. */
int expiry_first (view_t *view, uint64_t *due, uint64_t *inode, dfs_error_t *err);
/* Sets *DUE to the time for which INODE is queued, or to EXPIRY_NEVER. */
int expiry_get (view_t *view, uint64_t inode, uint64_t *due, dfs_error_t *err);
/* Queues INODE for the time DUE. EXPIRY_NEVER removes it. */
int expiry_set (op_t *op, uint64_t inode, uint64_t due, dfs_error_t *err);

typedef struct expiry_note {
    uint64_t inode;
    bool rescan;
    struct expiry_note *next;
} expiry_note_t;

/* Notes the inode ID with its new record REC, if a rule could apply to it. */
void expiry_note_inode (op_t *op, uint64_t id, const Dfs__RecInode *rec);
/* Notes that the key with the hidden directory DIR (0: none) has lost a version. */
void expiry_note_key (op_t *op, uint64_t dir);
/* Notes that the buckets above, at or below DIR need a scan. */
void expiry_note_rescan (op_t *op, uint64_t dir);

#endif
