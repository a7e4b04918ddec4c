/* SPDX-License-Identifier: MPL-2.0 */
/* Adds the settings of tracked buckets and the state of versions to attributes. The
 * functions run on the thread that owns the view, and allocate from ARENA. */
#ifndef BROKER_NAMESPACE_QUERY_BUCKET_ATTRIBUTES_H
#define BROKER_NAMESPACE_QUERY_BUCKET_ATTRIBUTES_H

#include "broker/namespace/db/state.h"

/* Describes the bucket and the version of the inode with ATTR and REC. */
int bucket_attributes_add (view_t *view, arena_t *arena, const Dfs__RecInode *rec,
                           Dfs__Attr *attr, dfs_error_t *err);
/* Adds the parts that only a lookup reports: whether a delete marker is the newest
 * version, and with STAT_BUCKET in HOW the settings of the enclosing bucket. */
int bucket_attributes_complete (view_t *view, arena_t *scratch, arena_t *arena,
                                unsigned how, Dfs__Attr *attr, dfs_error_t *err);

#endif
