/* SPDX-License-Identifier: MPL-2.0 */
/* put -r: a local tree into the cluster, whole file by file. */
#ifndef CLIENT_CLI_TRANSFER_PUT_TREE_H
#define CLIENT_CLI_TRANSFER_PUT_TREE_H

#include "client/cli/transfer/put_batch.h"

/* Stores what is at the local SOURCE as DEST through BATCH (flushed at the end). NAMED:
 * the user said DEST, which may then be a symlink to a directory. */
void put_tree (put_batch_t *batch, const char *source, const char *dest, bool named);
/* Bytes and files of a tree, for the bar. */
void put_tree_measure (const char *source, uint64_t *bytes, uint64_t *files);
/* Lists the changes that put_tree would make. */
void put_tree_preview (put_batch_t *batch, const char *source, const char *dest);

#endif
