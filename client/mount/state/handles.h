/* SPDX-License-Identifier: MPL-2.0 */
/* The handles that the kernel has of open files and directories. Such a number is the
 * ID of a shared record, so it stays valid after a restart. device.c frees the record
 * after the reply to the release. Any thread may call these functions. */
#ifndef CLIENT_MOUNT_STATE_HANDLES_H
#define CLIENT_MOUNT_STATE_HANDLES_H

#include "client/mount/state/shared.h"

enum handle_kind { HANDLE_FILE, HANDLE_DIRECTORY, HANDLE_HISTORY, HANDLE_STATS };

typedef struct saved_handle {
    shared_record_t record;
    uint64_t node;
    uint64_t request; /* the open, whose reply may never have reached the kernel */
    void *object;     /* valid in the current process, unless the handle is lost */
    enum handle_kind kind;
    uint32_t uid; /* this member and the next are those of handle_t */
    bool writable;
    atomic_int error; /* see handle_error */
    bool unused;
    bool lost; /* every request fails with EIO */
    /* The kernel bypasses its pages. In the records of dfs 0.5.0, this member and the
     * next are padding, and a wrong value only costs requests. */
    uint8_t direct;
    pid_t opener; /* a thread, or 0 */
} saved_handle_t;

/* The ID of the request that this thread has read last. */
extern _Thread_local uint64_t handles_request;

/* Returns a new handle with the members of VALUE. */
uint64_t handles_add (saved_handle_t value);

static inline saved_handle_t *handles_get (uint64_t fh)
{
    return shared_at (fh);
}

/* The part of an open file that survives a restart. */
typedef struct saved_file {
    shared_record_t record;
    uint64_t node; /* to which it holds a reference; 0 while the file is being closed */
    uint64_t inode, generation, key_id, epoch;
    /* A change is counted after it has entered the buffer, and before its reply. The
     * file is dirty while the commits have covered fewer changes. */
    atomic_ullong changes, committed;
    atomic_bool is_new; /* as in file_failure_t */
    bool locked;
} saved_file_t;

/* The locks of one owner on an open file. */
typedef struct saved_lock {
    shared_record_t record;
    uint64_t node, inode, fh, owner;
    lock_proof_t proof;
    uint32_t pid;
    bool flock, exclusive;
} saved_lock_t;

saved_file_t *saved_file_new (uint64_t node, const dfs_attr_t *attr, uint64_t epoch);
void saved_file_note_commit (saved_file_t *self, uint64_t covered);

#endif
