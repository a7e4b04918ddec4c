/* SPDX-License-Identifier: MPL-2.0 */
/* Reads all records in short steps, to find any that have changed on the disk. Entries
 * may be applied between two steps. Every write behind the scan's position adjusts the
 * scan's sum, so that the sum must equal the state hash at the end. No transaction
 * stays open for the scan. The functions run on the thread that owns the namespace,
 * except for record_scan_prefetch. */
#ifndef BROKER_NAMESPACE_DB_RECORD_SCAN_H
#define BROKER_NAMESPACE_DB_RECORD_SCAN_H

#include "broker/namespace/namespace.h"

#define RECORD_SCAN_STEP (32 * 1024) /* bytes of records in one step */
#define RECORD_SCAN_FILE "check"     /* holds the progress, next to data.mdb */

/* A scan that has not begun is all zeros. */
typedef struct record_scan {
    unsigned __int128 sum; /* of the records up to KEY, including it */
    uint32_t table;
    uint32_t key_len; /* 0: no record of TABLE has been read */
    uint8_t key[512];
} record_scan_t;

enum record_scan_result { SCAN_CONTINUES, SCAN_INTACT, SCAN_ALTERED };

/* Returns the scan of NS. The caller may reset it, or restore a copy that was taken in
 * the same state of the namespace. */
record_scan_t *record_scan_of (namespace_t *ns);
/* Reads the next records. Returns a record_scan_result or a negative code. Unless the
 * scan continues, it is reset. */
int record_scan_step (namespace_t *ns, dfs_error_t *err);
/* Reads the committed records of the step after FROM into the page cache, so that the
 * owner need not wait for the disk. Any thread may call this function. */
int record_scan_prefetch (namespace_t *ns, const record_scan_t *from, dfs_error_t *err);
/* Accounts for a write that changes the sum of all records by DELTA. */
void record_scan_adjust (record_scan_t *self, uint32_t table, const void *key,
                         size_t key_len, unsigned __int128 delta);

#endif
