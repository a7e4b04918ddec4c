/* SPDX-License-Identifier: MPL-2.0 */
/* Deletes the test chunks (msgs/test_chunk.h) of one disk, on its keeper thread. */
#ifndef WORKER_STORE_MAINTENANCE_TEST_CHUNKS_H
#define WORKER_STORE_MAINTENANCE_TEST_CHUNKS_H

#include "worker/store/disk/disk.h"

/* The initial state is all zeros. */
typedef struct test_chunks {
    uint64_t due;         /* the monotonic time of the next sweep */
    uint64_t old_below;   /* changes below this number preceded the last sweep */
    uint64_t swept_below; /* the chunks of changes below this number are deleted */
} test_chunks_t;

/* Deletes the test chunks that already existed at the previous sweep, if a sweep is
 * due. It does not access a disk that has had no changes. */
void test_chunks_sweep (test_chunks_t *self, disk_t *disk, uint64_t now);

#endif
