/* SPDX-License-Identifier: MPL-2.0 */
/* The FUSE thread tries each request once, and passes a blocking request that meets a
 * conflict to lock_waiters.c. */
#include "client/mount/handlers/locks.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>

#include "client/mount/handlers/file_io.h"
#include "client/mount/handlers/handlers.h"
#include "client/mount/handlers/lock_waiters.h"
#include "client/mount/request/cache_expiry.h"
#include "client/mount/request/caller.h"
#include "client/mount/request/invalidate.h"
#include "client/mount/request/lock_recovery.h"
#include "client/mount/request/request.h"
#include "common/error.h"
#include "common/memory.h"

int locks_release (request_t *request, handle_t *handle)
{
    open_file_t *file = handle->file;
    bool commit = handle_commits (handle);

    int rc = request_lock (request, &file->releasing);
    if (rc < 0)
        return rc;
    rc = open_files_release_locks (request->mount->open_files, file, commit,
                                   &request->err);
    pthread_mutex_unlock (&file->releasing);
    if (rc == 0)
        handle->wrote = false;
    lock_waiters_wake (request->mount->waiters, &(uint64_t){file->node->inode}, 1);
    return rc;
}

/* An OWNER that has lost its locks gets no other one until it has unlocked the whole
 * file. SQLite would otherwise leave a journal of outdated pages to the next holder. */
static int take_lock (request_t *request, handle_t *handle, const lock_owner_t *owner,
                      dfs_lock_t *lock, lock_grant_t *grant)
{
    dfs_t *dfs = request->mount->dfs;
    const uint64_t inode = request->node->inode;
    const bool unlocks = lock->type == DFS_LOCK_NONE;
    const bool held = lock_is_held (dfs, inode, lock);
    const int rc = lock_take (dfs, inode, lock, NULL, grant, &request->err);

    if (rc < 0)
        return rc;
    const bool lost = owner->holds && dfs_file_lost_locks (handle->file->file) &&
                      (!held || grant->proof.token != owner->proof.token);
    if (lost && !unlocks) {
        lock_release_later (dfs, inode, owner->id, owner->flock);
        return fail (&request->err, DFS_ESTALE, "the locks on this file were lost");
    }
    if (!unlocks ||
        (lost ? !lock->offset && !lock->length : !lock_is_held (dfs, inode, lock)))
        lock_owners_granted (&handle->file->owners, lock, handle->fh, grant->proof);
    /* A shell opens the lock file, and lets flock(1) take the lock. */
    if (!unlocks)
        lock_owners_set_opener (
            &handle->file->owners, handle->fh,
            caller_process (handles_get (handle->fh)->opener, lock->pid));
    return 0;
}

/* Sends LOCK to the cluster. If it gives up a lock of OWNER, the changes that OWNER may
 * have made are committed first. LOCK becomes the conflicting lock on DFS_EINUSE. */
static int send_lock (request_t *request, handle_t *handle, const lock_owner_t *owner,
                      dfs_lock_t *lock, lock_grant_t *grant)
{
    mount_t *mount = request->mount;
    const uint64_t inode = request->node->inode;
    bool unlocks = lock->type == DFS_LOCK_NONE;
    bool releases = unlocks || (lock->type == DFS_LOCK_READ && owner->exclusive);
    /* A child can unlock the flock of its parent. */
    const uint32_t process =
        releases ? caller_process (request->caller, owner->pid) : 0;
    int committed = 0, rc = 0;

    if (releases)
        open_files_find_heirs (mount->open_files, handle->file, owner, process);
    if (releases && (owner->exclusive || handle_commits (handle)))
        committed = file_io_commit (request, handle);
    /* After DFS_ESTALE the changes can never be committed. */
    if (committed < 0 && !(committed == DFS_ESTALE && unlocks))
        rc = committed;
    if (rc == 0 && releases && owner->holds)
        rc = open_files_commit_owner (mount->open_files, owner, handle->file,
                                      &request->err);
    if (rc == 0 && owner->holds && process && process != owner->pid)
        rc = open_files_commit_process (mount->open_files, process, handle->file,
                                        &request->err);
    /* Programs ignore the error of an unlock, so the writeback finishes it. */
    if (rc < 0 && unlocks && !lock_holds_outside (mount->dfs, inode, lock) &&
        lock_owners_abandon (&handle->file->owners, lock, 0))
        open_files_mark_dirty (handle->file, NULL);
    if (rc < 0 || (rc = take_lock (request, handle, owner, lock, grant)) < 0)
        return rc;
    if (releases)
        lock_waiters_wake (mount->waiters, &inode, 1);
    return committed;
}

