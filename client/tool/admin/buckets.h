/* SPDX-License-Identifier: MPL-2.0 */
/* Describes buckets and versions for the commands and the web interface. Any thread may
 * call these functions. */
#ifndef CLIENT_TOOL_ADMIN_BUCKETS_H
#define CLIENT_TOOL_ADMIN_BUCKETS_H

#include <jansson.h>

#include "client/lib/internal.h"

/* The names of the values of enum dfs_versioning and enum dfs_retention_mode. */
extern const char *const versioning_names[], *const retention_mode_names[];
/* The names of the bits of enum dfs_object_event_kind, followed by NULL. */
extern const char *const event_kind_names[];
/* The caller owns the results. */
json_t *bucket_json (const bucket_path_t *at);
json_t *bucket_lock_json (const dfs_object_lock_t *lock);
json_t *bucket_version_json (const bucket_version_t *version);

#endif
