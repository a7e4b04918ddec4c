/* SPDX-License-Identifier: MPL-2.0 */
/* Reads the table `snapshot`, whose rows are sorted by log index and then by name.
 * These functions change nothing, and run on the thread that owns the view.
 * retention/snapshot.c creates and removes the rows. */
#ifndef BROKER_NAMESPACE_HISTORY_SNAPSHOT_TABLE_H
#define BROKER_NAMESPACE_HISTORY_SNAPSHOT_TABLE_H

#include "broker/namespace/db/state.h"
#include "msgs/path.h"

enum {
    SNAPSHOTS_MAX = 10000, /* named snapshots */
    READERS_MAX = 5000,    /* temporary snapshots for readers */
};

typedef struct snapshot_row {
    uint64_t index;
    char name[NAME_MAX_LEN + 1];
    Dfs__RecSnapshot *rec;
} snapshot_row_t;

/* Writes the key of a snapshot, and returns its length. */
size_t snapshot_key (uint8_t key[KEY_MAX], uint64_t index, const char *name);
/* Reads the first snapshot after INDEX and NAME. Returns 1, 0 or a negative code. */
int snapshot_next (view_t *view, arena_t *arena, uint64_t index, const char *name,
                   snapshot_row_t *out, dfs_error_t *err);
/* Decodes the row with key K and value V. Returns 1 or a negative code. */
int snapshot_unpack (view_t *view, arena_t *arena, const MDB_val *k, const MDB_val *v,
                     snapshot_row_t *out, dfs_error_t *err);
/* Scans the table for the snapshot NAME. Resets ARENA. Returns 1, 0 or a negative
 * code. */
int snapshot_read (view_t *view, arena_t *arena, const char *name, snapshot_row_t *out,
                   dfs_error_t *err);
/* Works like snapshot_read, but returns only the log index of the snapshot. */
int snapshot_find (view_t *view, arena_t *arena, const char *name, uint64_t *index,
                   dfs_error_t *err);

/* Returns true if the snapshot REC includes the files of POLICY. */
bool snapshot_has_policy (const Dfs__RecSnapshot *rec, uint32_t policy);
/* Returns true if a snapshot of log index AT includes the files of POLICY. */
bool snapshot_covers (view_t *view, arena_t *arena, uint64_t at, uint32_t policy);
/* Works like snapshot_covers, but the snapshot must also have been exempt from every
 * erase up to log index UNTIL. */
bool snapshot_was_exempt (view_t *view, arena_t *arena, uint64_t at, uint32_t policy,
                          uint64_t until);
/* Finds the named snapshot that is nearest to log index AT and includes the files of
 * POLICY (0: any policy). NAME is empty if there is none. A snapshot of AT itself
 * counts only below format level 6, because refusals store the name. */
void snapshot_nearest (view_t *view, uint64_t at, uint32_t policy, char name[256]);

#endif