static int unlock_all (request_t *request, const lock_request_t *lock_req,
                       const lock_owner_t *owner)
{
    dfs_lock_t all = {.type = DFS_LOCK_NONE, .owner = owner->id, .flock = owner->flock};

    return send_lock (request, lock_req->handle, owner, &all, &(lock_grant_t){0});
}

/* An inode can have several open files, and the kernel reuses the ID of a closed file
 * at once. The owner of LOCK therefore moves to HANDLE, so that no late release of
 * another open file ends its new lock. */
static int move_owner (request_t *request, handle_t *handle, const dfs_lock_t *lock)
{
    open_file_t *file = handle->file;
    open_files_t *open_files = request->mount->open_files;
    size_t n;
    open_file_t **others = open_files_siblings (open_files, file, &n);
    int rc = 0;

    lock_recovery_release (request->mount, file->node->id, 0, &lock->owner);
    for (size_t i = 0; i < n; i++) {
        if (rc == 0 && (rc = request_lock (request, &others[i]->releasing)) == 0) {
            const lock_owner_t owner = lock_owners_take (&others[i]->owners, lock);
            const dfs_lock_t held = {.type = owner.exclusive ? DFS_LOCK_WRITE
                                                             : DFS_LOCK_READ,
                                     .owner = owner.id,
                                     .flock = owner.flock,
                                     .pid = owner.pid};
            if (lock_is_held (request->mount->dfs, file->node->inode, lock) &&
                owner.holds)
                lock_owners_granted (&file->owners, &held, handle->fh, owner.proof);
            pthread_mutex_unlock (&others[i]->releasing);
        }
        open_files_put (open_files, others[i]);
    }
    free (others);
    return rc;
}

static int try_lock (request_t *request, lock_request_t *lock_req)
{
    open_file_t *file = lock_req->handle->file;
    const dfs_attr_t *attr = &lock_req->grant.attr;
    int rc = lock_req->lock.type == DFS_LOCK_NONE
                 ? 0
                 : move_owner (request, lock_req->handle, &lock_req->lock);

    /* A program that has just closed the file expects its locks to be gone. */
    if (rc < 0 || (rc = request_lock (request, &file->releasing)) < 0)
        return rc;
    const lock_owner_t owner =
        lock_owners_claim (&file->owners, &lock_req->lock, lock_req->handle->fh);
    pthread_mutex_unlock (&file->releasing);
    lock_req->blocker = lock_req->lock;
    rc = send_lock (request, lock_req->handle, &owner, &lock_req->blocker,
                    &lock_req->grant);
    /* Drop the old flock lock, as Linux does, so that two programs that both upgrade do
     * not wait for each other. */
    if (rc == DFS_EINUSE && lock_req->waits && owner.flock && owner.holds) {
        int code = unlock_all (request, lock_req, &owner);
        return code < 0 ? code : rc;
    }
    if (rc < 0 || lock_req->lock.type == DFS_LOCK_NONE)
        return rc;
    rc = attr->inode
             ? open_files_catch_up (file, attr, &request->err)
             : open_files_refresh (request->mount->open_files, file, 0, &request->err);
    if (rc < 0 && !owner.holds)
        unlock_all (request, lock_req, &owner);
    /* A direct appender does not read through the kernel's cache. */
    if (rc == 0 &&
        !(lock_req->handle->appends && handles_get (lock_req->handle->fh)->direct))
        lock_req->end = invalidate_find_end (request->mount, file);
    return rc;
}

int locks_try (lock_request_t *lock_req)
{
    request_t request;

    request_begin_cancelable (&request, lock_req->req, lock_req->id,
                              &lock_req->interrupted);
    const int rc = request_check_removed (&request, try_lock (&request, lock_req));
    request_end (&request);
    return rc;
}

static int errno_of (int code)
{
    return code == DFS_EINUSE    ? EAGAIN
           : code == DFS_ETOOBIG ? ENOLCK
                                 : dfs_error_errno (code);
}

static void reply_granted (const lock_request_t *lock_req)
{
    mount_t *mount = fuse_req_userdata (lock_req->req);
    const open_file_t *file = lock_req->handle->file;
    const uint64_t version = file_state (file->file).version;

    if (!node_table_is_cached (mount->nodes, file->node, version) &&
        !node_table_keeps_pages (mount->nodes, file->node)) {
        invalidate_pages (file->node, version, lock_req->req, NULL);
        return;
    }
    invalidate_attr (mount, file->node);
    fuse_reply_err (lock_req->req, 0);
}

