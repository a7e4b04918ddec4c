/* SPDX-License-Identifier: MPL-2.0 */
/* The table of open files. Each node has at most one open file, which all descriptors
 * share, so that every program on this machine sees each write at once. An open file is
 * closed with its last reference. Any thread may call these functions. */
#ifndef CLIENT_MOUNT_STATE_OPEN_FILES_H
#define CLIENT_MOUNT_STATE_OPEN_FILES_H

#include <stdatomic.h>

#include "client/lib/internal.h"
#include "client/mount/state/handles.h"
#include "client/mount/state/incomplete_files.h"
#include "client/mount/state/lock_owners.h"
#include "client/mount/state/name_cache.h"
#include "client/mount/state/node_table.h"

typedef struct open_files open_files_t;

typedef struct open_file {
    saved_file_t *saved;
    node_t *node;
    dfs_file_t *file;
    unsigned refs;
    /* monotonic time at which the file matched the cluster */
    atomic_ullong validated_at;
    atomic_bool written;  /* written through this mount since it was first opened */
    atomic_bool mappable; /* it has had a handle that allows a writable mapping */
    atomic_int discarded; /* the error of a commit whose changes are lost, or 0 */
    /* The monotonic time of the oldest uncommitted change, or 0 if there is none. */
    atomic_ullong dirty_since;
    atomic_uint appenders;            /* the handles with APPENDS */
    atomic_int last_appender;         /* a thread */
    atomic_ullong readers_wait_until; /* monotonic; see read_pace */
    /* The thread that has created the file plus 1, or 0 from the first commit on. */
    atomic_int creator;
    /* The monotonic time of the oldest change whose retention may not have started. */
    atomic_ullong draft_since;
    atomic_ullong changes;      /* counts the writes and truncations */
    atomic_bool error_reported; /* as in file_failure_t */
    /* The size that the quotas allow, and its monotonic expiry; see request/quota.h. */
    atomic_ullong size_limit, size_limit_until;
    /* The process that has made the uncommitted changes. It is 0 if every unlock must
     * commit them, as for several or unknown processes. */
    atomic_uint process;
    lock_owners_t owners;
    pthread_mutex_t releasing; /* held while abandoned locks are released */
    /* These serialize the commits for a mapping that has outlived its descriptor. */
    pthread_mutex_t committing_pages;
    atomic_bool page_commit_queued;
} open_file_t;

/* The state of one open(2), which dup and fork share. */
typedef struct handle {
    open_file_t *file;
    uint64_t fh;
    bool writable;
    uint32_t uid;          /* request_t.uid of the open */
    atomic_bool wrote;     /* written through this handle since its last commit */
    uint64_t version;      /* the kernel had no older page when the open returned */
    atomic_bool appends;   /* it was opened or has written with O_APPEND */
    atomic_bool unflushed; /* none of its descriptors has been closed yet */
    /* After a failed direct write, the size that the kernel may restore, plus 1. */
    atomic_ullong undo_size;
    /* The length of that write, if it is a buffered append without O_DIRECT, or 0. */
    atomic_size_t undo_length;
    file_writer_t writer;
} handle_t;

/* Returns true if the commits have not covered all changes. */
static inline bool open_file_is_dirty (const open_file_t *self)
{
    return self->saved->changes != self->saved->committed;
}

static inline handle_t *handle_of (uint64_t fh)
{
    return handles_get (fh)->object;
}

/* Returns the reason why changes of the handle were discarded, or 0. */
static inline int handle_error (const handle_t *self)
{
    return handles_get (self->fh)->error;
}

static inline void handle_set_appends (handle_t *self, bool appends)
{
    if (atomic_exchange (&self->appends, appends) != appends)
        self->file->appenders += appends ? 1U : -1U;
}

/* Returns NULL for NULL. */
static inline file_writer_t *handle_writer (handle_t *self)
{
    return self ? &self->writer : NULL;
}

static inline bool open_file_is_rewriting (const open_file_t *file)
{
    return file_state (file->file).rewriting;
}

/* Returns an error if this mount has removed FILE, and has lost changes of it. A
 * program reads its scratch file back without a sync, and must not take the remains for
 * its data. */
static inline int open_file_read_error (const open_file_t *file)
{
    return file->discarded && file_state (file->file).orphan ? file->discarded : 0;
}

/* Returns true if closing or unlocking the handle must commit its file. Only the
 * writers of a rewrite publish it in this way. */
static inline bool handle_commits (const handle_t *self)
{
    return (self->wrote && !handle_error (self)) ||
           (self->writable && !open_file_is_rewriting (self->file));
}

/* RETAIN_NS is the age for open_files_start_retention. */
open_files_t *open_files_new (dfs_t *dfs, node_table_t *nodes, name_cache_t *name_cache,
                              incomplete_files_t *incomplete, uint64_t retain_ns);
/* Commits and closes the files that programs still have open. No request may be
 * running. */
void open_files_destroy (open_files_t **self_p);

/* Returns the open file of NODE with a reference, or NULL if it is not open. */
open_file_t *open_files_find (open_files_t *self, const node_t *node);
/* Makes OPENED, which was requested at the monotonic time VALIDATED_AT, the open file
 * of NODE, and returns a reference. If another thread was faster, this function closes
 * OPENED and returns that thread's file. */
