/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps the checksums of a database's pages in memory, and saves them to a file
 * (doc/format/checksums.md). The file verifies itself, so a crash, a failed write or
 * damage can lose checksums, but cannot produce wrong ones. Any thread may get, set and
 * save checksums. */
#ifndef COMMON_KV_SUMS_H
#define COMMON_KV_SUMS_H

#include "common/kv_page.h"

#define KV_SUM_UNKNOWN 0

typedef struct kv_sums kv_sums_t;

/* Identifies the state of data.mdb that the checksums describe. */
typedef struct kv_stamp {
    db_meta_t meta;
    uint64_t inode, birth_ns;
} kv_stamp_t;

/* Covers page NUMBER except for its db_slack. The result is never KV_SUM_UNKNOWN. */
uint32_t kv_sum (const void *page, size_t number, size_t size, bool in_table);

/* Loads the file PATH for a database of at most MAX_PAGES. STAMP is all zeros if the
 * file has no valid header. Returns NULL if there is no address space. */
kv_sums_t *kv_sums_load (const char *path, size_t max_pages, kv_stamp_t *stamp);
void kv_sums_destroy (kv_sums_t **self_p);
/* Forgets all checksums. Call it only before the first save. */
void kv_sums_clear (kv_sums_t *self);
/* Returns one more than the highest page that has a checksum, or 0. */
size_t kv_sums_end (const kv_sums_t *self);
uint32_t kv_sums_get (const kv_sums_t *self, size_t page);
void kv_sums_set (kv_sums_t *self, size_t page, uint32_t sum);
/* Writes the changes, and with FLUSH starts their transfer to the disk. After a
 * failure, the next call tries again. */
void kv_sums_save (kv_sums_t *self, const kv_stamp_t *stamp, bool flush);

#endif
