/* SPDX-License-Identifier: MPL-2.0 */
/* The state hash: sum mod 2^128 of one hash per record, so that it is kept up at each
 * change, plus a hash of the counters. Plain functions. */
#ifndef BROKER_NAMESPACE_DB_STATE_HASH_H
#define BROKER_NAMESPACE_DB_STATE_HASH_H

#include "broker/namespace/db/state.h"

unsigned __int128 state_hash_record (enum table table, const void *key, size_t key_len,
                                     const void *value, size_t len);
/* Sum and counters of the level in force as 16 bytes, big-endian. */
void state_hash_whole (const namespace_t *ns, uint8_t hash[16]);
/* Remembers the hash after the entry just applied; and what a leader says it was after
 * INDEX. An index no longer remembered is not compared. */
void state_hash_remember (namespace_t *ns);
void state_hash_said (namespace_t *ns, uint64_t index, const uint8_t hash[16]);
/* Returns what a stored record adds to the sum, which is 0 for the state record. */
unsigned __int128 state_hash_stored (enum table table, const MDB_val *key,
                                     const MDB_val *value);
/* Sums every record that VIEW sees, in one transaction. */
int state_hash_sum (view_t *view, unsigned __int128 *sum, dfs_error_t *err);

#endif
