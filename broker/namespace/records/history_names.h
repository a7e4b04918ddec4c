/* SPDX-License-Identifier: MPL-2.0 */
/* Iterates over the current and former names of a directory in byte order. The iterator
 * holds only a key, so the tables may change between steps. The functions run on the
 * thread that owns the view. */
#ifndef BROKER_NAMESPACE_RECORDS_HISTORY_NAMES_H
#define BROKER_NAMESPACE_RECORDS_HISTORY_NAMES_H

#include "broker/namespace/db/state.h"

typedef struct history_names {
    uint8_t key[KEY_MAX]; /* dentry key of the last name found, or of the start */
    size_t len;
} history_names_t;
enum { HISTORY_NAMES_LIMIT = 2 };

/* Positions NAMES before the first name of DIR that sorts after AFTER. */
void history_names_init (history_names_t *names, uint64_t dir, const void *after,
                         size_t len);
/* Advances to the next current or former name. Returns 1, 0 at the end, or a negative
 * code. */
int history_names_step (view_t *view, history_names_t *names, dfs_error_t *err);
/* Advances to the next name that existed at the view's point in time, and returns its
 * record in *OUT, and packed and borrowed in *VALUE. Each skipped name decrements *MAX.
 * Returns 1, 0 at the end, HISTORY_NAMES_LIMIT if *MAX is used up, or a negative code.
 * ARENA is reset for each name. */
int history_names_next (view_t *view, arena_t *arena, history_names_t *names,
                        size_t *max, const void **value, size_t *len,
                        Dfs__RecDentry **out, dfs_error_t *err);
/* Returns 0 if all names that DIR had at the view's point in time are retained, so that
 * a missing name did not exist. Otherwise returns DFS_EPRUNED or another negative
 * code. */
int history_names_check_complete (view_t *view, arena_t *arena, uint64_t dir,
                                  dfs_error_t *err);

#endif
