/* SPDX-License-Identifier: MPL-2.0 */
#include "client/mount/background/writeback.h"

#include "common/units.h"

#define AFTER (30 * SEC)
#define EVERY (5 * SEC)

static uint64_t commit_next (void *arg)
{
    opens_t *opens = arg;
    open_file_t *file = opens_unsynced (opens, AFTER);

    if (!file)
        return EVERY;
    file->unsynced = 0;
    pthread_mutex_lock (&file->releasing);
    /* If the commit fails, the next close reports that. */
    opens_release_locks (opens, file, !file->anew, NULL);
    pthread_mutex_unlock (&file->releasing);
    opens_put (opens, file);
    return 0;
}

thread_t *writeback_new (dfs_t *dfs, opens_t *opens)
{
    return thread_new (dfs, commit_next, opens);
}
