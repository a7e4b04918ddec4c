/* SPDX-License-Identifier: MPL-2.0 */
/* A lock that is neither moved nor released stays in the old session, where the brokers
 * free it after 30 seconds. */
#include "client/mount/request/lock_recovery.h"

#include <stdlib.h>

#include "common/memory.h"

/* The locks of lost handles. */
static struct {
    pthread_mutex_t mutex;
    saved_lock_t **list;
    size_t n, cap;
} lost = {.mutex = PTHREAD_MUTEX_INITIALIZER};

int lock_recovery_end_session (const dfs_options_t *options, dfs_error_t *err)
{
    session_state_t *state = &shared_header ()->session;
    saved_file_t **files = shared_list (SHARED_FILE);
    saved_lock_t **locks = shared_list (SHARED_LOCK);
    map_t *locked = map_new (0);
    uint64_t *inodes = NULL;
    size_t n = 0, cap = 0;

    if (!shared_header ()->root) /* no server has used the session */
        *state = (session_state_t){0};
    for (size_t i = 0; locks[i]; i++)
        map_put (locked, locks[i]->inode, locks[i]);
    for (size_t i = 0; files[i]; i++)
        if (!files[i]->locked && !map_get (locked, files[i]->inode)) {
            ARRAY_GROW (inodes, cap, n);
            inodes[n++] = files[i]->inode;
        }
    const int rc = client_end_session (options, state, inodes, n, err);
    map_destroy (&locked, NULL);
    free (inodes);
    free (locks);
    free (files);
    return rc;
}

static map_t *index_handles (saved_handle_t **handles)
{
    map_t *by_id = map_new (0);

    for (size_t i = 0; handles[i]; i++)
        map_put (by_id, handles[i]->record.id, handles[i]);
    return by_id;
}

static dfs_lock_t lock_of (const saved_lock_t *saved)
{
    return (dfs_lock_t){.type = saved->exclusive ? DFS_LOCK_WRITE : DFS_LOCK_READ,
                        .owner = saved->owner,
                        .flock = saved->flock,
                        .pid = saved->pid};
}

/* A lock whose handle was closed meanwhile is moved too, so that it ends at once. */
map_t *lock_recovery_adopt (dfs_t *dfs, saved_lock_t **locks, saved_handle_t **handles)
{
    map_t *kept = map_new (0), *open = index_handles (handles);
    bool offline = false;

    for (size_t i = 0; locks[i]; i++) {
        dfs_lock_t lock = lock_of (locks[i]);
        lock_grant_t grant = {0};

        if (locks[i]->proof.token && !offline) {
            const int rc = lock_take (dfs, locks[i]->inode, &lock, &locks[i]->proof,
                                      &grant, &(dfs_error_t){0});
            offline = file_error_is_temporary (rc);
            grant.proof.token = rc == 0 ? grant.proof.token : 0;
        }
        locks[i]->proof = grant.proof;
        map_put (kept, locks[i]->node, locks[i]);
    }
    for (size_t i = 0; locks[i]; i++)
        if (!locks[i]->proof.token && map_get (open, locks[i]->fh))
            map_remove (kept, locks[i]->node);
    map_destroy (&open, NULL);
    return kept;
}

static void release (mount_t *mount, saved_lock_t *lock)
{
    lock_release_later (mount->dfs, lock->inode, lock->owner, lock->flock);
    shared_free (lock);
}

void lock_recovery_finish (mount_t *mount, saved_lock_t **locks,
                           saved_handle_t **handles)
{
    map_t *open = index_handles (handles);

    for (size_t i = 0; locks[i]; i++) {
        const saved_handle_t *handle = map_get (open, locks[i]->fh);
        const dfs_lock_t lock = lock_of (locks[i]);

        if (!locks[i]->proof.token)
            shared_free (locks[i]);
        else if (!handle)
            release (mount, locks[i]);
        else if (handle->lost) {
            ARRAY_GROW (lost.list, lost.cap, lost.n);
            lost.list[lost.n++] = locks[i];
        } else {
            lock_owners_granted (&((handle_t *)handle->object)->file->owners, &lock,
                                 locks[i]->fh, locks[i]->proof);
            shared_free (locks[i]);
        }
    }
    map_destroy (&open, NULL);
}

void lock_recovery_release (mount_t *mount, uint64_t node, uint64_t fh,
                            const uint64_t *owner)
{
    pthread_mutex_lock (&lost.mutex);
    for (size_t i = lost.n; i-- > 0;)
        if (lost.list[i]->inode == node % NODE_ID_ALIAS &&
            (owner ? lost.list[i]->owner == *owner : lost.list[i]->fh == fh)) {
            release (mount, lost.list[i]);
            lost.list[i] = lost.list[--lost.n];
        }
    pthread_mutex_unlock (&lost.mutex);
}
