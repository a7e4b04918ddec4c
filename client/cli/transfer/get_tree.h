/* SPDX-License-Identifier: MPL-2.0 */
/* get -r: a tree out of the cluster, whole file by file. */
#ifndef CLIENT_CLI_TRANSFER_GET_TREE_H
#define CLIENT_CLI_TRANSFER_GET_TREE_H

#include "client/cli/transfer/get_batch.h"

/* Fetches the directory SOURCE to the local DEST, which is made; ST is SOURCE's. NAMED:
 * the user said DEST, which may then be a symlink to a directory. */
void get_tree (get_batch_t *batch, const char *source, const dfs_stat_t *st,
               const char *dest, bool named);

#endif
