/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the chunks whose move between disks may have been interrupted. Each move begins
 * with a `stored` change, and each index records up to which change all moves are
 * finished. A scan therefore reads only the later changes. If a disk no longer has
 * them, it reads the indexes of the SSDs instead, because every move involves an SSD.
 * The mover thread owns all state, whose initial value is zero. */
#ifndef WORKER_STORE_MAINTENANCE_UNFINISHED_H
#define WORKER_STORE_MAINTENANCE_UNFINISHED_H

#include "worker/store/disk/store_private.h"

typedef struct unfinished {
    bool wanted;     /* the caller sets this to request a scan */
    bool incomplete; /* the caller sets this if it had to pass over a chunk */
    bool running;
    bool by_index;
    bool unsaved; /* no checkpoint has the result of the last scan */
    size_t disk;
    bool resumes; /* the next fields hold a position on that disk */
    uint64_t next_seq, end_seq;
    copykey_t after;
} unfinished_t;

/* Returns false to end the step. The next step then starts with the same key. */
typedef bool (unfinished_visit_f) (void *arg, const copykey_t *key);

/* Does a bounded step of the scan. Without a scan, it records that all moves are
 * finished, so no move may be in progress during the call. */
int unfinished_step (unfinished_t *self, store_t *store, unfinished_visit_f *visit,
                     void *arg, dfs_error_t *err);

#endif
