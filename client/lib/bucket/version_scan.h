/* SPDX-License-Identifier: MPL-2.0 */
/* Previews lifecycle rules. Any thread may call these functions. */
#ifndef CLIENT_LIB_BUCKET_VERSION_SCAN_H
#define CLIENT_LIB_BUCKET_VERSION_SCAN_H

#include "client/lib/dfs_bucket.h"
#include "common/arena.h"
#include "msgs/lifecycle.h"

/* Returns the rules of FROM as a message in ARENA, which borrows their texts. */
Dfs__Lifecycle *bucket_describe_rules (const dfs_bucket_t *from, arena_t *arena);

/* Receives a version that expires. ID is NULL without versioning. */
typedef void (bucket_fate_f) (const char *key, const char *id, uint64_t size,
                              enum rules_fate fate, void *arg);
/* Calls EACH for the versions in the directory BUCKET that would expire at NOW_NS under
 * the rules and the versioning of SETTINGS. Returns the number of versions that it has
 * examined, without markers, or a negative code. */
int64_t bucket_forecast (dfs_t *dfs, const char *bucket, const dfs_bucket_t *settings,
                         uint64_t now_ns, bucket_fate_f *each, void *arg,
                         dfs_error_t *err);

#endif
