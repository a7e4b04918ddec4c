/* SPDX-License-Identifier: MPL-2.0 */
/* Gives the directories of a copy the keys that their sources require, before any file
 * is copied. The copy of a vault gets the same key, and the copy of a directory with a
 * managed key gets a managed key of the destination cluster. The functions block. */
#ifndef CLIENT_LINK_KEY_DIRS_H
#define CLIENT_LINK_KEY_DIRS_H

#include "client/link/compare.h"

/* Prepares DEST in TO as the copy of DIR, which belongs to the tree FROM. Returns 0 or
 * an error. In a mirror, a directory that cannot get the right key is removed instead;
 * the result is then 1, and the trees must be compared again. */
int link_key_dir_prepare (const link_tree_t *from, const link_key_dir_t *dir, dfs_t *to,
                          const char *dest, bool is_mirror, dfs_error_t *err);
/* If the top of FROM is in a vault, adds the new generations of its key to TO. */
int link_key_dirs_refresh (const link_tree_t *from, const link_tree_t *to,
                           dfs_error_t *err);

#endif
