/* SPDX-License-Identifier: MPL-2.0 */
/* The state of an open directory. A FUSE thread uses it while it holds the lock. */
#ifndef CLIENT_MOUNT_HANDLERS_READDIR_CURSOR_H
#define CLIENT_MOUNT_HANDLERS_READDIR_CURSOR_H

#include "client/mount/request/listings.h"
#include "client/mount/state/readdir_index.h"

typedef struct dir {
    pthread_mutex_t lock;
    readdir_index_t *name_index;
    uint64_t base;     /* the names of another descriptor that precede the index */
    bool adopted;      /* the listing began with the offset of another descriptor */
    bool resumed;      /* the listing began before a restart of the mount */
    dfs_dir_t *cursor; /* NULL until the first read */
    name_cache_stamp_t stamp; /* taken when the cursor was opened */
    const dfs_entry_t *entry; /* the entry that the cursor returned last, or NULL */
    uint64_t from;          /* the names from this number up to ENTRY no longer exist */
    uint64_t next;          /* the number of ENTRY, plus 1 */
    dfs_entry_t *snapshots; /* the entries of a .at directory */
    size_t n_snapshots, cap_snapshots;
    uint64_t latest_second; /* of these snapshots */
    dir_listing_t *fetched; /* all entries of the cursor so far, or NULL */
    dir_listing_t *cached;  /* replaces the cursor; an entry's number is its index */
    dfs_entry_t cached_entry;
    unsigned misses; /* cached entries whose attributes were wanted but unknown */
} dir_t;

/* Makes self->entry the first entry whose number is at least NUMBER. Returns 1, 0 at
 * the end, or an error. */
int readdir_find_entry (request_t *request, dir_t *self, dfs_t *dfs, uint64_t number);

#endif