open_file_t *open_files_add (open_files_t *self, node_t *node, dfs_file_t *opened,
                             uint64_t validated_at);
/* Returns an owned array of all *N files, each with a reference. */
open_file_t **open_files_all (open_files_t *self, size_t *n);
/* Drops a reference. The last one commits the file, or records it as incomplete. */
void open_files_put (open_files_t *self, open_file_t *file);

/* Picks up the commits of other clients, unless FILE was validated less than AGE ns
 * ago. */
int open_files_refresh (open_files_t *self, open_file_t *file, uint64_t age,
                        dfs_error_t *err);
/* Picks up the commits of other clients if ATTR, which the cluster has reported, is
 * newer than FILE. */
int open_files_catch_up (open_file_t *file, const dfs_attr_t *attr, dfs_error_t *err);
/* Records that a name of some file was added or removed. The next refresh of each open
 * file then fetches its link count again. */
void open_files_links_changed (open_files_t *self);

/* Records that FILE has just been changed, through HANDLE unless HANDLE is NULL. */
void open_files_mark_dirty (open_file_t *file, handle_t *handle);
/* Records that a write through HANDLE up to the offset END has had the result CODE. */
void open_files_note_write (handle_t *handle, uint64_t end, int code);
/* Records that FILE has been truncated to SIZE. */
void open_files_note_truncate (open_files_t *self, open_file_t *file, uint64_t size);
/* Commits the changes of FILE, unless they are a refused rewrite. */
int open_files_commit (open_file_t *file, dfs_error_t *err);
/* Commits a page of a mapping. At most one request waits behind the running commit, and
 * its commit covers the pages that arrive meanwhile. munmap waits for that request. */
void open_files_commit_page (open_file_t *file);
/* Records FILE, which is in STATE, as incomplete. CODE is the error for which its
 * changes are discarded, or 0 if only a write has failed. */
void open_files_record_failure (open_files_t *self, const open_file_t *file,
                                const file_state_t *state, int code);
/* Returns an error if an open or closed file below DIRECTORY is too incomplete to
 * replace another file. It first repeats the failed commits of the open ones. */
int open_files_check_below (open_files_t *self, uint64_t directory, dfs_error_t *err);
/* Prepares the file INODE for a new name: commits it if it is open, and returns an
 * error if it is too incomplete for USE. */
int open_files_check_complete (open_files_t *self, uint64_t inode, enum file_use use,
                               dfs_error_t *err);
/* Returns an owned array of the *N other open files of the inode of FILE, each with a
 * reference. They belong to retired nodes, or FILE does. */
open_file_t **open_files_siblings (open_files_t *self, const open_file_t *file,
                                   size_t *n);
/* Commits the files other than EXCEPT that PROCESS may have changed, before a lock of
 * that process ends. It fails only if the cluster is unavailable. */
int open_files_commit_process (open_files_t *self, uint32_t process,
                               const open_file_t *except, dfs_error_t *err);
/* Commits the other files of PROCESS, which closes a descriptor that has locks on FILE.
 * If the cluster is unavailable, or if the close has the error CODE, the release of
 * those locks commits them instead. */
void open_files_commit_closer (open_files_t *self, const open_file_t *file,
                               uint32_t process, int code);
/* Makes the next release commit the files of the processes that may have inherited the
 * lock of OWNER on FILE, except for those of the process CALLER. It reads /proc, which
 * can wait for a close in an exec, so file->releasing must not be held. */
void open_files_find_heirs (open_files_t *self, const open_file_t *file,
                            const lock_owner_t *owner, uint32_t caller);
/* Works like open_files_commit_process, for the locking and the opening process. */
int open_files_commit_owner (open_files_t *self, const lock_owner_t *owner,
                             const open_file_t *except, dfs_error_t *err);
/* Commits the other files of the processes that hold locks on or below AT, before that
 * name is taken away. A lock on a new file of the same path does not wait for them. The
 * calling PROCESS counts too, because it may have inherited such a lock. */
int open_files_commit_holders (open_files_t *self, dfs_at_t at, uint32_t process,
                               dfs_error_t *err);
/* Releases the abandoned locks of FILE. The caller holds file->releasing. The file is
 * committed first if COMMIT is true or one of the locks is a write lock. If the commit
 * fails, the locks stay abandoned, because their next holder would read outdated
 * data. */
int open_files_release_locks (open_files_t *self, open_file_t *file, bool commit,
                              dfs_error_t *err);
/* Works like open_files_release_locks, for a commit that no program has requested.
 * Changes that can never be committed are discarded instead. */
int open_files_write_back (open_files_t *self, open_file_t *file, bool commit,
                           dfs_error_t *err);
/* Commits all files, and waits for the commits in flight. Returns the number of files
 * that still have changes, because their commit failed or they are being rewritten. */
unsigned open_files_flush (open_files_t *self);
/* Starts the default retention of the files whose version has been open for too long.
 */
void open_files_start_retention (open_files_t *self);
/* Returns, with a reference, a file whose changes or abandoned locks have been waiting
 * for more than AGE ns, or NULL. */
open_file_t *open_files_find_dirty (open_files_t *self, uint64_t age);

#endif
