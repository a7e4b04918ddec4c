/* SPDX-License-Identifier: MPL-2.0 */
/* The store object for the files that implement store.h. */
#ifndef WORKER_STORE_DISK_STORE_PRIVATE_H
#define WORKER_STORE_DISK_STORE_PRIVATE_H

#include "worker/store/disk/disk.h"

#define DISKS_MAX     64
#define RECENT_SHARDS 256

typedef struct moves moves_t;
typedef struct tiers tiers_t;

/* The reopening of one disk (heal.c). The times are of the monotonic clock. */
typedef struct healer {
    store_t *store;
    pthread_t thread;
    bool running;
    disk_t *old, *fresh;
    atomic_bool ready; /* FRESH waits to be installed */
    uint64_t failed_at, retry_at, reopened_at;
} healer_t;

struct store {
    const store_backend_t *backend; /* NULL, which selects disks_backend */
    store_config_t config;
    /* A pointer stays valid during a call of store.h, and while the disk has handles.
     */
    disk_t *_Atomic disks[DISKS_MAX];
    healer_t healers[DISKS_MAX];
    pthread_mutex_t healing; /* guards the replacement of TIERS */
    size_t n;
    cache_t *cache;
    moves_t *moves; /* both are NULL unless the store has tiers or drains a disk */
    tiers_t *tiers;
    /* Counts the copies that moves have removed. A search of the disks can miss a chunk
     * that moves to a disk already searched, so it is repeated if this number changed.
     */
    atomic_uint_fast64_t releases;
    /* A ring with the disks that were last chosen for shards (write/shards.c). */
    atomic_uint_fast64_t recent_shards[RECENT_SHARDS];
    atomic_uint n_recent_shards;
};

/* Interrupts the reopening of disks, and waits for its threads. */
void store_stop_healing (store_t *self);
/* The caller holds the lock of DISK, or the disk has no threads yet. */
void store_describe (disk_t *disk, store_disk_t *out);
/* Sets the class of every disk. Returns true if both classes have a labeled disk. */
bool store_classify_disks (store_t *self);

/* The disk that has a copy to serve: 1 with *DISK and *ENTRY, 0, negative (a disk that
 * could not be asked, when no other has it). */
int store_locate (store_t *self, const copykey_t *key, disk_t **disk, entry_t *entry,
                  dfs_error_t *err);

void store_fill_info (const disk_t *disk, const copykey_t *key, const entry_t *entry,
                      store_info_t *info);

#endif
