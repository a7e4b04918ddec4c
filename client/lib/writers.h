/* SPDX-License-Identifier: MPL-2.0 */
/* Decides whether the buffered changes of a file can be committed, for a program in
 * which several writers share one open file. A truncation to zero starts a rewrite,
 * which lasts until its first commit. A rewrite is refused while one of its writes has
 * failed, and no commit publishes it then. If the library discards changes, only their
 * writers fail. Any thread may call these functions. This header is a part of
 * internal.h. */
#ifndef CLIENT_LIB_WRITERS_H
#define CLIENT_LIB_WRITERS_H

#include <stdatomic.h>
#include <sys/queue.h>

#include "client/lib/dfs.h"

/* The caller zeroes this struct. The lock of its file guards it. */
typedef struct file_writer {
    atomic_int *error; /* receives the reason why its changes were discarded */
    uint64_t rewrite;  /* the number of the last rewrite in which it took part */
    bool listed;       /* its changes may be uncommitted */
    LIST_ENTRY (file_writer) link;
} file_writer_t;

typedef struct file_state {
    bool orphan; /* this handle has removed the last name */
    bool rewriting;
    bool rewritten; /* a rewrite was committed since the open */
    /* The error of a failed write, or 0. It lasts until a write reaches FAILED_END, or
     * until a truncation. */
    int write_error;
    uint64_t failed_end;
    int commit_error;             /* the result of the last commit */
    uint64_t version, generation; /* of the committed content */
} file_state_t;

static inline bool file_state_is_refused (const file_state_t *self)
{
    return self->rewriting && self->write_error;
}

/* DISCARDED learns that the changes of a file in STATE were discarded because of the
 * error CODE. It runs in any thread, under the file's lock, so it must not use the
 * file. The library discards nothing in a file without an observer. */
typedef struct file_observer {
    void (*discarded) (void *context, void *arg, const file_state_t *state, int code);
    void *context, *arg;
} file_observer_t;

/* Makes the changes of DFS carry the fences of a mount (session/change.h). Returns the
 * path of the symbolic link that names the lock of a file server. */
const char *fence_enable (dfs_t *dfs);

/* The client of a gateway for which this thread works. Its changes carry a fence. */
typedef struct requester {
    int socket;
    uint64_t log_offset; /* the log time minus clock_boot, or 0 */
    /* The request only changes an attribute. In other requests, such a change would
     * take the request's own earlier changes for later ones. */
    bool amends;
} requester_t;
extern _Thread_local requester_t *client_requester;

file_state_t file_state (dfs_file_t *file);
/* Returns the size of FILE without its buffered appends, whose offsets are not final.
 */
uint64_t file_stable_size (dfs_file_t *file);

/* The changes that this thread makes between these calls belong to WRITER, which may be
 * NULL. They fail if WRITER has an error, which the first call returns too. That call
 * discards a refused rewrite of other writers. */
int file_begin_change (dfs_file_t *file, file_writer_t *writer,
                       file_observer_t observer);
void file_end_change (void);
/* Records that a write of WRITER up to the offset END has had the result CODE. The
 * caller may have refused the write itself. WRITER may be NULL. */
void file_note_write (dfs_file_t *file, file_writer_t *writer, uint64_t end, int code);

/* Returns true if WRITER takes part in the current rewrite of FILE. */
bool file_writer_rewrites (dfs_file_t *file, const file_writer_t *writer);
/* Records that WRITER has closed a descriptor, and so may have given up. */
void file_writer_close (dfs_file_t *file, const file_writer_t *writer);
/* Must be called before WRITER is freed. A refused rewrite ends with its last writer.
 * Returns true if the changes of WRITER must not be committed. */
bool file_writer_leave (dfs_file_t *file, file_writer_t *writer);

enum file_discard {
    FILE_DISCARD_CLOSED,   /* a refused rewrite, after file_writer_close */
    FILE_DISCARD_REFUSED,  /* any refused rewrite */
    FILE_DISCARD_HOPELESS, /* also changes whose commit has failed with DFS_ESTALE */
    FILE_DISCARD_FAILED,   /* also those that failed for any reason but an outage */
};
/* Returns true if a request that has failed with CODE may succeed as soon as
 * the cluster is available. */
bool file_error_is_temporary (int code);
/* Discards the changes of FILE if WHICH covers them, and returns true if it did. */
bool file_discard_if (dfs_file_t *file, enum file_discard which);

#endif
