/* SPDX-License-Identifier: MPL-2.0 */
/* The past tables: records that were overwritten or deleted, keyed by what they were
 * and by the log index of what replaced them. `due` has them by the policy that keeps
 * them, in the order in which they were replaced. */
#ifndef BROKER_NAMESPACE_HISTORY_PAST_H
#define BROKER_NAMESPACE_HISTORY_PAST_H

#include "broker/namespace/db/state.h"

/* Keeps VALUE (copied) of a current record under KEY in TABLE (T_PAST_INODE or
 * T_PAST_DENTRY), as replaced by the entry being applied. References that the record
 * owns go with it, among that BYTES of content. It stays as long as the history of
 * policy A or B lasts. */
int past_put (op_t *op, enum table table, const void *key, size_t key_len,
              const void *value, size_t len, uint32_t a, uint32_t b, uint64_t bytes,
              dfs_error_t *err);
/* The past record that was replaced first after log index AT; the caller compares its
 * `since` with AT. Returns 1, 0 or negative; the value is borrowed. */
int past_find (view_t *view, enum table table, const void *key, size_t key_len,
               uint64_t at, const void **value, size_t *len, dfs_error_t *err);
/* By which entry that one was replaced: *END. 1, 0, negative. */
int past_end (view_t *view, enum table table, const void *key, size_t key_len,
              uint64_t at, uint64_t *end, dfs_error_t *err);

/* The one that was replaced last, by log index UNTIL: *END. */
int past_last (const view_t *view, enum table table, const void *key, size_t key_len,
               uint64_t until, const void **value, size_t *len, uint64_t *end,
               dfs_error_t *err);

/* Returns 1 if inode ID has a current record, a history record or a HEIR_RECORD, else 0
 * or a negative code. */
int past_inode_has_records (view_t *view, uint64_t id, dfs_error_t *err);
/* Returns 1 if DIR contains a current or former name, 0 if not, or a negative code. */
int past_has_names (view_t *view, uint64_t dir, dfs_error_t *err);

/* Writes the key prefix that all past records of KEY share, and returns its length. */
size_t past_prefix (enum table table, const void *key, size_t key_len,
                    uint8_t out[KEY_MAX]);

/* Names a past record: LEN bytes of index u64, table u8, key without ~index. */
typedef struct past_row {
    uint8_t key[KEY_MAX];
    size_t len;
} past_row_t;
/* False when LEN bytes at KEY are none. */
bool past_row (const void *key, size_t len, past_row_t *out);
/* OP changes what is told of the past: what was committed before it tells otherwise. */
void past_alter (op_t *op);
/* Puts ROW where POLICY keeps it. REC is written as it is. */
int past_keep (op_t *op, const past_row_t *row, uint32_t policy,
               const Dfs__RecPast *rec, dfs_error_t *err);
/* The row KEY of TABLE, T_DUE or T_KEPT, which holds REC, goes. */
int past_leave (op_t *op, enum table table, const void *key, size_t len,
                const Dfs__RecPast *rec, dfs_error_t *err);
/* Returns the base policy that retains the history of an inode with POLICY. */
uint32_t past_policy (const catalog_t *catalog, uint32_t policy);
/* How long the history of POLICY lasts; that of one that is gone as the default's. */
uint64_t past_history (const catalog_t *catalog, uint32_t policy);
/* How long its past stays where there is room. */
uint64_t past_history_max (const catalog_t *catalog, uint32_t policy);

#endif
