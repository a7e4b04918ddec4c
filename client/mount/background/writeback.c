/* SPDX-License-Identifier: MPL-2.0 */
/* Each run of the task commits one expired file, or else ends the old drafts. */
#include "client/mount/background/writeback.h"

#include "common/units.h"

#define DIRTY_EXPIRY  (30 * SEC)
#define SCAN_INTERVAL (5 * SEC)

static uint64_t commit_next (void *arg)
{
    open_files_t *open_files = arg;
    open_file_t *file = open_files_find_dirty (open_files, DIRTY_EXPIRY);

    if (!file) {
        open_files_start_retention (open_files);
        return SCAN_INTERVAL;
    }
    file->dirty_since = 0;
    pthread_mutex_lock (&file->releasing);
    /* If the commit fails, the next close reports the error. */
    open_files_write_back (open_files, file, true, NULL);
    pthread_mutex_unlock (&file->releasing);
    open_files_put (open_files, file);
    return 0;
}

periodic_task_t *writeback_start (dfs_t *dfs, open_files_t *open_files)
{
    return periodic_task_new (dfs, commit_next, open_files);
}
