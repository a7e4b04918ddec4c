/* SPDX-License-Identifier: MPL-2.0 */
/* Test chunks sort last in the index, so a sweep finds them without a list of its own,
 * even after a crash. They skip the quarantine. */
#include "worker/store/maintenance/test_chunks.h"

#include "common/units.h"
#include "msgs/test_chunk.h"

#define SWEEP_INTERVAL (15 * SEC)

static int release_old (disk_t *disk, uint64_t below)
{
    copykey_t key = {.domain = TEST_CHUNK_DOMAIN};
    dfs_error_t err = {0};
    entry_t entry;
    int rc;

    do {
        const copykey_t after = key;

        index_prefetch_walk (disk->index, &after, 1);
        pthread_mutex_lock (&disk->lock);
        rc = index_walk (disk->index, &after, &key, &entry, 1, &err);
        if (rc == 1 && key.domain == TEST_CHUNK_DOMAIN && entry.state == ENTRY_LIVE &&
            entry.seq < below && commit_release (disk, &key, &entry, &err) < 0)
            rc = err.code;
        pthread_mutex_unlock (&disk->lock);
    } while (rc == 1);
    return rc;
}

void test_chunks_sweep (test_chunks_t *self, disk_t *disk, uint64_t now)
{
    if (now < self->due)
        return;
    self->due = now + SWEEP_INTERVAL;
    if (self->swept_below != self->old_below &&
        release_old (disk, self->old_below) == 0)
        self->swept_below = self->old_below;
    pthread_mutex_lock (&disk->lock);
    self->old_below = index_position (disk->index).next_seq;
    pthread_mutex_unlock (&disk->lock);
}
