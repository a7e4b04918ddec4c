/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps large sequential transfers out of the page cache, where they would evict the
 * pages that requests need. Files of a few megabytes are not affected. The functions
 * have no state, and any thread that may wait can call them. */
#ifndef COMMON_PAGE_CACHE_H
#define COMMON_PAGE_CACHE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/error.h"

/* Call after appending the bytes FROM to TO - 1. Writes earlier bytes to the disk, so
 * that the final sync is short. That sync will not repeat an error that is returned
 * here. */
int page_cache_written (int fd, uint64_t from, uint64_t to, dfs_error_t *err);
/* Call after reading the bytes FROM to TO - 1. */
void page_cache_read (int fd, uint64_t from, uint64_t to);
/* Returns true if reading the bytes FROM to TO - 1 is known to need the disk. It
 * samples the range, and a miss starts a small read in the background. */
bool page_cache_lacks (int fd, uint64_t from, uint64_t to);

#endif
