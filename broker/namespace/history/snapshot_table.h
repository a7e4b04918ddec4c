/* SPDX-License-Identifier: MPL-2.0 */
/* The table of snapshots, for snapshot.c (making, removing, looking at them) and
 * snapshot_retain.c (what they keep). */
#ifndef BROKER_NAMESPACE_HISTORY_SNAPSHOT_TABLE_H
#define BROKER_NAMESPACE_HISTORY_SNAPSHOT_TABLE_H

#include "broker/namespace/retention/snapshot.h"
#include "msgs/path.h"

typedef struct snapshot_row {
    uint64_t index;
    char name[NAME_MAX_LEN + 1];
    Dfs__RecSnapshot *rec;
} snapshot_row_t;

size_t snapshot_key (uint8_t key[KEY_MAX], uint64_t index, const char *name);
/* The first snapshot behind INDEX and NAME, by index. 1, 0, negative. */
int snapshot_next (view_t *view, arena_t *arena, uint64_t index, const char *name,
                   snapshot_row_t *out, dfs_error_t *err);
/* Makes OUT of what a cursor found: 1, or negative. */
int snapshot_unpack (view_t *view, arena_t *arena, const MDB_val *k, const MDB_val *v,
                   snapshot_row_t *out, dfs_error_t *err);
/* It has what is under POLICY. */
bool snapshot_has_policy (const Dfs__RecSnapshot *rec, uint32_t policy);

#endif
