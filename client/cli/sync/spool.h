/* SPDX-License-Identifier: MPL-2.0 */
/* A list of directory entries in an unnamed temporary file, so that memory does not
 * grow with the size of a tree. One thread at a time writes a spool and then reads it.
 * An I/O error ends the program, because a truncated list would look like deleted
 * files. */
#ifndef CLIENT_CLI_SYNC_SPOOL_H
#define CLIENT_CLI_SYNC_SPOOL_H

#include <stdio.h>

#include "client/lib/dfs.h"
#include "msgs/path.h"

enum sync_state {
    SYNC_NORMAL,
    SYNC_EXCLUDED,    /* its contents are not listed */
    SYNC_REMOTE_LINK, /* it leads to another cluster */
    SYNC_UNREADABLE,  /* the entry or its contents may be incomplete */
    SYNC_VANISHED,    /* it was deleted during the scan */
};

typedef struct sync_entry {
    enum dfs_type type; /* DFS_NONE: the entry does not exist, or its type is unknown */
    enum sync_state state;
    uint32_t mode;
    int error; /* the errno value for SYNC_UNREADABLE */
    uint64_t size, mtime_ns;
    uint64_t version;    /* the version or the inode number that identifies it */
    uint64_t chunk_size; /* 0: DIGEST cannot be computed from the plaintext */
    uint8_t digest[32];  /* sha256_tree */
    const char *path;    /* relative to the top of the tree, which is "" */
    const char *target;  /* of a symlink; may be NULL in spool_add */
} sync_entry_t;

/* A zeroed spool is empty. */
typedef struct spool {
    FILE *file;
    uint64_t count, bytes; /* the number of entries, and the sum of their sizes */
    uint64_t unread;
    sync_entry_t entry;
    char *path, *target; /* buffers for ENTRY */
    size_t path_cap, target_cap;
} spool_t;

void spool_add (spool_t *self, const sync_entry_t *entry);
/* These return the first and the next entry, or NULL at the end. The entry is valid
 * until the next call. */
const sync_entry_t *spool_first (spool_t *self);
const sync_entry_t *spool_next (spool_t *self);
void spool_clear (spool_t *self);

#endif
