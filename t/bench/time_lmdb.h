/* SPDX-License-Identifier: MPL-2.0 */
/* Gives t/bench/time direct LMDB access to a namespace, to measure the size of its
 * tables and the cost of the bare database operations of pruning. */
#ifndef T_BENCH_TIME_LMDB_H
#define T_BENCH_TIME_LMDB_H

#include <stdint.h>

/* Deletes file versions and their extent pages from the namespace in FILE, and records
 * the chunks as free. It uses one cursor for each table, and processes versions in
 * queue order and chunks in key order. Returns the versions deleted per second of CPU
 * time, not counting the commits. */
double lmdb_prune (const char *file);
/* Prints the row size and the page utilization of each large table in FILE, and the
 * total size divided by VERSIONS. */
void lmdb_sizes (const char *file, uint64_t versions);

#endif
