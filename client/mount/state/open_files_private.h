/* SPDX-License-Identifier: MPL-2.0 */
/* The parts of the table that open_files.c shares with open_files_locks.c. */
#ifndef CLIENT_MOUNT_STATE_OPEN_FILES_PRIVATE_H
#define CLIENT_MOUNT_STATE_OPEN_FILES_PRIVATE_H

#include "client/mount/state/open_files.h"

struct open_files {
    dfs_t *dfs;
    node_table_t *nodes;
    name_cache_t *name_cache; /* receives no events for the commits of this mount */
    incomplete_files_t *incomplete;
    uint64_t retain_ns;
    atomic_ullong links_changed_at; /* monotonic time of the last link or unlink */
    pthread_mutex_t lock;
    map_t *files; /* by the address of their node */
};

/* Returns the *N files that match FILTER (NULL: all), each with a reference. */
void **open_files_select (open_files_t *self,
                          bool (*filter) (const open_files_t *, const open_file_t *),
                          size_t *n);
/* Releases the remaining locks of FILE, which has been closed. */
void open_files_drop_locks (open_files_t *self, open_file_t *file);
/* Returns true if FILE is below DIRECTORY, or if its path is unknown. */
bool open_files_is_below (open_files_t *self, const open_file_t *file,
                          uint64_t directory);

#endif
