/* SPDX-License-Identifier: MPL-2.0 */
/* Moves all replicas from a draining disk to the other disks of the store. A disk
 * drains if it had the directory DISK_DRAIN when it was opened, so no write to it is in
 * flight. The mover thread owns all state, whose initial value is zero. */
#ifndef WORKER_STORE_MAINTENANCE_DRAIN_H
#define WORKER_STORE_MAINTENANCE_DRAIN_H

#include "worker/store/disk/store_private.h"

typedef struct drain {
    size_t disk; /* no earlier disk needs a drain */
    bool resumes, checked, force;
    copykey_t after;
    uint64_t left_before; /* the replicas at the start of this pass over the index */
    unsigned vain_passes;
    uint64_t report_at, retry_at;
    uint64_t space[DISKS_MAX]; /* that the current batch leaves on each disk */
    dfs_error_t obstacle;      /* the last reason for which a replica has stayed */
} drain_t;

enum { DRAIN_WAITS, DRAIN_BUSY, DRAIN_NONE };

/* Fills the empty batch of STORE, and reports the progress in DISK_DRAIN_STATE. */
int drain_plan_batch (drain_t *self, store_t *store);

#endif
