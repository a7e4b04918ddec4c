/* SPDX-License-Identifier: MPL-2.0 */
/* Files that were written in small pieces through this mount: when nobody has done that
 * for a while, or it goes on for long, the pieces are put together. Any thread. */
#ifndef CLIENT_MOUNT_BACKGROUND_EXTENT_MERGE_H
#define CLIENT_MOUNT_BACKGROUND_EXTENT_MERGE_H

#include "client/mount/state/open_files.h"

typedef struct extent_merge extent_merge_t;

/* AFTER so many ns; 0: never. */
extent_merge_t *extent_merge_new (dfs_t *dfs, node_table_t *nodes, open_files_t *open_files, uint64_t idle_ns);
/* What is left stays in pieces. */
void extent_merge_destroy (extent_merge_t **self_p);
/* LENGTH bytes of INODE were written. */
void extent_merge_note_write (extent_merge_t *self, uint64_t inode, size_t length);

#endif
