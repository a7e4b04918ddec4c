/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the files of the primary that have taken the name of another file. The mirror
 * must give them a new inode too. Otherwise the old content would follow their renames,
 * and escape an erasure of its path. The module runs in the thread of the mirror. */
#ifndef CLIENT_LINK_FILE_SUCCESSORS_H
#define CLIENT_LINK_FILE_SUCCESSORS_H

#include "client/link/renames.h"

/* Receives the pairs of a plan. Returns 1 if TO is the copy of another file than FROM.
 * If that needs a lookup, it returns 0 and leaves the pair to link_successors_find. */
int link_successors_visit (link_renames_t *self, const tree_entry_t *from,
                           const tree_entry_t *to, dfs_error_t *err);
/* Follows the renames of a round. Returns 1 if the last plan has missed a successor,
 * which the next plan then knows. */
int link_successors_find (link_renames_t *self, dfs_error_t *err);

#endif
