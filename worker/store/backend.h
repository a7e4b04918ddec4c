/* SPDX-License-Identifier: MPL-2.0 */
/* The table through which store.h reaches an implementation: the disks (this folder) or
 * a bucket (worker/bucket). A store, an append and a chunk each begin with a pointer to
 * their table, in which NULL stands for the disks. The tables are constant, and the
 * rules for threads are those of store.h. */
#ifndef WORKER_STORE_BACKEND_H
#define WORKER_STORE_BACKEND_H

#include "worker/store/store.h"

/* clang-format off */
#define STORE_OPERATIONS(X) \
    X (close) X (begin) X (write) X (seal) X (abort) X (put) X (find) X (open_chunk) \
    X (close_chunk) X (chunk_info) X (mark_read) X (read) X (tune) X (verify) X (drop) \
    X (restore) X (reclaim) X (scrub) X (scrub_pass) X (scrub_state) X (changes) \
    X (inventory) X (disks) \
    /* The rest are NULL in a store without volumes, tiers and a cache. */ \
    X (cache_counts) X (compact) X (acknowledge) X (move) X (give_up) X (heal)
/* clang-format on */

#define STORE_FIELD(name) __typeof__ (store_##name) *(name);
typedef struct store_backend {
    STORE_OPERATIONS (STORE_FIELD)
    /* The rest are NULL in a store that does not use the network. */
    STORE_FIELD (prefetch)
    STORE_FIELD (read_ahead)
    STORE_FIELD (outdated)
} store_backend_t;

#define STORE_DISKS_FUNCTION(name) __typeof__ (store_##name) disks_##name;
STORE_OPERATIONS (STORE_DISKS_FUNCTION)
extern const store_backend_t disks_backend;

/* Waits until the calls that take a store and have already begun have returned. It
 * delays no other call. */
void store_wait_for_calls (void);

#endif
