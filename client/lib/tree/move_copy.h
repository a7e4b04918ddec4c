/* SPDX-License-Identifier: MPL-2.0 */
/* The state of a move that copies, which belongs to the calling thread. */
#ifndef CLIENT_LIB_TREE_MOVE_COPY_H
#define CLIENT_LIB_TREE_MOVE_COPY_H

#include "client/lib/tree/move.h"

typedef struct mover {
    dfs_t *dfs;
    const move_options_t *options;
    tree_root_t from; /* its handle reads a tree at the point in time of the copy */
    const char *to;
    tree_entry_t top;
    uint64_t dest_key;
    bool into_vault, into_bucket, keeps_policies, admin;
    dfs_error_t first; /* the first failure of an entry */
} mover_t;

/* Records and reports the failure ERR of PATH. */
void mover_report (mover_t *self, const char *path, const dfs_error_t *err);
/* Returns true if ENTRY has its own key, and is renamed instead of copied. */
bool mover_renames (const tree_entry_t *entry, void *mover);
/* Deletes the entries of the source that are unchanged, and whose copies exist. */
int mover_delete_source (mover_t *self, dfs_error_t *err);

#endif
