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

/* Names a past record: LEN bytes of index u64, table u8, key without ~index. */
typedef struct past_row {
    uint8_t key[KEY_MAX];
    size_t len;
} past_row_t;
/* False when LEN bytes at KEY are none. */
bool past_row (const void *key, size_t len, past_row_t *out);
/* OP changes what is told of the past: what was committed before it tells otherwise. */
void past_alter (op_t *op);
/* Takes the record away, with what it owns. */
int past_drop (op_t *op, const past_row_t *row, dfs_error_t *err);
/* Puts ROW where POLICY keeps it. REC is written as it is. */
int past_keep (op_t *op, const past_row_t *row, uint32_t policy,
               const Dfs__RecPast *rec, dfs_error_t *err);
/* The row KEY of TABLE, T_DUE or T_KEPT, which holds REC, goes. */
int past_leave (op_t *op, enum table table, const void *key, size_t len,
                const Dfs__RecPast *rec, dfs_error_t *err);
/* How long the history of POLICY lasts; that of one that is gone as the default's. */
uint64_t past_history (const catalog_t *catalog, uint32_t policy);
/* How long its past stays where there is room. */
uint64_t past_history_max (const catalog_t *catalog, uint32_t policy);

/* --- reading at a moment --- */

/* OUT is NOW as it was after index AT, of APPLIED. What it finds missing or damaged
 * does not break NOW. */
int history_view (const view_t *now, uint64_t at, uint64_t applied, view_t *out,
               dfs_error_t *err);
/* From INDEX on nothing is missing of what POLICY keeps. */
int history_set_complete_from (op_t *op, uint32_t policy, uint64_t index, dfs_error_t *err);
/* Nothing is missing at the view's moment of what is under POLICY. */
bool history_is_complete (view_t *view, arena_t *arena, uint32_t policy);
/* DFS_EPRUNED for something under POLICY (0: any) that is not kept any more. */
int history_refuse_pruned (view_t *view, uint32_t policy, dfs_error_t *err);
/* A name that DIR does not have at the view's moment: 0, or DFS_EPRUNED when it may
 * have been there. */
int history_names_check_complete (view_t *view, arena_t *arena, uint64_t dir, dfs_error_t *err);

/* --- names of a directory, now and before --- */

typedef struct history_names_init {
    uint8_t key[KEY_MAX]; /* of dentry: the name found last, or to begin behind */
    size_t len;
} history_names_t;
enum { HISTORY_NAMES_LIMIT = 2 };

/* Before the first name of DIR behind AFTER. */
void history_names_init (history_names_t *names, uint64_t dir, const void *after, size_t len);
/* To the next name that is there or was. 1, 0 at the end, negative. */
int history_names_step (view_t *view, history_names_t *names, dfs_error_t *err);
/* To the next one that was there at the view's moment: *OUT, with VALUE packed and
 * borrowed. HISTORY_NAMES_LIMIT behind *MAX that were not. ARENA is reset at each name. */
int history_names_next (view_t *view, arena_t *arena, history_names_t *names, size_t *max,
                     const void **value, size_t *len, Dfs__RecDentry **out,
                     dfs_error_t *err);

#endif
