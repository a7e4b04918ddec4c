/* SPDX-License-Identifier: MPL-2.0 */
/* Stores the bytes of the chunks that log entries carry, until workers have them
 * (doc/design/carried-chunks.md). The table `carried` has a row exactly while
 * RecChunk.carried is set, and such a chunk always has references. The functions run on
 * the storage thread. */
#ifndef BROKER_NAMESPACE_CONTENT_CARRIED_H
#define BROKER_NAMESPACE_CONTENT_CARRIED_H

#include "broker/namespace/db/state.h"

/* Stores the chunks that WHAT carries, after it has succeeded. */
int carried_store (op_t *op, const Dfs__Op *what, dfs_error_t *err);
/* Deletes the row of the PACKED key, and updates REC, which the caller must write. */
int carried_delete (op_t *op, const uint8_t packed[COPYKEY_LEN], Dfs__RecChunk *rec,
                    dfs_error_t *err);
int op_offloaded (op_t *op, const Dfs__OpOffloaded *request, dfs_error_t *err);

#endif
