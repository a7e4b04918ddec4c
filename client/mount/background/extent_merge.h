/* SPDX-License-Identifier: MPL-2.0 */
/* Defragments files that were written in small pieces through this mount. A periodic
 * task merges the extents of such a file when the small writes have stopped for a
 * while, or have continued for a long time. Any thread may report writes. */
#ifndef CLIENT_MOUNT_BACKGROUND_EXTENT_MERGE_H
#define CLIENT_MOUNT_BACKGROUND_EXTENT_MERGE_H

#include "client/mount/state/open_files.h"

typedef struct extent_merge extent_merge_t;

/* A file is merged after IDLE_NS without a small write. A value of 0 disables
 * merging. */
extent_merge_t *extent_merge_new (dfs_t *dfs, node_table_t *nodes,
                                  open_files_t *open_files, uint64_t idle_ns);
/* First merges the most fragmented of the waiting files, for a few seconds. */
void extent_merge_destroy (extent_merge_t **self_p);
/* Records a write of LENGTH bytes at OFFSET, before FILE is marked as dirty. */
void extent_merge_note_write (extent_merge_t *self, const open_file_t *file,
                              uint64_t offset, size_t length);
/* Records a read. A range that is read sequentially is worth a more expensive merge. */
void extent_merge_note_read (extent_merge_t *self, uint64_t inode, uint64_t offset,
                             size_t length);

#endif