static void expire_and_reply (void *arg)
{
    lock_request_t *lock_req = arg;
    mount_t *mount = fuse_req_userdata (lock_req->req);

    if (cache_expiry_is_due (mount, lock_req->grant.released))
        cache_expiry_run (mount, lock_req->grant.released);
    invalidate_extend (mount, lock_req->handle->file->node, lock_req->end);
    reply_granted (lock_req);
    free (lock_req);
}

void locks_reply (const lock_request_t *lock_req, int code)
{
    mount_t *mount = fuse_req_userdata (lock_req->req);

    if (code < 0 || lock_req->lock.type == DFS_LOCK_NONE)
        fuse_reply_err (lock_req->req, errno_of (code));
    else if (cache_expiry_is_due (mount, lock_req->grant.released) ||
             lock_req->end.size)
        async_tasks_start (
            mount->tasks, expire_and_reply,
            memcpy (memory_alloc (sizeof *lock_req), lock_req, sizeof *lock_req));
    else
        reply_granted (lock_req);
}

/* --- the requests --- */

static void note_interrupt (fuse_req_t req, void *arg)
{
    (void)req;
    ((lock_request_t *)arg)->interrupted = true;
}

static void serve (lock_request_t *lock_req)
{
    const mount_t *mount = fuse_req_userdata (lock_req->req);

    /* Any signal ends a wait for a lock. */
    if (lock_req->waits && lock_req->lock.type != DFS_LOCK_NONE)
        fuse_req_interrupt_func (lock_req->req, note_interrupt, lock_req);
    int rc = locks_try (lock_req);
    fuse_req_interrupt_func (lock_req->req, NULL, NULL);
    if (rc == DFS_EINUSE && lock_req->waits)
        lock_waiters_add (mount->waiters, lock_req);
    else
        locks_reply (lock_req, rc);
}

static dfs_lock_t lock_of (const struct flock *from, uint64_t owner)
{
    return (dfs_lock_t){.type = from->l_type == F_RDLCK   ? DFS_LOCK_READ
                                : from->l_type == F_WRLCK ? DFS_LOCK_WRITE
                                                          : DFS_LOCK_NONE,
                        .owner = owner,
                        .offset = (uint64_t)from->l_start,
                        .length = (uint64_t)from->l_len,
                        .pid = (uint32_t)from->l_pid};
}

static void do_setlk (fuse_req_t req, fuse_ino_t id, struct fuse_file_info *fi,
                      struct flock *lock, int wait)
{
    serve (&(lock_request_t){.req = req,
                             .id = id,
                             .handle = handle_of (fi->fh),
                             .lock = lock_of (lock, fi->lock_owner),
                             .waits = wait});
}

static void do_flock (fuse_req_t req, fuse_ino_t id, struct fuse_file_info *fi, int op)
{
    const dfs_lock_t lock = {.type = op & LOCK_SH   ? DFS_LOCK_READ
                                     : op & LOCK_EX ? DFS_LOCK_WRITE
                                                    : DFS_LOCK_NONE,
                             .owner = fi->lock_owner,
                             .flock = true,
                             .pid = caller_process (fuse_req_ctx (req)->pid, 0)};

    serve (&(lock_request_t){.req = req,
                             .id = id,
                             .handle = handle_of (fi->fh),
                             .lock = lock,
                             .waits = !(op & LOCK_NB)});
}

static void do_getlk (fuse_req_t req, fuse_ino_t id, struct fuse_file_info *fi,
                      struct flock *lock)
{
    request_t request;
    dfs_lock_t wanted = lock_of (lock, fi->lock_owner);

    request_begin (&request, req, id);
    /* A program that has just closed the file expects its locks to be gone. */
    pthread_mutex_t *releasing = &handle_of (fi->fh)->file->releasing;
    int rc = request_lock (&request, releasing);
    if (rc == 0) {
        pthread_mutex_unlock (releasing);
        rc = dfs_lock (request.mount->dfs, request.node->inode, &wanted, false, true,
                       &request.err);
    }
    request_end (&request);
    if (rc < 0 && rc != DFS_EINUSE) {
        fuse_reply_err (req, errno_of (rc));
        return;
    }
    struct flock found = {.l_type = rc == 0                        ? F_UNLCK
                                    : wanted.type == DFS_LOCK_READ ? F_RDLCK
                                                                   : F_WRLCK,
                          .l_whence = SEEK_SET,
                          .l_start = (off_t)wanted.offset,
                          .l_len = (off_t)wanted.length,
                          .l_pid = (pid_t)wanted.pid};
    fuse_reply_lock (req, &found);
}

void locks_register (struct fuse_lowlevel_ops *ops)
{
    ops->getlk = do_getlk;
    ops->setlk = do_setlk;
    ops->flock = do_flock;
}
