/* SPDX-License-Identifier: MPL-2.0 */
/* The extended attribute by which a move recognizes the copy of an interrupted run. Any
 * thread may call these functions. */
#ifndef CLIENT_CLI_NAMESPACE_MOVE_MARKER_H
#define CLIENT_CLI_NAMESPACE_MOVE_MARKER_H

#include "client/lib/dfs.h"

#define MOVE_MARKER  "dfs.move"
#define MOVE_COPYING UINT64_MAX /* the version of an incomplete copy */

/* Marks the directory COPY as a copy of INODE at VERSION. */
int move_marker_set (dfs_t *dfs, const char *copy, uint64_t inode, uint64_t version,
                     dfs_error_t *err);
/* Finds the *VERSION at which an unfinished move has copied FROM to COPY, or 0. */
int move_marker_find (dfs_t *dfs, const char *from, const char *copy, uint64_t *version,
                      dfs_error_t *err);

#endif
