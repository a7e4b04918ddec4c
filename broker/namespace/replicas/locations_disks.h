/* SPDX-License-Identifier: MPL-2.0 */
/* The stores that locations knows, in memory, and the numbers whose records are dead.
 * For locations.c only. */
#ifndef BROKER_NAMESPACE_REPLICAS_LOCATIONS_DISKS_H
#define BROKER_NAMESPACE_REPLICAS_LOCATIONS_DISKS_H

#include "broker/namespace/replicas/locations.h"
#include "common/bytes.h"
#include "common/kv.h"
#include "common/map.h"

#define COPY_KEY (COPYKEY_LEN + 4)

enum { L_META, L_DISK, L_COPY, L_ON_DISK, L_DEAD, L_COUNT };

extern const char *const locations_tables[L_COUNT];

typedef struct tally {
    uint64_t copies;
    uint64_t bytes;
    uint64_t sum; /* of hashes of the records: proves that all are there */
} tally_t;

typedef struct disk {
    uint32_t worker;
    uint32_t number;
    uint8_t store[16];
    uint64_t incarnation;
    uint64_t seq;
    tally_t now;
    uint32_t pending; /* number of an inventory that is coming in, or 0 */
    uint64_t pending_incarnation;
    tally_t coming;
    bool dirty; /* differs from its record */
} disk_t;

typedef struct dead {
    uint32_t number;
    uint32_t worker;
} dead_t;

struct locations {
    kv_t *kv;
    MDB_txn *txn; /* open write transaction */
    disk_t *disks;
    size_t n_disks;
    map_t *by_store;
    map_t *by_number;
    dead_t *dead;
    size_t n_dead;
    uint32_t next; /* number of the next store */
    bool bad;      /* cannot be read or written any more */
};

/* A record of L_COPY counts in TALLY, or not any more (SIGN -1). */
typedef struct copy {
    uint64_t birth;
    uint64_t length;
    chunk_stripe_t stripe;
    uint32_t stored;
    uint32_t damaged; /* so wide that the record has no padding */
} copy_t;
void disks_tally (tally_t *tally, const uint8_t key[COPY_KEY], const copy_t *copy,
                  int sign);
/* Looks at every record of the table at PATH. LMDB may end the process when it is torn. */
bool disks_whole (const char *path);

disk_t *disks_find (locations_t *self, uint32_t worker, const uint8_t store[16]);
/* The store with NUMBER; NULL when its records are dead or not complete yet. */
const disk_t *disks_live (const locations_t *self, uint32_t number);
uint32_t disks_number (locations_t *self);
/* NUMBER's records are those of DISK from now on. */
void disks_renumber (locations_t *self, disk_t *disk, uint32_t number);
/* Frees what disks_load and others made. */
void disks_free (locations_t *self);
/* The store starts from nothing with INCARNATION; *DISK may be NULL before. */
int disks_renew (locations_t *self, disk_t **disk, uint32_t worker,
                 const uint8_t store[16], uint64_t incarnation, dfs_error_t *err);
/* NUMBER's records are dead from now on. */
int disks_bury (locations_t *self, uint32_t number, uint32_t worker, dfs_error_t *err);
/* Buries the stores of WORKER, except for the N named. */
int disks_forget (locations_t *self, uint32_t worker, const locations_store_t *except,
                  size_t n, dfs_error_t *err);
/* 1 while there are dead records of WORKER. */
int disks_buried (const locations_t *self, uint32_t worker);
/* Removes at most MAX dead records. */
int disks_clear (locations_t *self, size_t max, dfs_error_t *err);
/* Writes what changed into the transaction. */
int disks_write (locations_t *self, dfs_error_t *err);
/* What the transaction has, as it is. */
int disks_read (locations_t *self, dfs_error_t *err);
int disks_load (locations_t *self, dfs_error_t *err);

#endif
