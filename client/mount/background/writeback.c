/* SPDX-License-Identifier: MPL-2.0 */
/* Each run of the task commits one expired file, or else ends the old drafts. One
 * thread serves all files, so it never waits for the absent workers of one. */
#include "client/mount/background/writeback.h"

#include <sys/param.h>

#include "client/lib/internal.h"
#include "common/clock.h"
#include "common/units.h"

#define DIRTY_EXPIRY  (30 * SEC)
#define SCAN_INTERVAL (5 * SEC)

static uint64_t commit_next (void *arg)
{
    open_files_t *open_files = arg;
    open_file_t *file = open_files_find_dirty (open_files, DIRTY_EXPIRY);

    file_wait_for_workers (false);
    if (!file) {
        open_files_start_retention (open_files);
        return SCAN_INTERVAL;
    }
    if (pthread_mutex_trylock (&file->releasing) == 0) {
        file->dirty_since = 0;
        /* If the commit fails, the next close reports the error. */
        open_files_write_back (open_files, file, true, NULL);
        pthread_mutex_unlock (&file->releasing);
    } else { /* an unlock may be waiting for workers, so the next scan tries again */
        unsigned long long since = file->dirty_since;
        if (since)
            atomic_compare_exchange_strong (
                &file->dirty_since, &since,
                MAX (since, clock_mono () - DIRTY_EXPIRY + SCAN_INTERVAL));
    }
    open_files_put (open_files, file);
    return 0;
}

periodic_task_t *writeback_start (dfs_t *dfs, open_files_t *open_files)
{
    return periodic_task_new (dfs, commit_next, open_files);
}
