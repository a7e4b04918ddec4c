/* SPDX-License-Identifier: MPL-2.0 */
/* Names that were asked for, with their attributes. As long as the cluster tells what
 * others change, they are as good as a new answer; without that nothing is known. What
 * this mount changes is forgotten by who does it. Any thread. */
#ifndef CLIENT_MOUNT_STATE_NAME_CACHE_H
#define CLIENT_MOUNT_STATE_NAME_CACHE_H

#include "client/lib/dfs.h"

typedef struct name_cache name_cache_t;

/* When a question was asked: its answer does not know what was changed since. */
typedef struct name_cache_stamp {
    uint64_t at;      /* monotonic */
    uint64_t changes; /* so many were known of */
} name_cache_stamp_t;

/* Nothing is told that is older than KEEP ns. */
name_cache_t *name_cache_new (uint64_t cache_ns);
void name_cache_destroy (name_cache_t **self_p);

/* Other clients have changed N INODES. The arguments are those of a dfs_changed_f. */
void name_cache_apply_changes (name_cache_t *self, const uint64_t *inodes, size_t n, bool live);
/* How old *ATTR, of the name AT, is in ns; UINT64_MAX: not known. */
uint64_t name_cache_find (name_cache_t *self, dfs_at_t at, dfs_attr_t *attr);
name_cache_stamp_t name_cache_stamp (name_cache_t *self);
/* An answer about INODE, or names in PARENT, is as good as when it was ASKED for: to be
 * used while the cluster goes on answering. */
bool name_cache_is_unchanged (name_cache_t *self, const name_cache_stamp_t *stamp, uint64_t parent,
                      uint64_t inode);
/* The cluster has answered what was ASKED; ATTR NULL: there is no such name. */
void name_cache_add (name_cache_t *self, const name_cache_stamp_t *stamp, dfs_at_t at,
                const dfs_attr_t *attr);
/* It is, or was, changed here: the attributes of INODE; what the name AT means. */
void name_cache_invalidate (name_cache_t *self, uint64_t inode);
void name_cache_invalidate_name (name_cache_t *self, dfs_at_t at);

#endif
