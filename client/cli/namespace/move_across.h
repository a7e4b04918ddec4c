/* SPDX-License-Identifier: MPL-2.0 */
/* Moves files and trees that the brokers cannot rename, on the main thread.
 *
 * The source is copied as it was at one point in time, to a temporary name next to the
 * destination. The complete copy is renamed, and only then are the unchanged entries of
 * the source deleted. The same command continues a move that was interrupted. */
#ifndef CLIENT_CLI_NAMESPACE_MOVE_ACROSS_H
#define CLIENT_CLI_NAMESPACE_MOVE_ACROSS_H

#include "client/lib/dfs.h"

/* The handles are opened on first use. A zeroed value is valid. */
typedef struct move_across {
    dfs_t *now;
    dfs_t *then; /* reads the source at the point in time of the copy */
    bool decrypt; /* the destination may have weaker encryption than the source */
    bool inherit; /* the copy may lose the policies of the source */
} move_across_t;

/* Takes a RENAME that the cluster of DFS has refused. Returns false if the refusal is
 * final. Otherwise it moves the data, reports failures, and sets the exit *STATUS. */
bool move_across (move_across_t *self, dfs_t *dfs, const dfs_change_t *rename,
                  int *status);
void move_across_clear (move_across_t *self);

#endif
