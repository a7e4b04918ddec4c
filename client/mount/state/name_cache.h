/* SPDX-License-Identifier: MPL-2.0 */
/* Caches the results of lookups: directory entries with their attributes. While the
 * change feed reports the changes of other clients, a cached entry is as good as a new
 * reply. Without the feed, the cache returns nothing. The feed omits the changes of
 * this mount, so the code that makes a change must invalidate the entries that it
 * affects. Any thread may call these functions. */
#ifndef CLIENT_MOUNT_STATE_NAME_CACHE_H
#define CLIENT_MOUNT_STATE_NAME_CACHE_H

#include <limits.h>

#include "client/lib/dfs.h"

enum { NAME_CACHE_SLOTS = 32768, NAME_CHANGES_MAX = 64 };

typedef struct name_cache name_cache_t;

/* The state of the cache when a request was sent. The reply may not reflect later
 * changes. */
typedef struct name_cache_stamp {
    uint64_t at;      /* monotonic time */
    uint64_t changes; /* the value of the change counter */
} name_cache_stamp_t;

/* The cache returns no result that may be more than CACHE_NS out of date. */
name_cache_t *name_cache_new (uint64_t cache_ns);
void name_cache_destroy (name_cache_t **self_p);

/* Records that other clients have changed N INODES. The arguments are those of a
 * dfs_changed_f. */
void name_cache_apply_changes (name_cache_t *self, const uint64_t *inodes, size_t n,
                               bool live);
/* Looks up the name AT. Fills in *ATTR and returns its age in ns, or returns UINT64_MAX
 * on a miss. */
uint64_t name_cache_find (name_cache_t *self, dfs_at_t at, dfs_attr_t *attr);
name_cache_stamp_t name_cache_stamp (name_cache_t *self);
/* Returns true if no change of INODE, or of the names in PARENT, has been reported
 * since STAMP. The result is meaningful only while the cluster keeps replying. */
bool name_cache_is_unchanged (name_cache_t *self, const name_cache_stamp_t *stamp,
                              uint64_t parent, uint64_t inode);
/* Records a reply to a read of the live tree that was sent at the monotonic time
 * SENT_AT. It shows that the feed has reported the earlier changes. */
void name_cache_note_reply (name_cache_t *self, uint64_t sent_at);
/* Stores the reply to a lookup of AT that was sent at STAMP. ATTR is NULL if the name
 * does not exist; such a reply only shows that the cluster is reachable. */
void name_cache_add (name_cache_t *self, const name_cache_stamp_t *stamp, dfs_at_t at,
                     const dfs_attr_t *attr);
/* These two functions record a change by this mount: of the attributes of INODE, or of
 * the file that the name AT refers to. */
void name_cache_invalidate (name_cache_t *self, uint64_t inode);
void name_cache_invalidate_name (name_cache_t *self, dfs_at_t at);
/* Records a change by this mount that may affect any entry. */
void name_cache_flush (name_cache_t *self);
/* Records that a request has ended without a result, so it may take effect later. */
void name_cache_note_abandoned (name_cache_t *self);
/* Returns false if the cache cannot return any entry. */
bool name_cache_is_usable (name_cache_t *self);

typedef struct name_changes {
    uint64_t until; /* the value of the change counter */
    size_t n;
    char names[NAME_CHANGES_MAX][NAME_MAX + 1]; /* sorted and distinct */
} name_changes_t;

/* Finds the names in DIR that this mount has invalidated since STAMP. Returns false if
 * other names may have changed too, or if STAMP has expired. */
bool name_cache_own_changes (name_cache_t *self, uint64_t dir,
                             const name_cache_stamp_t *stamp, name_changes_t *out);

#endif
