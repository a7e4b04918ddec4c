/* SPDX-License-Identifier: MPL-2.0 */
/* The memory that outlives the serving process: a header, and a heap of records that
 * describe everything to which the kernel refers (doc/design/mount-restart.md). The
 * process can die after any instruction, so a record is filled before it is published.
 * Any thread of the server may use the heap. The supervisor uses only the header. */
#ifndef CLIENT_MOUNT_STATE_SHARED_H
#define CLIENT_MOUNT_STATE_SHARED_H

#include <limits.h>

#include "client/lib/internal.h"

/* Raise this number with every change to the header or to an existing record. */
enum { SHARED_VERSION = 1 };

typedef struct shared_header {
    uint32_t version;
    atomic_uint used; /* the end of the heap, in words of 8 bytes */
    _Atomic pid_t server, supervisor;
    atomic_bool partial;   /* some records are not in the file, so no restart works */
    atomic_bool starting;  /* the server has not reached its loop */
    atomic_bool stopping;  /* a signal has asked the mount to end */
    atomic_bool ending;    /* the server no longer reads requests */
    atomic_bool ganesha;   /* the mount has recognized nfs-ganesha */
    atomic_bool root_sent; /* the kernel has the real attributes of the root */
    uint32_t major, minor; /* the device number of the mount */
    uint64_t root;         /* its inode; 0 before the first connection */
    atomic_bool old_supervisor;          /* it has yet to follow an upgrade */
    int state_fd, channel_fd, stderr_fd; /* for a successor; see upgrade.c */
    session_state_t session;
    char program[PATH_MAX], target[PATH_MAX], config[PATH_MAX];
} shared_header_t;

enum shared_kind {
    SHARED_FREE,
    SHARED_REQUEST,
    SHARED_NODE,
    SHARED_NAME,
    SHARED_FILE,
    SHARED_HANDLE,
    SHARED_INCOMPLETE,
    SHARED_LOCK,
};

/* The first member of every record. */
typedef struct shared_record {
    _Atomic uint16_t kind;
    uint16_t words;
    uint32_t id; /* its position, which is never 0 */
} shared_record_t;

void shared_create (void);
/* Maps the header in the inherited file FD. Returns false if it has another version. */
bool shared_open (int fd);
/* Takes over the heap from a server that has stopped. */
void shared_adopt (void);
int shared_fd (void);
shared_header_t *shared_header (void);

/* Returns a zeroed record of at most 8 KiB. */
void *shared_alloc (size_t size);
void shared_publish (void *record, enum shared_kind kind);
/* Accepts NULL. */
void shared_free (void *record);
void *shared_at (uint64_t id);
/* Returns an owned array of the records of KIND, which ends with NULL. */
void *shared_list (enum shared_kind kind);

#endif
