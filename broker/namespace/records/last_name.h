/* SPDX-License-Identifier: MPL-2.0 */
/* Where a path was last, and what became of it. */
#ifndef BROKER_NAMESPACE_RECORDS_LAST_NAME_H
#define BROKER_NAMESPACE_RECORDS_LAST_NAME_H

#include "broker/namespace/records/dentry.h"

typedef struct last {
    uint64_t dir;
    const char *name;
    size_t name_len;
    Dfs__RecDentry *dentry;
    uint64_t end; /* log index of the entry that took the path away; 0: it is there */
    Dfs__RecDentry *ended; /* which of its names that took: its own, or one above */
    uint64_t at;           /* the last one at which it was there; 0: now */
} last_name_t;

/* The name as it was at AT (0: now), or when it was there last before: 1, 0, negative.
 */
int last_name_in_dir (const view_t *view, arena_t *arena, uint64_t at, uint64_t dir,
                      const void *name, size_t len, last_name_t *out, dfs_error_t *err);
/* What WHERE names, or named last by log index AT (0: now). A directory that was
 * replaced, by a restore for one, may have had it: with DEEP those that had its name
 * before are looked through as well, the last one first. Only for who may read
 * everything. DFS_ENOENT: nothing is known of it. */
int last_name_of_path (const view_t *view, arena_t *arena, const where_t *where,
                       uint64_t at, bool deep, last_name_t *out, dfs_error_t *err);

#endif
