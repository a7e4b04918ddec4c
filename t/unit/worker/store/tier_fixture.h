/* SPDX-License-Identifier: MPL-2.0 */
/* A store with one HDD and one SSD, whose calendar and acknowledgments the test
 * controls. One such store exists at a time, and the test's thread calls these
 * functions. */
#ifndef T_UNIT_WORKER_STORE_TIER_FIXTURE_H
#define T_UNIT_WORKER_STORE_TIER_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "common/units.h"
#include "t/lib/storetest.h"

enum { STORED = 1, GONE = 2, DAMAGED = 3, RENEWED = 4 };
enum { HDD, SSD }; /* disk numbers */
enum { ON_HDD = 1 << HDD, ON_SSD = 1 << SSD, ON_BOTH = ON_HDD | ON_SSD };
enum { LARGE = 100 * 1024, SMALL = 30000, DAY_ONE = 20000 };

#define RESERVE (64 * KIB)

extern uint64_t capacity[2]; /* of each disk at the next open, with RESERVE */
extern atomic_uint day;      /* the current day of the store */

/* Prepares a store whose SSD holds SSD_BYTES. The store is not open yet. */
void prepare (storetest_t *t, uint64_t ssd_bytes);
void resize_ssd (storetest_t *t, uint64_t bytes);
copykey_t key_of (uint64_t seed, size_t len);
/* Returns one bit for each disk that has a live copy. */
int holders_of (storetest_t *t, const copykey_t *key);
int holders (storetest_t *t, uint64_t seed, size_t len);
store_info_t info_of (storetest_t *t, uint64_t seed, size_t len);
/* Stores the chunks FIRST to LAST. The birth of each chunk is its seed. */
void put_range (storetest_t *t, uint64_t first, uint64_t last, size_t len);
copykey_t put_shard (storetest_t *t, uint64_t seed, size_t len);
copykey_t put_shard_at (storetest_t *t, uint64_t seed, size_t len, unsigned index);
/* Reads a chunk once on each of the next DAYS days. */
void read_daily (storetest_t *t, copykey_t key, int days);
void acknowledge (storetest_t *t);
/* Runs all moves to their end. Returns DFS_OK or the first failure. */
int settle (storetest_t *t);

#endif
