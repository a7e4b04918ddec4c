/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the directory entry that a path has now or had most recently, and the log entry
 * that removed the path. The lookups run on the thread that owns the view. */
#ifndef BROKER_NAMESPACE_RECORDS_LAST_NAME_H
#define BROKER_NAMESPACE_RECORDS_LAST_NAME_H

#include "broker/namespace/records/dentry.h"

typedef struct last {
    uint64_t dir;
    const char *name;
    size_t name_len;
    Dfs__RecDentry *dentry;
    uint64_t end; /* the log index at which the path was removed; 0: it exists */
    Dfs__RecDentry *ended; /* the removed dentry: the path's own or an ancestor's */
    uint64_t at;           /* a log index at which the path still existed; 0: now */
} last_name_t;

/* Finds NAME in DIR as of log index AT (0: now). If the name did not exist then, finds
 * its last earlier record. Returns 1, 0 or a negative code. */
int last_name_in_dir (const view_t *view, arena_t *arena, uint64_t at, uint64_t dir,
                      const void *name, size_t len, last_name_t *out, dfs_error_t *err);
/* Finds the entry that the path WHERE named at log index AT (0: now), or most recently
 * before. Returns DFS_ENOENT if there is no record of the path.
 *
 * The path may have been in a directory that was replaced, for example by a restore. If
 * DEEP is true, the search includes the directories that had the same name earlier, the
 * latest one first. Use DEEP only for a user who may read everything. */
int last_name_of_path (const view_t *view, arena_t *arena, const where_t *where,
                       uint64_t at, bool deep, last_name_t *out, dfs_error_t *err);
/* Works like a deep last_name_of_path at the present. From FEATURE_COPIED_KEYS on, it
 * returns the entry of INODE (0: any) instead if that inode has had the path. */
int last_name_of_inode (const view_t *view, arena_t *arena, const where_t *where,
                        uint64_t inode, last_name_t *out, dfs_error_t *err);

/* Returns 1 if USER may see the names in DIR, 0 if not, or a negative code. */
typedef int (last_name_filter_f) (const view_t *view, arena_t *arena, uint32_t user,
                                  uint64_t dir, dfs_error_t *err);
/* Works like a deep last_name_of_path, but skips the entries that FILTER rejects. */
int last_name_filtered (const view_t *view, arena_t *arena, const where_t *where,
                        uint64_t at, last_name_filter_f *filter, uint32_t user,
                        last_name_t *out, dfs_error_t *err);

/* Records the names whose later files protect the history of REC, which has just lost
 * its last name AT. Returns 0 or a negative code. */
int last_name_note_deletion (op_t *op, const place_t *at, const Dfs__RecInode *rec,
                             dfs_error_t *err);

#endif
